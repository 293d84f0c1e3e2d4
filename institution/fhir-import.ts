/** Carries out an import plan: routes its patients, applies earlier labels, and stores. */
import { resolverOf, type Resolver } from '../interop/fhir/facets.ts'
import type { ImportPlan, PlannedResource } from '../interop/fhir/plan.ts'
import { recognise } from '../interop/fhir/record.ts'
import { forEachBounded } from '../primitives/bounded.ts'
import { toHex } from '../primitives/bytes.ts'
import { historyOf } from '../primitives/calls/chart-log.ts'
import type { Confidentiality } from '../primitives/calls/labels.ts'
import { errorCode } from '../primitives/error.ts'
import { groupBy } from '../primitives/group-by.ts'
import { createTagDictionary } from '../privacy/tags.ts'
import { closeEntries } from './close-entries.ts'
import { collectable, resolverAmong } from './collection.ts'
import { importDirectory, isForDirectory } from './directory.ts'
import { EarlierLabels, type OpenRecord } from './earlier-labels.ts'
import { flushIndex } from './flush-index.ts'
import { findRoutes, resourceSelector, routePatients } from './import-routing.ts'
import type { Route, RoutingOptions, UnroutedPatient } from './import-routing.ts'
import type { Institution } from './institution.ts'
import { importPacked, type PackImportOptions } from './pack-import.ts'
import { importResources, type StoredRecord } from './record-import.ts'
import type { RecordScope } from './record-lookup.ts'
import { retry } from './retry.ts'
import { canPack, latestVersion, readStoredChart } from './stored-chart.ts'

const PATIENTS_AT_ONCE = 4
/** No retry cures these, so they are thrown only after the other patients are stored. */
const OF_ONE_ACCOUNT: ReadonlySet<string | undefined> = new Set([
  'IMPORT_CHART_FULL',
  'IMPORT_CHART_ERASED',
  'IMPORT_RESOURCE_TOO_LARGE',
])

export interface FhirImportOptions extends RoutingOptions, Pick<PackImportOptions, 'by'> {
  /** Default: 2 (packs) where the network takes them and this institution keeps the chart, else 1. */
  readonly format?: 1 | 2 | undefined
  /** Default: true, which returns once the records can be searched. With false, end with `flushIndex`. */
  readonly flush?: boolean
  /** Called with each account's resources at their final levels, before they are stored. */
  readonly onAccount?: (subject: Uint8Array, resources: readonly PlannedResource[]) => void
  /** Called for each new record version, once it is committed and visible. */
  readonly onStored?: (subject: Uint8Array, resource: PlannedResource, stored: StoredRecord) => void
  /** Called after each pack, with how many of the account's new versions have been sent. */
  readonly onProgress?: (subject: Uint8Array, sent: number, total: number) => void
}

export interface FhirImportResult {
  /** The patients who were skipped, because they have no account or several. */
  readonly unrouted: readonly UnroutedPatient[]
  /** Format 1 records of earlier imports that should be closed. Importing their files again does that. */
  readonly stillOpen: readonly OpenRecord[]
  /** How many packed records of earlier imports this one closed. */
  readonly relabelled: number
  /** How many resources were not stored: because their record was closed, or the directory took none. */
  readonly skipped: {
    readonly withdrawn: number
    readonly erased: number
    readonly directory: number
  }
  /** How many resources were left out, because the patient has forbidden their collection. */
  readonly refused: number
  readonly warnings: readonly string[]
}

type RunOptions = FhirImportOptions & { readonly indexSoon: boolean }
type Parts = Pick<Institution, 'client' | 'door' | 'member'>

/**
 * Safe to repeat: what an earlier run stored is skipped. Throws what `routePatients` throws before
 * anything is stored, and then what `importResources` throws.
 */
export async function importFhir(
  institution: Parts,
  plan: ImportPlan,
  options: FhirImportOptions,
): Promise<FhirImportResult> {
  const { format, subject } = options
  const [{ client }, isRequired] = [institution, format === 2]
  const isPacked = format !== 1 && (await canPack(client, { isRequired }))
  const shared = plan.directory()
  const hasOnlyShared =
    subject === undefined && plan.patients.length === 0 && shared.length === plan.count
  const { routes, unrouted, warnings } =
    isPacked && hasOnlyShared && shared.some(isForDirectory)
      ? { routes: [], unrouted: [], warnings: [] }
      : await routePatients(institution, plan, options)

  // A gateway, which names its callers, never flushes. A program does so at its end.
  const indexSoon = options.flush === false && options.by !== undefined
  const run = new ImportRun(institution, { ...options, indexSoon }, resolverOf(shared))
  const select = resourceSelector(plan, isPacked)
  const byAccount = [...groupBy(routes, (route) => toHex(route.subject)).values()]
  const refusals: unknown[] = []
  await forEachBounded(byAccount, isPacked ? PATIENTS_AT_ONCE : 1, async (ofAccount) => {
    for (const route of ofAccount) {
      if (isPacked && (await canPack(client, { subject: route.subject, isRequired }))) {
        await run.storePacks(route, select(route)).catch((error: unknown) => {
          if (!OF_ONE_ACCOUNT.has(errorCode(error))) throw error
          refusals.push(error)
        })
      } else await run.storeFormatOne(route, select(route))
    }
  })

  const all = [...warnings]
  // An input whose patients all lack an account is refused, and changes nothing.
  if (routes.length > 0 || unrouted.length === 0) {
    const rest = shared.filter(({ name }) => !run.placed.has(name))
    const listed = isPacked ? rest.filter(isForDirectory) : []
    const refusal = listed.length === 0 ? undefined : await run.storeDirectory(listed)
    if (refusal !== undefined)
      all.push(`${listed.length} resources such as practitioners were not stored: ${refusal}`)
    const leftOut = rest.length - listed.length
    if (leftOut > 0) {
      const kind = isPacked ? 'medications that nobody cites' : 'practitioners and organizations'
      all.push(
        `not stored, because they belong to no patient: ${leftOut} resources such as ${kind}`,
      )
    }
  }
  if (isPacked && options.flush !== false) all.push(...(await flushIndex(institution.door)))
  if (refusals.length > 0) throw refusals[0]
  const { stillOpen, relabelled, skipped, refused } = run
  return { unrouted, stillOpen: stillOpen.flat(), relabelled, skipped, refused, warnings: all }
}

/** Stores resources in a chart that the caller has chosen and checked, as packs. It does not flush. */
export async function importChart(
  institution: Parts,
  route: Omit<Route, 'patient'>,
  resources: readonly PlannedResource[],
  options: Pick<FhirImportOptions, 'source' | 'by' | 'onStored'>,
): Promise<Pick<FhirImportResult, 'stillOpen'>> {
  const run = new ImportRun(institution, { ...options, indexSoon: true }, () => undefined)
  await run.storePacks({ ...route, patient: undefined }, resources)
  return { stillOpen: run.stillOpen.flat() }
}

/** Stores the accounts of one import, and collects what its result reports. */
class ImportRun {
  readonly stillOpen: OpenRecord[][] = []
  readonly skipped = { withdrawn: 0, erased: 0, directory: 0 }
  /** The names of resources without a patient that went into a patient's account. */
  readonly placed = new Set<string>()
  relabelled = 0
  refused = 0
  readonly #parts: Parts
  readonly #options: RunOptions
  readonly #resolve: Resolver

  constructor(parts: Parts, options: RunOptions, resolve: Resolver) {
    this.#parts = parts
    this.#options = options
    this.#resolve = resolve
  }

  async storeFormatOne(route: Route, selected: readonly PlannedResource[]): Promise<void> {
    const { client, door, member } = this.#parts
    const scope = this.#scopeOf(route)
    const { labels, resources } = await this.#begin(scope, selected, 1)
    const levels = new Map<string, Confidentiality>()
    const given = { ...scope, custodian: member, resources, format: 1 } as const
    await importResources({ client, keyStore: door }, given, (stored, version) => {
      const resource = stored as PlannedResource
      levels.set(resource.name, resource.confidentiality)
      this.#options.onStored?.(scope.subject, resource, version)
    })
    this.stillOpen.push(await labels.finish(levels))
  }

  async storePacks(route: Route, selected: readonly PlannedResource[]): Promise<void> {
    const scope = this.#scopeOf(route)
    const own = await this.#withoutDirectory(scope, selected)
    const { labels, resources } = await this.#begin(scope, own, 2)
    const erasedBefore = this.skipped.erased
    const callbacks = this.#callbacks(scope.subject)
    await importPacked(this.#parts, scope, recognise(resources), {
      ...callbacks,
      describe: (resource, entry) => labels.describe(resource, entry, route.tagKey),
      onStored: (resource, stored) => {
        labels.stored(resource)
        callbacks.onStored(resource, stored)
      },
      ...(resources.length < own.length && { resolve: resolverAmong(own, this.#resolve) }),
    })
    const { indexSoon } = this.#options
    const { open, isBackedUp } = await labels.finishPacks({ indexSoon }, (needs) =>
      closeEntries(this.#parts, scope, needs, (count) => (this.relabelled += count)),
    )
    if (!isBackedUp) await retry(this.#parts.client, () => this.#parts.door.backUp(scope.subject))
    this.stillOpen.push(open)
    if (this.skipped.erased > erasedBefore) await this.#forgetErased(scope.subject)
  }

  /** The custodian was told of every resource, also of those that stayed out as erased. */
  async #forgetErased(subject: Uint8Array): Promise<void> {
    const { client, door } = this.#parts
    const { chart, rows } = (await readStoredChart(this.#parts, subject)).log
    const records = rows
      .flatMap(({ change }) => (change.kind === 'erasure' ? change.value.records : []))
      .filter((record) => historyOf(chart, record).every(({ state }) => state === 'erased'))
    await retry(client, () => door.forgetRecords(subject, records))
  }

  /** Returns why the directory took nothing, if so. */
  async storeDirectory(resources: readonly PlannedResource[]): Promise<string | undefined> {
    const subject = this.#parts.client.signer().id
    this.#options.onAccount?.(subject, resources)
    const refusal = await importDirectory(
      this.#parts,
      this.#options.source,
      resources,
      this.#callbacks(subject),
    )
    if (refusal !== undefined) this.skipped.directory = resources.length
    return refusal
  }

  /** A practitioner that the account already holds stays there, so that its record goes on. */
  async #withoutDirectory(
    scope: RecordScope,
    selected: readonly PlannedResource[],
  ): Promise<readonly PlannedResource[]> {
    if (!selected.some(isForDirectory)) return selected
    const chart = await readStoredChart(this.#parts, scope.subject)
    return selected.filter(
      (each) => !isForDirectory(each) || latestVersion(chart.find(scope, each)) > 0,
    )
  }

  async #begin(
    scope: RecordScope,
    selected: readonly PlannedResource[],
    format: 1 | 2,
  ): Promise<{ labels: EarlierLabels; resources: PlannedResource[] }> {
    for (const { owner, name } of selected) if (owner === 'directory') this.placed.add(name)
    const labels = new EarlierLabels(scope, this.#parts)
    const kept = await collectable(this.#parts, scope, selected, { format, resolve: this.#resolve })
    this.refused += selected.length - kept.length
    const resources = await labels.apply(kept)
    this.#options.onAccount?.(scope.subject, resources)
    return { labels, resources }
  }

  #scopeOf({ subject, tagKey }: Route): RecordScope {
    return { subject, tags: createTagDictionary(tagKey), source: this.#options.source }
  }

  #callbacks(subject: Uint8Array): PackImportOptions {
    const { by, onStored, onProgress } = this.#options
    return {
      by,
      resolve: this.#resolve,
      onStored: (resource, stored) => onStored?.(subject, resource as PlannedResource, stored),
      onClosed: (_resource, state) => this.skipped[state]++,
      onProgress: (sent, total) => onProgress?.(subject, sent, total),
    }
  }
}

/** How many resources `importFhir` would leave out. It changes nothing. */
export async function previewRefusals(
  institution: Parts,
  plan: ImportPlan,
  options: RoutingOptions,
): Promise<{ readonly refused: number; readonly unrouted: number }> {
  const { client } = institution
  const { routes, unrouted } = await findRoutes(institution, plan, options)
  const isPacked = await canPack(client)
  const [select, resolve] = [resourceSelector(plan, isPacked), resolverOf(plan.directory())]
  let refused = 0
  for (const route of routes) {
    const { subject, tagKey } = route
    const format = isPacked && (await canPack(client, { subject })) ? 2 : 1
    const own = select(route).filter((each) => format === 1 || !isForDirectory(each))
    const scope = { subject, tags: createTagDictionary(tagKey), source: options.source }
    refused += own.length - (await collectable(institution, scope, own, { format, resolve })).length
  }
  return { refused, unrouted: unrouted.length }
}
