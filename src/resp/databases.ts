/**
 * The databases of a Redis port. Database 0 has the keys as they are. The keys of the others stand below `@db/`, as
 * `@db/1/page`, behind the prefix of the port. So database 0 shows and takes no key below `@db/`.
 */

export const DATABASES = 16
export const OTHER_DATABASES = '@db/'

const LOCATED: RegExp = /^@db\/([1-9]\d?)\/(.+)$/s

/** The beginning of all keys of a database, behind the prefix of the port. */
export function databasePrefix(database: number): string {
  return database === 0 ? '' : `${OTHER_DATABASES}${database}/`
}

/** The database of a key, and the key as its clients know it; `undefined`: no database shows it. */
export function locate(key: string): { readonly database: number; readonly short: string } | undefined {
  if (!key.startsWith(OTHER_DATABASES)) return { database: 0, short: key }
  const [, digits = '', short = ''] = LOCATED.exec(key) ?? []
  const database = Number(digits)
  return digits !== '' && database < DATABASES ? { database, short } : undefined
}
