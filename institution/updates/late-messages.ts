/**
 * Routes each message to its chart. That is the chart of the patient whom it names, unless an A45
 * has moved its visit to another patient. A late message then follows the visit.
 *
 * It is split for that into two parts, one about the person and one about the visit, each with an
 * excerpt of the original message. ingest/store-update.ts lists the whole path of a message.
 */
import { everTagged } from '../charts/log-index.ts'
import { otherAccounts } from '../charts/merged-charts.ts'
import { taggerOf } from '../charts/resource-entry.ts'
import { readStoredChart } from '../charts/stored-chart.ts'
import { jsonOf, keyed } from '../charts/tagged-chart.ts'
import type { AppliedMessages, OfferedMessages, SentConversion } from './messages.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { typeOf } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { toHex } from '../../primitives/bytes.ts'
import { applyMessages } from './apply-message.ts'
import { applyConversions, openChart, type UpdateContext } from './apply-updates.ts'
import type { CurrentChart } from './current-chart.ts'
import { WorkingView } from './working-view.ts'
import { makeExcerpt, isOfPerson } from './move-excerpts.ts'
import { orderNumbersOf, visitsNamedIn } from './visit-records.ts'
import {
  findVisitDestination,
  withMoveLock,
  isSameVisit,
  readMoves,
  visitName,
} from './move-notes.ts'

const FOLLOWED_VISIT_WARNING = 'its visit was moved to another patient, in whose chart it is stored'
/** The types that bear the number of an order or a document. */
const NUMBERED_TYPES = [
  'ServiceRequest',
  'MedicationRequest',
  'DiagnosticReport',
  'DocumentReference',
]

/** Whether any visit of this patient was moved to another account. */
const hasMoves = async ({ run, subject }: UpdateContext): Promise<boolean> =>
  (await readMoves(run.parts, [subject])).some(({ to }) => to !== toHex(subject))

/**
 * Applies a message of the feed. Those that wait behind it come along only if no visit has moved.
 */
export async function applyMessageAfterMoves(
  update: UpdateContext,
  { following = [], ...conversion }: OfferedMessages,
): Promise<AppliedMessages> {
  if (!(await hasMoves(update))) {
    const together = await applyMessages(update, [{ conversion }, ...following])
    return together.length > 1 ? { together } : [...together[0]!.warnings]
  }
  const warnings = new Set<string>()
  await forEachPart(update, conversion, async (partContext, part) => {
    if (part.movedFrom) warnings.add(FOLLOWED_VISIT_WARNING)
    const [applied] = await applyMessages(partContext, [{ conversion: part }])
    for (const warning of applied!.warnings) warnings.add(warning)
  })
  return [...warnings]
}

/** Applies the messages or documents of a file import. */
export async function applyConversionsAfterMoves(
  update: UpdateContext,
  conversions: readonly SentConversion[],
): ReturnType<typeof applyConversions> {
  if (!(await hasMoves(update))) return applyConversions(update, conversions)
  const outcome = { names: [] as string[], warnings: [] as string[] }
  for (const conversion of conversions) {
    await forEachPart(update, conversion, async (partContext, part) => {
      const { names, warnings } = await applyConversions(partContext, [part])
      outcome.names.push(...names)
      outcome.warnings.push(...warnings)
      if (part.movedFrom) outcome.warnings.push(FOLLOWED_VISIT_WARNING)
    })
  }
  return outcome
}

/**
 * Calls `apply` for each account that gets a part of the message. What a late message says of the
 * person stays with her, and the rest goes to the visit. If the visit's account is erased, that
 * part is only counted in `run.skipped`.
 */
async function forEachPart(
  update: UpdateContext,
  conversion: SentConversion,
  apply: (update: UpdateContext, part: SentConversion) => Promise<void>,
): Promise<void> {
  const { run, subject } = update
  const sent = valuesAt(jsonOf({ bytes: conversion.bundle }), 'entry.resource') as Resource[]
  if (!(await findDestination(update, conversion, sent))) return apply(update, conversion)
  return withMoveLock(run.parts, async () => {
    // The visit may have moved again while this waited.
    const destination = await findDestination(update, conversion, sent)
    if (destination === undefined) return apply(update, conversion)

    const original = sent.at(-1)!
    const patient = sent.find((each) => typeOf(each) === 'Patient')!
    const personal = sent.filter(isOfPerson)
    const isFromRegistration = conversion.patient?.leads
    if (personal.length > 0 || isFromRegistration) {
      const bundle = encodeBundle([patient, ...personal, makeExcerpt(original, 'person', personal)])
      await apply(update, { ...conversion, bundle })
    }
    const care = sent.filter((each) => each !== patient && each !== original && !isOfPerson(each))
    const moved = [...care, makeExcerpt(original, 'visit', care)]
    if (await isErased(update, destination)) {
      run.skipped.erased += moved.length
      return
    }
    const bundle = encodeBundle([{ resourceType: 'Patient', id: patient['id'] }, ...moved])
    await apply(
      { ...update, subject: destination },
      { ...conversion, bundle, patient: {}, movedFrom: subject },
    )
  })
}

/**
 * Finds the account to which the message's visit was moved. Undefined if the message belongs to the
 * patient whom it names, or is a resend.
 */
async function findDestination(
  update: UpdateContext,
  { type, moves, visit }: SentConversion,
  sent: readonly Resource[],
): Promise<Uint8Array | undefined> {
  const { run, subject } = update
  if (type === 'CDA' || moves?.length) return undefined
  const { chart } = await openChart(run, subject)
  if (await chart.isResend(sent.at(-1)!)) return undefined
  if (visit) return findVisitDestination(run.parts, subject, visitName(visit))

  // A correction often has no PV1, and then its order tells the visit.
  const orderNumbers = new Set(sent.flatMap(orderNumbersOf))
  if (orderNumbers.size === 0) return undefined
  for (const move of await readMoves(run.parts, [subject])) {
    const destination = await findVisitDestination(run.parts, subject, move.visit)
    if (destination === undefined) continue
    const movedVisit = { from: chart, to: destination, visit: move.visit }
    if (await wasOrderMoved(update, orderNumbers, movedVisit)) return destination
  }
  return undefined
}

/** Whether an order with one of these numbers went along with a moved visit. */
async function wasOrderMoved(
  update: UpdateContext,
  orderNumbers: ReadonlySet<string>,
  { from, to, visit }: { from: CurrentChart; to: Uint8Array; visit: string },
): Promise<boolean> {
  const { run } = update
  // An erased chart cannot be searched, so a withdrawn or erased order in the old chart counts.
  if (await isErased(update, to)) return hasRemovedOrder(from, orderNumbers)
  const charts: CurrentChart[] = []
  for (const account of [to, ...(await otherAccounts(run.parts, to))])
    charts.push((await openChart(run, account)).chart)
  const isRemovedInBoth =
    hasRemovedOrder(from, orderNumbers) &&
    charts.some((each) => hasRemovedOrder(each, orderNumbers))
  if (isRemovedInBoth) return true
  const view = new WorkingView(charts)
  const orders: Resource[] = []
  for (const number of orderNumbers)
    for (const each of NUMBERED_TYPES) orders.push(...(await view.find(each, `message ${number}`)))
  return orders.flatMap(visitsNamedIn).some((each) => isSameVisit(each, visit))
}

/**
 * Whether the chart had such an order, and all of it is withdrawn or erased. Its tags outlast that,
 * so they are searched.
 */
function hasRemovedOrder(
  { stored, scope }: CurrentChart,
  orderNumbers: ReadonlySet<string>,
): boolean {
  const entries = [...orderNumbers]
    .flatMap((number) => NUMBERED_TYPES.map((type) => keyed(`${type} message ${number}`)))
    .flatMap((meaning) => everTagged(stored.log, taggerOf(scope.tags)(meaning)))
  return entries.length > 0 && entries.every(({ state }) => state !== 'live')
}

/** Whether an account's chart is erased, or waits for its erasure. */
async function isErased({ run }: UpdateContext, account: Uint8Array): Promise<boolean> {
  const { head, chart } = (await readStoredChart(run.parts, account)).log
  return head.erased || chart.isClosed
}

function encodeBundle(resources: readonly Resource[]): Uint8Array {
  const entry = resources.map((resource) => ({ fullUrl: `urn:uuid:${resource['id']}`, resource }))
  return Buffer.from(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
}
