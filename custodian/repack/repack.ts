/**
 * Stores the current version of a patient's format 1 records as packed versions under their ids.
 *
 * In format 1, which release 0.1.0 wrote, each record is stored by itself, in sections: a
 * descriptor, and its content. The code calls such a record an original. A pack stores many records
 * together.
 */
import { fetchChunkHashes, fetchChunks } from '../../client/blob-fetch.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { collectPages } from '../../client/pages.ts'
import type { KeyReader } from '../stores/read-keys.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { highest } from '../../interop/labels/verdict.ts'
import { asNoNews } from '../../primitives/calls/charts/no-news.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcRecordVersion } from '../../primitives/rpc-types.ts'
import { collectBytes, openSection } from '../../privacy/decrypt-section.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { appendEntries, changeChart } from '../../institution/writes/chart-writes.ts'
import { raiseEntryLevels } from '../../institution/writes/close-entries.ts'
import { EarlierLabels } from '../../institution/writes/earlier-labels.ts'
import { encodeNote } from '../../institution/charts/entry-note.ts'
import { requireTagKey } from '../../institution/enrolment/identity-check.ts'
import type { Institution } from '../../institution/core/institution.ts'
import type { StoredRecord } from '../../institution/writes/record-import.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import { labelRecords, type OpenedRecord, type Relabelled } from './repack-labels.ts'
import { IMPORT_DEFAULTS, retry } from '../../institution/core/retry.ts'
import { withScratchSpools } from '../../institution/writes/scratch-spool.ts'
import {
  latestVersion,
  readStoredChart,
  type Original,
  type StoredChart,
} from '../../institution/charts/stored-chart.ts'

/** Larger content is streamed, and so is not read as a FHIR resource. */
const READ_BYTES_MAX = 16n * 1024n * 1024n
const SECTION = { descriptor: 0, content: 1 } as const

/** Why a record stays in format 1. */
export const LEFT_REASONS = {
  'several-sections': 'it has several content sections, and an entry of a pack has one',
  'other-institution': 'another institution stored its current version and has the keys',
  'no-keys': 'the custodian has no keys for it',
  'large-descriptor': `its descriptor has more than ${PACK_BYTES.descriptorMax} bytes`,
  'id-taken': 'another record of the chart begins with the same 16 bytes',
  changed: 'it changed during this run; run the command again',
} as const
export type LeftReason = keyof typeof LEFT_REASONS

export interface RepackParts extends Pick<Institution, 'client' | 'custodian' | 'member'> {
  readonly keys: KeyReader
  readonly labeller: Labeller
}

export interface RepackOptions {
  /** Called for each packed version, once it is visible. */
  readonly onStored?: (stored: StoredRecord, confidentiality: EntryInput['confidentiality']) => void
  /** Called after each record that was read. */
  readonly onProgress?: (read: number, total: number) => void
}

export interface RepackResult {
  readonly repacked: number
  /** How many of them got a higher level. */
  readonly raised: number
  readonly left: readonly { readonly record: string; readonly reason: LeftReason }[]
}

type RepackedEntry = EntryInput &
  Pick<Relabelled, 'kinds'> & { readonly oldLevel: EntryInput['confidentiality'] }

interface RecordCopy extends OpenedRecord {
  /** The record's highest version when it was read. */
  readonly latest: number
  readonly note: Uint8Array
}

/**
 * Repacks one patient's format 1 records, and reports those that it had to leave. Safe to repeat.
 * Withdrawn and erased records are passed over, as are those that are in a pack.
 */
export async function repackChart(
  services: RepackParts,
  subject: Uint8Array,
  options: RepackOptions = {},
): Promise<RepackResult> {
  const { custodian } = services
  const before = await readStoredChart(services, subject)
  const originalsToRepack = [...before.originals.values()].filter(({ record }) =>
    needsRepack(before, fromHex(record)),
  )
  if (originalsToRepack.length === 0) return { repacked: 0, raised: 0, left: [] }
  const tags = createTagDictionary(
    await retry(services.client, () => requireTagKey(custodian, subject)),
  )
  const { copies, left } = await readCopies(services, before, originalsToRepack, options)
  const entries = labelRecords(copies, tags, services.labeller).map((entry, i) => {
    const { record, latest, note, confidentiality: oldLevel } = copies[i]!
    const tags = asNoNews(entry.tags)
    return { ...entry, tags, record, version: latest + 1, continues: true, note, oldLevel }
  })

  let repacked = 0
  let raised = 0
  for (const group of Map.groupBy(entries, ({ kinds }) => kinds.join()).values()) {
    const stored = await storeGroup(services, subject, group, options)
    repacked += stored.entries.size
    raised += stored.raised
    const missed = group.filter((entry) => !stored.entries.has(entry))
    if (missed.length === 0) continue
    const after = await readStoredChart(services, subject)
    for (const { record } of missed)
      if (needsRepack(after, record)) left.push({ record: toHex(record), reason: 'changed' })
  }

  // A record must be as confidential as the records that it cites. In format 1, its level could
  // not be raised when a later import restricted one of those, so that is done now.
  const scope = { subject, tags, source: IMPORTER }
  const inherited = await new EarlierLabels(scope, services).listRequiredLevels()
  await raiseEntryLevels(services, scope, inherited, (count) => {
    raised += count
  })
  await retry(services.client, () => custodian.backUp(subject))
  return { repacked, raised, left }
}

/** Stores entries with the same kinds of label, except those whose record has changed meanwhile. */
async function storeGroup(
  services: RepackParts,
  subject: Uint8Array,
  group: readonly RepackedEntry[],
  options: RepackOptions,
): Promise<{ entries: Set<RepackedEntry>; raised: number }> {
  const entries = new Set<RepackedEntry>()
  let raised = 0
  function onStored(entry: RepackedEntry, result: StoredRecord): void {
    entries.add(entry)
    if (entry.confidentiality !== entry.oldLevel) raised++
    options.onStored?.(result, entry.confidentiality)
  }
  await changeChart(services, subject, (chart) =>
    withScratchSpools((spool) => {
      const unchanged = group.filter(
        ({ record, version }) =>
          needsRepack(chart, record) && latestVersion(chart.byId(record)) === version - 1,
      )
      return appendEntries(services, chart, {
        kinds: group[0]!.kinds,
        entries: unchanged,
        spool,
        onStored,
      })
    }),
  )
  return { entries, raised }
}

/** Whether the record is live and in no pack, and its chart is neither erased nor about to be. */
function needsRepack(chart: StoredChart, record: Uint8Array): boolean {
  const { original, packed } = chart.byId(record)
  const isChartLive = !chart.log.head.erased && !chart.log.chart.isClosed
  return isChartLive && original?.state === 'live' && packed.length === 0
}

/** A pack names a record by the first half of its id. This takes and returns hex. */
const entryKeyOf = (record: string): string => record.slice(0, 32)

/** Reads a copy of each original, in their order. `left` has those that must stay in format 1. */
async function readCopies(
  services: RepackParts,
  chart: StoredChart,
  originalsToRepack: readonly Original[],
  { onProgress }: RepackOptions,
): Promise<{ copies: RecordCopy[]; left: RepackResult['left'][number][] }> {
  const { client } = services
  const listParams = {
    subject: toHex(chart.log.chart.subject),
    order: 'oldest',
    consistency: 'linearizable',
  } as const
  const listedVersions = await collectPages((page) =>
    retry(client, () => client.callSigned('record_list', { ...listParams, ...page })),
  )
  const current = new Map(listedVersions.map((each) => [each.record, each]))
  const originalsByEntryKey = Map.groupBy(originalsToRepack, ({ record }) => entryKeyOf(record))
  const results = new Map<Original, RecordCopy | LeftReason>()
  await forEachBounded(originalsToRepack, IMPORT_DEFAULTS.atOnce, async (original) => {
    // Only one record can have an entry key, so of several the first gets it.
    const isFirstWithKey = originalsByEntryKey.get(entryKeyOf(original.record))![0] === original
    const isIdFree = isFirstWithKey && chart.canContinue(chart.byId(fromHex(original.record)))
    results.set(
      original,
      isIdFree ? await readCopy(services, original, current.get(original.record)) : 'id-taken',
    )
    onProgress?.(results.size, originalsToRepack.length)
  })
  const copies: RecordCopy[] = []
  const left: RepackResult['left'][number][] = []
  for (const original of originalsToRepack) {
    const result = results.get(original)!
    if (typeof result === 'string') left.push({ record: original.record, reason: result })
    else copies.push(result)
  }
  return { copies, left }
}

/** Downloads and decrypts a record's descriptor and content, or says why it must stay in format 1. */
async function readCopy(
  { client, keys }: RepackParts,
  original: Original,
  current: RpcRecordVersion | undefined,
): Promise<RecordCopy | LeftReason> {
  if (current?.version !== original.current) return 'changed'
  if (current.registrar !== toHex(client.signer().id)) return 'other-institution'
  const [descriptorSection, contentSection, ...furtherSections] = current.sections
  if (descriptorSection === undefined || contentSection === undefined || furtherSections.length > 0)
    return 'several-sections'
  const versionAddress = {
    subject: fromHex(current.subject),
    record: fromHex(current.record),
    version: current.version,
  }

  const loadKey = async (section: number) => {
    const storedKeys = await keys.sections.get(versionAddress, section).catch((error: unknown) => {
      if (['KEY_STORE_NOT_FOUND', 'KEY_STORE_OTHER_SUBJECT'].includes(errorCode(error) ?? ''))
        return []
      throw error
    })
    return storedKeys.find(
      ({ commitment }) => toHex(commitment) === current.sections[section]!.commitment,
    )
  }
  const sectionKeys = [await loadKey(SECTION.descriptor), await loadKey(SECTION.content)]
  if (sectionKeys.includes(undefined)) return 'no-keys'

  /** Decrypts a section, checking it against the commitment that the custodian kept with the key. */
  const stream = (section: number): AsyncIterable<Uint8Array> => ({
    async *[Symbol.asyncIterator]() {
      const { commitment, key } = sectionKeys[section]!
      const { blob, size } = current.sections[section]!
      const stored = { commitment, blob: fromHex(blob), size: BigInt(size) }
      const opened = await openSection(
        { ...versionAddress, section },
        stored,
        key,
        await fetchChunkHashes(client, stored, {}),
      )
      yield* opened.decrypt(fetchChunks(client, stored, opened, {}))
    },
  })
  const read = (section: number): Promise<Uint8Array> =>
    retry(client, () => collectBytes(stream(section), Number(READ_BYTES_MAX)))
  // A section above `READ_BYTES_MAX` is not read here, and is undefined.
  const descriptor =
    BigInt(descriptorSection.size) > READ_BYTES_MAX ? undefined : await read(SECTION.descriptor)
  if (descriptor === undefined || descriptor.length > PACK_BYTES.descriptorMax)
    return 'large-descriptor'
  const bytes =
    BigInt(contentSection.size) > READ_BYTES_MAX ? undefined : await read(SECTION.content)
  // A scan is read a second time instead of being held with all the others.
  const mayBeJson = bytes?.[0] === '{'.charCodeAt(0)
  const staysInMemory = bytes !== undefined && (bytes.length <= PACK_BYTES.inlineMax || mayBeJson)
  return {
    record: versionAddress.record,
    class: contentSection.class,
    confidentiality: highest(descriptorSection.confidentiality, contentSection.confidentiality),
    tags: contentSection.tags.map(fromHex),
    descriptor,
    content: staysInMemory ? bytes : stream(SECTION.content),
    latest: original.versions.length,
    note: encodeNote({
      content: { kind: 'copyOf', value: current.version },
      changedMs: sectionKeys[SECTION.content]!.changedMs,
    }),
  }
}
