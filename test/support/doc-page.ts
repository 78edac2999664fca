/** The documentation pages as text: their code blocks, tables, headings and links. `readme.test.ts` tests them. */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'

export const ROOT: string = join(import.meta.dirname, '../..')

/** Absolute path of a page → the anchors in it. */
const ANCHORS = new Map<string, readonly string[]>()

export class DocPage {
  readonly path: string
  readonly text: string
  readonly #root: string

  /** `path` is relative to `root`, which is the repository or an unpacked package. */
  constructor(path: string, root: string = ROOT) {
    this.path = path
    this.#root = root
    this.text = readFileSync(join(root, path), 'utf8')
  }

  /** Returns the code blocks of this language. */
  blocks(language: string): readonly string[] {
    return [...this.text.matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, 'gm'))].map(
      ([, block = '']) => block,
    )
  }

  /**
   * Returns the rows after the first line that starts with `head`, as trimmed cells. Returns an empty list if there is
   * no such line.
   */
  table(head: string, under = ''): readonly (readonly string[])[] {
    const start = this.text.indexOf(`\n${head}`, this.text.indexOf(under))
    if (start < 0) return []
    const lines = this.text.slice(start + 1).split('\n')
    const end = lines.findIndex((line) => !line.startsWith('|'))
    return lines.slice(2, end).map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    )
  }

  /** Returns the text of each `##` section by its heading. */
  sections(): ReadonlyMap<string, string> {
    const parts = this.text.split(/^## /m).slice(1)
    return new Map(parts.map((part) => [part.slice(0, part.indexOf('\n')), part.slice(part.indexOf('\n')).trim()]))
  }

  /** Returns all links and pictures whose file or heading is missing. */
  brokenLinks(): readonly string[] {
    const prose = this.text.replace(/^```[\s\S]*?^```/gm, '')
    return [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
      .map(([, target = '']) => target)
      .filter((target) => !/^[a-z]+:/.test(target) && !this.leadsSomewhere(target))
  }

  /** Whether a link on this page would find its file and heading. */
  leadsSomewhere(target: string): boolean {
    const [file = '', heading] = target.split('#')
    const path = join(this.#root, file === '' ? this.path : join(dirname(this.path), file))
    if (!existsSync(path)) return false
    if (heading === undefined) return true
    const known = ANCHORS.getOrInsertComputed(path, () => anchors(readFileSync(path, 'utf8')))
    return known.includes(heading)
  }
}

/** Returns the pages of the manual, and the Markdown files in the source folders. */
export function allPages(): readonly DocPage[] {
  const below = (folder: string): string[] =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file))
  const paths = ['README.md', 'CHANGELOG.md', ...['docs', 'src', 'sim'].flatMap(below)]
  return paths.filter((path) => path.endsWith('.md')).map((path) => new DocPage(path.replaceAll(sep, '/')))
}

/** The anchor that code hosts generate for a heading. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')
}

/** The anchors that code hosts generate for headings, with a number for repeated ones, and all explicit anchors. */
function anchors(text: string): readonly string[] {
  const times = new Map<string, number>()
  const ofHeadings = [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => {
    const anchor = anchorOf(heading)
    const before = times.get(anchor) ?? 0
    times.set(anchor, before + 1)
    return before === 0 ? anchor : `${anchor}-${before}`
  })
  return [...ofHeadings, ...[...text.matchAll(/<a id="([^"]+)">/g)].map(([, anchor = '']) => anchor)]
}
