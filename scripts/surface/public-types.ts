/**
 * Collects the exports of package entries, and all declarations that they refer to, from the `.d.ts` files of a build.
 * The result does not depend on the file in which a type is declared.
 */

import { join } from 'node:path'
import { type Declaration, DeclarationFile, type Export, type Import } from './declaration-file.ts'
import { declarationText } from './declaration-text.ts'
import type { PackageEntry } from './package-entries.ts'
import { compareText, sortedLines } from './sorted-lines.ts'

/**
 * These types of `hearsay/sim` lead to the simulated nodes, and from there to every class of hearsay. Instead of the
 * types of the faults, `test/release` keeps plans that contain them.
 */
const SIMULATOR_INTERNALS = ['Invariant', 'RunWatch', 'Stage', 'NetworkFault', 'NodeFault', 'StorageFault']

export interface PublicExport {
  readonly entry: PackageEntry
  readonly name: string
  /** The name of its declaration in `text`. Of different declarations with one name, the second ends with `_2`. */
  readonly declaredAs: string
  /** `type`: it does not exist at run time. */
  readonly kind: 'type' | 'value'
}

export interface PublicTypes {
  readonly exports: readonly PublicExport[]
  /** TypeScript: the imports from other packages, then all declarations in alphabetical order. */
  readonly text: string
}

/** `root` is the folder of a built clone. */
export function readPublicTypes(root: string, entries: readonly PackageEntry[]): PublicTypes {
  const opened = new Map<string, DeclarationFile>()
  const names = new UniqueNames()
  const exports = entries.flatMap((entry) => {
    const file = DeclarationFile.open(join(root, entry.types), opened)
    const sorted = [...file.exports].sort(([a], [b]) => compareText(a, b))
    return sorted.map(([name, found]) => {
      const declaredAs = names.of(found.declaration, found.declaration.name)
      return { entry, name, declaredAs, kind: kindOf(found) }
    })
  })
  const isInternal = ({ name, file }: Declaration): boolean =>
    SIMULATOR_INTERNALS.includes(name) && file.path.startsWith(join(root, 'dist/sim'))
  const imports: string[] = []
  const declarations: (readonly [name: string, text: string])[] = []
  // Printing a declaration names those that it refers to, and this loop reaches them too.
  for (const [name, target] of names.targets) {
    if (target.kind === 'import') imports.push(importText(target, name))
    else if (isInternal(target)) declarations.push([name, `// Internal to the simulator.\ntype ${name} = any`])
    else declarations.push([name, declarationText(target, (local) => names.in(target.file, local))])
  }
  const texts = declarations.sort(([a], [b]) => compareText(a, b)).map(([, text]) => text)
  return { exports, text: [sortedLines(imports), ...texts].join('\n\n') }
}

/** The kind of each export, by the specifier of its entry and by its name. */
export function exportsByEntry(exports: readonly PublicExport[]): Record<string, Record<string, string>> {
  const byEntry: Record<string, Record<string, string>> = {}
  for (const { entry, name, kind } of exports) byEntry[entry.specifier] = { ...byEntry[entry.specifier], [name]: kind }
  return byEntry
}

/** Gives each declaration and each import of another package a name of its own. */
class UniqueNames {
  readonly targets = new Map<string, Declaration | Import>()
  readonly #names = new Map<string, string>()

  of(target: Declaration | Import, wanted: string): string {
    const id = `${target.kind === 'import' ? target.source : target.file.path} ${target.name}`
    const known = this.#names.get(id)
    if (known !== undefined) return known
    let name = wanted
    for (let count = 2; this.targets.has(name); count++) name = `${wanted}_${count}`
    this.#names.set(id, name)
    this.targets.set(name, target)
    return name
  }

  /** The unique name of what `local` means in a file. */
  in(file: DeclarationFile, local: string): string {
    const target = file.resolve(local)
    if (target === undefined) return local
    return this.of(target, target.kind === 'import' ? local : target.name)
  }
}

function kindOf({ declaration, isTypeOnly }: Export): PublicExport['kind'] {
  const isType = declaration.nodes.every(({ type }) => /^TS(Interface|TypeAlias)Declaration$/.test(type))
  return isType || isTypeOnly ? 'type' : 'value'
}

function importText({ source, name }: Import, local: string): string {
  if (name === '*') return `import * as ${local} from '${source}'`
  return `import { ${name === local ? name : `${name} as ${local}`} } from '${source}'`
}
