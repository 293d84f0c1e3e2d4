/** Adds up the bytes of a node's ledger and state by kind of row. The node may be running. */
import { cpSync, globSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ClassicLevel } from 'classic-level'
import { decodeBlock } from '../../primitives/block.ts'
import { inspectTransaction } from '../../primitives/transaction.ts'
import { KEYSPACE } from '../../state/db/keyspace.ts'
import { RECORD_TYPE_NAMES, RECORD_TYPES, segmentSeed } from '../../state/ledger/format.ts'
import { ENTRY_PREFIX_BYTES } from '../../state/ledger/record.ts'
import { payloadOf, readPreface, scanRecords } from '../../state/ledger/scan.ts'
import { segmentPath, segmentsAmong } from '../../state/ledger/segment.ts'
import { isMissing } from '../../storage/disk.ts'
import { compactedSize, type Usage } from '../capacity/usage.ts'

const CONTRACTS = join(import.meta.dirname, '../../contracts')
const SPACE_NAMES = new Map<number, string>(
  Object.entries(KEYSPACE).map(([name, at]) => [at, name]),
)

function addTo(sums: Record<string, number>, kind: string, amount: number): void {
  sums[kind] = (sums[kind] ?? 0) + amount
}

export interface LedgerKinds {
  /** By call for transactions, and by type for the other records. */
  readonly bytes: Usage
  /** The number of transactions, by call. */
  readonly transactions: Usage
}

export function measureLedger(dataDir: string): LedgerKinds {
  const folder = join(dataDir, 'ledger')
  const bytes: Record<string, number> = {}
  const transactions: Record<string, number> = {}

  function addBlock(data: Uint8Array, recordBytes: number): void {
    let framingBytes = recordBytes
    // A new leader's first entry has no block.
    for (const each of data.length === 0 ? [] : decodeBlock(data).transactions) {
      const { contract, call } = inspectTransaction(each).body
      addTo(bytes, `${contract}.${call}`, each.length)
      addTo(transactions, `${contract}.${call}`, 1)
      framingBytes -= each.length
    }
    addTo(bytes, 'block header', framingBytes)
  }

  for (const sequence of segmentsAmong(readdirSync(folder))) {
    const file = readFileSync(segmentPath(folder, sequence))
    const { salt } = readPreface(file, sequence, undefined).header!
    for (const piece of scanRecords(file, segmentSeed(salt, sequence))) {
      // Any other piece is a record that the node is writing just now.
      if (piece.kind !== 'record') continue
      const header = piece.header!
      if (header.type === RECORD_TYPES.entry)
        addBlock(payloadOf(file, piece, header).subarray(ENTRY_PREFIX_BYTES), piece.bytes)
      else addTo(bytes, RECORD_TYPE_NAMES[header.type]!, piece.bytes)
    }
  }
  return { bytes, transactions }
}

export interface StateKinds {
  /** Keys and values before compression: by table for the contracts' rows, and else by keyspace. */
  readonly bytes: Usage
  /** The size of the database, once LevelDB has merged and compressed its files. */
  readonly diskBytes: number
}

/** `copy` is a path for a temporary copy of the database. */
export async function measureState(dataDir: string, copy: string): Promise<StateKinds> {
  const tableNames = await loadTableNames()
  const bytes: Record<string, number> = {}
  copyLiveDatabase(join(dataDir, 'state'), copy)
  const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' }
  const database = new ClassicLevel<Buffer, Buffer>(copy, { ...encodings, createIfMissing: false })
  for await (const [key, value] of database.iterator()) {
    const isTableRow = key[0] === KEYSPACE.value
    const kind = isTableRow ? tableNames.get(key.readUInt16BE(1)) : SPACE_NAMES.get(key[0]!)
    addTo(bytes, kind ?? `prefix ${key.toString('hex', 0, 3)}`, key.length + value.length)
  }
  await database.close()
  const diskBytes = await compactedSize(copy)
  rmSync(copy, { recursive: true })
  return { bytes, diskBytes }
}

/** Copies a LevelDB folder, again and again until no file has changed meanwhile. */
function copyLiveDatabase(folder: string, copy: string): void {
  const listing = (): string =>
    readdirSync(folder)
      .map((name) => `${name} ${statSync(join(folder, name)).size}`)
      .join()
  for (;;) {
    rmSync(copy, { recursive: true, force: true })
    try {
      const before = listing()
      cpSync(folder, copy, { recursive: true })
      if (listing() === before) return
    } catch (error) {
      // LevelDB deletes the files that it has merged.
      if (!isMissing(error) || !statSync(folder).isDirectory()) throw error
    }
  }
}

/** Finds the names of the contracts' tables by their ids. No list has them all. */
async function loadTableNames(): Promise<Map<number, string>> {
  const names = new Map<number, string>()
  for (const path of globSync(join(CONTRACTS, '**/*.ts'))) {
    const exported: Record<string, { id?: number; fullName?: string } | undefined> = await import(
      pathToFileURL(path).href
    )
    for (const each of Object.values(exported))
      if (each?.id !== undefined && each.fullName !== undefined) names.set(each.id, each.fullName)
  }
  return names
}
