/**
 * Carries out an import plan: routes its patients, applies earlier labels, and stores.
 *
 * A route is a patient's account. Updates are messages and C-CDA documents, which the update rules
 * merge into the stored records. A shared resource, such as a Practitioner, belongs to no patient.
 */
import { resolverOf } from '../../interop/fhir/facets.ts'
import type { ImportPlan, PlannedResource } from '../../interop/fhir/import/plan.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { collectable } from '../writes/collection.ts'
import { isForInstitutionChart } from '../writes/institution-chart.ts'
import type { UnderLabelledRecord } from '../writes/earlier-labels.ts'
import { flushIndex } from './flush-index.ts'
import {
  findRoutes,
  identityOf,
  resourceSelector,
  routePatients,
  type Route,
} from '../identity/import-routing.ts'
import type { EnrolmentLock, RoutingOptions, UnroutedPatient } from '../identity/import-routing.ts'
import { ImportRun, PATIENTS_AT_ONCE } from '../writes/import-run.ts'
import type { ImportCounts, RunCallbacks } from '../writes/run-options.ts'
import type { Institution } from '../core/institution.ts'
import { withCustodian } from '../core/with-custodian.ts'
import { canPack, readStoredChart } from '../charts/stored-chart.ts'
import { ERASED_PERSON, isErasedPerson } from '../tombstones/consult.ts'
import { parseResource } from '../tombstones/fingerprints.ts'
import { DOUBLED_ADVICE, findDoubled } from './doubled-records.ts'
import { importConversions, type ConversionOptions } from './import-conversions.ts'
import { storeExport } from './store-fhir.ts'

export { importChart } from './store-fhir.ts'

export interface FhirImportOptions extends ConversionOptions, RunCallbacks {
  /** Default: 2 (packs) where the network takes them and this institution keeps the chart, else 1. */
  readonly format?: 1 | 2 | undefined
  /** Default: true, which returns once the records can be searched. With false, end with `flushIndex`. */
  readonly flush?: boolean
  /** Enrols the unknown patients of FHIR input, each under this lock. Default: they are skipped. */
  readonly enrolUnder?: EnrolmentLock
  /**
   * Gets the warning that charts have some of the resources from another source, before any record
   * is stored. It may throw to stop the import. The result has the warning too.
   */
  readonly onDoubled?: (warning: string) => void | Promise<void>
}

export interface FhirImportResult {
  readonly counts: ImportCounts
  /** The patients who were skipped, because they have no account or several. */
  readonly unrouted: readonly UnroutedPatient[]
  /**
   * Format 1 records of earlier imports whose level is too low. Importing their files again raises
   * it.
   */
  readonly stillOpen: readonly UnderLabelledRecord[]
  /** How many packed records of earlier imports this one raised to a higher level. */
  readonly relabelled: number
  /**
   * How many resources were not stored: because their record was withdrawn or erased, or the
   * institution chart took none.
   */
  readonly skipped: {
    readonly withdrawn: number
    readonly erased: number
    readonly directory: number
  }
  /** How many resources were left out, because the patient has forbidden their collection. */
  readonly refused: number
  readonly warnings: readonly string[]
}

type Parts = Pick<Institution, 'client' | 'door' | 'member'> & Partial<Pick<Institution, 'senders'>>

/**
 * Imports the FHIR resources of a plan, then its messages and documents, then its providers. Safe
 * to repeat: what an earlier run stored is skipped. Throws what `routePatients` throws before
 * anything is stored, and then what `importResources` throws.
 */
export async function importFhir(
  institution: Parts,
  plan: ImportPlan,
  options: FhirImportOptions,
): Promise<FhirImportResult> {
  const parts = withCustodian(institution, institution.door)
  // If format 2 was asked for, `canPack` throws in place of returning false.
  const isPacked =
    options.format !== 1 && (await canPack(parts.client, { isRequired: options.format === 2 }))
  const shared = plan.shared()
  // The update rules need packs. Without them, each message replaces what it names.
  const hasUpdates = isPacked && plan.conversions.length > 0
  // A gateway, which names its callers in `by`, never flushes the index, so the custodian must
  // update it unasked. A program flushes at its end.
  const indexSoon = options.flush === false && options.by !== undefined
  const run = new ImportRun(parts, { ...options, indexSoon }, resolverOf(shared))
  const job: ImportJob = { institution: parts, run, plan, options, shared, isPacked, hasUpdates }

  const routing = await routeFhirPatients(job)
  const doubledWarnings = await warnOfDoubled(job, routing.routes)
  await storeFhirPatients(job, routing.routes)
  const updates = hasUpdates ? await importConversions(run, plan, options) : undefined

  const skippedPatients = [...routing.unrouted, ...(updates?.unrouted ?? [])]
  const unrouted = [...new Map(skippedPatients.map((each) => [each.patient, each])).values()]
  const warnings = [
    ...routing.warnings,
    ...doubledWarnings,
    ...(updates?.warnings ?? []),
    ...(await warnOfErased(job, unrouted)),
  ]
  // An input whose patients all lack an account is refused, and changes nothing.
  const isRefused = unrouted.length > 0 && unrouted.length >= plan.patients.length
  if (!isRefused) warnings.push(...(await storeShared(job)))
  if (isPacked && options.flush !== false) warnings.push(...(await flushIndex(parts.custodian)))
  if (run.deferred.length > 0) throw run.deferred[0]
  const { counts, stillOpen, relabelled, skipped, refused } = run
  return {
    counts,
    unrouted,
    stillOpen: stillOpen.flat(),
    relabelled,
    skipped,
    refused,
    warnings,
  }
}

interface ImportJob {
  readonly institution: ImportRun['parts']
  readonly run: ImportRun
  readonly plan: ImportPlan
  readonly options: FhirImportOptions
  /** The resources that belong to no patient. */
  readonly shared: readonly PlannedResource[]
  readonly isPacked: boolean
  /** The converted resources go through the update rules, and not with the FHIR ones. */
  readonly hasUpdates: boolean
}

/** Finds or enrols the account of each patient who has FHIR resources to store. */
async function routeFhirPatients(job: ImportJob): ReturnType<typeof routePatients> {
  const { institution, run, plan, options, shared, isPacked, hasUpdates } = job
  const { subject, enrolUnder: lock } = options
  const patients = plan.patients.filter((each) => !hasUpdates || plan.hasFhir(each))
  const hasOnlyUpdates = hasUpdates && patients.length === 0
  const hasOnlyShared =
    subject === undefined && plan.patients.length === 0 && shared.length === plan.count
  const isOnlyForInstitutionChart = isPacked && hasOnlyShared && shared.some(isForInstitutionChart)
  if (hasOnlyUpdates || isOnlyForInstitutionChart) return { routes: [], unrouted: [], warnings: [] }
  return routePatients(
    institution,
    { patients, requireOnePatient: () => plan.requireOnePatient() },
    options,
    lock && { plan, lock, onEnrolled: run.countEnrolled },
  )
}

/** Counts the resources that their charts have from another source, and warns if there are any. */
async function warnOfDoubled(job: ImportJob, routes: readonly Route[]): Promise<string[]> {
  const { institution, run, plan, options, isPacked } = job
  if (!isPacked) return []
  const select = resourceSelector(plan, isPacked)
  const counts: number[] = []
  await forEachBounded(routes, PATIENTS_AT_ONCE, async (route) => {
    if (!(await canPack(institution.client, { subject: route.subject }))) return
    const chart = await readStoredChart(institution, route.subject)
    const exported = select(route).filter(({ isConverted }) => !isConverted)
    const { length } = findDoubled(chart, run.scopeOf(route), exported)
    if (length > 0) counts.push(length)
  })
  if (counts.length === 0) return []
  const total = counts.reduce((sum, count) => sum + count)
  const patients = counts.length === 1 ? 'one patient' : `${counts.length} patients`
  const warning = `${total} of the resources of ${patients} ${DOUBLED_ADVICE}`
  await options.onDoubled?.(warning)
  return [warning]
}

/** Stores each route's FHIR resources, in packs where its chart takes them and else in format 1. */
async function storeFhirPatients(job: ImportJob, routes: readonly Route[]): Promise<void> {
  const { institution, run, plan, options, isPacked, hasUpdates } = job
  const { client } = institution
  const isRequired = options.format === 2
  const isExported = ({ isConverted }: PlannedResource): boolean => !(hasUpdates && isConverted)
  const select = resourceSelector(plan, isPacked)
  const byAccount = [...Map.groupBy(routes, (route) => toHex(route.subject)).values()]
  await forEachBounded(byAccount, isPacked ? PATIENTS_AT_ONCE : 1, async (ofAccount) => {
    for (const route of ofAccount) {
      const resources = select(route).filter(isExported)
      if (isPacked && (await canPack(client, { subject: route.subject, isRequired }))) {
        await storeExport(run, route, resources).catch(run.defer)
      } else await run.storeFormatOne(route, resources)
    }
  })
}

/** Returns a warning for each patient who has no account because she was erased. */
async function warnOfErased(
  { institution, plan, options }: ImportJob,
  unrouted: readonly UnroutedPatient[],
): Promise<string[]> {
  const warnings: string[] = []
  for (const { patient } of unrouted.filter(({ accounts }) => accounts.length === 0)) {
    const read = () => plan.resourcesOf(patient).map(parseResource)
    const identity = identityOf(patient, options.source.value)
    if (await isErasedPerson(institution, identity, read, options.receivedMs))
      warnings.push(`patient ${patient.index + 1} of the input was skipped: ${ERASED_PERSON}`)
  }
  return warnings
}

/**
 * Stores providers in the institution chart. Returns warnings about the shared resources that stay
 * out.
 */
async function storeShared({ run, shared, isPacked }: ImportJob): Promise<string[]> {
  const warnings: string[] = []
  // `run.placed` names the shared resources that went into a patient's chart.
  const inNoChart = shared.filter(({ name }) => !run.placed.has(name))
  const providers = isPacked ? inNoChart.filter(isForInstitutionChart) : []
  const refusal = providers.length === 0 ? undefined : await run.storeProviders(providers)
  if (refusal !== undefined)
    warnings.push(`${providers.length} resources such as practitioners were not stored: ${refusal}`)
  const leftOut = inNoChart.length - providers.length
  if (leftOut > 0) {
    const kind = isPacked ? 'medications that nobody cites' : 'practitioners and organizations'
    warnings.push(
      `not stored, because they belong to no patient: ${leftOut} resources such as ${kind}`,
    )
  }
  return warnings
}

/** How many resources `importFhir` would leave out. It changes nothing. */
export async function previewRefusals(
  institution: Parts,
  plan: ImportPlan,
  options: RoutingOptions,
): Promise<{ readonly refused: number; readonly unrouted: number }> {
  const parts = withCustodian(institution, institution.door)
  const { client } = parts
  const { routes, unrouted } = await findRoutes(parts, plan, options)
  const isPacked = await canPack(client)
  const select = resourceSelector(plan, isPacked)
  const resolve = resolverOf(plan.shared())
  let refused = 0
  for (const route of routes) {
    const { subject, tagKey } = route
    const format = isPacked && (await canPack(client, { subject })) ? 2 : 1
    const offered = select(route).filter((each) => format === 1 || !isForInstitutionChart(each))
    const scope = { subject, tags: createTagDictionary(tagKey), source: options.source }
    const allowed = await collectable(parts, scope, offered, { format, resolve })
    refused += offered.length - allowed.length
  }
  return { refused, unrouted: unrouted.length }
}
