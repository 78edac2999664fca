/** The text of the public types changes when a type changes, and only then. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readPublicTypes } from '../../scripts/surface/public-types.ts'
import { scratchFolder } from '../support/cleanup.ts'

/** Reads a package whose only entry is `index.d.ts`. */
function typesOf(files: Readonly<Record<string, string>>) {
  const root = scratchFolder()
  mkdirSync(join(root, 'scripts/reference'), { recursive: true })
  writeFileSync(join(root, 'scripts/reference/typedoc.json'), '{ "intentionallyNotExported": [] }')
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, `${name}.d.ts`), text)
  return readPublicTypes(root, [{ specifier: 'example', platform: 'default', types: 'index.d.ts' }])
}

it('ignores comments, private members, the order of members and the file of a declaration', () => {
  const plain = typesOf({ index: 'export declare class Box { a: 1; b(x: 1, y: 2): void; }' })
  const moved = typesOf({
    index: "export * from './box.ts'",
    box: '/** Größe */ export declare class Box { #private; private c; b(\n/** x */\nx: 1, y: 2): void; /** a */ a: 1; }',
  })
  expect(moved).toEqual(plain)
})

it('includes the types that an export refers to, and no others', () => {
  const { text } = typesOf({
    index: "import type { Size as S } from './size.ts'; export declare const size: S",
    size: "export type Size = 'small' | 'large'; export type Unused = 1",
  })
  expect(text.trim()).toBe("type Size =\n  | 'large'\n  | 'small'\n\ndeclare const size: Size")
})

it('distinguishes declarations of the same name', () => {
  const { text } = typesOf({
    index: "export { a } from './a.ts'; export { b } from './b.ts'",
    a: 'type Id = 1; export declare const a: Id',
    b: 'type Id = 2; export declare const b: Id',
  })
  expect(text.trim().split('\n\n')).toEqual([
    'type Id = 1',
    'type Id_2 = 2',
    'declare const a: Id',
    'declare const b: Id_2',
  ])
})

it('tells which exports exist at run time', () => {
  const { exports } = typesOf({
    index: "export { A, type B, C } from './all.ts'",
    all: 'export declare class A {} export declare class B {} export interface C {}',
  })
  expect(exports.map(({ name, kind }) => `${name} ${kind}`)).toEqual(['A value', 'B type', 'C type'])
})
