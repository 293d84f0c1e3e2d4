/** Encrypts items as one libsodium secretstream, which is cut into numbered files. */
import sodium from 'sodium-native'
import { u32Bytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { damaged, storedSchema, type Stored } from './format.ts'
import type { BackupStorage } from './backup-storage.ts'

const PART_BYTES = 16 * 1024 * 1024
/** Constants of crypto_secretstream_xchacha20poly1305. */
const STATE_BYTES = 52
const HEADER_BYTES = 24
const OVERHEAD = 17
const MESSAGE = 0
const FINAL = 3

/** The published types describe an older version, whose state and tags were objects. */
const stream = sodium as unknown as {
  crypto_secretstream_xchacha20poly1305_init_push(
    state: Buffer,
    header: Buffer,
    key: Uint8Array,
  ): void
  crypto_secretstream_xchacha20poly1305_init_pull(
    state: Buffer,
    header: Buffer,
    key: Uint8Array,
  ): void
  crypto_secretstream_xchacha20poly1305_push(
    state: Buffer,
    out: Buffer,
    plain: Uint8Array,
    ad: null,
    tag: number,
  ): number
  crypto_secretstream_xchacha20poly1305_pull(
    state: Buffer,
    out: Uint8Array,
    tag: Buffer,
    sealed: Buffer,
    ad: null,
  ): number
}

const nameOf = (part: number): string => `${String(part).padStart(6, '0')}.part`

/** Holds about two parts in memory. `onPart` gets the bytes written so far. */
export async function writeParts(
  place: BackupStorage,
  key: Uint8Array,
  items: AsyncIterable<Stored>,
  onPart: (bytes: number) => void,
  partBytes = PART_BYTES,
): Promise<number> {
  const state = Buffer.alloc(STATE_BYTES)
  const header = Buffer.alloc(HEADER_BYTES)
  stream.crypto_secretstream_xchacha20poly1305_init_push(state, header, key)
  const pieces: Uint8Array[] = [header]
  let parts = 0
  let waiting = 0
  let written = 0
  const push = (plain: Uint8Array, tag: number): void => {
    const sealed = Buffer.alloc(plain.length + OVERHEAD)
    stream.crypto_secretstream_xchacha20poly1305_push(state, sealed, plain, null, tag)
    pieces.push(u32Bytes(sealed.length), sealed)
    waiting += sealed.length
  }
  const flush = async (): Promise<void> => {
    const bytes = Buffer.concat(pieces.splice(0))
    waiting = 0
    await place.put(nameOf(++parts), bytes)
    onPart((written += bytes.length))
  }
  for await (const item of items) {
    push(encode(storedSchema, item), MESSAGE)
    if (waiting >= partBytes) await flush()
  }
  push(new Uint8Array(), FINAL)
  await flush()
  return written
}

/** Ends only at the stream's authenticated end. Throws `BACKUP_DAMAGED`. */
export async function* readParts(
  place: BackupStorage,
  key: Uint8Array,
  onPart: (bytes: number) => void,
): AsyncGenerator<Stored> {
  const state = Buffer.alloc(STATE_BYTES)
  const tag = Buffer.alloc(1)
  for (let number = 1, read = 0; ; number++) {
    const file = nameOf(number)
    const where = { file, location: place.location }
    const found = await place.get(file)
    if (found === undefined) throw damaged('a part is missing', where)
    const part = Buffer.from(found.buffer, found.byteOffset, found.length)
    let at = 0
    const take = (length: number): Buffer => {
      if (at + length > part.length) throw damaged('a part is cut short or altered', where)
      return part.subarray(at, (at += length))
    }
    if (number === 1)
      stream.crypto_secretstream_xchacha20poly1305_init_pull(state, take(HEADER_BYTES), key)
    while (at < part.length) {
      const sealed = take(take(4).readUInt32BE())
      const plain = new Uint8Array(Math.max(0, sealed.length - OVERHEAD))
      try {
        stream.crypto_secretstream_xchacha20poly1305_pull(state, plain, tag, sealed, null)
      } catch (cause) {
        throw damaged('a part is altered or out of place', where, cause)
      }
      if (tag[0] !== FINAL) yield decode(storedSchema, plain)
      else if (at < part.length) throw damaged('bytes follow the end', where)
      else return onPart(read + part.length)
    }
    onPart((read += part.length))
  }
}
