/** Maps and lists inside each other; no schema has ten. */
const DEPTH_MAX = 32

/** By the low five bits of a head from `c0` on: bytes that follow and say the length or hold the number. −1: extension types and the reserved head, which the format does not have. */
const WIDTHS = [0, -1, 0, 0, 1, 2, 4, -1, -1, -1, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, -1, -1, -1, -1, -1, 1, 2, 4, 2, 4, 2, 4] as const

/**
 * True when `bytes` are one whole msgpack value of maps, lists, texts, byte strings and numbers. Goes from head to head and builds nothing, so that what a stranger sends costs no more than its length:
 * the library behind the codec makes regular expressions and huge integers of extension types, writes down what it read when more bytes follow, and recurses.
 */
export function isPlain(bytes: Uint8Array): boolean {
  /** Values still to come, of the lists and maps that are open. */
  const open = [1]
  let at = 0
  while (open.length > 0) {
    const left = open.pop()!
    if (left === 0) continue
    open.push(left - 1)
    const head = bytes[at++]
    if (head === undefined) return false
    const width = head < 0xc0 || head >= 0xe0 ? 0 : WIDTHS[head - 0xc0]!
    if (width < 0 || at + width > bytes.length) return false
    const values = valuesOf(head, bytes, at)
    at += width + bytesOf(head, bytes, at)
    if (at + values > bytes.length) return false
    if (values > 0 && open.push(values) > DEPTH_MAX) return false
  }
  return at === bytes.length
}

/** How many values stand in the list or map that begins with `head`, names counted. */
function valuesOf(head: number, bytes: Uint8Array, at: number): number {
  if (head >= 0x80 && head < 0x90) return 2 * (head - 0x80)
  if (head >= 0x90 && head < 0xa0) return head - 0x90
  if (head === 0xdc || head === 0xdd) return integer(bytes, at, head === 0xdc ? 2 : 4)
  if (head === 0xde || head === 0xdf) return 2 * integer(bytes, at, head === 0xde ? 2 : 4)
  return 0
}

/** Length of the text or byte string that begins with `head`. */
function bytesOf(head: number, bytes: Uint8Array, at: number): number {
  if (head >= 0xa0 && head < 0xc0) return head - 0xa0
  if (head >= 0xc4 && head <= 0xc6) return integer(bytes, at, WIDTHS[head - 0xc0]!)
  if (head >= 0xd9 && head <= 0xdb) return integer(bytes, at, WIDTHS[head - 0xc0]!)
  return 0
}

function integer(bytes: Uint8Array, at: number, width: number): number {
  let value = 0
  for (let i = 0; i < width; i++) value = value * 256 + bytes[at + i]!
  return value
}
