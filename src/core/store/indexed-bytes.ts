/** The memory that the indexes of the store take for an entry, beside its record and its place in the table. */

/** In the orders by key and by origin, bytes. */
export const INDEXED_BYTES = 28
/** More for a tombstone or an expiring value, in the queues. */
export const QUEUED_BYTES = 40
