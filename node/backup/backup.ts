/** Creates, opens and verifies a backup. It counts only once `backup.json` is written, last. */
import { randomBytes } from 'node:crypto'
import { basename } from 'node:path'
import { parseKeystore, type KdfParameters } from '../../keystore/format.ts'
import { openJson, sealJson } from '../../keystore/keystore.ts'
import { equalBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Config } from '../config/config.ts'
import { vaultPlaceOf } from '../config/vault-place.ts'
import { blobItems } from './blob-source.ts'
import type { Stamp } from './catalogue.ts'
import { indexItems, withBases, type ItemIndex } from './changes.ts'
import { ContentCheck, type Contents } from './check.ts'
import { fileItems, nodeFiles } from './file-source.ts'
import { damaged, type Item, type Manifest, type Setup } from './format.ts'
import { cutLedger } from './ledger-source.ts'
import { readParts, writeParts } from './parts.ts'
import { SEAL, type BackupStorage } from './backup-storage.ts'

const KIND = 'stele-backup'
const FULL = '1'
const INCREMENTAL = '2'
/** Small, because a restore holds one part of each backup of the series in memory. */
const INCREMENTAL_PART_BYTES = 2 * 1024 * 1024

/** `total` is unknown while a backup is written. */
export type Progress = (stage: string, bytes: number, total?: number) => void

export interface BackupPlan {
  readonly config: Config
  readonly chain: Uint8Array
  readonly setup: Setup
  /** Configuration and key files, by their path in the restored folder. */
  readonly files: ReadonlyMap<string, Uint8Array>
  readonly gatewayItems?: (() => AsyncIterable<Item>) | undefined
  readonly hasVault: boolean
  readonly passphrase: string
  readonly cost?: KdfParameters
  readonly stamp?: Stamp
}

export interface OpenBackup {
  readonly place: BackupStorage
  readonly key: Uint8Array
  readonly bytes: number
  /** The backups beside it that an incremental one needs, oldest first. Keys are in hex. */
  readonly bases: readonly { readonly name: string; readonly key: string; readonly bytes: number }[]
}

/** What the next incremental backup builds on. */
export interface Base extends Pick<OpenBackup, 'bases'> {
  readonly index: ItemIndex
}

export interface BackupReport extends Contents {
  readonly bytes: number
}

export type Made = BackupReport & { readonly damagedBlobs: readonly string[] }

/** `place` must be new: after a failure, it is removed. */
export async function createBackup(
  place: BackupStorage,
  { config, chain, setup, files, gatewayItems, hasVault, passphrase, cost, stamp }: BackupPlan,
  progress: Progress,
  earlier?: Base,
): Promise<Made> {
  progress('reading the ledger', 0)
  const { height, base, items: ledgerItems } = await cutLedger(config.dataDir, chain)
  const where = { createdMs: Date.now(), chain: toHex(chain), node: config.node, height, base }
  const manifest: Manifest = { ...setup, ...where, hasVault }
  const damagedBlobs: string[] = []
  async function* items(): AsyncGenerator<Item> {
    for (const [path, bytes] of files) yield* fileItems(path, bytes)
    yield { kind: 'manifest', value: utf8Bytes(JSON.stringify(manifest)) }
    yield* ledgerItems()
    yield* nodeFiles(config.dataDir)
    if (gatewayItems !== undefined) yield* gatewayItems()
    // A blob is stored before its record is registered, so this finds all of the blocks above.
    if (hasVault)
      yield* blobItems(vaultPlaceOf(config, chain), (blob) => damagedBlobs.push(toHex(blob)))
  }
  const key = new Uint8Array(randomBytes(32))
  try {
    const stored = earlier?.index.changesIn(items()) ?? items()
    const bases = earlier?.bases ?? []
    const onPart = (done: number) => progress('writing', done)
    const bytes = await writeParts(place, key, stored, onPart, earlier && INCREMENTAL_PART_BYTES)
    const report = await readBackup({ place, key, bytes, bases }, 'verifying', progress)
    const created = new Date(manifest.createdMs).toISOString()
    const seriesBytes = bases.reduce((sum, each) => sum + each.bytes, bytes)
    const shown = { format: earlier ? INCREMENTAL : FULL, created, height, seriesBytes, ...stamp }
    const readable = Object.fromEntries(
      Object.entries(shown).map(([name, value]) => [name, String(value)]),
    )
    const secret = { key: toHex(key), bytes, ...(earlier && { bases }) }
    const seal = utf8Bytes(await sealJson(KIND, readable, secret, passphrase, cost))
    await place.put(SEAL, seal)
    if (!equalBytes((await place.get(SEAL)) ?? new Uint8Array(), seal))
      throw damaged('a file reads back differently', { file: SEAL })
    return { ...report, damagedBlobs }
  } catch (error) {
    // The first error is the one to report. Parts that stay behind are no backup.
    await Promise.allSettled([place.discard()])
    throw error
  }
}

/** `passphrase` is called only for a complete backup. Throws BACKUP_* or KEYSTORE_*. */
export async function openBackup(
  place: BackupStorage,
  passphrase: () => Promise<string>,
): Promise<OpenBackup> {
  const seal = await place.get(SEAL)
  const details = { location: place.location }
  if (seal === undefined) {
    const message = 'there is no complete backup here'
    throw new SteleError({ code: 'BACKUP_INCOMPLETE', message, details })
  }
  const text = new TextDecoder().decode(seal)
  const { kind, public: readable } = parseKeystore(text)
  if (kind !== KIND) throw damaged(`${SEAL} is another kind of key file`, details)
  if (readable['format'] !== FULL && readable['format'] !== INCREMENTAL) {
    const message = 'the backup has an unknown format'
    throw new SteleError({ code: 'BACKUP_VERSION_UNSUPPORTED', message, details })
  }
  const { secret } = await openJson(text, await passphrase())
  const { key, bytes, bases = [] } = secret as { key: string; bytes: number } & Partial<Base>
  return { place, key: fromHex(key), bytes, bases }
}

/** Authenticates every byte of a backup and of those that it needs. */
export async function openBase(
  place: BackupStorage,
  passphrase: string,
  progress: Progress,
): Promise<Base> {
  const backup = await openBackup(place, async () => passphrase)
  const own = { name: basename(place.location), key: toHex(backup.key), bytes: backup.bytes }
  const index = await indexItems(streamsOf(backup, 'checking the last backup', progress))
  return { bases: [...backup.bases, own], index }
}

/** The backup's own stream is the last. */
function streamsOf(backup: OpenBackup, stage: string, progress: Progress) {
  const bases = backup.bases.map(({ name, key, bytes }) => ({
    place: backup.place.at(`../${name}`),
    key: fromHex(key),
    bytes,
  }))
  const total = bases.reduce((sum, { bytes }) => sum + bytes, backup.bytes)
  let read = 0
  return [...bases, backup].map(({ place, key }) => {
    let before = 0
    return readParts(place, key, (done) => {
      progress(stage, (read += done - before), total)
      before = done
    })
  })
}

/** Reads and checks every item, and then gives it to `onItem`. Throws `BACKUP_DAMAGED`. */
export async function readBackup(
  backup: OpenBackup,
  stage: string,
  progress: Progress,
  onItem?: (item: Item, check: ContentCheck) => Promise<void>,
): Promise<BackupReport> {
  const check = new ContentCheck()
  const streams = streamsOf(backup, stage, progress)
  for await (const item of withBases(streams.at(-1)!, streams.slice(0, -1))) {
    check.take(item)
    await onItem?.(item, check)
  }
  return { ...check.finish(), bytes: backup.bytes }
}
