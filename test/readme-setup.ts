/** What the quick and the slow tests of `readme` share. */

import { allPages, DocPage } from './support/doc-page.ts'

export const README = new DocPage('README.md')
export const HOW_IT_WORKS = new DocPage('docs/how-it-works.md')
export const PAGES = allPages()
export const FOR_USERS = PAGES.filter(({ path }) => path === README.path || path.startsWith('docs/'))

export function named(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, name = '']) => name)
}
