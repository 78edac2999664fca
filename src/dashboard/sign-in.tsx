/** The form that asks for a token in a cluster with a secret, and explains how to get one. */

import type { JSX } from 'preact'
import type { Answered } from './parts/server-call.ts'
import { SafeText } from './parts/table.tsx'
import { onTextSubmit } from './parts/text-submit.ts'

/** `fetch` rejects other characters in a header, which would look like a server that does not respond. */
const TOKEN_PATTERN = '\\s*[\\x21-\\x7e]+\\s*'

interface SignInProps {
  /** The response of the server to the current token, or to a request without one. */
  readonly failure: NonNullable<Answered<never>['failure']>
  readonly signIn: (token: string) => void
}

export function SignIn({ failure, signIn }: SignInProps): JSX.Element {
  const refusal = refusalOf(failure)
  return (
    <form class="sign-in card" onSubmit={onTextSubmit((typed) => signIn(typed.trim()))}>
      <h2>Sign in</h2>
      <p>This cluster is protected by a secret. Paste an access token to open its dashboard.</p>
      {refusal !== undefined && (
        <p role="alert" class="notice fail">
          <SafeText text={refusal} />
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

/** `undefined` if the server has not seen a token yet. Its message is then meant for programs. */
function refusalOf({ status, message }: SignInProps['failure']): string | undefined {
  if (message.startsWith('this node needs a token')) return undefined
  if (status === 403) return 'Your token does not allow the Cluster view, which needs the status right.'
  const reason = message.replace('the token is not valid here: ', '')
  if (reason.includes('three parts')) return 'This is not a complete token. Copy it again.'
  return `Your token was not accepted: ${reason}.`
}
