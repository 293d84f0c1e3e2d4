/** Sends a message after its visit, if it still names the patient from whom that was moved. */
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
import { applyConversions, openChart, type Update } from './apply-updates.ts'
import type { CurrentChart } from './current-chart.ts'
import { WorkingView } from './working-view.ts'
import { excerptOf, isOfPerson } from './move-excerpts.ts'
import { orderNumbersOf, visitsNamedIn } from './visit-records.ts'
import { findNewHome, inTurn, isSameVisit, readMoves, visitName } from './move-notes.ts'

const FOLLOWED = 'its visit was moved to another patient, in whose chart it is stored'
const NUMBERED_TYPES = [
  'ServiceRequest',
  'MedicationRequest',
  'DiagnosticReport',
  'DocumentReference',
]

const hasMoves = async ({ run, subject }: Update): Promise<boolean> =>
  (await readMoves(run.parts, [subject])).some(({ to }) => to !== toHex(subject))

export async function applyMessageAfterMoves(
  update: Update,
  { following = [], ...conversion }: OfferedMessages,
): Promise<AppliedMessages> {
  if (!(await hasMoves(update))) {
    const together = await applyMessages(update, [{ conversion }, ...following])
    return together.length > 1 ? { together } : [...together[0]!.warnings]
  }
  const warnings = new Set<string>()
  await forEachPart(update, conversion, async (own, part) => {
    if (part.movedFrom) warnings.add(FOLLOWED)
    const [applied] = await applyMessages(own, [{ conversion: part }])
    for (const warning of applied!.warnings) warnings.add(warning)
  })
  return [...warnings]
}

export const applyConversionsAfterMoves: typeof applyConversions = async (update, conversions) => {
  if (!(await hasMoves(update))) return applyConversions(update, conversions)
  const all = { names: [] as string[], warnings: [] as string[] }
  for (const conversion of conversions) {
    await forEachPart(update, conversion, async (own, part) => {
      const { names, warnings } = await applyConversions(own, [part])
      all.names.push(...names)
      all.warnings.push(...warnings, ...(part.movedFrom ? [FOLLOWED] : []))
    })
  }
  return all
}

/** What a late message says of the person stays with her, and the rest goes to the visit. */
async function forEachPart(
  update: Update,
  conversion: SentConversion,
  apply: (update: Update, part: SentConversion) => Promise<void>,
): Promise<void> {
  const { run, subject } = update
  const sent = valuesAt(jsonOf({ bytes: conversion.bundle }), 'entry.resource') as Resource[]
  if (!(await homeOf(update, conversion, sent))) return apply(update, conversion)
  return inTurn(run.parts, async () => {
    // The visit may have moved again while this waited.
    const home = await homeOf(update, conversion, sent)
    if (home === undefined) return apply(update, conversion)

    const original = sent.pop()!
    const patient = sent.find((each) => typeOf(each) === 'Patient')!
    const personal = sent.filter(isOfPerson)
    if (personal.length > 0 || conversion.patient?.leads) {
      const bundle = bundleOf([patient, ...personal, excerptOf(original, 'person', personal)])
      await apply(update, { ...conversion, bundle })
    }
    const care = sent.filter((each) => each !== patient && !isOfPerson(each))
    const moved = [...care, excerptOf(original, 'visit', care)]
    if (await isErased(update, home)) return void (run.skipped.erased += moved.length)
    const bundle = bundleOf([{ resourceType: 'Patient', id: patient['id'] }, ...moved])
    await apply(
      { ...update, subject: home },
      { ...conversion, bundle, patient: {}, movedFrom: subject },
    )
  })
}

/** Undefined if the message belongs to the patient whom it names, or is a resend. */
async function homeOf(
  update: Update,
  { type, moves, visit }: SentConversion,
  sent: readonly Resource[],
): Promise<Uint8Array | undefined> {
  const { run, subject } = update
  if (type === 'CDA' || moves?.length) return undefined
  const { chart } = await openChart(run, subject)
  if (await chart.isResend(sent.at(-1)!)) return undefined
  if (visit) return findNewHome(run.parts, subject, visitName(visit))

  // A correction often has no PV1, and then its order tells the visit.
  const numbers = new Set(sent.flatMap(orderNumbersOf))
  for (const move of numbers.size > 0 ? await readMoves(run.parts, [subject]) : []) {
    const home = await findNewHome(run.parts, subject, move.visit)
    if (home === undefined) continue
    if (await isErased(update, home)) {
      if (hasClosed(chart, numbers)) return home
      continue
    }
    const charts = []
    for (const account of [home, ...(await otherAccounts(run.parts, home))])
      charts.push((await openChart(run, account)).chart)
    if (hasClosed(chart, numbers) && charts.some((each) => hasClosed(each, numbers))) return home
    const view = new WorkingView(charts)
    const orders: Resource[] = []
    for (const number of numbers)
      for (const each of NUMBERED_TYPES)
        orders.push(...(await view.find(each, `message ${number}`)))
    if (orders.flatMap(visitsNamedIn).some((each) => isSameVisit(each, move.visit))) return home
  }
  return undefined
}

/** Whether the chart had such an order, and all of it is closed. Its tags still tell. */
function hasClosed({ stored, scope }: CurrentChart, numbers: ReadonlySet<string>): boolean {
  const entries = [...numbers]
    .flatMap((number) => NUMBERED_TYPES.map((type) => keyed(`${type} message ${number}`)))
    .flatMap((meaning) => everTagged(stored.log, taggerOf(scope.tags)(meaning)))
  return entries.length > 0 && entries.every(({ state }) => state !== 'live')
}

async function isErased({ run }: Update, account: Uint8Array): Promise<boolean> {
  const { head, chart } = (await readStoredChart(run.parts, account)).log
  return head.erased || chart.isClosed
}

function bundleOf(resources: readonly Resource[]): Uint8Array {
  const entry = resources.map((resource) => ({ fullUrl: `urn:uuid:${resource['id']}`, resource }))
  return Buffer.from(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
}
