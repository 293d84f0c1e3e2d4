/**
 * Takes the names of other records out of a patient's stored records (ADR 0145). A reference's
 * `display` would otherwise reveal a diagnosis that she has hidden.
 *
 * It first sends a limit, which ties the versions that have a name to the named records. Then it
 * stores a version with placeholders. A limit never binds the newest version, so the record is
 * readable throughout, and the next pass completes one that was interrupted.
 *
 * A mention is a reference with such a name, together with the records that it may mean. A mention
 * without any means a record that she refused to have collected.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { resultOf } from '../../client/failed-call.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { resourceOf } from '../../clinical/json.ts'
import { readMemo, withMemo } from '../../custodian-api/labels/memo.ts'
import { decodeNote, encodeNote, keyedDigest } from '../../institution/charts/entry-note.ts'
import { otherAccounts } from '../../institution/charts/merged-charts.ts'
import { hasStayCopy, openStayCopy, stayCopySealer } from '../../institution/charts/stay-copies.ts'
import { readStoredChart, type StoredChart } from '../../institution/charts/stored-chart.ts'
import { KEEPS_DISPLAY } from '../../institution/writes/named-targets.ts'
import { UNKNOWN_RECORD, withPlaceholders } from '../../institution/links/placeholders.ts'
import { appendEntries } from '../../institution/writes/chart-writes.ts'
import { collectionRule } from '../../institution/writes/collection.ts'
import { refusedFinder, type FindRefused } from '../../institution/writes/refused-names.ts'
import { distinct, fitsInEntry } from '../../institution/links/chart-links.ts'
import { findNamedReferences } from '../../interop/fhir/displays.ts'
import { flagsOf, historyOf, newestOf } from '../../primitives/calls/charts/chart-log.ts'
import { recordIdOf, tagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { NAMED_MAX, type VersionLimit } from '../../primitives/calls/charts/charts.ts'
import { asNoNews } from '../../primitives/calls/charts/no-news.ts'
import { decodeFlags, firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag, linkedFold, madeFrom } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import type { Random } from '../../primitives/ports.ts'
import { retry } from '../../primitives/async/retry.ts'
import { createTagDictionary, type TagDictionary } from '../../privacy/tags.ts'
import { relabelCalls, isBeingImported } from './link-plan.ts'
import type { AccountToLink, LinkCall, LinkPlan, NameParts, OpenedRecord } from './link-plan.ts'
import type { StoredAccount } from './stored-account.ts'
import { StoredNames, type NamingVersion } from './stored-names.ts'

const LIMITS_PER_CALL = 32
const VERSIONS_PER_IMPORT = 256
/** How often a version is sent while other writers get ahead of it. */
const ATTEMPTS = 5
/** Finds the encrypted notes in a descriptor's JSON, which `nextVersion` makes anew. */
const MEMOS = /,"(?:stay|label)Memo":"[\w-]*"/g

/** A new version, with the height at which it took over the labels of the one before. */
type Rewritten = EntryInput & Pick<ChartEntry, 'changedAt'>

const hasMention = ({ mentions }: NamingVersion): boolean => mentions.some(Boolean)
const isLiveAndNewest = ({ entry }: NamingVersion): boolean =>
  entry.state === 'live' && entry === newestOf(entry)
const mentionedIn = (versions: readonly NamingVersion[]): ChartEntry[] =>
  versions.flatMap(({ mentions }) => mentions.flatMap((each) => each?.entries ?? []))
const namesRefused = (versions: readonly NamingVersion[]): boolean =>
  versions.some(({ mentions }) => mentions.some((each) => each?.entries.length === 0))

/**
 * Returns a finder of references to records that she refused. It reads her limits on collection at
 * first use.
 */
export function lazyRefusedFinder(
  services: NameParts,
  { log, tagKey }: AccountToLink,
): FindRefused {
  const { subject } = log.chart
  const load = memoize<void, Promise<FindRefused>>(async () => {
    const rules = await collectionRule(services, subject)
    const others = await otherAccounts(services, subject)
    return refusedFinder(services, { subject, tags: createTagDictionary(tagKey), rules, others })
  })
  return async (missing, kinds) => (await load())(missing, kinds)
}

/**
 * Limits and rewrites the versions that name another record. Returns the relabellings that mark the
 * versions whose named record may still come.
 */
export async function rewriteNames(
  services: NameParts,
  accounts: readonly AccountToLink[],
  { since, canLimit }: { readonly since: bigint; readonly canLimit: boolean },
): Promise<LinkPlan> {
  const calls: LinkCall[] = []
  let isComplete = true
  for (const source of accounts) {
    const { chart } = source.log
    if (chart.isClosed) continue
    const names = new StoredNames(
      [source, ...accounts.filter((each) => each !== source)],
      lazyRefusedFinder(services, source),
    )
    const records = await names.find(since)
    const namingVersions = records.map((versions) => versions.filter(hasMention))
    if (canLimit) {
      const changedRecords = namingVersions.filter((versions) => mayNeedNewLimit(versions, since))
      await sendLimits(services, source, changedRecords)
    }
    const due = namingVersions
      .flat()
      .filter((each) => isLiveAndNewest(each) && keepsItsLinks(source, each.entry))
    const areStored = await storeVersions(services, source, due)
    if (!areStored || !names.isComplete) isComplete = false
    calls.push(...planWaitingTags(names.account, records.flat()))
  }
  return { calls, isComplete }
}

/**
 * Whether a record's limit must be planned again: one of its naming versions is current or has
 * changed, or a named record is refused, has changed, or is no longer live.
 */
function mayNeedNewLimit(versions: readonly NamingVersion[], since: bigint): boolean {
  if (versions.some((each) => isLiveAndNewest(each) || each.entry.changedAt > since)) return true
  if (namesRefused(versions)) return true
  return mentionedIn(versions).some((each) => each.changedAt > since || each.state !== 'live')
}

/**
 * Whether a new version of the entry would open to the same readers. An original goes by the
 * versions that its records had when it was stored, and its new version would go by newer ones.
 */
function keepsItsLinks({ log }: AccountToLink, entry: ChartEntry): boolean {
  const sourceRecords = [...madeFrom({ chart: linkedFold(log.chart), entry }, () => [])]
  return sourceRecords.every(({ entry: versionThen }) => {
    const versionNow = newestOf(versionThen)
    const hasSameLabels =
      flagsOf(versionThen) === flagsOf(versionNow) &&
      tagsOf(versionThen).every((tag) => hasTag(versionNow, tag))
    return versionThen.state === 'live' && hasSameLabels
  })
}

/**
 * Builds a record's limit: its versions up to the last one with a name open only together with the
 * records that they name. In case those are too many, the ones that are not live come first.
 */
function planLimit({ log }: AccountToLink, versions: readonly NamingVersion[]): VersionLimit {
  const last = versions.at(-1)!.entry
  const notLiveFirst = mentionedIn(versions).sort(
    (a, b) => Number(a.state === 'live') - Number(b.state === 'live'),
  )
  const keys = distinct(notLiveFirst.map(({ key }) => key))
  // If the list is incomplete, it gets a key that no record has, so only the patient opens the
  // versions.
  const isListComplete = keys.length <= NAMED_MAX && !namesRefused(versions)
  const named = isListComplete ? keys : [...keys.slice(0, NAMED_MAX - 1), firstHalf(UNKNOWN_RECORD)]
  return { record: recordIdOf(log.chart, last), upTo: last.version, named }
}

/** The limit that was last sent for each history of a followed log. */
const sentLimits = new WeakMap<readonly ChartEntry[], string>()

/** Sends each record's limit, unless the same was sent before, and notes it in `sentLimits`. */
async function sendLimits(
  { client, signal }: NameParts,
  source: AccountToLink,
  records: readonly (readonly NamingVersion[])[],
): Promise<void> {
  const due = records
    .map((versions) => {
      const limit = planLimit(source, versions)
      return { limit, history: versions[0]!.entry.history, text: `${limit.upTo} ${limit.named}` }
    })
    .filter(({ history, text }) => sentLimits.get(history) !== text)
  for (let at = 0; at < due.length; at += LIMITS_PER_CALL) {
    const batch = due.slice(at, at + LIMITS_PER_CALL)
    const args = { subject: source.log.chart.subject, limits: batch.map(({ limit }) => limit) }
    await sendAndWait(client, { contract: 'charts', call: 'limitVersions', args }, { signal })
    for (const { history, text } of batch) sentLimits.set(history, text)
  }
}

/**
 * Stores a version with placeholders for each due one. False if a version is still missing, because
 * its record did not open or was being written.
 */
async function storeVersions(
  services: NameParts,
  source: AccountToLink,
  due: readonly NamingVersion[],
): Promise<boolean> {
  const isChartChanged = (error: unknown): boolean => resultOf(error) === 'CHART_CHANGED'
  let storedCount = 0
  for (const sameKinds of Map.groupBy(due, ({ entry }) => entry.labels.kinds.join()).values()) {
    const { kinds } = sameKinds[0]!.entry.labels
    for (let at = 0; at < sameKinds.length; at += VERSIONS_PER_IMPORT) {
      const batch = new Map(
        sameKinds.slice(at, at + VERSIONS_PER_IMPORT).map((it) => [it.entry, it]),
      )
      const rewritten: Rewritten[] = []
      for await (const opened of source.open([...batch.keys()])) {
        const next = await nextVersion(
          source,
          opened,
          batch.get(opened.entry)!,
          services.client.random,
        )
        if (next !== undefined) rewritten.push(next)
      }
      const attempt = async (): Promise<void> => {
        const chart = await readStoredChart(services, source.log.chart.subject)
        const entries = rewritten.filter((each) => followsNewest(chart, each))
        if (entries.length === 0 || isBeingImported(services.client, chart.log)) return
        await appendEntries(services, chart, {
          kinds,
          entries,
          onStored: () => {
            storedCount++
          },
        })
      }
      await retry(attempt, { when: isChartChanged, attempts: ATTEMPTS })
    }
  }
  return storedCount === due.length
}

/**
 * Whether the record is unchanged since it was read. False if the version would undo a correction,
 * a relabelling, a withdrawal or an erasure.
 */
function followsNewest({ log }: StoredChart, { record, version, changedAt }: Rewritten): boolean {
  const newest = historyOf(log.chart, record).at(-1)!
  return newest.state === 'live' && newest.version === version - 1 && newest.changedAt === changedAt
}

/**
 * Builds the version with placeholders. It has the present labels of the stored version, and its
 * writer, time and memos. Undefined if the stored content is damaged.
 */
async function nextVersion(
  { log, tagKey }: AccountToLink,
  opened: OpenedRecord,
  { entry, mentions, isWaiting }: NamingVersion,
  random: Pick<Random, 'bytes'>,
): Promise<Rewritten | undefined> {
  const bytes = await opened.content()
  if (bytes === undefined) return undefined
  const json = resourceOf(bytes)!
  const named = findNamedReferences(json).flatMap((reference, at) => {
    const mention = mentions[at]
    return mention === undefined ? [] : [{ ...reference, record: mention.record }]
  })
  const tags = createTagDictionary(tagKey)
  const record = recordIdOf(log.chart, entry)
  const { descriptor, note } = opened.raw
  const waitingTags = isWaiting ? [tags.tagOf(KEEPS_DISPLAY)] : []
  const plain: Rewritten = {
    ...decodeFlags(flagsOf(entry)),
    record,
    version: entry.version + 1,
    changedAt: entry.changedAt,
    tags: asNoNews(distinct([...tagsOf(entry), ...waitingTags])),
    descriptor: Buffer.from(Buffer.from(descriptor).toString().replace(MEMOS, '')),
    content: withPlaceholders(bytes, json, named),
    note: withKeyedDigest(note, tags),
  }
  const next = hasStayCopy(tags, entry)
    ? stayCopySealer(tags, random)(plain, openStayCopy(tags, entry, descriptor), entry)
    : plain
  const items = readMemo({ record, descriptor, note }, tagKey)
  if (items.length === 0) return next
  const descriptorWithMemo = withMemo(next, items, tagKey, random)
  return descriptorWithMemo === undefined ? next : { ...next, descriptor: descriptorWithMemo }
}

/** Replaces the note's digest by a keyed one, so that it confirms no guess of the removed names. */
function withKeyedDigest(note: Uint8Array, tags: TagDictionary): Uint8Array {
  const old = decodeNote(note)
  // A note without a digest stays as it is.
  if (old?.content.kind !== 'digest') return note
  return encodeNote({
    ...old,
    content: { kind: 'digest', value: keyedDigest(tags, old.content.value) },
  })
}

/** Plans the tag `KEEPS_DISPLAY` for the records that name one which may still come. */
function planWaitingTags(account: StoredAccount, versions: readonly NamingVersion[]): LinkCall[] {
  const keepsDisplayTag = account.tagOf(KEEPS_DISPLAY)
  const waitingVersions = versions.filter((each) => each.isWaiting && !hasMention(each))
  const due = [...new Set(waitingVersions.map(({ entry }) => newestOf(entry)))]
    .filter(
      ({ state, history }) =>
        state === 'live' && !history.some((it) => hasTag(it, keepsDisplayTag)),
    )
    .filter((entry) => fitsInEntry([...tagsOf(entry), keepsDisplayTag]))
  return relabelCalls(account.log, due, (entry) => ({ tags: [...tagsOf(entry), keepsDisplayTag] }))
}
