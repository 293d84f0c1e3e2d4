/**
 * Opens a patient's records and originals, and finds the records that those do not fully explain.
 *
 * An original is a stored message or document. It explains a version if that came from it. A record
 * that is not fully explained is held: a rereading leaves it as it is. A message is uncharted if no
 * record was made from it.
 */
import type { Authorship } from '../../../client/packs/descriptor.ts'
import { textAt } from '../../../clinical/json.ts'
import { everTagged } from '../../../institution/charts/log-index.ts'
import { instanceOf, taggerOf, typeAndCodes } from '../../../institution/charts/resource-entry.ts'
import { keyed, newest } from '../../../institution/charts/tagged-chart.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { isOriginal } from '../../../institution/tombstones/fingerprints.ts'
import { directivesOf } from '../../../institution/writes/collection.ts'
import { isDocumentOnly, MESSAGE_TYPE_SYSTEM } from '../../../interop/fhir/originals.ts'
import { codeOf, idOf, msOf, typeOf } from '../../../interop/updates/elements.ts'
import { isNeverMerged, originOf } from '../../../interop/updates/keys.ts'
import { stateOf } from '../../../interop/updates/state.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import { hasTag } from '../../../primitives/calls/charts/record-links.ts'
import { readEntries, type ReadParts } from '../../../institution/charts/read-entries.ts'
import type { CurrentChart } from '../../../institution/updates/current-chart.ts'
import type { RecordInChart } from '../../../institution/updates/visit-records.ts'
import { nameOf } from '../../../institution/updates/working-view.ts'
import type { LeftReason } from './corrections.ts'
import { convertAgain, type Settings } from './originals.ts'
import { listedRecordIds, type Original } from './replay.ts'
import { sentTimeMs } from '../../../institution/updates/shared-pack.ts'

/** Marks the versions that a rereading wrote. They come without an original. */
export const REREAD = keyed('reread')
/** A message reaches merged accounts first, and its original follows within this time. */
const FOLLOWS_WITHIN_MS = 60_000n
/**
 * The messages of which earlier releases made no record. Only its tag shows that such a message is
 * gone, and it may have been a cancellation.
 */
const ONCE_UNCHARTED = new Map([
  ['SIU', 'S12 S13 S14 S15 S16 S17 S26'],
  ['PPR', 'PC1 PC2 PC3'],
])

export type RereadParts = Pick<Institution, 'client' | 'custodian' | 'member'> &
  ReadParts &
  Settings
/** A stored original, with its author and today's conversion. */
export type ArrivedOriginal = Original & RecordInChart & { readonly by: Authorship }

const importOf = ({ pack }: ChartEntry): string => toHex(pack.import)
const accountOf = ({ chart }: RecordInChart): string => toHex(chart.scope.subject)
/** The version with which an original made its records, or else its first. */
const arrivalOf = ({ chart, entry: { history } }: RecordInChart): ChartEntry =>
  history.find((version) => !chart.isDocumentOnly(version)) ?? history[0]!
/**
 * Whether a FHIR write has changed an original. A patch may have changed what an original says, or
 * the tag that tells its sender's scopes.
 */
const isEdited = ({ chart, entry: { history } }: RecordInChart): boolean =>
  history.some((each) => each.version > 1 && !chart.isMerged(each))
const storedMs = (record: RecordInChart, version = arrivalOf(record)): bigint =>
  record.chart.stored.log.rows[version.position]!.timeMs
const sentMs = ({ resource }: RecordInChart): number => sentTimeMs(resource)

/**
 * Orders originals by their arrival. A pack hides the order of its entries, so the messages of one
 * import go by their own times.
 */
export function byArrival(a: RecordInChart, b: RecordInChart): number {
  const one = arrivalOf(a)
  const other = arrivalOf(b)
  if (importOf(one) === importOf(other)) return sentMs(a) - sentMs(b)
  const byTime = Number(storedMs(a) - storedMs(b))
  return byTime !== 0 ? byTime : one.position - other.position
}

interface StoredPatient {
  /** By the converter's id, or else by record id. */
  readonly records: Map<string, RecordInChart>
  /** Those that can be replayed, in the order of their arrival. */
  readonly originals: ArrivedOriginal[]
  /** The records that must stay as they are. */
  readonly held: Map<string, LeftReason>
}

/** Opens the patient's records and originals, and says which records must stay as they are. */
export async function readPatient(
  services: RereadParts,
  charts: readonly CurrentChart[],
): Promise<StoredPatient> {
  const { records, originals, held } = await openRecords(services, charts)
  const traceVersions = createTracer(originals)
  const deniedTags = await refusedTags(services, charts[0]!.scope.subject)
  // This loop adds to `held`, and to the `accounts` of originals that reached a merged account.
  for (const [id, each] of records) {
    if (held.has(id) || !originOf(each.resource)) continue
    const trace = isNeverMerged(each.resource) ? undefined : traceVersions(each)
    for (const original of trace?.fromOtherAccounts ?? []) original.accounts.push(accountOf(each))
    if (trace?.unexplainedReason) held.set(id, trace.unexplainedReason)
    else if (isRefused(each, deniedTags)) held.set(id, 'refused')
  }
  const mayBeCancelled = [
    ...findBesideMissing(originals, charts),
    ...findBesideDocuments(originals),
  ]
  for (const { resource } of mayBeCancelled) held.set(idOf(resource), 'incomplete')
  return { records, originals, held }
}

/** Opens every current record, and converts the originals among them again. */
async function openRecords(
  services: RereadParts,
  charts: readonly CurrentChart[],
): Promise<StoredPatient> {
  const records = new Map<string, RecordInChart>()
  const held = new Map<string, LeftReason>()
  const originals: ArrivedOriginal[] = []
  for (const chart of charts) {
    const currentRecords = await chart.read(newest([chart.stored.log.chart.entries], Infinity))
    const originalsByArrival = new Map<ChartEntry, RecordInChart>()
    for (const each of currentRecords.map((current) => ({ ...current, chart }))) {
      const id = originOf(each.resource) ? idOf(each.resource) : toHex(each.record)
      if (records.has(id) && !isNeverMerged(each.resource)) held.set(id, 'unclear')
      records.set(id, each)
      if (isOriginal(each.resource)) originalsByArrival.set(arrivalOf(each), each)
    }
    for await (const { entry, descriptor: by } of readEntries(services, [
      ...originalsByArrival.keys(),
    ])) {
      const original = originalsByArrival.get(entry)!
      const { resource } = original
      const conversion = isEdited(original) ? 'edited' : convertAgain(resource, by, services)
      // A string says why the original cannot be replayed. It and all its records are then held.
      if (typeof conversion === 'string')
        for (const id of [idOf(resource), ...listedRecordIds(resource)]) held.set(id, conversion)
      else originals.push({ ...original, by, conversion, accounts: [accountOf(original)] })
    }
  }
  originals.sort((a, b) => byArrival(a, b) || idOf(a.resource).localeCompare(idOf(b.resource)))
  for (const { resource, accounts } of originals) {
    const listedAccounts = listedRecordIds(resource)
      .flatMap((id) => records.get(id) ?? [])
      .map(accountOf)
    accounts.push(...listedAccounts.filter((each) => each !== accounts[0]))
  }
  return { records, originals, held }
}

const isUncharted = ({ resource }: ArrivedOriginal): boolean =>
  listedRecordIds(resource).length === 0

/** Finds the uncharted messages of a type of which another message can no longer be replayed. */
function findBesideMissing(
  originals: readonly ArrivedOriginal[],
  charts: readonly CurrentChart[],
): ArrivedOriginal[] {
  return [...ONCE_UNCHARTED].flatMap(([type, events]) => {
    const originalsOfType = originals.filter(({ conversion }) => conversion.type === type)
    const codes = events
      .split(' ')
      .map((event) => ({ system: MESSAGE_TYPE_SYSTEM, code: `${type}^${event}` }))
    const everStored = charts.flatMap(({ stored, scope }) =>
      typeAndCodes(type, codes)
        .slice(1)
        .flatMap((code) => everTagged(stored.log, scope.tags.tagOf(code))),
    )
    const areAllReplayable = everStored.every(({ history }) =>
      originalsOfType.some(({ entry }) => entry.history === history),
    )
    return areAllReplayable ? [] : originalsOfType.filter(isUncharted)
  })
}

/** Finds the uncharted messages that one which must stay a document may have cancelled. */
function findBesideDocuments(originals: readonly ArrivedOriginal[]): ArrivedOriginal[] {
  const byType = Map.groupBy(originals.filter(isUncharted), ({ conversion }) => conversion.type)
  return [...byType.values()].flatMap((originalsOfType) => {
    const notDocumentOnly = originalsOfType.filter(({ resource }) => !isDocumentOnly(resource))
    return notDocumentOnly.length === originalsOfType.length ? [] : notDocumentOnly
  })
}

interface Trace {
  /** Why the originals do not explain every version, if they do not. */
  readonly unexplainedReason: LeftReason | undefined
  /** The originals in merged accounts that made a version. */
  readonly fromOtherAccounts: readonly ArrivedOriginal[]
}

/**
 * Returns a function that traces each version of a record to the original that it came with. A
 * version is explained if it shares its import with an original, comes from a rereading, or was
 * followed soon by an original in a merged account.
 */
function createTracer(originals: readonly ArrivedOriginal[]): (record: RecordInChart) => Trace {
  const imports = Map.groupBy(originals, (each) => importOf(arrivalOf(each)))
  const originalTimes = new Set(
    originals.flatMap((each) => [sentMs(each), msOf(each.conversion.recorded)]),
  )
  return (record) => {
    const { chart, entry, resource } = record
    const fromOtherAccounts: ArrivedOriginal[] = []
    if (entry.history.some(({ state }) => state !== 'live'))
      return { unexplainedReason: 'closed', fromOtherAccounts }
    for (const version of entry.history) {
      const cameWithOriginal = imports.has(importOf(version))
      if (cameWithOriginal || hasTag(version, chart.scope.tags.tagOf(REREAD))) continue
      const isFhirEdit = !chart.isMerged(version) && version.version > 1
      if (isFhirEdit) return { unexplainedReason: 'edited', fromOtherAccounts }
      const atMs = storedMs(record, version)
      const nextOriginal = originals.find((each) => each.chart !== chart && storedMs(each) >= atMs)
      if (!nextOriginal || storedMs(nextOriginal) - atMs > FOLLOWS_WITHIN_MS)
        return { unexplainedReason: 'incomplete', fromOtherAccounts }
      fromOtherAccounts.push(nextOriginal)
    }
    // One import may have had many messages, of which one is gone. So each time at which the
    // record's state says that it was written must be the time of an original.
    const hasUnexplainedTime = writeTimesOf(resource).some((ms) => ms && !originalTimes.has(ms))
    const isRepacked = entry.original !== undefined
    const isIncomplete = isRepacked || hasUnexplainedTime
    return { unexplainedReason: isIncomplete ? 'incomplete' : undefined, fromOtherAccounts }
  }
}

/** Lists the times, where known, at which the record's state says that a message wrote it. */
function writeTimesOf(resource: RecordInChart['resource']): (number | undefined)[] {
  const { written: fieldStamps = [], claims: claimStamps = [] } = stateOf(resource) ?? {}
  const stamps = [...fieldStamps.map(([stamp]) => stamp), ...claimStamps]
  // A message without a time of sending goes by the time at which it was recorded.
  const stampTimes = stamps.map(({ sent, recorded }) => sent ?? recorded)
  return [msOf(textAt(resource, 'meta.lastUpdated')), ...stampTimes]
}

/** Collects, in hex, the tags that the patient's consents deny. */
async function refusedTags(services: RereadParts, subject: Uint8Array): Promise<Set<string>> {
  const rules = (await directivesOf(services, subject)).flatMap((each) => each.rules)
  const filters = rules.flatMap((rule) => (rule.effect === 'deny' ? rule.filters : []))
  return new Set(filters.flatMap(({ tags }) => tags.map(toHex)))
}

/**
 * Whether a consent denies the record by id or by code. That would not follow its content into
 * another record.
 */
function isRefused(
  { chart, record, resource }: RecordInChart,
  deniedTags: ReadonlySet<string>,
): boolean {
  if (deniedTags.size === 0) return false
  const type = typeOf(resource)
  const coding = { system: textAt(resource, 'code.coding.system'), code: codeOf(resource) }
  const names = [nameOf(resource), `${type}/${toHex(record)}`, `urn:uuid:${idOf(resource)}`].map(
    instanceOf,
  )
  return [...names, ...typeAndCodes(type, [coding]).slice(1)]
    .map(taggerOf(chart.scope.tags))
    .some((tag) => deniedTags.has(toHex(tag)))
}
