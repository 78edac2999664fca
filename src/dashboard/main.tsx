/** The dashboard: a single page that shows either one session or the form to sign in, so no session meets another. */

import { type JSX, render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { ANONYMOUS, type Identity, identityOf } from './parts/identity.ts'
import { Session, type SessionEnd } from './session.tsx'
import { INCOMPLETE_TOKEN, SignIn } from './sign-in.tsx'

const TOKEN = 'hearsay token'

type State =
  | { readonly kind: 'session'; readonly identity: Identity }
  | { readonly kind: 'signIn'; readonly refusal: string | undefined }

function Dashboard(): JSX.Element {
  // Only a request tells whether the cluster needs a token.
  const [state, setState] = useState<State>(() => ({ kind: 'session', identity: identityOf(readToken()) ?? ANONYMOUS }))
  const signIn = (token: string): void => {
    const identity = identityOf(token)
    keepToken(identity?.token)
    setState(identity === undefined ? { kind: 'signIn', refusal: INCOMPLETE_TOKEN } : { kind: 'session', identity })
  }
  const signOut = ({ refusal, wasAccepted }: SessionEnd): void => {
    keepToken(undefined)
    // The address names the open key. A link that has not been opened yet must survive the sign-in, though.
    if (wasAccepted) history.replaceState(null, '', '#/')
    setState({ kind: 'signIn', refusal })
  }
  useEffect(() => {
    // A page that the browser has kept for its Back button has missed any sign-out, and so may its session storage.
    const signOutIfRevived = ({ persisted }: PageTransitionEvent): void => {
      if (persisted && state.kind === 'session' && state.identity !== ANONYMOUS)
        signOut({ refusal: undefined, wasAccepted: true })
    }
    addEventListener('pageshow', signOutIfRevived)
    return () => removeEventListener('pageshow', signOutIfRevived)
  }, [state])
  if (state.kind === 'signIn') return <SignIn refusal={state.refusal} signIn={signIn} />
  return <Session identity={state.identity} onEnd={signOut} />
}

/** The token is kept in session storage, which a browser may block inside a cross-site frame. */
function readToken(): string {
  try {
    return sessionStorage.getItem(TOKEN) ?? ''
  } catch {
    return ''
  }
}

function keepToken(token: string | undefined): void {
  try {
    if (token === undefined) sessionStorage.removeItem(TOKEN)
    else sessionStorage.setItem(TOKEN, token)
  } catch {
    // Without storage, the user enters the token again after a reload.
  }
}

const root = document.getElementById('page')
if (root !== null) render(<Dashboard />, root)
