/**
 * The options of an `LRUCache` that holds at most `count` entries. The library's own `max` would
 * allocate every slot at once, which is slow for a large cache that mostly stays empty.
 */
export const entriesUpTo = (count: number): { maxSize: number; sizeCalculation: () => number } => ({
  maxSize: count,
  sizeCalculation: () => 1,
})
