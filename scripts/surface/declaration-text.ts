/**
 * Prints a declaration in a canonical form: without comments, with public members only, with one member per line, and with
 * members in alphabetical order. The text is valid TypeScript, and changes only if the type changes.
 */

import type { ESTree } from 'rolldown/utils'
import type { Declaration } from './declaration-file.ts'
import { compareText } from './sorted-lines.ts'

/** Returns the name to print for a name of the source file. */
type Rename = (name: string) => string

/** The fields of syntax nodes in which an identifier may refer to a declaration. */
const REFERRING_FIELDS: ReadonlySet<string> = new Set([
  'id',
  'typeName',
  'exprName',
  'superClass',
  'expression',
  'left',
])

export function declarationText({ file, nodes }: Declaration, rename: Rename): string {
  const printer = new Printer(file.text, rename)
  return nodes.map((node) => printer.declaration(node)).join('\n')
}

class Printer {
  readonly #source: string
  readonly #rename: Rename

  constructor(source: string, rename: Rename) {
    this.#source = source
    this.#rename = rename
  }

  declaration(node: ESTree.Node): string {
    return this.#outline(node).replace(/;$/, '').replaceAll(' \n', '\n')
  }

  /** Prints the outermost members, alternatives or items of a type on lines of their own. */
  #outline(node: ESTree.Node): string {
    switch (node.type) {
      case 'TSInterfaceBody':
      case 'ClassBody':
        return this.#members(node.body)
      case 'TSTypeLiteral':
        return this.#members(node.members)
      case 'TSUnionType': {
        const alternatives = node.types.map((type) => `\n  | ${this.#line(type)}`)
        return alternatives.sort().join('')
      }
      case 'TSTupleType':
        return `[\n${node.elementTypes.map((type) => `  ${this.#line(type)},\n`).join('')}]`
      case 'TSInterfaceDeclaration':
      case 'ClassDeclaration':
      case 'TSTypeAliasDeclaration':
      case 'VariableDeclaration':
      case 'VariableDeclarator':
      case 'Identifier':
      case 'TSTypeAnnotation':
      case 'TSIntersectionType':
      case 'TSTypeOperator':
        return this.#print(node, (child) => this.#outline(child))
      default:
        return this.#line(node)
    }
  }

  /** The sort is stable, so overloads keep their order, which is significant. */
  #members(members: readonly ESTree.Node[]): string {
    const sorted = members.filter(isPublic).sort((a, b) => compareText(this.#keyOf(a), this.#keyOf(b)))
    const lines = sorted.map((member) => `  ${this.#line(member).replace(/[;,]$/, '')}\n`)
    return `{\n${lines.join('')}}`
  }

  #keyOf(member: ESTree.Node): string {
    return 'key' in member ? this.#source.slice(member.key.start, member.key.end) : ''
  }

  #line(node: ESTree.Node): string {
    if (node.type === 'TSImportType') throw new Error(`import this type by name: ${this.#slice(node.start, node.end)}`)
    const line = this.#print(node, (child) => this.#line(child))
    // The compiler breaks a line before the docstring of a parameter.
    return line.replace(/([([<]) /g, '$1').replaceAll('; }', ' }')
  }

  /** Copies the source of a node, and lets `printChild` print its children. */
  #print(node: ESTree.Node, printChild: (child: ESTree.Node) => string): string {
    let text = ''
    let at = node.start
    for (const [field, child] of childrenOf(node)) {
      const isComputedKey = field === 'key' && 'computed' in node && node.computed
      const isReference = child.type === 'Identifier' && (REFERRING_FIELDS.has(field) || isComputedKey)
      const printed = printChild(child)
      text += this.#slice(at, child.start)
      // The identifier of a constant includes its type annotation.
      text += isReference ? this.#rename(child.name) + printed.slice(child.name.length) : printed
      at = child.end
    }
    return text + this.#slice(at, node.end)
  }

  #slice(start: number, end: number): string {
    return this.#source.slice(start, end).replace(/\s+/g, ' ')
  }
}

function isPublic(member: ESTree.Node): boolean {
  const hasPrivateName = 'key' in member && member.key.type === 'PrivateIdentifier'
  const accessibility = 'accessibility' in member ? member.accessibility : undefined
  return !hasPrivateName && accessibility !== 'private' && accessibility !== 'protected'
}

/** The direct children of a node, in source order, each with the field that contains it. */
function childrenOf(node: ESTree.Node): (readonly [field: string, child: ESTree.Node])[] {
  // In `{ timeout }` the key and the value are the same text.
  const isShorthand = node.type === 'Property' && node.shorthand
  if (isShorthand) return []
  // The literal parts of a template are copied with its punctuation.
  const fields = Object.entries(node).filter(([field]) => field !== 'quasis')
  const children = fields.flatMap(([field, value]) =>
    [value]
      .flat()
      .filter(isNode)
      .map((child) => [field, child] as const),
  )
  return children.sort(([, a], [, b]) => a.start - b.start)
}

function isNode(value: unknown): value is ESTree.Node {
  return typeof value === 'object' && value !== null && 'start' in value
}
