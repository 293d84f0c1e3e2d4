/**
 * Moves a visit from the wrong patient's chart to the right one (ADR 0120).
 *
 * 1. Note the move, so that later messages about the visit follow it.
 * 2. Store a copy of each live record in the new chart, at no lower level.
 * 3. Withdraw the records from the old chart, with the reason `wrong-patient`.
 *
 * Each step is safe to repeat, and the message is acknowledged only after the last. So a crash can
 * leave the visit in both charts until the resend, but never in neither.
 */
import { textAt } from '../../clinical/json.ts'
import { withdrawRecords } from '../../client/actions/erasure/withdraw-records.ts'
import { otherAccounts } from '../charts/merged-charts.ts'
import { newest } from '../charts/tagged-chart.ts'
import { retry } from '../core/retry.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import type { Identifier } from '../../interop/fhir/search.ts'
import { typeOf } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { toHex } from '../../primitives/bytes.ts'
import { newestOf } from '../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import { linkedFold, madeFrom } from '../../primitives/calls/charts/record-links.ts'
import { applyUpdates, openChart, type UpdateContext } from './apply-updates.ts'
import { draftCopies, type Copies } from './move-copies.ts'
import { makeExcerpt, isMessage, isOfPerson } from './move-excerpts.ts'
import { VisitRecords, visitsNamedIn, type RecordInChart } from './visit-records.ts'
import {
  findVisitDestination,
  withMoveLock,
  isSameVisit,
  noteMoves,
  visitName,
  type MoveNote,
} from './move-notes.ts'
import { moveVisitLevel } from './move-levels.ts'

const WARNINGS = {
  same: 'both numbers belong to one patient, so nothing was moved',
  empty: 'the former patient has no record of this visit, so only later messages will move',
  unread: "some of the former patient's records cannot be opened, and were not moved",
  allergies: 'allergies that came with the visit stay with the former patient; check both charts',
  mixed: 'a document that also holds other records of the former patient was only withdrawn',
} as const

interface Move extends Pick<MoveNote, 'atMs' | 'message'> {
  readonly to: Uint8Array
  readonly visit: Identifier
  readonly newNumber: Identifier | undefined
}

/** Moves one visit. `update.subject` is the wrong patient. Returns what staff must check. */
export function moveVisit(update: UpdateContext, move: Move): Promise<string[]> {
  const { parts } = update.run
  return withMoveLock(parts, async () => {
    const warnings = new Set<string>()
    const accounts = [update.subject, ...(await otherAccounts(parts, update.subject))]
    if (accounts.map(toHex).includes(toHex(move.to))) return [WARNINGS.same]
    const { all, hasUnread } = await readAll(update, accounts)
    if (hasUnread) warnings.add(WARNINGS.unread)
    const visit = new VisitRecords(all, move.visit)

    const names = [...visit.names, visitName(move.newNumber ?? move.visit)]
    const notes = names.map((name) => ({ ...move, to: toHex(move.to), visit: name }))
    for (const account of [move.to, ...accounts]) {
      const isNew = await noteMoves(parts, account, notes)
      if (isNew && visit.members.size === 0) warnings.add(WARNINGS.empty)
    }
    // A newer A45 may have sent the visit on, or back, so the notes decide where it goes.
    const destination = await findVisitDestination(parts, update.subject, visitName(move.visit))
    if (destination === undefined) return []

    await moveVisitLevel(update.run, accounts, destination, move)
    const { copies, leftBehind } = planCopies(visit, all, move)
    await applyUpdates({ ...update, subject: destination }, [{ visit, copies }], draftCopies)
    await withdraw(update, visit, all)
    return [...warnings, ...leftBehind]
  })
}

/**
 * Opens every current record, because earlier releases did not tag all that ties one to a visit.
 * `hasUnread` says that a live record is in format 1, or was made by the update rules and did not
 * open.
 */
async function readAll(
  { run }: UpdateContext,
  accounts: Uint8Array[],
): Promise<{ all: RecordInChart[]; hasUnread: boolean }> {
  let hasUnread = false
  const all: RecordInChart[] = []
  for (const account of accounts) {
    const { chart } = await openChart(run, account)
    const unread = new Set(newest([chart.stored.log.chart.entries], Infinity))
    for (const each of await chart.read([...unread])) {
      all.push({ ...each, chart })
      unread.delete(each.entry)
    }
    const hasFormatOne = [...chart.stored.originals.values()].some(
      ({ record, state }) => state === 'live' && !all.some((each) => toHex(each.record) === record),
    )
    const hasUnreadFromMessage = [...unread].some((entry) => chart.isMerged(entry))
    if (hasFormatOne || hasUnreadFromMessage) hasUnread = true
  }
  return { all, hasUnread }
}

/**
 * Decides what to copy. A message or document repeats the records that were made from it. It is
 * left out if one of those is withdrawn or erased, or stays with the wrong patient. But if all that
 * stays is about the person, as an allergy is, a message is copied as an excerpt without it.
 * `leftBehind` has the warnings about what stays.
 */
function planCopies(
  visit: VisitRecords,
  all: readonly RecordInChart[],
  move: Move,
): { copies: Copies; leftBehind: Set<string> } {
  const leftBehind = new Set<string>()
  const copies = new Map<RecordInChart, { resource: Resource; repeats: RecordInChart[] }>()
  const byEntry = new Map(all.map((each) => [each.entry, each]))
  const charts = new Map(all.map(({ chart }) => [chart, linkedFold(chart.stored.log.chart)]))
  // The iteration also visits what it adds, so the files, drugs and doctors that are cited come
  // too.
  const sources = new Set(visit.members)
  for (const source of sources) {
    const { resource, entry } = source
    const linked = [...madeFrom({ chart: charts.get(source.chart)!, entry }, () => charts.values())]
    const linkedRecords = linked.map((each) => byEntry.get(newestOf(each.entry)))
    const repeatedRecords = [...new Set([...visit.listedBy(source), ...linkedRecords])]
    // A record that is withdrawn or erased is undefined here.
    if (!repeatedRecords.every((each) => each !== undefined)) continue

    const repeats = repeatedRecords.filter((each) => visit.members.has(each))
    const staying = repeatedRecords.filter((each) => !visit.members.has(each))
    const isDivisible = isMessage(resource) && staying.every((each) => isOfPerson(each.resource))
    if (staying.length > 0) leftBehind.add(isDivisible ? WARNINGS.allergies : WARNINGS.mixed)
    if (staying.length > 0 && !isDivisible) continue

    const related = repeats.map((each) => each.resource)
    const content = isDivisible
      ? makeExcerpt(resource, 'visit', related)
      : renumbered(resource, visit, move)
    copies.set(source, { resource: content, repeats })
    for (const each of visit.supportingRecords(source)) sources.add(each)
  }
  return { copies, leftBehind }
}

/**
 * Gives the visit its new number. A record whose visit is withdrawn or erased cites that number
 * instead.
 */
function renumbered(resource: Resource, visit: VisitRecords, move: Move): Resource {
  const { newNumber = move.visit } = move
  if (visit.isRemovedVisit(textAt(resource, 'encounter.reference')))
    return { ...resource, encounter: { identifier: newNumber } }
  if (typeOf(resource) !== 'Encounter') return resource
  if (visitsNamedIn(resource).some((each) => isSameVisit(each, visitName(newNumber))))
    return resource
  const formerNumbers = valuesAt(resource, 'identifier').map((each) => ({
    ...(each as Resource),
    use: 'old',
  }))
  return { ...resource, identifier: [newNumber, ...formerNumbers] }
}

/**
 * Withdraws the visit's records in reverse, so that after a crash the rest is still found through
 * the visit.
 */
async function withdraw(
  { run }: UpdateContext,
  visit: VisitRecords,
  all: readonly RecordInChart[],
): Promise<void> {
  const { client } = run.parts
  const stillCited = new Set(
    all.flatMap((each) => (visit.members.has(each) ? [] : visit.supportingRecords(each))),
  )
  // A drug is hidden with its last citer, and withdrawing it would keep it from a new prescription.
  // So of the supporting records only files are withdrawn, and only those that nothing else cites.
  const files = [...visit.members]
    .flatMap((each) => visit.supportingRecords(each))
    .filter((each) => typeOf(each.resource) === 'Binary' && !stillCited.has(each))
  const byChart = Map.groupBy([...visit.members, ...files].reverse(), ({ chart }) => chart)
  for (const [{ scope }, toWithdraw] of byChart) {
    while (toWithdraw.length > 0) {
      const records = toWithdraw
        .splice(0, CHART_LIMITS.recordsPerCallMax)
        .map(({ record }) => record)
      await retry(client, () =>
        withdrawRecords(client, { subject: scope.subject, records, reason: 'wrong-patient' }),
      )
    }
  }
}
