/** Real shells complete files and keys of the command. */

import { spawnSync } from 'node:child_process'
import { expect } from 'vitest'
import { describeTogether } from '../support/cleanup.ts'
import { PROGRAM, spawnOnTerminal } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { run, startNode } from './command.ts'
import { inBash, ROOT } from './shell-completion-setup.ts'

const hasZsh = spawnSync('zsh', ['--version']).status === 0

/** Simulates Tab: bash passes the line and its words to the function, and reads COMPREPLY. */
const PRESS_TAB = `
hearsay() { "$NODE" "$PROGRAM" "$@" < /dev/null; }
eval "$SCRIPT"
complete -p hearsay
while IFS= read -r COMP_LINE; do
  COMP_POINT=\${#COMP_LINE} COMP_WORDS=($COMP_LINE) COMP_WORDBREAKS=$' \\t\\n"\\'><=;|&(:'
  [[ $COMP_LINE == *' ' ]] && COMP_WORDS+=('')
  COMP_CWORD=$(( \${#COMP_WORDS[@]} - 1 ))
  _hearsay
  (IFS=,; printf '%s\\n' "\${COMPREPLY[*]}")
done
`

// Each Tab starts the program, so these tests take one word of each kind.
describeTogether('a shell', () => {
  itNeeds('shell')('completes files and keys in bash', async () => {
    const node = await startNode()
    const keys = ['user/1', 'a:b', 'a:with space']
    await node.batch(keys.map((key) => ({ type: 'put', key, value: 1 })))
    const asked: readonly (readonly [line: string, words: string])[] = [
      ['hearsay import packag', 'package-lock.json,package.json'],
      [`hearsay get --url ${node.url} a:`, 'b,with\\ space'],
    ]
    const { code, stdout, stderr } = await inBash(PRESS_TAB, asked.map(([line]) => `${line}\n`).join(''))
    expect(code).toBe(0)
    expect(stderr).toBe('')
    const [registered, ...completed] = stdout.split('\n')
    expect(registered).toBe('complete -F _hearsay hearsay')
    expect(asked.map(([line], at) => [line, completed[at]])).toEqual(asked)
  })

  itNeeds('terminal').skipIf(!hasZsh)('completes files and keys in the line of zsh', async () => {
    const node = await startNode()
    await node.put('odd:key', 1)
    const env = { NODE: process.execPath, PROGRAM, SHELL: '/bin/sh', SCRIPT: (await run(['completion', 'zsh'])).stdout }
    const zsh = spawnOnTerminal('stty cols 200; exec zsh -f -i', env, ROOT)
    // All other commands print their arguments, which shows the completed line.
    zsh.write(`hearsay() { [[ $1 == completion ]] && "$NODE" "$PROGRAM" "$@" || print -r "ran: $*"; }
autoload -Uz compinit && compinit -u -D && eval "$SCRIPT" && print "rea""dy"\n`)
    await zsh.until(/ready/)
    const asked: readonly (readonly [typed: string, ran: string])[] = [
      ['get k --codec=s', 'get k --codec=string'],
      ['export --out=READM', 'export --out=README.md'],
      [`get --url ${node.url} od`, `get --url ${node.url} odd:key`],
    ]
    for (const [at, [typed, ran]] of asked.entries()) {
      zsh.write(`hearsay ${typed}\t\r`)
      const [, line] = await zsh.until(new RegExp(`ready(?:[^]*?ran: .*\r\n){${at}}[^]*?ran: (.*?) *\r\n`))
      expect(line).toBe(ran)
    }
  })
})
