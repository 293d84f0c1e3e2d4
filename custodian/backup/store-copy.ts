/** Stores a backup copy in its subject's chart, and erases the copies that it replaces. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { storeEntries } from '../../client/actions/store-entries.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { withRoom } from '../../client/packs/chart-index.ts'
import { sealBlocks, type Block } from '../../custodian-api/patients/tombstone-blocks.ts'
import { readInstitutionTagKey } from '../../institution/charts/institution-tag-key.ts'
import { bytesToText, equalBytes, toHex } from '../../primitives/bytes.ts'
import {
  isBackupCopy,
  recordIdOf,
  tagsOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { listCopies, copyEntry, hashCopy, OLD_COPIES_MAX, type BackupCopy } from './backup-copy.ts'

const NO_NOTE = new Uint8Array(0)

interface CopyWriter {
  readonly client: Client
  readonly keys: CustodianKeys
  /** The member whose custodian stores the copy. */
  readonly member: number
  readonly signal: AbortSignal
}

type CopyContent = Omit<BackupCopy, 'replaces'>

/**
 * Seals the blocks of the patient's tombstone as tags, leaving out those that an earlier copy has.
 * Tags stay on the ledger when their copy is erased.
 */
export async function sealTombstoneTags(
  { client, keys }: CopyWriter,
  { chart }: ChartLog,
  blocks: readonly Block[],
): Promise<Uint8Array[]> {
  if (equalBytes(chart.subject, client.signer().id)) return []
  const storedTags = new Set(chart.entries.filter(isBackupCopy).flatMap(tagsOf).map(toHex))
  const key = await readInstitutionTagKey(keys, client.signer())
  return sealBlocks(key, chart.subject, blocks).filter((tag) => !storedTags.has(toHex(tag)))
}

/**
 * Stores a full copy, erases outdated ones, and returns the ids of the current ones. The erasures
 * follow the new copy in the chain, so none is final before it.
 */
export async function replaceCopies(
  writer: CopyWriter,
  log: ChartLog,
  parts: readonly CopyContent[],
  tags: readonly Uint8Array[],
): Promise<Uint8Array[]> {
  const knownCopies = await listKnownCopies(writer, log)
  const newest = knownCopies.at(-1)
  // Only a copy in one part has a hash as its note, by which an unchanged one is recognized.
  const note = parts.length === 1 ? hashCopy(parts[0]!) : undefined
  const isCurrent =
    note !== undefined && newest?.entry.state === 'live' && equalBytes(newest.note, note)
  const outdatedCopies = (isCurrent ? knownCopies.slice(0, -1) : knownCopies).map(
    ({ entry }) => entry,
  )
  const replaces = outdatedCopies.map((entry) => recordIdOf(log.chart, entry))
  const stored = isCurrent
    ? [recordIdOf(log.chart, newest.entry)]
    : await storeCopy(writer, log, parts, tags, replaces, note)
  // Copies from before an erasure go at once. A call that also named others would have to wait.
  const { lastErasure, waiting: delayedErasures } = log.chart
  await eraseCopies(
    writer,
    log,
    outdatedCopies.filter(({ position }) => position < lastErasure),
  )
  const newerOutdated = outdatedCopies.filter(
    (entry) =>
      entry.position > lastErasure &&
      !delayedErasures.has(bytesToText(recordIdOf(log.chart, entry))),
  )
  if (newerOutdated.length >= OLD_COPIES_MAX) await eraseCopies(writer, log, newerOutdated)
  return stored
}

async function eraseCopies(
  { client, signal }: CopyWriter,
  { chart }: ChartLog,
  copies: readonly ChartEntry[],
): Promise<void> {
  const ids = copies.map((entry) => recordIdOf(chart, entry))
  for (let at = 0; at < ids.length; at += CHART_LIMITS.recordsPerCallMax) {
    const records = ids.slice(at, at + CHART_LIMITS.recordsPerCallMax)
    const args = { subject: chart.subject, records }
    const call = { contract: 'charts', call: 'erase', args } as const
    await withRoom(client, chart.subject, { signal }, () => sendAndWait(client, call, { signal }))
  }
}

/** The copies that this custodian wrote or recovered. It never erases one that it has not read. */
async function listKnownCopies(
  { keys }: CopyWriter,
  { chart }: ChartLog,
): Promise<{ entry: ChartEntry; note: Uint8Array }[]> {
  const found = await Promise.all(
    listCopies(chart).map(async (entry) => {
      const packKeys = await keys.packs.getIntact(entry.pack.pack)
      const note = packKeys?.entries.find(({ slot }) => slot === entry.slot)?.note
      return note === undefined ? [] : [{ entry, note }]
    }),
  )
  return found.flat()
}

/** Stores the parts of a copy so that they become visible together. Returns their record ids. */
export async function storeCopy(
  { client, keys, member, signal }: CopyWriter,
  { chart: { subject }, head }: ChartLog,
  parts: readonly CopyContent[],
  tags: readonly Uint8Array[],
  replaces: Uint8Array[] = [],
  note: Uint8Array = NO_NOTE,
): Promise<Uint8Array[]> {
  const entries = parts.map((part) =>
    copyEntry(subject, { ...part, replaces }, { tags, note }, client.random),
  )
  await withRoom(client, subject, { signal }, () =>
    storeEntries(
      client,
      { subject, custodian: member, revision: head.revision, kinds: [], entries },
      { keepPack: (pack) => keys.packs.put(pack, client.nowMs()) },
      { signal },
    ),
  )
  return entries.map(({ record }) => record)
}
