/**
 * Members that every object from hearsay has, but that its released type lacks. A program gets them by declaring a type
 * with these members. A required member would need a cast, and an ordinary optional one a check before each call.
 *
 * TypeScript adds `undefined` to an optional member of a mapped type only if its type does not mention `void`. So these
 * members are optional in assignments, and defined when they are read.
 */
export type Provided<Members> = Defined<Partial<Members>>

// biome-ignore lint/suspicious/noConfusingVoidType: see above.
type Defined<T> = { [K in keyof T]: NonNullable<T[K]> | (NonNullable<T[K]> & void) }
