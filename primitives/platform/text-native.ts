// A string put together from pieces is a chain of them to V8, flattened at its first use as a map key and compared slowly until then: hex of 32 bytes cost 7 µs to
// make and 17 µs to look up with. Written out of one buffer by native code it costs 0.3 and 0.8 µs (measured, Node 24).
const scratch = Buffer.alloc(256)

/** Lower-case hex. */
export function toHex(bytes: Uint8Array): string {
  return written(bytes, 'hex')
}

/** Strict lower-case hex; returns undefined for anything else. */
export function maybeFromHex(hex: string): Uint8Array | undefined {
  if (typeof hex !== 'string') return undefined
  // Buffer takes upper case and stops at anything else. Encoding again finds both, ten times as fast as a pattern on a long text.
  const decoded = Buffer.from(hex, 'hex')
  return decoded.toString('hex') === hex ? new Uint8Array(decoded) : undefined
}

/** Padded base64. */
export function toBase64(bytes: Uint8Array): string {
  return written(bytes, 'base64')
}

/** The inverse of `toBase64`; returns undefined for anything else. */
export function maybeFromBase64(text: string): Uint8Array | undefined {
  const decoded = Buffer.from(text, 'base64')
  return decoded.toString('base64') === text ? new Uint8Array(decoded) : undefined
}

/** Bytes as a string of one character per byte: a key for maps and sets whose order is the byte order, half the memory of hex; never shown to anyone. */
export function bytesToText(bytes: Uint8Array): string {
  return written(bytes, 'latin1')
}

function written(bytes: Uint8Array, encoding: 'base64' | 'hex' | 'latin1'): string {
  if (bytes.length > scratch.length) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding)
  scratch.set(bytes)
  return scratch.toString(encoding, 0, bytes.length)
}
