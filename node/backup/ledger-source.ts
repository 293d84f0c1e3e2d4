/** Reads the certified blocks of a ledger that a running node may be writing. It takes no lock. */
import { basename, join } from 'node:path'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { poll } from '../../primitives/async/retry.ts'
import { nodeFileSystem } from '../../state/fs/node-file-system.ts'
import { hasLedger, readLedger, type LedgerImage } from '../../state/ledger/image.ts'
import { RecordReader, SMALL_RECORD_BYTES } from '../../state/ledger/reader.ts'
import { ENTRY_PREFIX_BYTES } from '../../state/ledger/record.ts'
import { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { pageFile } from '../../state/snapshot/parts.ts'
import { snapshotsFolder } from '../snapshot/install.ts'
import { fileItems } from './file-source.ts'
import type { Item, Manifest } from './format.ts'

/** A write that overtakes the reader looks like damage, but not twice in the same way. */
const SCANS = { attempts: 3, pauseMs: 200 } as const

export interface LedgerCut extends Pick<Manifest, 'height' | 'base'> {
  /** The snapshot that a pruned ledger needs, then entries and certificates. Never a vote. */
  items(): AsyncGenerator<Item>
}

const unusable = (reason: string, dataDir: string, cause?: unknown): SteleError =>
  new SteleError({
    code: 'BACKUP_SOURCE_UNUSABLE',
    message: 'the ledger cannot be backed up',
    details: { reason, dataDir },
    cause,
  })

/** Fixes the height of the backup: the newest certified block. Throws `BACKUP_SOURCE_UNUSABLE`. */
export async function cutLedger(dataDir: string, chain: Uint8Array): Promise<LedgerCut> {
  const image = await scan(dataDir, chain)
  const { index, certificates } = image.state
  const { base } = index
  let height = base.height
  // A node that is catching up may hold certificates of blocks that it lacks.
  for (let next; (next = certificates.covering(height + 1)) && next.height <= index.lastHeight;)
    height = next.height
  if (base.index > 0 && height === base.height) throw unusable('no block is certified', dataDir)
  return {
    height,
    base: { ...base, hash: toHex(base.hash) },
    async *items() {
      try {
        if (base.index > 0) yield* baseSnapshot(dataDir, chain, base.height, height)
        yield* records(dataDir, image, index.indexOfHeight(height) ?? 0)
      } catch (cause) {
        const code = errorCode(cause) ?? ''
        throw /^(LEDGER_|SNAPSHOT_|ENOENT)/.test(code) ? unusable(code, dataDir, cause) : cause
      }
    },
  }
}

async function scan(dataDir: string, chain: Uint8Array): Promise<LedgerImage> {
  const directory = join(dataDir, 'ledger')
  if (!(await hasLedger(nodeFileSystem, directory))) throw unusable('there is no ledger', dataDir)
  const read = () =>
    readLedger(nodeFileSystem, directory, chain).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error // Otherwise the node has just pruned a file.
      return undefined
    })
  // A torn tail is not certified, and copies of headers hold no record.
  const isIntact = (image: LedgerImage | undefined): image is LedgerImage =>
    image?.damaged.every(
      ({ durable, fix, lastOrdinal }) => !durable || (fix === 'local' && lastOrdinal === 0),
    ) === true
  const image = await poll(read, { ...SCANS, until: isIntact })
  if (isIntact(image)) return image
  throw unusable('the ledger is damaged', dataDir)
}

function* records(
  dataDir: string,
  { state, identity }: LedgerImage,
  last: number,
): Generator<Item> {
  const reader = new RecordReader(nodeFileSystem, join(dataDir, 'ledger'), identity.salt)
  try {
    for (let index = state.index.firstIndex; index <= last; index++) {
      const place = state.index.location(index)
      const record = reader.read(place, ENTRY_PREFIX_BYTES + place.dataBytes)
      if (record.type !== 'entry') throw unusable('the ledger was replaced', dataDir)
      const { term, height, kind, data } = record.entry
      const numbers = { index: BigInt(index), term: BigInt(term), height: BigInt(height) }
      yield { kind: 'entry', value: { ...numbers, change: kind === 'change', data } }
      const covering = state.certificates.covering(height)
      if (covering?.height !== height) continue
      const stored = reader.read(covering, SMALL_RECORD_BYTES)
      if (stored.type !== 'certificate') throw unusable('the ledger was replaced', dataDir)
      yield { kind: 'certificate', value: stored.certificate.bytes }
    }
  } finally {
    reader.close()
  }
}

/** The oldest proven snapshot above `from`. The node rebuilds its state from that one too. */
async function* baseSnapshot(
  dataDir: string,
  chain: Uint8Array,
  from: number,
  to: number,
): AsyncGenerator<Item> {
  const folder = new SnapshotFolder(snapshotsFolder(dataDir), chain)
  for (const height of await folder.heights()) {
    const proof = height > from && height <= to ? await folder.proof(height) : undefined
    if (proof === undefined) continue
    const path = `data/snapshots/${basename(folder.of(height))}`
    const parts = folder.parts(await folder.manifest(height))
    const { manifest, bytes } = parts.read
    yield* fileItems(`${path}/manifest`, bytes)
    yield* fileItems(`${path}/proof`, proof)
    const pages = 'pages' in manifest ? manifest.pages.length : 0
    for (let page = 0; page < pages; page++)
      yield* fileItems(`${path}/${pageFile(page)}`, await parts.pageBytes(page))
    for await (const { n, entry } of parts.entries())
      yield* fileItems(`${path}/${parts.fileOf(n)}`, await parts.chunk(n, entry))
    return
  }
  throw unusable('the ledger is pruned and has no snapshot to start from', dataDir)
}
