/**
 * Remembers the result for each key, for as long as the returned function lives. Most decisions
 * ask about one key, so the map is made only for a second.
 */
export function memoize<K, V>(compute: (key: K) => V): (key: K) => V {
  let first: { readonly key: K; readonly value: V } | undefined
  let others: Map<K, V> | undefined
  return (key) => {
    first ??= { key, value: compute(key) }
    if (first.key === key) return first.value
    others ??= new Map()
    const found = others.get(key)
    if (found !== undefined || others.has(key)) return found as V
    const value = compute(key)
    others.set(key, value)
    return value
  }
}
