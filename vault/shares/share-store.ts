/** A node's key shares on disk: one encrypted object for each pack, with the dealings that it holds. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { RekeyedFiles, type EarlierFolder } from '../../storage/rekeyed-files.ts'
import { decodeHeld, encodeHeld, hasBoxes, HELD_BYTES_MAX } from './held-pack.ts'
import type { HeldPack, HeldSet } from './held-pack.ts'
import { ShareIndex } from './share-index.ts'

export interface ShareStoreOptions {
  readonly directory: string
  /** The file of the index, outside `directory`. Default: in memory. */
  readonly indexPath?: string
}

export class ShareStore {
  readonly files: RekeyedFiles
  readonly #locks = new KeyedLock()
  readonly #options: ShareStoreOptions
  #index: ShareIndex | undefined

  constructor(options: ShareStoreOptions, key: Uint8Array) {
    this.#options = options
    this.files = new RekeyedFiles(
      { directory: options.directory, appended: true, valueBytesMax: HELD_BYTES_MAX },
      key,
    )
  }

  get index(): ShareIndex {
    if (this.#index !== undefined) return this.#index
    throw new SteleError({ code: 'VAULT_STOPPED', message: 'the share store is not running' })
  }

  async start(earlier: readonly EarlierFolder[] = []): Promise<void> {
    if (this.#index !== undefined) return
    const index = new ShareIndex(this.#options.indexPath ?? ':memory:', this.#options.directory)
    try {
      await index.checkStamp()
      await this.files.start(earlier)
      if (this.files.hasEarlier) index.listAgain()
    } catch (error) {
      index.close()
      throw error
    }
    this.#index = index
    await index.renewStamp().catch(unlessUnwritable)
  }

  async stop(): Promise<void> {
    const index = this.#index
    if (index === undefined) return
    this.#index = undefined
    await this.#stamp(index, true).finally(() => index.close())
  }

  /** Notices a folder that was replaced, and lists the folder unless the index is complete. */
  async completeIndex(
    pause: () => Promise<void>,
    onDamaged: (error: unknown) => void,
  ): Promise<void> {
    const { index } = this
    await this.#stamp(index, false)
    // The index stays incomplete, so no erasure is receipted while an earlier folder has its shares.
    if (this.files.hasEarlier) return
    for (let bucket; (bucket = index.nextBucket) !== undefined; await pause()) {
      const { listing } = index
      for await (const { id, value } of this.files.entries(onDamaged, bucket)) {
        index.add(id)
        index.addBoxes(id, decodeHeld(value).sets)
        await pause()
      }
      index.listed(listing, bucket)
    }
  }

  #stamp(index: ShareIndex, isLast: boolean): Promise<void> {
    return this.#locks.run('stamp', async () => {
      await index.checkStamp()
      await index.renewStamp(isLast).catch(unlessUnwritable)
    })
  }

  async get(pack: Uint8Array): Promise<HeldPack | undefined> {
    const value = await this.files.get(pack)
    return value === undefined ? undefined : decodeHeld(value)
  }

  /** The set that the ledger knows by this root. */
  async find(pack: Uint8Array, root: Uint8Array): Promise<HeldSet | undefined> {
    return (await this.get(pack))?.sets.find(({ roots }) => equalBytes(roots.root, root))
  }

  /**
   * Replaces what is held of a pack, on disk when this returns. The old value is overwritten, and a
   * pack with no sets is deleted. If `change` returns its argument, nothing is written.
   */
  update(
    pack: Uint8Array,
    change: (held: HeldPack | undefined) => HeldPack | undefined,
  ): Promise<void> {
    return this.#locks.run(toHex(pack), async () => {
      const before = await this.get(pack)
      const after = change(before)
      if (after === before) return
      if (after === undefined || after.sets.length === 0) return this.#destroy(pack)
      this.index.add(pack)
      this.index.addBoxes(pack, after.sets)
      await this.files.put(pack, encodeHeld(after))
      if (hasBoxes(before)) this.index.setBoxes(pack, after.sets)
    })
  }

  /** Destroys a pack's shares without opening them. */
  async delete(pack: Uint8Array): Promise<void> {
    await this.#locks.run(toHex(pack), () => this.#destroy(pack))
  }

  async #destroy(pack: Uint8Array): Promise<void> {
    await this.files.delete(pack)
    this.index.remove(pack)
  }

  /** Reads every object. */
  async *all(
    onDamaged?: (error: unknown) => void,
  ): AsyncGenerator<HeldPack & { readonly pack: Uint8Array }> {
    for await (const { id, value } of this.files.entries(onDamaged))
      yield { ...decodeHeld(value), pack: id }
  }
}

/** A full disk or a lost folder must not fail a start or a stop. Without a stamp, the folder is listed. */
function unlessUnwritable(error: unknown): void {
  if (!['ENOENT', 'ENOSPC', 'VAULT_DISK_FULL'].includes(errorCode(error) ?? '')) throw error
}
