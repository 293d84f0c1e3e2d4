/**
 * Plans the relabellings that put `CURRENT_MARK` on a patient's current restricted records, so that
 * break-glass opens them, and take it from all others.
 *
 * The mark is a tag on the ledger. A record is current while it still describes her, such as a
 * medicine that she takes or a pregnancy that has not ended. A candidate is a record that would
 * need the mark to open. Its context is the other records that can end it.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import {
  findCurrentItems,
  namesComplication,
  type CurrentKind,
} from '../../clinical/current/current-items.ts'
import { emergencyKindOf } from '../../clinical/emergency-kind.ts'
import { resourceOf, textAt, type Json } from '../../clinical/json.ts'
import type { Entry } from '../../clinical/links.ts'
import type { FindRefused } from '../../institution/writes/refused-names.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import { SENSITIVITY_BY_TOPIC, TOPICS } from '../../interop/labels/verdict.ts'
import { toHex } from '../../primitives/bytes.ts'
import { isRestrictedAllergy } from '../../primitives/calls/charts/allergy-mark.ts'
import {
  flagsOf,
  newestOf,
  recordIdOf,
  tagsOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { CURRENT_MARK, withoutCurrentMark } from '../../primitives/calls/charts/current-mark.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { relabelCalls, type AccountToLink, type LinkCall, type LinkPlan } from './link-plan.ts'
import { StoredAccount } from './stored-account.ts'
import { StoredNames } from './stored-names.ts'
import { findGaps, isRestricted, mayBeOfPregnancy, storedMsOf } from './chart-gaps.ts'

const MARKED_TYPES = [
  'AllergyIntolerance',
  'Condition',
  'Observation',
  'Medication',
  'MedicationAdministration',
  'MedicationRequest',
  'MedicationStatement',
]
/** A change to one of these can end a restricted item, or show who the patient was before. */
const CONTEXT_TYPES = ['Encounter', 'Medication', 'Patient']
const VISIT = ['Encounter']
const DRUG = ['Medication']
const REPORT = ['DiagnosticReport']
const NON_REPRODUCTIVE_TOPICS = topicFacets(
  TOPICS.filter((topic) => topic !== 'reproductive-health').map(
    (topic) => SENSITIVITY_BY_TOPIC[topic],
  ),
)

export interface MarkOptions {
  /** The height up to which the charts are done. With 0, they are judged in any case. */
  readonly since: bigint
  readonly nowMs: number
  /** The merged accounts that were erased altogether. */
  readonly erased: readonly ChartLog[]
  readonly refusedIn: (source: AccountToLink) => FindRefused
}

export interface MarkPlan extends LinkPlan {
  /** Whether it has judged the records, and found one current. */
  readonly hasCurrent: boolean
}

interface StoredRecord extends Entry {
  readonly json: Json
  readonly storedMs: number
}

type Selector = (account: StoredAccount, entry: ChartEntry) => boolean

const isMarked = (entry: ChartEntry): boolean => hasTag(entry, CURRENT_MARK)
const idOf = ({ log }: StoredAccount, entry: ChartEntry): string =>
  toHex(recordIdOf(log.chart, entry))

/**
 * Whether the record needs the mark to open in an emergency. An allergy with its own mark opens
 * without this one.
 */
const isCandidate: Selector = (account, entry) =>
  isRestricted(entry) &&
  decodeFlags(flagsOf(entry)).summary &&
  !isRestrictedAllergy(entry) &&
  account.isOf(MARKED_TYPES, entry)

const liveEntries = (account: StoredAccount): ChartEntry[] =>
  account.ofTypes(undefined, 0n).filter((each) => each.state === 'live' && newestOf(each) === each)

/** Whether anything that may change a mark has happened above this height. */
function hasRelevantChange(account: StoredAccount, since: bigint): boolean {
  const bearsOnMarks = (entry: ChartEntry): boolean =>
    isRestricted(entry) || mayBeOfPregnancy(account, entry) || account.isOf(CONTEXT_TYPES, entry)
  return (
    account.log.rows.some(({ height, change }) => height > since && change.kind !== 'pack') ||
    account.ofTypes(undefined, since).some(bearsOnMarks)
  )
}

/** Opens entries as FHIR resources. `unread` has those that do not open. */
async function readEntries(
  source: AccountToLink,
  account: StoredAccount,
  entries: readonly ChartEntry[],
): Promise<{ readonly records: StoredRecord[]; readonly unread: ReadonlySet<ChartEntry> }> {
  const records: StoredRecord[] = []
  const unread = new Set(entries)
  for await (const { entry, descriptor, content } of source.open(entries)) {
    const bytes = await content()
    if (bytes !== undefined) unread.delete(entry)
    const json = resourceOf(bytes)
    if (json === undefined) continue
    const recordAddress = { source: toHex(account.log.chart.subject), record: idOf(account, entry) }
    const storedMs = storedMsOf(account.log, entry.history[0]!)
    records.push({ ...recordAddress, fullUrl: descriptor.fullUrl, json, storedMs })
  }
  return { records, unread }
}

/** Selects the other records that decide whether these are current. */
function selectContext(candidates: readonly StoredRecord[]): Selector {
  const someMedicationHas = (element: string): boolean =>
    candidates.some(
      ({ json }) => element in json && textAt(json, 'resourceType').startsWith('Medication'),
    )
  const needsPregnancy = candidates.some(
    ({ json }) => emergencyKindOf(json) === 'pregnancy' || namesComplication(json),
  )
  const needsVisits =
    needsPregnancy || someMedicationHas('encounter') || someMedicationHas('context')
  const needsDrugs = someMedicationHas('medicationReference')
  return (account, entry) => {
    if (isCandidate(account, entry)) return false
    if (needsVisits && account.isOf(VISIT, entry)) return true
    if (needsDrugs && account.isOf(DRUG, entry)) return true
    if (!needsPregnancy) return false
    return mayBeOfPregnancy(account, entry) || (isRestricted(entry) && account.isOf(REPORT, entry))
  }
}

/**
 * Whether a current record of this kind may get the mark. The ledger cannot tell the kinds apart,
 * so a pregnancy at level V or with a second topic gets no mark.
 */
function mayOpenAs(kind: CurrentKind, { tagOf }: StoredAccount, entry: ChartEntry): boolean {
  if (kind !== 'pregnancy') return true
  const hasOtherTopic = NON_REPRODUCTIVE_TOPICS.some((topic) => hasTag(entry, tagOf(topic)))
  return decodeFlags(flagsOf(entry)).confidentiality === 'R' && !hasOtherTopic
}

/**
 * Plans one account's changes of marks. A record that still names another gets no mark. The version
 * with placeholders will.
 */
async function planAccountCalls(
  names: StoredNames,
  entries: readonly ChartEntry[],
  current: ReadonlyMap<string, CurrentKind>,
): Promise<LinkCall[]> {
  const { account } = names
  const deservesMark = (entry: ChartEntry): boolean => {
    const kind = isCandidate(account, entry) ? current.get(idOf(account, entry)) : undefined
    return kind !== undefined && mayOpenAs(kind, account, entry)
  }
  const entriesToUnmark = entries.filter((each) => isMarked(each) && !deservesMark(each))
  const entriesToMark = entries.filter((each) => !isMarked(each) && deservesMark(each))
  const namingOthers = await names.findNaming(entriesToMark)
  const markableEntries = entriesToMark.filter((each) => !namingOthers.has(each))
  // The removals of marks come first, in case only some of the calls are sent.
  return relabelCalls(account.log, [...entriesToUnmark, ...markableEntries], (entry) => ({
    tags: isMarked(entry) ? withoutCurrentMark(tagsOf(entry)) : [...tagsOf(entry), CURRENT_MARK],
  }))
}

/**
 * Finds a patient's current records, and plans their marks. Takes all of a merged patient's
 * accounts, since a record in one can end a pregnancy in another.
 */
export async function planMarks(
  sources: readonly AccountToLink[],
  { since, nowMs, erased, refusedIn }: MarkOptions,
): Promise<MarkPlan> {
  const accounts = sources.map((source) => new StoredAccount(source))
  // A merge changes no log, so merged accounts are always judged.
  const isMerged = accounts.length + erased.length !== 1
  if (!isMerged && !hasRelevantChange(accounts[0]!, since))
    return { calls: [], isComplete: true, hasCurrent: false }
  // The logs advance in place, and a version that arrives meanwhile must not get an older one's
  // mark. So the entries are listed once, here.
  const entries = accounts.map(liveEntries)

  /**
   * Opens the selected entries of all accounts. Those that do not open go into `account.unread`.
   */
  async function readAndNoteUnread(isWanted: Selector): Promise<StoredRecord[]> {
    const lists = accounts.map(async (account, at) => {
      const wantedEntries = entries[at]!.filter((each) => isWanted(account, each))
      const { records, unread } = await readEntries(sources[at]!, account, wantedEntries)
      for (const entry of unread) account.unread.add(entry)
      return records
    })
    return (await Promise.all(lists)).flat()
  }

  const candidates = await readAndNoteUnread(isCandidate)
  const records = [...candidates, ...(await readAndNoteUnread(selectContext(candidates)))]
  const storedTimes = new Map(records.map(({ record, storedMs }) => [record, storedMs]))
  const storedMs = (record: string): number => storedTimes.get(record)!
  const current = findCurrentItems(
    records,
    { ...findGaps(accounts, erased, nowMs), storedMs },
    nowMs,
  )
  const names = sources.map(
    (source) =>
      new StoredNames([source, ...sources.filter((each) => each !== source)], refusedIn(source)),
  )
  const calls = await Promise.all(
    names.map((each, at) => planAccountCalls(each, entries[at]!, current)),
  )
  return {
    calls: calls.flat(),
    isComplete:
      accounts.every(({ unread }) => unread.size === 0) && names.every((each) => each.isComplete),
    hasCurrent: current.size > 0,
  }
}
