const HEX = Array.from({ length: 256 }, (_, i) => i.toString(16).padStart(2, '0'))

/** Lower-case hex. */
export function toHex(bytes: Uint8Array): string {
  let out = ''
  for (const byte of bytes) out += HEX[byte]
  return out
}

const digitOf = (code: number): number => (code & 15) + 9 * (code >> 6)

/** Strict lower-case hex; returns undefined for anything else. */
export function maybeFromHex(hex: string): Uint8Array | undefined {
  if (hex.length % 2 !== 0 || !/^[0-9a-f]*$/.test(hex)) return undefined
  const out = new Uint8Array(hex.length / 2)
  for (let i = 0; i < out.length; i++) out[i] = (digitOf(hex.charCodeAt(2 * i)) << 4) | digitOf(hex.charCodeAt(2 * i + 1))
  return out
}

/** Padded base64. */
export function toBase64(bytes: Uint8Array): string {
  return btoa(bytesToText(bytes))
}

/** The inverse of `toBase64`; returns undefined for anything else. */
export function maybeFromBase64(text: string): Uint8Array | undefined {
  try {
    const decoded = atob(text)
    if (btoa(decoded) !== text) return undefined
    const out = new Uint8Array(decoded.length)
    for (let i = 0; i < out.length; i++) out[i] = decoded.charCodeAt(i)
    return out
  } catch {
    return undefined
  }
}

/** Bytes as a string of one character per byte: a key for maps and sets whose order is the byte order, half the memory of hex; never shown to anyone. */
export function bytesToText(bytes: Uint8Array): string {
  let out = ''
  for (const byte of bytes) out += String.fromCharCode(byte)
  return out
}
