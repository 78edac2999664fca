/** Parses a `.d.ts` file of the build, and follows its imports and re-exports to the declaration behind a name. */

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type ESTree, parseSync } from 'rolldown/utils'

/** A type, class, function or constant of hearsay. */
export interface Declaration {
  readonly kind: 'declaration'
  readonly name: string
  readonly file: DeclarationFile
  /** Several for overloads, and for a type and a value of the same name. */
  readonly nodes: ESTree.Node[]
}

/** A name that a module exports; `*` is the whole module. */
export interface Import {
  readonly kind: 'import'
  readonly source: string
  readonly name: string
}

export interface Export {
  readonly declaration: Declaration
  /** Exported by `export type`, so even a class is missing at run time. */
  readonly isTypeOnly: boolean
}

export class DeclarationFile {
  readonly path: string
  /** The source with spaces in place of its comments, so that the offsets of all nodes stay valid. */
  readonly text: string
  readonly #statements: readonly ESTree.Node[]
  readonly #bindings = new Map<string, Declaration | Import>()
  readonly #opened: Map<string, DeclarationFile>
  #exports: ReadonlyMap<string, Export> | undefined

  /** `opened`: the files that were parsed so far, by path. Each file is parsed once, so a declaration is one object. */
  static open(path: string, opened: Map<string, DeclarationFile>): DeclarationFile {
    return opened.getOrInsertComputed(path, () => new DeclarationFile(path, opened))
  }

  private constructor(path: string, opened: Map<string, DeclarationFile>) {
    let text = readFileSync(path, 'utf8')
    const { program, comments, errors } = parseSync(path, text)
    if (errors.length > 0) throw new Error(`cannot parse ${path}: ${errors[0]?.message}`)
    for (const { start, end } of comments) text = text.slice(0, start) + ' '.repeat(end - start) + text.slice(end)
    this.path = path
    this.text = text
    this.#statements = program.body
    this.#opened = opened
    for (const statement of program.body) this.#bind(statement)
  }

  get exports(): ReadonlyMap<string, Export> {
    this.#exports ??= new Map(this.#statements.flatMap((statement) => this.#exportsOf(statement)))
    return this.#exports
  }

  /** Returns an `Import` only for other packages, and `undefined` for globals and type parameters. */
  resolve(name: string): Declaration | Import | undefined {
    const binding = this.#bindings.get(name)
    const isOwnImport = binding?.kind === 'import' && binding.source.startsWith('.')
    return isOwnImport ? this.#exportOf(binding.source, binding.name).declaration : binding
  }

  #bind(statement: ESTree.Node): void {
    if (statement.type === 'ImportDeclaration') {
      const source = statement.source.value
      for (const specifier of statement.specifiers)
        this.#bindings.set(specifier.local.name, { kind: 'import', source, name: importedName(specifier) })
      return
    }
    const node = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement
    if (node === null) return
    for (const name of declaredNames(node)) {
      const earlier = this.#bindings.get(name)
      if (earlier?.kind === 'declaration') earlier.nodes.push(node)
      else this.#bindings.set(name, { kind: 'declaration', name, file: this, nodes: [node] })
    }
  }

  #exportsOf(statement: ESTree.Node): [name: string, Export][] {
    if (statement.type === 'ExportAllDeclaration') {
      if (statement.exported !== null) throw new Error(`${this.path}: "export * as" is not supported`)
      const { exports } = this.#open(statement.source.value)
      return [...exports].map(([name, found]) => [name, narrowed(found, statement.exportKind)])
    }
    if (statement.type !== 'ExportNamedDeclaration') return []
    const { declaration, source, specifiers } = statement
    if (declaration !== null) return declaredNames(declaration).map((name) => [name, this.#localExport(name)])
    return specifiers.map(({ local, exported, exportKind }) => {
      const found = source === null ? this.#localExport(nameOf(local)) : this.#exportOf(source.value, nameOf(local))
      return [nameOf(exported), narrowed(narrowed(found, exportKind), statement.exportKind)]
    })
  }

  #localExport(name: string): Export {
    const declaration = this.resolve(name)
    if (declaration?.kind !== 'declaration') throw new Error(`${this.path} exports ${name}, but hearsay has none`)
    return { declaration, isTypeOnly: false }
  }

  #exportOf(source: string, name: string): Export {
    const found = this.#open(source).exports.get(name)
    if (found === undefined) throw new Error(`${this.path}: ${source} does not export ${name}`)
    return found
  }

  #open(source: string): DeclarationFile {
    const path = join(dirname(this.path), source.replace(/\.[jt]s$/, '.d.ts'))
    return DeclarationFile.open(path, this.#opened)
  }
}

function narrowed(found: Export, exportKind: 'type' | 'value' | undefined): Export {
  return exportKind === 'type' ? { ...found, isTypeOnly: true } : found
}

function declaredNames(node: ESTree.Node): readonly string[] {
  if (node.type === 'VariableDeclaration') return node.declarations.flatMap(declaredNames)
  const id = 'id' in node ? node.id : undefined
  return id?.type === 'Identifier' ? [id.name] : []
}

function importedName(specifier: ESTree.ImportDeclarationSpecifier): string {
  if (specifier.type === 'ImportSpecifier') return nameOf(specifier.imported)
  return specifier.type === 'ImportDefaultSpecifier' ? 'default' : '*'
}

function nameOf(name: ESTree.ModuleExportName): string {
  return name.type === 'Identifier' ? name.name : name.value
}
