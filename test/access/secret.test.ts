/** Nothing in a comment of a secret file grants access. */

import { expect, it } from 'vitest'
import { readSecrets, Secret } from '../../src/access/secret.ts'

const S = 'S'.repeat(40)
const T = 'T'.repeat(40)

it.each([
  ['on its own line', `${S}\n# ${T}\n`],
  ['without a space', `#${T}\n${S}`],
  ['that is indented', `${S}\n \t# ${T}`],
  ['after a byte order mark', `\ufeff# ${T}\n${S}`],
  ['between Windows line ends', `# ${T}\r\n${S}\r\n# old\r\n`],
  ['with the word none', `${S}\n# none\n`],
  ['behind a secret', `${S} # replaces ${T}, none other\n`],
  ['behind a comma', `${S},#${T},none`],
  ['with other separators of lines', `${S}\n# old\u2028${T}\rnone`],
])('ignores a comment %s', (_, text) => {
  const { all, acceptsNone } = readSecrets(text, 'secretFile')
  expect({ ids: all.map(({ id }) => id), acceptsNone }).toEqual({ ids: [new Secret(S).id], acceptsNone: false })
})

it.each([`# ${S}\n`, '# none', '#\n\n#'])('refuses a file of only comments: %j', (text) => {
  expect(() => readSecrets(text, 'secretFile')).toThrow('secretFile holds no secret')
})

it.each([`${S}#${T}`, `${S}# ${T}`, 'none#'])('refuses a word that contains a #: %j', (text) => {
  expect(() => readSecrets(text, 'secretFile')).toThrow('secret 1 must have')
})
