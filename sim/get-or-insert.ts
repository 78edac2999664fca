/** Looks up a key in a map, and inserts a default value if it is missing. */

interface Table<K, V> {
  get(key: K): V | undefined
  set(key: K, value: V): unknown
}

export function getOrInsert<K, V>(map: Table<K, V>, key: K, make: () => NoInfer<V>): V {
  const known = map.get(key)
  if (known !== undefined) return known
  const value = make()
  map.set(key, value)
  return value
}
