/**
 * Members that every object from hearsay has, but that a program's mock or wrapper may lack. A required member would
 * break `let kv = connect(url)` followed by `kv = mock`, and an ordinary optional one cannot be called without a check.
 *
 * TypeScript adds `undefined` to an optional member of a mapped type only if its type does not mention `void`. So these
 * members are optional in assignments, and defined when they are read.
 */
export type Provided<Members> = Defined<Partial<Members>>

// biome-ignore lint/suspicious/noConfusingVoidType: see above.
type Defined<T> = { [K in keyof T]: NonNullable<T[K]> | (NonNullable<T[K]> & void) }
