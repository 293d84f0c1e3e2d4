/** A thread of a first load: it labels the parts that it is given, enrols their patients and stores. */
import { workerData } from 'node:worker_threads'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { lowerThreadPriority, serveThread } from '../../host/thread.ts'
import { resolverOf } from '../../interop/fhir/facets.ts'
import type { ImportPlan, PlannedPatient } from '../../interop/fhir/plan.ts'
import type { Place } from '../../interop/fhir/source.ts'
import { isClosed } from '../../interop/fhir/tally.ts'
import type { ImportWarning } from '../../interop/fhir/warnings.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { SteleError } from '../../primitives/error.ts'
import { isForDirectory } from '../writes/directory.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import {
  identityOf,
  resourceSelector,
  routePatients,
  type Route,
} from '../identity/import-routing.ts'
import { ImportRun } from '../writes/import-run.ts'
import { openInstitution } from '../core/institution.ts'
import { ERASED_PERSON, isErasedPerson } from '../tombstones/consult.ts'
import { parseResource } from '../tombstones/fingerprints.ts'
import { enrolUnclaimed } from '../enrolment/unclaimed.ts'
import { storeExport } from '../ingest/store-fhir.ts'
import { throughOutage } from './pace.ts'
import { placesOf, planPart, type Part } from './plan-part.ts'
import type { Counts } from './store-parts.ts'

export interface StoreSettings {
  /** The path of the custodian's configuration. */
  readonly config: string
  readonly passphrase: string
  readonly rpc: readonly string[]
  readonly source: { readonly system: string; readonly value: string }
  readonly labelling: Parameters<typeof createLabeller>[0]
}

/** A patient, or other resources, that the load had to pass over. */
export interface Skipped extends Place, Pick<SteleError, 'code' | 'message' | 'details'> {
  readonly patient?: string
}

interface Outcome {
  readonly counts: Counts
  readonly warnings: ImportWarning[]
  readonly skipped: Skipped[]
}

/** Faults of one patient's data or account, which say nothing about the next patient. */
const OF_ONE_PATIENT = /^(?:FHIR_|PATIENT_|IMPORT_CHART_|IMPORT_RESOURCE_TOO_LARGE$|USAGE_SUBJECT$)/

lowerThreadPriority()

const { config, passphrase, rpc, source, labelling } = workerData as StoreSettings
const institution = await openInstitution(loadCustodianConfig(config), passphrase, rpc)
const judges = { labeller: createLabeller(labelling), validator: await loadValidator() }

class PartImport {
  readonly outcome: Outcome = { counts: {}, warnings: [], skipped: [] }
  readonly #part: Part

  constructor(part: Part) {
    this.#part = part
  }

  async run(): Promise<void> {
    const warn = (warning: ImportWarning): void => void this.outcome.warnings.push(warning)
    const plan = planPart(this.#part, { ...judges, warn })
    if (this.#part.stage === 'directory') return this.#storeDirectory(plan)
    if (this.#part.stage === 'rest') return this.#count('withoutPatient', 1)
    this.#count('withoutPatient', plan.unassigned().length)
    const select = resourceSelector(plan, true)
    for (const patient of plan.patients.filter((each) => plan.countOf(each) > 0)) {
      await this.#attempt(plan, async (run) => {
        const route = await this.#routeOf(plan, patient)
        await storeExport(run, route, select(route))
        this.#count('patients', 1)
      }).catch((error: unknown) => this.skip(error, patient))
    }
  }

  skip(error: unknown, patient?: PlannedPatient): void {
    if (!(error instanceof SteleError) || !OF_ONE_PATIENT.test(error.code)) throw error
    const { code, message, details } = error
    const places = placesOf(this.#part)
    for (const place of patient ? places.slice(0, 1) : places) {
      const named = patient && { patient: patient.reference }
      this.outcome.skipped.push({ ...place, ...named, code, message, details })
      this.#count('skipped', 1)
    }
  }

  async #routeOf(plan: ImportPlan, patient: PlannedPatient): Promise<Route> {
    const alone = { patients: [patient], requireOnePatient: () => patient }
    const { routes, unrouted, warnings } = await routePatients(institution, alone, { source })
    for (const message of warnings) this.outcome.warnings.push({ kind: 'write', message })
    if (routes.length > 0) return routes[0]!
    if (unrouted[0]!.accounts.length > 0) {
      const message = "the patient's identifiers lead to several accounts"
      throw new SteleError({ code: 'PATIENT_MISMATCH', message })
    }
    const identity = identityOf(patient, source.value)
    // Without a number or an id, each repetition would enrol her again.
    if (!patient.hasResource || identity.identifiers.length + identity.sourceIds.length === 0) {
      const message = 'the patient has no account, and no Patient resource with an id or identifier'
      throw new SteleError({ code: 'PATIENT_NO_ACCOUNT', message })
    }
    if (
      await isErasedPerson(institution, identity, () =>
        plan.resourcesOf(patient).map(parseResource),
      )
    )
      throw new SteleError({ code: 'PATIENT_NO_ACCOUNT', message: ERASED_PERSON })
    const subject = await enrolUnclaimed(institution, identity, false)
    this.#count('enrolled', 1)
    return { subject, patient, tagKey: await requireTagKey(institution.door, subject) }
  }

  #storeDirectory(plan: ImportPlan): Promise<void> {
    return this.#attempt(plan, async (run) => {
      const message = await run.storeDirectory(plan.directory().filter(isForDirectory))
      if (message !== undefined) throw new SteleError({ code: 'IMPORT_CHART_FULL', message })
    })
  }

  /** What is stored counts at once. The rest counts only for the attempt that succeeds. */
  async #attempt(plan: ImportPlan, work: (run: ImportRun) => Promise<void>): Promise<void> {
    let stored = 0
    await throughOutage(async () => {
      let given = 0
      const options: ImportRun['options'] = {
        source,
        indexSoon: false,
        onAccount: (_subject, resources) => void (given += resources.length),
        onStored: (_subject, resource) => {
          stored++
          this.#count('stored', 1)
          if (isClosed(resource)) this.#count('closed', 1)
        },
      }
      const run = new ImportRun(institution, options, resolverOf(plan.directory()))
      await work(run)
      const {
        skipped: { withdrawn, erased },
        refused,
        relabelled,
      } = run
      const alreadyStored = given - stored - withdrawn - erased
      const stillOpen = run.stillOpen.flat().length
      const rest = { alreadyStored, withdrawn, erased, refused, relabelled, stillOpen }
      for (const [name, count] of Object.entries(rest)) this.#count(name, count)
    })
  }

  #count(name: string, count: number): void {
    this.outcome.counts[name] = (this.outcome.counts[name] ?? 0) + count
  }
}

const storer = {
  async store(part: Part): Promise<Outcome> {
    const work = new PartImport(part)
    await work.run().catch((error: unknown) => work.skip(error))
    return work.outcome
  },
}

export type Storer = typeof storer

serveThread(storer)
