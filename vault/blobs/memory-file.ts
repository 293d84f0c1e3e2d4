// The file of a small blob, held in memory.
import type { BlobFile, Patch } from '../driver.ts'

export function inMemory(content: Uint8Array): BlobFile {
  return {
    length: async () => BigInt(content.length),
    read: async (at, length) =>
      at + length > content.length ? undefined : content.slice(at, at + length),
  }
}

export function withPatch(old: Uint8Array, { at, bytes, isEnd }: Patch): Uint8Array {
  const content = new Uint8Array(Math.max(at + bytes.length, isEnd ? 0 : old.length))
  content.set(old.subarray(0, content.length))
  content.set(bytes, at)
  return content
}
