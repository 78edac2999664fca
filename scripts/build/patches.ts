/** Replaces text during the build. A patch that matches nothing fails the build, since an update may change any text. */

import type { Plugin } from 'rolldown'

interface Patch {
  readonly name: string
  readonly find: string | RegExp
  replace(found: string, group: string): string
  /** By default, the patch applies to all files of the bundle. */
  appliesTo?(file: string): boolean
}

/** A plugin for one bundle. It replaces every match, and throws at the end unless it has changed some file. */
export function patch({ name, find, replace, appliesTo = () => true }: Patch): Plugin {
  let hasMatched = false
  return {
    name,
    transform(code, file) {
      const patched = appliesTo(file) ? code.replaceAll(find, replace) : code
      if (patched === code) return null
      hasMatched = true
      return patched
    },
    buildEnd(error) {
      if (error === undefined && !hasMatched) throw new Error(`The patch ${name} matches nothing: ${find}`)
    },
  }
}

/** A plugin for one bundle. It substitutes `code` for the module `source`, and throws at the end if nothing imports that. */
export function substitute(source: string, code: string): Plugin {
  const ownId = `\0${source}`
  let hasMatched = false
  return {
    name: `substitute-${source}`,
    // Generated modules, such as this one, get the original.
    resolveId: (imported, importer) => (imported === source && !importer?.startsWith('\0') ? ownId : null),
    load(id) {
      if (id !== ownId) return null
      hasMatched = true
      return code
    },
    buildEnd(error) {
      if (error === undefined && !hasMatched) throw new Error(`The substitute for ${source} matches nothing`)
    },
  }
}

/** Replaces the first match. Throws if there is none. */
export function replaceOnce(text: string, find: string, replacement: string): string {
  if (!text.includes(find)) throw new Error(`A patch matches nothing: ${find}`)
  return text.replace(find, () => replacement)
}
