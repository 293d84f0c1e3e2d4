// Records which driver holds a vault's blobs, so that a node never starts on the wrong one.
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import type { S3Config } from '../../host/s3/config.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { DiskDriver } from '../blobs/disk-driver.ts'
import { forgetUsage } from '../blobs/usage.ts'
import { isMissing } from '../../storage/disk.ts'
import type { BlobDriver } from '../driver.ts'
import { BLOBS, GROUPS, VaultBucket } from './bucket.ts'
import type { BucketParts } from './bucket.ts'
import { S3Driver } from './driver.ts'
import { Groups } from './groups.ts'

export type DriverName = 'disk' | 's3'

export interface VaultPlace {
  /** The vault's local folder. */
  readonly directory: string
  /** What the configuration asks for. */
  readonly driver: DriverName
  readonly s3?: S3Config | undefined
  /** Names the chain and the node. */
  readonly owner: string
}

/** The content of `driver.json`. A vault that has only ever used the disk has no such file. */
export interface Placement {
  readonly driver: DriverName
  /** The other driver still holds copies from a move. Erasures do not reach them. */
  readonly hasLeftovers: boolean
}

export const otherThan = (driver: DriverName): DriverName => (driver === 's3' ? 'disk' : 's3')

export async function readPlacement(directory: string): Promise<Placement | undefined> {
  const path = join(directory, 'driver.json')
  try {
    const { driver, hasLeftovers } = JSON.parse(await readFile(path, 'utf8')) as Placement
    if (driver !== 'disk' && driver !== 's3') throw new SyntaxError('unknown driver')
    return { driver, hasLeftovers: hasLeftovers === true }
  } catch (cause) {
    if (isMissing(cause)) return undefined
    const message = "the record of the vault's driver cannot be read"
    throw new SteleError({ code: 'VAULT_ELSEWHERE', message, details: { path }, cause })
  }
}

export async function writePlacement(directory: string, placement: Placement): Promise<void> {
  const path = join(directory, 'driver.json')
  await mkdir(directory, { recursive: true, mode: 0o700 })
  await replaceFile(path, `${path}.new`, Buffer.from(`${JSON.stringify(placement)}\n`))
}

export function bucketOf({ s3, owner }: VaultPlace, parts: BucketParts): VaultBucket {
  if (s3 !== undefined) return new VaultBucket(s3, owner, parts)
  throw new SteleError({ code: 'VAULT_S3_MISSING', message: 'the configuration has no vault.s3' })
}

/** The configured driver, not yet started. */
export function driverOf(place: VaultPlace, parts: BucketParts): BlobDriver {
  return place.driver === 'disk'
    ? new DiskDriver(join(place.directory, 'blobs'))
    : new S3Driver(bucketOf(place, parts), place.directory)
}

/** Run before a node starts. Throws `VAULT_ELSEWHERE` if the other driver has the blobs. */
export async function preparePlace(place: VaultPlace, parts: BucketParts): Promise<void> {
  const { directory, driver } = place
  const recorded = await readPlacement(directory)
  const actual = recorded?.driver ?? (await findBlobs(place, parts)) ?? driver
  if (actual !== driver) {
    const message = `vault.driver is ${driver}, but the blobs are on ${actual}`
    throw new SteleError({ code: 'VAULT_ELSEWHERE', message, details: { directory } })
  }
  if (recorded?.hasLeftovers) {
    const command = `stele vault move --to ${driver} --delete-source`
    parts.logger.warn({ command }, 'a move left copies of blobs that erasures do not reach')
  }
  if (driver === 'disk') return
  const bucket = bucketOf(place, parts)
  if (recorded === undefined) {
    await bucket.claim({ force: false })
    await writePlacement(directory, { driver, hasLeftovers: false })
  }
  try {
    await bucket.requireOwned()
    await bucket.abortUploads()
  } catch (error) {
    if (errorCode(error) !== 'S3_UNAVAILABLE') throw error
    parts.logger.warn({ error }, 'unfinished uploads stay in the bucket until the next start')
  }
}

/** Accepts the configured driver as it is, and takes the bucket over from any earlier owner. */
export async function claimPlace(place: VaultPlace, parts: BucketParts): Promise<void> {
  await forgetUsage(place.directory)
  if (place.driver === 's3') {
    const bucket = bucketOf(place, parts)
    await bucket.claim({ force: true })
    const groups = new Groups(bucket, place.directory)
    await groups.index.destroy()
    await groups.start()
    await groups.catchUp()
  }
  await writePlacement(place.directory, { driver: place.driver, hasLeftovers: false })
}

/** Without a record, as in an older vault or on a new disk, the blobs themselves decide. */
async function findBlobs(place: VaultPlace, parts: BucketParts): Promise<DriverName | undefined> {
  if (place.s3 === undefined) return undefined
  if (!(await new DiskDriver(join(place.directory, 'blobs')).list().next()).done) return 'disk'
  const { client } = bucketOf(place, parts)
  for (const prefix of [BLOBS, GROUPS]) if (!(await client.list(prefix).next()).done) return 's3'
  return undefined
}
