/** `hearsay secret`: makes a secret for a cluster. */

import { drawSecret } from '../../access/secret.ts'
import { restrictStdout } from '../command/redirected-output.ts'
import { defineVerb, type Verb } from '../command/verb.ts'

export const secret: Verb = defineVerb({
  name: 'secret',
  summary: 'Generate a secret for a cluster.',
  details:
    'Prints 256 random bits, and stores nothing. If you redirect the output to a new file, only its owner can read it. Every node needs the secret, and so does every program that needs full access. Set HEARSAY_SECRET_FILE to a file that contains it, or set HEARSAY_SECRET.\n\nThe file can contain several secrets, one per line. A node uses the first and accepts all of them. The line `none` also accepts connections without a secret, and # begins a comment.\n\nTo add a secret to a running cluster, restart the nodes one at a time with the secret and `none`. Once all programs have the secret or a token, remove `none`.\n\nTo replace a secret, change the file on all nodes in three steps. First add the new secret as the second line. Then move it to the first line, and issue new tokens. Finally remove the old secret.',
  examples: [['hearsay secret > secret', 'a file for HEARSAY_SECRET_FILE']],
  run: (_, __, io) => {
    restrictStdout(io, 'credentials')
    return io.print(drawSecret())
  },
})
