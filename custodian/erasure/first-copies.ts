/**
 * Follows an erasure back along a moved visit (ADR 0147). A move leaves each record twice: the
 * first copy is withdrawn in the wrong patient's chart, and the second is in the right patient's.
 * When she erases the second, this erases the first.
 *
 * It works from the wrong patient's side, because an erasure of everything destroys the right
 * patient's notes of the move. It remembers nothing, so it can be repeated at any time. After
 * several moves, each erasure that it announces is followed in turn by the chart before.
 */
import { listErasures } from '../../client/actions/erasure/erase.ts'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import { mergedLogs } from '../../institution/charts/merged-charts.ts'
import {
  instanceOf,
  taggerOf,
  typeAndCodes,
  type Tagger,
} from '../../institution/charts/resource-entry.ts'
import { isOriginal, isReusable } from '../../institution/tombstones/fingerprints.ts'
import { copyId } from '../../institution/updates/move-copies.ts'
import { isSameVisit, movesNotedIn, type MoveNote } from '../../institution/updates/move-notes.ts'
import { dateFacets } from '../../interop/fhir/facets.ts'
import { mainCodings, recordDate } from '../../interop/fhir/fields.ts'
import { typeOf } from '../../interop/updates/elements.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { announcedBy, undoneBy } from '../../primitives/calls/charts/announcements.ts'
import {
  newestOf,
  recordIdOf,
  tagsOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { SteleError } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { eraseInBatches, type FollowUpParts } from './erase-in-batches.ts'
import { listMisfiled, readLeftVisit, type FirstCopy, type LeftVisit } from './left-visits.ts'
import { findErasureHeight } from './merged-erasures.ts'

/** A chart in which single records are erased. */
interface PartlyErased {
  readonly log: ChartLog
  readonly tagOf: Tagger
  /** Record, by `bytesToText` → the height at which its erasure began. */
  readonly heights: ReadonlyMap<string, number>
}

/** A patient to whom visits were moved, and who has erased something. */
interface Destination {
  readonly account: string
  /** The height at which she erased everything, or Infinity. */
  readonly wholeErasureHeight: number
  readonly charts: readonly PartlyErased[]
}

/** The accounts, in hex, to which visits were moved from this one. */
export async function listDestinations(
  { keys }: FollowUpParts,
  subject: Uint8Array,
): Promise<string[]> {
  return movesNotedIn([await keys.patients.identity(subject)]).map(({ to }) => to)
}

/** Reads a chart's log. Undefined if there is no chart, or all of it is erased or awaits its erasure. */
async function readOpenLog(
  services: FollowUpParts,
  subject: Uint8Array,
): Promise<ChartLog | undefined> {
  const [log] = await mergedLogs(services, subject)
  return log === undefined || log.head.erased || log.chart.isClosed ? undefined : log
}

/**
 * Announces the erasure of this chart's first copies whose second copies are erased.
 * Returns false if it must be repeated, because a record did not open.
 */
export async function eraseFirstCopies(
  services: FollowUpParts,
  subject: Uint8Array,
): Promise<boolean> {
  if ((await readOpenLog(services, subject)) === undefined) return true
  const notes = movesNotedIn([await services.keys.patients.identity(subject)])
  const accounts = [...new Set(notes.map(({ to }) => to))]
  const allDestinations = await Promise.all(accounts.map((each) => readDestination(services, each)))
  const destinations = allDestinations.filter(
    ({ wholeErasureHeight, charts }) => wholeErasureHeight < Infinity || charts.length > 0,
  )
  if (destinations.length === 0) return true
  // The log must be newer than the erasures, or it could lack a reopening that came before them.
  const log = await readOpenLog(services, subject)
  if (log === undefined) return true

  const undos = indexUndos(log)
  let isComplete = true
  for (const versions of listMisfiled(log)) {
    const visit = await readLeftVisit(services, log, versions)
    if (visit.isIncomplete) isComplete = false
    const moves = findMoves(visit, notes)
    const copiesToErase = visit.copies.filter((copy) =>
      destinations
        .flatMap((destination) => listErasureHeights(copy, moves, destination))
        .some((height) => !isKeptOnPurpose(copy, height, undos)),
    )
    await eraseInBatches(
      services,
      subject,
      copiesToErase.map(({ record }) => record),
    )
  }
  return isComplete
}

/**
 * Erases first copies along a whole chain of moves, the farthest chart first. The background task
 * would need one pass for each move.
 */
export async function eraseAlongMoves(services: FollowUpParts, subject: Uint8Array): Promise<void> {
  // The iteration also visits what it adds.
  const accounts = new Set([toHex(subject)])
  for (const account of accounts) {
    for (const to of await listDestinations(services, fromHex(account))) accounts.add(to)
  }
  for (const account of [...accounts].reverse()) {
    const isComplete = await eraseFirstCopies(services, fromHex(account))
    if (isComplete) continue
    const message = `a withdrawn record of account ${account} does not open, so it is unknown whether its patient has erased it`
    throw new SteleError({ code: 'CLIENT_CHUNK_UNAVAILABLE', message })
  }
}

/** Reads what a patient has erased: everything, or single records in her merged accounts. */
async function readDestination(services: FollowUpParts, account: string): Promise<Destination> {
  const { client, keys, signal } = services
  const charts: PartlyErased[] = []
  for (const log of await mergedLogs(services, fromHex(account))) {
    const { subject } = log.chart
    const heights = new Map<string, number>()
    for (const { records, height } of await listErasures(client, { subject, signal }))
      for (const record of records) heights.set(bytesToText(record), height)
    if (heights.size === 0 || log.head.erased) continue
    const tagKey = await keys.tagKey(subject)
    if (tagKey) charts.push({ log, heights, tagOf: taggerOf(createTagDictionary(tagKey)) })
  }
  // Only its own erasure counts: until staff decide, a merged account may be a stranger's.
  return { account, charts, wholeErasureHeight: await findErasureHeight(services, [account]) }
}

/** The moves of this visit, newest first. A withdrawal that staff made for another cause has none. */
export function findMoves({ names }: LeftVisit, notes: readonly MoveNote[]): readonly MoveNote[] {
  return notes.filter(({ visit }) => names.some((name) => isSameVisit(name, visit)))
}

/**
 * Lists the heights of this patient's erasures that cover the record's second copy. An erasure of
 * her whole account counts only if the visit's latest move went to her.
 */
function listErasureHeights(
  copy: FirstCopy,
  moves: readonly MoveNote[],
  { account, wholeErasureHeight, charts }: Destination,
): number[] {
  // A visit that has moved back is no longer hers.
  const latestMove = ({ visit }: MoveNote): MoveNote =>
    moves.find((each) => isSameVisit(each.visit, visit))!
  const hasVisit = moves.some((move) => latestMove(move).to === account)
  const recordHeights = charts.flatMap((chart) => {
    const secondCopies = findSecondCopies(copy, chart)
    const entries =
      secondCopies.length === 0 && hasVisit ? findByTypeCodeAndDay(copy, chart) : secondCopies
    return entries.flatMap(
      (entry) => chart.heights.get(bytesToText(recordIdOf(chart.log.chart, entry))) ?? [],
    )
  })
  return hasVisit && wholeErasureHeight < Infinity
    ? [wholeErasureHeight, ...recordHeights]
    : recordHeights
}

/** Finds the second copies by the id that a move derives from the first copy. */
function findSecondCopies(
  { record, resource }: FirstCopy,
  { log, tagOf }: PartlyErased,
): readonly ChartEntry[] {
  if (resource === undefined) return []
  return everTagged(log, tagOf(instanceOf(`${typeOf(resource)}/${copyId({ record, resource })}`)))
}

/**
 * Finds the entries with the first copy's type, code and day. A move may merge a record into one
 * that the right patient already had, under another id. Once that is erased, only its tags identify
 * it.
 */
function findByTypeCodeAndDay({ resource }: FirstCopy, { log, tagOf }: PartlyErased): ChartEntry[] {
  if (resource === undefined || isOriginal(resource) || isReusable(typeOf(resource))) return []
  const type = typeOf(resource)
  const date = recordDate(type, resource)
  const [typeTag, ...codeTags] = typeAndCodes(type, mainCodings(type, resource)).map(tagOf)
  const dayTags = date === undefined ? [] : dateFacets(date).slice(0, 1).map(tagOf)
  const hasAnyOrNoneWanted = (entry: ChartEntry, wanted: readonly Uint8Array[]): boolean =>
    wanted.length === 0 || tagsOf(entry).some((tag) => wanted.some((each) => equalBytes(each, tag)))
  return everTagged(log, typeTag!).filter(
    (entry) => hasAnyOrNoneWanted(entry, codeTags) && hasAnyOrNoneWanted(entry, dayTags),
  )
}

/** Record, by `bytesToText` → the height at which its withdrawal, or its erasure, was last undone. */
type Undos = Readonly<Record<'withdrawals' | 'erasures', ReadonlyMap<string, number>>>

/** Stands for the height of an undo that never happened, and is below that of every erasure. */
const NEVER_UNDONE = 0

/** Finds the records whose withdrawal or announced erasure was undone, each with the height. */
function indexUndos({ rows }: ChartLog): Undos {
  const heights = new Map<string, number>()
  for (const row of rows)
    for (const undone of undoneBy(row) ?? []) heights.set(bytesToText(undone), Number(row.height))
  const undos = { withdrawals: new Map<string, number>(), erasures: new Map<string, number>() }
  for (const row of rows) {
    const height = heights.get(bytesToText(row.transaction))
    if (height === undefined || row.change.kind !== 'withdrawal') continue
    const index = announcedBy(row) ? undos.erasures : undos.withdrawals
    for (const record of row.change.value.records) index.set(bytesToText(record), height)
  }
  return undos
}

/**
 * Whether staff meant the first copy to stay. A move can be a mistake too. The first copy stays if
 * staff have undone its erasure, if they had reopened it before she erased, or if the record has
 * got a new version in its first chart.
 */
function isKeptOnPurpose({ record, entry }: FirstCopy, erasedAt: number, undos: Undos): boolean {
  const name = bytesToText(record)
  const erasureUndoneAt = undos.erasures.get(name) ?? NEVER_UNDONE
  if (erasureUndoneAt > erasedAt) return true
  // A withdrawn record is live again after an undo, or through a new version without any undo.
  const withdrawalUndoneAt = undos.withdrawals.get(name) ?? NEVER_UNDONE
  return newestOf(entry).state === 'live' && withdrawalUndoneAt < erasedAt
}
