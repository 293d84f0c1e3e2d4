// Moves the blobs of a stopped node from one driver to the other. Every step can be repeated.
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { BLOB_LIMITS } from '../../privacy/blob.ts'
import { writeIndex } from '../blobs/blob-file.ts'
import { CompleteBlobs, unlessDamaged } from '../blobs/complete-blobs.ts'
import { forgetUsage } from '../blobs/usage.ts'
import { diskError, withFile, writeFully } from '../../storage/disk.ts'
import { keyOf } from './bucket.ts'
import type { BucketParts } from './bucket.ts'
import { S3Driver } from './driver.ts'
import { bucketOf, driverOf, otherThan, readPlacement, writePlacement } from './placement.ts'
import type { DriverName, VaultPlace } from './placement.ts'

const AT_ONCE = 4
const PAGE = 1_000
const DAMAGED_SHOWN = 10

export interface MoveOptions {
  readonly to: DriverName
  readonly deleteSource: boolean
  readonly onProgress?: (step: 'copy' | 'delete', done: number, total: number) => void
}

export interface MoveReport {
  copied: number
  /** Ciphertext bytes of the copied blobs. */
  bytes: number
  /** Blobs that the target already held intact. */
  skipped: number
  deleted: number
}

/** The caller holds the lock of the node's data folder. */
export async function moveVault(
  place: VaultPlace,
  { to, deleteSource, onProgress }: MoveOptions,
  parts: BucketParts,
): Promise<MoveReport> {
  const { directory } = place
  const from = otherThan(to)
  const recorded = await readPlacement(directory)
  const bucket = bucketOf(place, parts)
  // A bucket that should hold the vault, and does not, must not be taken for an empty vault.
  if (to === 's3' && recorded?.driver !== 's3') await bucket.claim({ force: false })
  else await bucket.requireOwned()
  await bucket.abortUploads()
  const remote = new S3Driver(bucket, directory)
  const local = driverOf({ ...place, driver: 'disk' }, parts)
  const source = new CompleteBlobs(to === 's3' ? local : remote, parts)
  const target = new CompleteBlobs(to === 's3' ? remote : local, parts)
  const scratch = join(directory, 'moving')
  const report = { copied: 0, bytes: 0, skipped: 0, deleted: 0 }
  let total = 0

  /** `task` returns false for a damaged blob. The others are dealt with before that is thrown. */
  async function forEachBlob(
    step: 'copy' | 'delete',
    task: (blob: Uint8Array) => Promise<boolean>,
  ): Promise<void> {
    const damaged: string[] = []
    let done = 0
    let count = 0
    const run = (page: Uint8Array[]): Promise<void> =>
      forEachBounded(page, AT_ONCE, async (blob) => {
        if (!(await task(blob)) && ++count <= DAMAGED_SHOWN) damaged.push(toHex(blob))
        onProgress?.(step, ++done, total)
      })
    const page: Uint8Array[] = []
    for await (const blob of source.list()) if (page.push(blob) === PAGE) await run(page.splice(0))
    await run(page)
    if (damaged.length === 0) return
    throw new SteleError({
      code: 'VAULT_MOVE_DAMAGED',
      message: `damaged blobs prevent the ${step} step; the vault is on ${step === 'copy' ? from : to}`,
      details: { count, blobs: damaged },
    })
  }

  async function copy(blob: Uint8Array): Promise<boolean> {
    if ((await conditionOf(target, blob)) === 'intact') {
      report.skipped++
      return true
    }
    // The index may still name a blob whose group is gone.
    if ((await source.driver.fileBytes(blob)) === undefined) return true
    const size = await unlessDamaged(transfer(blob, source, target, join(scratch, toHex(blob))))
    if (size === undefined || (await conditionOf(target, blob)) !== 'intact') return false
    report.copied++
    report.bytes += size
    return true
  }

  try {
    await rm(scratch, { recursive: true, force: true })
    await mkdir(scratch, { recursive: true, mode: 0o700 })
    await source.driver.start()
    await target.driver.start()
    await remote.groups.catchUp()
    await forgetUsage(directory)
    for await (const _ of source.list()) total++
    // Once the node has used the target, a blob that only the source has was erased since.
    const wasMoved = recorded?.driver === to && (recorded.hasLeftovers || total === 0)
    if (!wasMoved) {
      if (recorded?.driver !== to)
        await writePlacement(directory, { driver: from, hasLeftovers: true })
      await forEachBlob('copy', copy)
      await writePlacement(directory, { driver: to, hasLeftovers: total > 0 })
    }
    if (deleteSource) {
      await forEachBlob('delete', async (blob) => {
        if (wasMoved && (await conditionOf(target, blob)) === 'damaged' && !(await copy(blob)))
          return false
        // Groups go whole, below, and are not rewritten for each blob.
        await (to === 's3' ? source.remove(blob) : bucket.client.delete(keyOf(blob)))
        report.deleted++
        return true
      })
      if (to === 'disk') await remote.groups.destroy()
      await writePlacement(directory, { driver: to, hasLeftovers: false })
    }
    return report
  } catch (error) {
    // The operator needs the store's own error, which names the endpoint and the reason.
    const isOfStore = error instanceof SteleError && error.code === 'VAULT_UNAVAILABLE'
    throw diskError(isOfStore ? (error.cause ?? error) : error, 'move the vault')
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

/** Reads the whole blob, and checks every hash. */
async function conditionOf(
  blobs: CompleteBlobs,
  blob: Uint8Array,
): Promise<'intact' | 'damaged' | 'absent'> {
  try {
    return (await blobs.verify(blob, undefined)).length === 0 ? 'intact' : 'damaged'
  } catch (error) {
    if (errorCode(error) === 'VAULT_NOT_FOUND') return 'absent'
    throw error
  }
}

/** Checks each chunk on its way through a local file. Returns the size of the blob. */
async function transfer(
  blob: Uint8Array,
  source: CompleteBlobs,
  target: CompleteBlobs,
  path: string,
): Promise<number> {
  const { size, hashes } = await source.index(blob)
  await withFile(path, 'w', async (file) => {
    for (const index of hashes.keys())
      await writeFully(file, index * BLOB_LIMITS.chunkBytes, await source.chunk(blob, index))
    await writeIndex(file, size, hashes)
    if (target.driver.isLocal) await file.datasync()
  })
  await target.adopt(path, blob)
  return Number(size)
}
