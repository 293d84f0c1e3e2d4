/**
 * Restores one chart's keys, tag key and patient file under an open recovery or succession.
 *
 * The keys come from the nodes' shares. The tag key and the identity come from the backup copies,
 * which are internal entries of the chart. The labels come from those copies and from memos, which
 * are encrypted notes in the records' own entries. The labels are partial until every memo has been
 * read.
 */
import { openChartPage } from '../../client/actions/request-chart.ts'
import { readPages } from '../../client/packs/read-pages.ts'
import type { ChartDecision } from '../../client/packs/request-types.ts'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { signedOf } from '../../client/charts/sources.ts'
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { isBackupCopy, placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import { isPackFault, RECORD_LOST } from '../../primitives/custody/pack-fault.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import {
  listCopies,
  copiesToApply,
  COPY_BYTES_MAX,
  decodeCopy,
  withoutErased,
} from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { firstInstitutionTagKey } from '../../institution/charts/institution-tag-key.ts'
import { readRecoveryMark } from './recovery-mark.ts'
import { itemsOf, labelsOf } from '../../custodian-api/labels/items.ts'
import { readMemo, type MemoEntry } from '../../custodian-api/labels/memo.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { decodePatientFile } from '../../custodian-api/patients/patient-file.ts'

/** What each patient reads in the audit trail. */
const DETAILS = {
  who: 'Key recovery',
  device: 'stele custody recover',
  reason:
    'The institution that keeps your chart restored its keys, after losing them or taking over from another institution.',
} as const

/** Packs are opened and stored in batches of about this many records. */
const BATCH_RECORDS = 512

export interface RestoreParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly recoveryKeys: SealKeyPair
  /** Called when the keys of a pack are stored. */
  readonly onPack?: (pack: PackKeys) => void
  readonly signal?: AbortSignal
}

export interface RestoredChart {
  readonly packs: number
  /** Packs that did not open and whose loss is not accepted here, each with the error code. */
  readonly failed: readonly { readonly pack: string; readonly code: string }[]
  /** The chart has no backup copy, and the custodian has no tag key for it. */
  readonly lacksTagKey: boolean
}

/** The entries of one logged pack that are not erased. */
interface LoggedPack {
  readonly id: Uint8Array
  readonly entries: readonly ChartEntry[]
  /** A key is missing, or the file is damaged. */
  readonly lacksKeys: boolean
}

type OpenedEntry = Required<MemoEntry> & { readonly key: Uint8Array }

/** What a batch gave: its entries, and the copies among them by record id. */
interface OpenedBatch {
  readonly entries: Map<ChartEntry, OpenedEntry>
  readonly copies: Map<string, BackupCopy>
  /** The entries that did not open, each with the error code. */
  readonly missing: Map<ChartEntry, string>
}

/**
 * Restores what the folder lacks of one chart. A chart that lacks nothing costs no request for
 * access, so a recovery can be run again.
 */
export async function restoreChart(
  services: RestoreParts,
  subject: Uint8Array,
): Promise<RestoredChart> {
  const { client, keys } = services
  const log = await followChartLog(client, subject, signedOf(services))
  const { chart } = log
  if (log.head.erased) {
    await keys.tombstones.add(subject)
    return { packs: 0, failed: [], lacksTagKey: false }
  }
  const failed: RestoredChart['failed'][number][] = []
  let packs = 0
  const lacksLabels = await beginLabelRecovery(services, log)
  for (const batch of divideIntoBatches(await packsToOpen(keys, chart, { lacksLabels }))) {
    const { opened, faults } = await openPacks(services, chart, batch)
    // A later run skips a pack whose keys are stored, so its copies and memos are applied first.
    await applyCopies(keys, log, opened)
    await applyMemos(keys, subject, opened)
    for (const pack of batch) {
      const code = faults.get(pack) ?? findEntryFault(pack, opened)
      if (code !== undefined) {
        const isGivenUp = code === RECORD_LOST && (await isLossAccepted(keys, pack))
        if (!isGivenUp) failed.push({ pack: toHex(pack.id), code })
        continue
      }
      const entries = listOpenedKeys(pack, opened)
      if (entries.length === 0 || !pack.lacksKeys) continue
      const restored = { subject, pack: pack.id, entries }
      await keys.packs.restore(restored, client.nowMs())
      services.onPack?.(restored)
      packs++
    }
  }
  if (lacksLabels && failed.length === 0) await keys.patients.labels.setPartial(subject, false)
  const isInstitutionChart = equalBytes(subject, client.signer().id)
  if (isInstitutionChart && (await keys.tagKey(subject)) === undefined)
    await keys.putTagKey(subject, firstInstitutionTagKey(client.signer()))
  const lacksTagKey = (await keys.tagKey(subject)) === undefined
  if (lacksTagKey) await keys.tombstones.add(subject)
  return { packs, failed, lacksTagKey }
}

/** Says why an entry of the pack did not open, if one did not. Any other cause goes before a loss. */
function findEntryFault(pack: LoggedPack, opened: OpenedBatch): string | undefined {
  const codes = pack.entries.flatMap((entry) => opened.missing.get(entry) ?? [])
  return codes.find((code) => code !== RECORD_LOST) ?? codes[0]
}

function listOpenedKeys(pack: LoggedPack, opened: OpenedBatch): PackKeys['entries'] {
  return pack.entries.flatMap((entry) => {
    const openedEntry = opened.entries.get(entry)
    return openedEntry ? [{ slot: entry.slot, key: openedEntry.key, note: openedEntry.note }] : []
  })
}

/**
 * Compares a chart with the folder, without a permit. What the operator has given up counts as
 * present. An erased chart gets its tombstone, which is all that is left of it.
 */
export async function inspectChart(
  services: Omit<RestoreParts, 'recoveryKeys'>,
  subject: Uint8Array,
): Promise<{ readonly isWhole: boolean; readonly hasIdentity: boolean }> {
  const { client, keys } = services
  const { chart, head, lost } = await followChartLog(client, subject, signedOf(services))
  if (head.erased) {
    await keys.tombstones.add(subject)
    return { isWhole: true, hasIdentity: true }
  }
  const packsWithoutKeys = await packsToOpen(keys, chart, { lacksLabels: false })
  const awaitedPacks: LoggedPack[] = []
  for (const pack of packsWithoutKeys) {
    const isLost = pack.entries.some((entry) => lost?.has(placeNumberOf(entry)))
    const isGivenUp = isLost && (await isLossAccepted(keys, pack))
    if (!isGivenUp) awaitedPacks.push(pack)
  }
  // A recovery that ended with a loss leaves the labels partial for good, so that counts only if
  // no pack lacks keys.
  const lacksLabels =
    packsWithoutKeys.length === 0 &&
    (await keys.patients.labels.read(subject, ({ recovery }) => recovery.isPartial))
  return {
    isWhole: awaitedPacks.length === 0 && !lacksLabels,
    hasIdentity: !awaitedPacks.some(({ entries }) => entries.some(isBackupCopy)),
  }
}

/**
 * Whether this folder's operator has given up lost keys up to the height of an entry of this pack.
 * The node's report of an accepted loss is not enough, because a stolen operator key can declare
 * one.
 */
async function isLossAccepted(
  { directory }: CustodianKeys,
  { entries }: LoggedPack,
): Promise<boolean> {
  const acceptedHeight = await readRecoveryMark(directory)
  if (acceptedHeight === 'unfinished') return false
  return entries.some(({ changedAt }) => changedAt <= acceptedHeight)
}

/**
 * Starts the recovery of the chart's labels, and returns whether they must be read. That is so if
 * the chart has a backup, and the folder's patient file is missing, damaged or partial.
 */
async function beginLabelRecovery(
  { client, keys }: RestoreParts,
  { chart, rows }: ChartLog,
): Promise<boolean> {
  if (listCopies(chart).length === 0) return false
  await keys.patients.dropDamaged(chart.subject)
  // The log comes from the node without proof, and a time in the future would void later erasures.
  // So the time is capped at the present.
  const lastErasure = rows[chart.lastErasure]
  const erasedMs = lastErasure === undefined ? 0 : Number(lastErasure.timeMs)
  const asOfMs = Math.min(erasedMs, client.nowMs())
  return keys.patients.labels.beginRecovery(chart.subject, asOfMs)
}

/**
 * Lists the packs whose keys the folder lacks. If it lacks labels, all packs are needed, for their
 * memos.
 */
async function packsToOpen(
  keys: CustodianKeys,
  chart: Chart,
  { lacksLabels }: { lacksLabels: boolean },
): Promise<LoggedPack[]> {
  const unerasedEntries = chart.entries.filter(({ state }) => state !== 'erased')
  const packs: LoggedPack[] = []
  for (const [{ pack: id }, entries] of Map.groupBy(unerasedEntries, (entry) => entry.pack)) {
    const storedKeys = await keys.packs.getIntact(id)
    const slots = new Set(storedKeys?.entries.map(({ slot }) => slot))
    const lacksKeys = !entries.every(({ slot }) => slots.has(slot))
    if (lacksKeys || lacksLabels) packs.push({ id, entries, lacksKeys })
  }
  return packs
}

/**
 * Divides the packs into batches. All copies are in the first batch, because memos open with their
 * tag key.
 */
function* divideIntoBatches(packs: readonly LoggedPack[]): Generator<LoggedPack[]> {
  const hasCopy = ({ entries }: LoggedPack): boolean => entries.some(isBackupCopy)
  const batch = packs.filter(hasCopy)
  const records = new Set<ChartEntry['history']>()
  for (const pack of packs.filter((each) => !hasCopy(each))) {
    batch.push(pack)
    for (const { history } of pack.entries) records.add(history)
    if (records.size < BATCH_RECORDS) continue
    yield batch.splice(0)
    records.clear()
  }
  if (batch.length > 0) yield batch
}

/** Restores the tag key, the identity and the labels that the backup copies hold. */
async function applyCopies(keys: CustodianKeys, log: ChartLog, opened: OpenedBatch): Promise<void> {
  if (opened.copies.size === 0) return
  const { subject } = log.chart
  const { patients } = keys
  const copies = copiesToApply(log.chart, opened.copies)
  const files = copies.map(({ file }) => decodePatientFile(file))
  for (const { tagKey } of copies) await keys.putTagKey(subject, tagKey)
  for (const { identity } of files) await patients.restoreIdentity(subject, identity)
  const labels = labelsOf(files.flatMap((file) => itemsOf(file.labels)))
  await patients.labels.outdateCopies(
    subject,
    Math.max(0, ...copies.map(({ memosFrom = 0 }) => memosFrom)),
  )
  await patients.labels.add(subject, withoutErased(labels, log), 'copied')
}

/** Restores the labels that the entries carry in their own memos. */
async function applyMemos(
  keys: CustodianKeys,
  subject: Uint8Array,
  opened: OpenedBatch,
): Promise<void> {
  const { labels } = keys.patients
  const tagKey = await keys.tagKey(subject)
  // Only the memos from this chart position on count, and with null none do.
  const memosFrom = await labels.read(subject, (state) => state.memosFrom)
  if (tagKey === undefined || memosFrom === null) return
  const items = [...opened.entries]
    .filter(([{ position }]) => position >= memosFrom)
    .sort(([a], [b]) => a.position - b.position)
    .flatMap(([, entry]) => readMemo(entry, tagKey))
  await labels.add(subject, labelsOf(items), 'packed')
}

/**
 * Opens a batch of packs. If that fails, it opens them one by one, so that a lost pack does not
 * take the others with it. `faults` has the error code of each pack that failed.
 */
async function openPacks(
  services: RestoreParts,
  chart: Chart,
  batch: readonly LoggedPack[],
): Promise<{ readonly opened: OpenedBatch; readonly faults: Map<LoggedPack, string | undefined> }> {
  const opened: OpenedBatch = { entries: new Map(), copies: new Map(), missing: new Map() }

  /** Adds the packs' entries to `opened`. On a fault it returns the code, and what opened stays. */
  async function addToOpened(packs: readonly LoggedPack[]): Promise<string | undefined> {
    const entries = packs.flatMap((pack) => pack.entries)
    try {
      for await (const { logged, entry } of openEntries(services, chart, entries)) {
        if ('code' in entry) {
          opened.missing.set(logged, entry.code)
          continue
        }
        const { record, key, descriptor, body } = entry
        // The bytes are copied, so that the page's buffers can be freed.
        opened.entries.set(logged, {
          record: record.slice(),
          key: key.slice(),
          descriptor,
          note: body!.note.slice(),
        })
        if (!isBackupCopy(logged)) continue
        const content = await entryContent(
          services.client,
          entry,
          COPY_BYTES_MAX,
          signedOf(services),
        )
        opened.copies.set(toHex(record), decodeCopy(content))
      }
      return undefined
    } catch (error) {
      if (!isPackFault(error)) throw error
      return error.code
    }
  }

  const faults = new Map<LoggedPack, string | undefined>()
  const batchFault = await addToOpened(batch)
  if (batchFault === undefined) return { opened, faults }
  for (const pack of batch) faults.set(pack, await addToOpened([pack]))
  return { opened, faults }
}

/** Yields each of these logged entries with what the node served for it. */
async function* openEntries(services: RestoreParts, chart: Chart, entries: readonly ChartEntry[]) {
  // A decision may name a compacted pack, whose slots are not those in the log, so entries are
  // matched by record and version.
  const nameOf = (record: Uint8Array, version: number): string => `${toHex(record)} ${version}`
  const entriesByName = new Map(
    entries.map((each) => [nameOf(recordIdOf(chart, each), each.version), each]),
  )
  const records = [...new Set(entries.map(({ history }) => history[0]!))].map((first) =>
    recordIdOf(chart, first),
  )
  for await (const entry of openRecords(services, chart.subject, records)) {
    const logged = entriesByName.get(nameOf(entry.record, entry.version))
    if (logged !== undefined) yield { logged, entry }
  }
}

/** Opens every version of these records that is not erased, under the recovery's authority. */
async function* openRecords(
  services: RestoreParts,
  subject: Uint8Array,
  records: readonly Uint8Array[],
) {
  const { client, recoveryKeys } = services
  const options = signedOf(services)
  const open = (decided: ChartDecision) =>
    openChartPage(client, decided, { ...options, partial: true })
  for (let at = 0; at < records.length; at += PAGE_LIMITS.entriesMax) {
    const request = {
      subject,
      records: records.slice(at, at + PAGE_LIMITS.entriesMax),
      purpose: 'RECORDMGT',
      capacity: 'recovery',
      details: DETAILS,
      readerKeys: recoveryKeys,
    } as const
    for await (const { entries, missing = [] } of readPages(client, request, options, { open }))
      yield* [...entries, ...missing]
  }
}
