import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { DiskDriver } from '../../vault/blobs/disk-driver.ts'
import { IndexDb } from '../../storage/index-db.ts'
import type { BlobDriver } from '../../vault/driver.ts'
import { bucketOf, readPlacement } from '../../vault/s3/placement.ts'
import type { VaultPlace } from '../../vault/s3/placement.ts'
import { S3Driver } from '../../vault/s3/driver.ts'
import { CompleteBlobs } from '../../vault/blobs/complete-blobs.ts'
import { createVaultMetrics } from '../../vault/metrics.ts'
import type { VerifyJournal } from './report.ts'

const parts = { logger: silentLogger, metrics: createVaultMetrics(noMetrics) }

export interface OpenVault {
  readonly driver: BlobDriver
  readonly has: (blob: Uint8Array) => boolean
  readonly count: number
}

/** Opens the driver that holds the folder's blobs. Undefined, and noted as skipped, if that is a bucket and `place` names none. An outage is thrown: it is no finding. */
export async function openVault(dataDir: string, place: VaultPlace | undefined, journal: VerifyJournal): Promise<OpenVault | undefined> {
  const directory = join(dataDir, 'vault')
  if (((await readPlacement(directory))?.driver ?? 'disk') === 'disk') {
    const driver = new DiskDriver(join(directory, 'blobs'))
    let count = 0
    for await (const _ of driver.list()) count++
    return { driver, has: (blob) => existsSync(driver.locationOf(blob)), count }
  }
  if (place?.s3 === undefined) {
    journal.skip('vault', 'the blobs are in an S3 bucket; name the folder of the node\'s config.yaml with --data to check them')
    return undefined
  }
  const bucket = bucketOf(place, parts)
  await bucket.requireOwned()
  const driver = new S3Driver(bucket, directory)
  // The names of blobs and groups, in a temporary file.
  const names = IndexDb.open('', { version: 1, schema: 'CREATE TABLE names (name PRIMARY KEY) WITHOUT ROWID' })
  const add = (name: Uint8Array | string): number => names.run('INSERT OR IGNORE INTO names VALUES (?)', name)
  const has = (name: Uint8Array | string): boolean => names.get('SELECT 1 FROM names WHERE name = ?', name) !== undefined
  for await (const group of driver.groups.names('')) add(group)
  let count = 0
  for await (const { blob } of driver.list()) {
    // The local index may name a group that the bucket has lost.
    const group = driver.groups.index.get(blob)?.group
    if (group === undefined || has(group) || (await driver.fileBytes(blob)) !== undefined) count += add(blob)
  }
  return { driver, has, count }
}

/** Re-hashes every chunk of every complete blob; reads only. Uploads in progress are no one's promise yet and are left out. */
export async function checkVault(dataDir: string, { driver, count: total }: OpenVault, journal: VerifyJournal, signal: AbortSignal | undefined): Promise<{ readonly blobs: number; readonly bytes: number }> {
  const root = join(dataDir, 'vault', 'blobs')
  const store = new CompleteBlobs(driver, parts)
  let blobs = 0
  let bytes = 0
  for await (const blob of store.list()) {
    signal?.throwIfAborted()
    blobs++
    try {
      const size = Number((await driver.fileBytes(blob)) ?? 0n)
      bytes += size
      for (const chunk of await store.verify(blob, signal)) {
        journal.find({ part: 'vault', code: 'VAULT_DAMAGED', rule: chunk < 0 ? 'the blob\'s chunk hashes give its id' : 'the chunk has its hash', file: driver.locationOf(blob), details: { blob: toHex(blob), chunk } })
      }
    } catch (error) {
      if (errorCode(error) !== 'VAULT_NOT_FOUND') throw error // Deleted by a running node since it was listed.
    }
    journal.progress('vault', blobs, Math.max(blobs, total))
  }
  for (const stray of await strays(root)) journal.find({ part: 'vault', code: 'VAULT_DAMAGED', rule: 'every file is named by a blob\'s id and lies in its folder', file: stray })
  return { blobs, bytes }
}

async function namesIn(folder: string): Promise<string[]> {
  try {
    return (await readdir(folder)).sort()
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return []
    throw error
  }
}

async function strays(root: string): Promise<string[]> {
  const found: string[] = []
  for (const bucket of await namesIn(root)) {
    for (const name of await namesIn(join(root, bucket))) if (!/^[0-9a-f]{64}$/.test(name) || !name.startsWith(bucket)) found.push(join(root, bucket, name))
  }
  return found
}
