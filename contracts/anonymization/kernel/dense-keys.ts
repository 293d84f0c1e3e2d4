// Numbers the distinct combinations of several columns of codes, in order of first appearance.

/** Keys stay below this, so that they are 32-bit integers. */
const KEYS_MAX = 2 ** 31

/** A key has one digit for each column. All keys are below a `range`, which starts at 1. */
export class DenseKeys {
  /** An open-addressing table: the number of a key plus one, or zero. */
  private readonly slots: Int32Array
  private readonly keyOf: Int32Array

  constructor(countMax: number) {
    this.slots = new Int32Array(slotsFor(countMax))
    this.keyOf = new Int32Array(countMax)
  }

  /** Appends a digit below `base` to each key, and returns the new range. */
  append(keys: Int32Array, digits: Int32Array, range: number, base: number): number {
    if (range * base > KEYS_MAX) range = this.renumber(keys, digits.length, range)
    if (range * base <= KEYS_MAX) {
      for (let i = 0; i < digits.length; i++) keys[i] = Math.imul(keys[i]!, base) + digits[i]!
      return range * base
    }
    const ids = new Map<number, number>()
    for (let i = 0; i < digits.length; i++) {
      const key = keys[i]! * base + digits[i]!
      if (!ids.has(key)) ids.set(key, ids.size)
      keys[i] = ids.get(key)!
    }
    return ids.size
  }

  /** Replaces each key by its number, and returns how many distinct keys there are. */
  renumber(keys: Int32Array, count: number, range: number): number {
    const { slots, keyOf } = this
    const size = slotsFor(Math.min(count, range))
    const shift = Math.clz32(size) + 1
    slots.fill(0, 0, size)
    let distinct = 0
    for (let i = 0; i < count; i++) {
      const key = keys[i]!
      let slot = Math.imul(key, 0x9e3779b1) >>> shift
      let id = slots[slot]!
      while (id !== 0 && keyOf[id - 1] !== key) id = slots[(slot = (slot + 1) & (size - 1))]!
      if (id === 0) {
        keyOf[distinct++] = key
        slots[slot] = id = distinct
      }
      keys[i] = id - 1
    }
    return distinct
  }
}

/** A power of two that leaves at least half of the slots empty. */
function slotsFor(count: number): number {
  let size = 4
  while (size < count * 2) size *= 2
  return size
}
