/** The form that asks for a token in a cluster with a secret, and explains how to get one. */

import type { JSX } from 'preact'
import { SafeText } from './parts/table.tsx'
import { onTextSubmit } from './parts/text-submit.ts'

/** `fetch` rejects other characters in a header, which would look like a server that does not respond. */
const TOKEN_PATTERN = '\\s*[\\x21-\\x7e]+\\s*'

/** A node puts this before the reason why it refuses a token. */
export const REFUSED_TOKEN = 'the token is not valid here: '
export const INCOMPLETE_TOKEN = 'it does not consist of three parts'

interface SignInProps {
  /** Why the previous token is not valid. */
  readonly refusal: string | undefined
  readonly signIn: (token: string) => void
}

export function SignIn(props: SignInProps): JSX.Element {
  return (
    <>
      <header>
        <h1>hearsay</h1>
      </header>
      <main>
        <TokenForm {...props} />
      </main>
    </>
  )
}

function TokenForm({ refusal, signIn }: SignInProps): JSX.Element {
  return (
    <form class="sign-in card" onSubmit={onTextSubmit((typed) => signIn(typed.trim()))}>
      <h2>Sign in</h2>
      <p>This cluster is protected by a secret. Paste an access token to open its dashboard.</p>
      {refusal !== undefined && (
        <p role="alert" class="notice fail">
          <SafeText text={refusalWords(refusal)} />
        </p>
      )}
      <label for="token">Token</label>
      <input id="token" type="password" autocomplete="off" required pattern={TOKEN_PATTERN} />
      <button type="submit" class="main">
        Sign in
      </button>
      <h3>How to get a token</h3>
      <p>Ask whoever runs the cluster. If you have its secret file, create a token that is valid for an hour:</p>
      <pre>hearsay token --name NAME --admin --secret-file FILE</pre>
      <p class="quiet">
        For read-only access, replace <code>--admin</code> with <code>--status --read ''</code>. If the cluster has its
        own name, add <code>--cluster CLUSTER</code>.
      </p>
    </form>
  )
}

function refusalWords(refusal: string): string {
  const reason = refusal.split(REFUSED_TOKEN).at(-1)
  if (reason === INCOMPLETE_TOKEN) return 'This is not a complete token. Copy it again.'
  return `Your token is not valid: ${reason}.`
}
