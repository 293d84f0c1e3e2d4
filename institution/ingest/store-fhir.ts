/**
 * Stores FHIR input. The writer stores most of it itself, and asks the custodian for the steps that
 * read stored content: finding outdated results, merging the Patient, and passing cancellations on.
 *
 * A result is late if the chart has a newer version of it. A Patient `joins` the stored one if it
 * is to be merged into it. A `place` is the record, stored or not, to which a resource belongs.
 */
import type { Naming } from '../../interop/fhir/import/names.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { stateOf } from '../../interop/updates/state.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { AFFECTING_TYPES, mayAffectOthers } from '../../interop/updates/written.ts'
import { withAnswers } from '../core/answers.ts'
import type { Institution } from '../core/institution.ts'
import { withCustodian } from '../core/with-custodian.ts'
import type { Route } from '../identity/import-routing.ts'
import { ImportRun } from '../writes/import-run.ts'
import type { RunOptions } from '../writes/run-options.ts'
import { Overtaken } from '../writes/chart-writes.ts'
import type { UnderLabelledRecord } from '../writes/earlier-labels.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { forgetStoredChart, readStoredChart, type ChartRecord } from '../charts/stored-chart.ts'
import { TaggedChart, jsonOf } from '../charts/tagged-chart.ts'
import { inCustodian } from '../updates/in-custodian.ts'
import type { PackImportOptions, ResourceDraft } from '../writes/pack-import.ts'

const RESULTS: readonly unknown[] = ['Observation', 'DiagnosticReport']
const UNFINISHED: readonly unknown[] = ['registered', 'partial', 'preliminary']
/** The types of the records that a write of another can change. */
export const AFFECTED_TYPES = [
  'AllergyIntolerance',
  'DiagnosticReport',
  'DocumentReference',
  'Observation',
]
const RESULTS_PER_REQUEST = 512

/** Whether a resource has a status or a time by which it could be older than its stored version. */
function mayBeLate(resource: Resource): boolean {
  const { resourceType, status, issued } = resource
  if (stateOf(resource)?.documentMs !== undefined) return true
  return RESULTS.includes(resourceType) && (UNFINISHED.includes(status) || issued !== undefined)
}

/** The results that would replace a newer version. */
export async function findOutdatedResults<T extends { place: ChartRecord; resource: Resource }>(
  parts: ImportRun['parts'],
  { subject, source }: RecordScope,
  given: readonly T[],
): Promise<T[]> {
  const run = new ImportRun(parts, { source, indexSoon: false })
  const toCheck = given.filter(
    ({ place, resource }) => place.packed.length > 0 && mayBeLate(resource),
  )
  const outdated: T[] = []
  while (toCheck.length > 0) {
    const page = toCheck.splice(0, RESULTS_PER_REQUEST)
    const asked = page.map(({ place: { record }, resource }) => {
      return { record, bytes: Buffer.from(JSON.stringify(resource)) }
    })
    const isLate = await inCustodian({ run, subject }, 'findLate', asked)
    outdated.push(...page.filter((_, at) => isLate[at]))
  }
  return outdated
}

type ChartOptions = Pick<RunOptions, 'source' | 'by' | 'onStored' | 'onLateFailure'> &
  Pick<PackImportOptions, 'atRevision'>

/** Stores resources in a chart that the caller has chosen and checked, as packs. It does not flush. */
export async function importChart(
  institution: Omit<ImportRun['parts'], 'custodian'> & Pick<Institution, 'door'>,
  route: Omit<Route, 'patient'>,
  resources: readonly ResourceDraft[],
  { atRevision, ...options }: ChartOptions,
): Promise<{ readonly stillOpen: readonly UnderLabelledRecord[] }> {
  const parts = withCustodian(institution, institution.door)
  const run = new ImportRun(parts, { ...options, indexSoon: true })
  if (resources.every(({ joins }) => joins === undefined)) {
    await run.storePacks(route, resources, { atRevision })
  } else {
    const isStored = await inCustodian({ run, subject: route.subject }, 'storeJoined', resources)
    if (!isStored) throw new Overtaken()
  }
  await updateAffectedRecords(run, route.subject, resources)
  return { stillOpen: run.stillOpen.flat() }
}

/**
 * Stores one account's resources from FHIR files. It leaves out the late results, has the custodian
 * merge the Patient, and stores the rest as it came.
 */
export async function storeExport(
  run: ImportRun,
  route: Route,
  given: readonly PlannedResource[],
): Promise<void> {
  const parts = withAnswers(run.parts)
  const scope = run.scopeOf(route)
  const { subject } = route
  const stored = await readStoredChart(parts, subject)
  const changed = []
  for (const planned of given.filter(({ resourceType }) => RESULTS.includes(resourceType))) {
    const place = stored.find(scope, planned)
    const isCurrent = true
    const newestVersion = stored.compare(scope, place, planned, isCurrent).live.at(-1)
    if (newestVersion === undefined) continue
    if (!(await newestVersion.isSame())) changed.push({ planned, place, resource: jsonOf(planned) })
  }
  const outdated = (await findOutdatedResults(parts, scope, changed)).map(({ planned }) => planned)
  if (outdated.length > 0) run.countOffered(subject, outdated)
  const handled = new Set(outdated)

  const [patient, ...others] = given.filter(({ resourceType }) => resourceType === 'Patient')
  const hasPatient = new TaggedChart(stored, scope).ofType('Patient').length > 0
  // Only a single Patient is merged. A history of the Patient, or patients that the file links,
  // stay as the file has them.
  if (patient !== undefined && others.length === 0 && hasPatient) {
    const isMerged = await inCustodian(
      { run, subject, sentAs: () => patient },
      'joinPatient',
      patient,
    )
    if (isMerged) {
      handled.add(patient)
      forgetStoredChart(parts, subject)
    }
  }
  const remaining = given.filter((each) => !handled.has(each))
  await run.storePacks(route, remaining, { parts })
  await updateAffectedRecords(run, subject, remaining)
}

const namingOf = ({ name, digest, former }: Naming): Naming => ({
  name,
  digest,
  ...(former && { former }),
})

/**
 * Has the custodian update the records that the written ones affect, such as a cancelled report's
 * results. It runs after a resend too, and so finishes what a crash cut short. The writer gets no
 * report of it.
 */
async function updateAffectedRecords(
  { parts, options }: ImportRun,
  subject: Uint8Array,
  written: readonly ResourceDraft[],
): Promise<void> {
  const affecting = written.filter(
    (each) => AFFECTING_TYPES.has(each.resourceType) && mayAffectOthers(jsonOf(each)),
  )
  // The writes of several callers may share a pack.
  const byCaller = Map.groupBy(affecting, ({ by, mayChange }) => JSON.stringify([by, mayChange]))
  for (const causes of byCaller.values()) {
    const { source, indexSoon } = options
    const { by = options.by, mayChange } = causes[0]!
    const mayCancel = causes.some(({ resourceType }) => resourceType !== 'AllergyIntolerance')
    // A file lists the newest version of a record first, and that one counts. The custodian takes
    // the last of each record, so the list is reversed.
    const together = (mayCancel ? written : causes).map(namingOf).reverse()
    const run = new ImportRun(parts, { source, by, indexSoon })
    await inCustodian({ run, subject }, 'settle', {
      causes: causes.map(namingOf),
      together,
      mayChange,
    })
  }
}
