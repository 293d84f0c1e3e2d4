/** Remembers each part's annex, and the only copy of its key. Replacing one overwrites it on disk. */
import { createReadStream, existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { concatBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { boolean, decode, encode, fixedBytes, struct, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { sealedRef } from '../../state/db/trail-catalog.ts'
import { ObjectLog } from '../../storage/object-log.ts'

/** Like the rest of the mailbox, the keys of details stay out of backups. */
export const ANNEX_FOLDERS = { proofs: 'trail', details: 'mailbox/archived' } as const
export type AnnexKind = keyof typeof ANNEX_FOLDERS
/** The file in which a backup brings the keys back. */
export const RESTORED_KEYS = 'restored-keys'
const RESTORED_AT_ONCE = 500

/** `isSettled`: no other member can add anything. `end` names the period. */
const annexKey = struct({ part: fixedBytes(32), end: u64, ref: sealedRef, isSettled: boolean })
export type AnnexKey = Infer<typeof annexKey>

/** The log holds part → `AnnexKey`, and under this longer name, blob → part. */
const ownerName = (blob: Uint8Array): Uint8Array => concatBytes(blob, Uint8Array.of(1))

export class AnnexKeys {
  readonly #log: ObjectLog
  readonly #restored: string

  constructor(dataDir: string, kind: AnnexKind) {
    this.#log = new ObjectLog({ directory: join(dataDir, ANNEX_FOLDERS[kind], 'keys') })
    this.#restored = join(dataDir, ANNEX_FOLDERS[kind], RESTORED_KEYS)
  }

  async start(): Promise<void> {
    await this.#log.start()
    if (!existsSync(this.#restored)) return
    const batch: AnnexKey[] = []
    const flush = () => Promise.all(batch.splice(0).map((key) => this.put(key)))
    for await (const line of createInterface(createReadStream(this.#restored)))
      if (batch.push(decode(annexKey, fromHex(line))) === RESTORED_AT_ONCE) await flush()
    await flush()
    await rm(this.#restored)
  }

  /** A damaged key counts as none, so that the annex is made again. */
  get(part: Uint8Array): AnnexKey | undefined {
    const stored = this.#log.get(part)
    const isSound = stored && equalBytes(sha256(stored.subarray(32)), stored.subarray(0, 32))
    return isSound ? decode(annexKey, stored.subarray(32)) : undefined
  }

  names(blob: Uint8Array): boolean {
    const part = this.#log.get(ownerName(blob))
    const key = part && this.get(part)
    return key !== undefined && equalBytes(key.ref.blob, blob)
  }

  async put(key: AnnexKey): Promise<void> {
    const before = this.get(key.part)
    const body = encode(annexKey, key)
    await this.#log.put(ownerName(key.ref.blob), key.part)
    await this.#log.put(key.part, concatBytes(sha256(body), body))
    if (before && !equalBytes(before.ref.blob, key.ref.blob))
      await this.#log.delete(ownerName(before.ref.blob))
  }

  async delete({ part, ref }: AnnexKey): Promise<void> {
    await Promise.all([part, ownerName(ref.blob)].map((name) => this.#log.delete(name)))
  }

  async *all(): AsyncGenerator<AnnexKey> {
    for await (const name of this.#log.keys()) {
      const key = name.length === 32 && this.get(name)
      if (key) yield key
    }
  }

  /** The content of `RESTORED_KEYS`. Another process may read it while the node runs. */
  async *lines(): AsyncGenerator<string> {
    for await (const key of this.all()) yield `${toHex(encode(annexKey, key))}\n`
  }
}
