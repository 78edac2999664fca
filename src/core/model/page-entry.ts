/** An entry in a page of a scan. Only the merged values of a typed scan have a `mergedType`. */

import type { Entry } from './entry.ts'

/** The public names of the types of merged values. */
export type MergedType = 'counter' | 'map' | 'set' | 'ranking'

export type PageEntry = Entry & { readonly mergedType?: MergedType | undefined }

export function withMergedType(entry: Entry, mergedType: MergedType | undefined): PageEntry {
  return mergedType === undefined ? entry : { ...entry, mergedType }
}
