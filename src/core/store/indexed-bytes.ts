/** The memory that the store's indexes use per entry, in addition to its record and its slot in the hash table. */

/** For the indexes by key and by origin. */
export const INDEXED_BYTES = 28
/** Additionally, for the queue items of a tombstone or an expiring value. */
export const QUEUED_BYTES = 40
