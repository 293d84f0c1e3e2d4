/**
 * Plans the relabellings that put stored records into the emergency summary (ADR 0117). They set
 * that flag on the newest versions of live records, take it from administrative alerts, and change
 * nothing else.
 *
 * The summary is the set of records whose labels have the `summary` flag. A record belongs there
 * for its own content, or because it explains one that does. It is judged once it has the tag
 * `SUMMARY_RULE`, which says that an importer has applied today's rule.
 */
import { isAdministrativeAlert } from '../../clinical/administrative-alerts.ts'
import { isInSummary, summaryRecords, summaryReferences } from '../../clinical/emergency-summary.ts'
import { resourceOf, textsAt, type Json } from '../../clinical/json.ts'
import type { Entry } from '../../clinical/links.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import { instanceOf } from '../../institution/charts/resource-entry.ts'
import { JUDGED_TYPES, mayBringOthers } from '../../institution/charts/summary-rule.ts'
import { RELATED_TYPES, SUMMARY_RULE } from '../../institution/charts/summary-rule.ts'
import { localName } from '../../interop/fhir/references.ts'
import { toHex } from '../../primitives/bytes.ts'
import { flagsOf, newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { relabelCalls, type AccountToLink, type LinkPlan } from './link-plan.ts'
import { StoredAccount } from './stored-account.ts'

const OBSERVATION = ['Observation']

interface OpenedResource extends Entry {
  readonly json: Json
  readonly entry: ChartEntry
  readonly references: readonly string[]
}

const isLiveAndNewest = (entry: ChartEntry): boolean =>
  entry.state === 'live' && newestOf(entry) === entry
const hasSummaryFlag = (entry: ChartEntry): boolean => decodeFlags(flagsOf(entry)).summary

/**
 * Plans the flags of an account that is done up to height `since`. It opens no record that an
 * importer has already judged by today's rule.
 */
export async function planSummary(source: AccountToLink, since: bigint): Promise<LinkPlan> {
  const account = new StoredAccount(source)
  const relevantRecords = new Map<ChartEntry, OpenedResource>()
  const unread = new Set<ChartEntry>()
  const flaggedAlerts = new Set<ChartEntry>()

  /**
   * Opens the entries that were not read yet, notes them in the three collections above, and
   * returns the relevant ones. A chart may be larger than memory, so ordinary results are dropped
   * unless something cites them.
   */
  async function readRelevant(
    entries: readonly ChartEntry[],
    { areCited }: { areCited: boolean },
  ): Promise<OpenedResource[]> {
    const entriesToOpen = [...new Set(entries)].filter(
      (each) => !relevantRecords.has(each) && !unread.has(each),
    )
    for (const each of entriesToOpen) unread.add(each)
    for await (const { entry, descriptor, content } of source.open(entriesToOpen)) {
      const bytes = await content()
      if (bytes !== undefined) unread.delete(entry)
      const json = resourceOf(bytes)
      if (json === undefined) continue
      if (hasSummaryFlag(entry) && isAdministrativeAlert(json)) flaggedAlerts.add(entry)
      const isIncluded = isInSummary(json)
      const references = textsAt(summaryReferences(json, isIncluded || areCited), 'reference')
      const recordAddress = { source: '', record: toHex(entry.key), fullUrl: descriptor.fullUrl }
      const mayCiteOthers = references.length > 0 || 'result' in json
      if (areCited || isIncluded || mayCiteOthers)
        relevantRecords.set(entry, { ...recordAddress, json, entry, references })
    }
    return entriesToOpen.flatMap((each) => relevantRecords.get(each) ?? [])
  }

  let newlyRead = await readRelevant(listUnjudged(account, since), { areCited: false })
  // This follows the references until they lead to nothing new.
  while (newlyRead.length > 0)
    newlyRead = await readRelevant(citedBy(account, newlyRead), { areCited: true })
  const allRelevant = [...relevantRecords.values()]
  const needed = summaryRecords(
    allRelevant.filter(({ entry }) => mayBringOthers(decodeFlags(flagsOf(entry)))),
  )
  // What explains a record comes first, in case only some of the calls are sent.
  const explaining = [...needed].filter(({ json }) => !isInSummary(json))
  const included = allRelevant.filter(({ json }) => isInSummary(json))
  const entriesToFlag = [...explaining, ...included]
    .map(({ entry }) => entry)
    .filter((entry) => !hasSummaryFlag(entry) && isLiveAndNewest(entry))
  const calls = relabelCalls(account.log, [...entriesToFlag, ...flaggedAlerts], (entry) => ({
    summary: !flaggedAlerts.has(entry),
  }))
  return { calls, isComplete: unread.size === 0 }
}

/** Lists the changed records whose flag may be wrong, with the flagged ones that may need them. */
function listUnjudged(account: StoredAccount, since: bigint): ChartEntry[] {
  const isDeviceReading = (entry: ChartEntry): boolean =>
    decodeFlags(flagsOf(entry)).class === 'device' && account.isOf(OBSERVATION, entry)
  const changed = account.ofTypes(JUDGED_TYPES, since).filter(isLiveAndNewest)
  const judgedTag = account.tagOf(SUMMARY_RULE)
  const unjudged = changed.filter((each) => !hasTag(each, judgedTag) && !isDeviceReading(each))
  // A new version that came alone may have lost its flag although another record needs it. So such
  // a record is judged again, together with the flagged ones.
  const lostTheirFlag = changed.filter(
    (each) =>
      !hasSummaryFlag(each) &&
      each.history.some(hasSummaryFlag) &&
      account.isOf(RELATED_TYPES, each),
  )
  if (lostTheirFlag.length === 0) return unjudged
  return [
    ...unjudged,
    ...lostTheirFlag,
    ...account.ofTypes(RELATED_TYPES, 0n).filter(isLiveAndNewest).filter(hasSummaryFlag),
  ]
}

/**
 * Lists the current records that these cite. A `urn:uuid:` is the target's id, or else a `fullUrl`
 * within the same import.
 */
function citedBy(account: StoredAccount, citers: readonly OpenedResource[]): ChartEntry[] {
  const lists = new Set<readonly ChartEntry[]>()
  for (const { entry, references } of citers) {
    for (const reference of references) {
      const names = RELATED_TYPES.map((type) => reference.replace(/^urn:uuid:/, `${type}/`))
      const named = [...new Set([reference, ...names])].flatMap((name) =>
        everTagged(account.log, account.tagOf(instanceOf(localName(name)))),
      )
      const mayBeFullUrl = named.length === 0 && reference.startsWith('urn:')
      lists.add(mayBeFullUrl ? account.storedWith(entry) : named)
    }
  }
  const cited = new Set([...lists].flat().map(newestOf))
  return [...cited].filter(
    (each) => isLiveAndNewest(each) && account.isKept(each) && account.isOf(RELATED_TYPES, each),
  )
}
