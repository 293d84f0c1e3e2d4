/** The update rules for input in FHIR, which otherwise replaces a resource as a whole. */
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import type { PlannedResource } from '../../interop/fhir/plan.ts'
import { identifiersOf, searchName } from '../../interop/fhir/search.ts'
import { packLevel } from '../../interop/fhir/spread.ts'
import { mergePatient } from '../../interop/updates/patient.ts'
import { isStale } from '../../interop/updates/versions.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { withAnswers } from '../answers.ts'
import type { Route } from '../import-routing.ts'
import type { ImportRun } from '../import-run.ts'
import { Overtaken } from '../pack-import.ts'
import { instanceOf } from '../resource-entry.ts'
import { readStoredChart, type ChartRecord } from '../stored-chart.ts'
import { findBar } from '../version-rules.ts'
import { atLeast, CurrentChart, keyTagsOf } from './current-chart.ts'
import type { Draft } from './working-view.ts'

const RESULTS: readonly unknown[] = ['Observation', 'DiagnosticReport']
const UNFINISHED: readonly unknown[] = ['registered', 'partial', 'preliminary']

export const mayBeLate = ({ resourceType, status, issued }: Resource): boolean =>
  RESULTS.includes(resourceType) && (UNFINISHED.includes(status) || issued !== undefined)

/** Whether a result would replace a newer one. */
export async function comesLate(
  chart: CurrentChart,
  { packed }: ChartRecord,
  incoming: Resource,
): Promise<boolean> {
  const [stored] = mayBeLate(incoming) ? await chart.read(packed.slice(-1)) : []
  return stored !== undefined && isStale(incoming, stored.resource)
}

const jsonOf = ({ bytes }: PlannedResource): Resource =>
  parseWithDecimals(Buffer.from(bytes).toString()) as Resource

/** Stores one account's resources from FHIR files. */
export async function storeExport(
  run: ImportRun,
  route: Route,
  given: readonly PlannedResource[],
): Promise<void> {
  const [parts, scope] = [withAnswers(run.parts), run.scopeOf(route)]
  const chart = new CurrentChart(parts, await readStoredChart(parts, route.subject), scope)
  const patients = given.filter(({ resourceType }) => resourceType === 'Patient')
  const [resources, dropped]: [Draft[], Draft[]] = [[], []]
  const late = await lateAmong(chart, given)
  for (const each of given) {
    // A history of the Patient, or patients that the file links, stay as the file has them.
    const isPatient = each === patients[0] && patients.length === 1
    const kept = isPatient
      ? await joined(chart, each, parts.client.nowMs())
      : !late.has(each) && each
    if (kept) resources.push(kept)
    else dropped.push(each)
  }
  const isMerged = resources.some(({ isChange }) => isChange)
  try {
    const atRevision = isMerged ? chart.stored.log.head.revision : undefined
    await run.storePacks(route, resources, { parts, atRevision })
  } catch (error) {
    Overtaken.only(error)
    return storeExport(run, route, given)
  }
  if (dropped.length > 0) run.options.onAccount?.(route.subject, dropped)
}

/** It opens only the results that the files change. */
async function lateAmong(
  chart: CurrentChart,
  given: readonly PlannedResource[],
): Promise<Set<PlannedResource>> {
  const { stored, scope } = chart
  const changed = new Map<PlannedResource, ChartRecord>()
  for (const each of given.filter(({ resourceType }) => RESULTS.includes(resourceType))) {
    const place = stored.find(scope, each)
    const isSame = await stored.compare(scope, place, each, true).live.at(-1)?.isSame()
    if (isSame === false && mayBeLate(jsonOf(each))) changed.set(each, place)
  }
  const found = await chart.read([...changed.values()].flatMap(({ packed }) => packed.slice(-1)))
  const current = new Map(found.map(({ entry, resource }) => [entry, resource]))
  const late = new Set<PlannedResource>()
  for (const [each, { packed }] of changed) {
    const resource = current.get(packed.at(-1)!)
    if (resource !== undefined && isStale(jsonOf(each), resource)) late.add(each)
  }
  return late
}

/** The Patient as it was sent, unless the chart would lose something. Undefined if it is no news. */
async function joined(
  chart: CurrentChart,
  sent: PlannedResource,
  nowMs: number,
): Promise<Draft | undefined> {
  const { stored, scope } = chart
  const [place, incoming] = [stored.find(scope, sent), jsonOf(sent)]
  const [current] = await chart.read(chart.ofType('Patient'))
  if (current === undefined) return sent
  const numbersOf = (patient: Resource): string[] =>
    identifiersOf(patient['identifier']).map((each) => searchName('Patient', each))
  const isOwn = equalBytes(place.record, current.record)
  const loses =
    chart.isMerged(current.entry) ||
    numbersOf(current.resource).some((each) => !numbersOf(incoming).includes(each)) ||
    (!isOwn && Object.keys(current.resource).some((key) => !(key in incoming || key === 'meta')))
  const { live, closed } = stored.compare(scope, place, sent)
  if (!loses || (await findBar(sent, closed, nowMs))) return sent
  const floor = chart.levelOf(current.entry)
  const isStricter = (packLevel(sent) | floor) !== floor
  let isOld = (sent.changedMs ?? Infinity) < ((await live.at(-1)?.findKeys())?.changedMs ?? 0)
  for (const each of [...live, ...stored.compare(scope, stored.byId(current.record), sent).live])
    isOld ||= await each.isSame()
  const merged = isOld
    ? current.resource
    : mergePatient(current.resource, incoming, { fhir: isOwn ? 'update' : 'create' })
  if (merged === current.resource && !isStricter) return undefined
  const { former: _former, ...raised } = atLeast(sent, floor)
  const id = String(current.resource['id'] ?? toHex(scope.subject))
  return {
    ...raised,
    id,
    reference: current.fullUrl ?? `Patient/${id}`,
    name: `Patient/${toHex(current.record)}`,
    bytes: Buffer.from(JSON.stringify({ ...merged, id })),
    moreTags: [...keyTagsOf(merged), instanceOf(`Patient/${sent.id ?? id}`)],
    isChange: true,
  }
}
