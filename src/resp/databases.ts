/**
 * Maps Redis databases to key prefixes. Database 0 stores its keys unchanged. The others store theirs under `@db/`, as
 * in `@db/1/page`, which follows the prefix of the port. Database 0 therefore hides and rejects keys under `@db/`.
 */

export const DATABASES = 16
export const OTHER_DATABASES = '@db/'
/** The port's own notes about keys. They belong to no database, so no Redis client can see or name them. */
export const PORT_NOTES: string = `${OTHER_DATABASES}notes/`

const LOCATED: RegExp = /^@db\/([1-9]\d?)\/(.+)$/s

/** The key prefix of a database, relative to the prefix of the port. */
export function databasePrefix(database: number): string {
  return database === 0 ? '' : `${OTHER_DATABASES}${database}/`
}

/** Splits a key into its database and the name that clients see. Returns `undefined` if it belongs to no database. */
export function locate(key: string): { readonly database: number; readonly short: string } | undefined {
  if (!key.startsWith(OTHER_DATABASES)) return { database: 0, short: key }
  const [, digits = '', short = ''] = LOCATED.exec(key) ?? []
  const database = Number(digits)
  return digits !== '' && database < DATABASES ? { database, short } : undefined
}
