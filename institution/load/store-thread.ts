/**
 * A thread of a first load: it labels the parts that it is given, enrols their patients and stores.
 *
 * A part is the share of a bulk export that is stored together, usually one patient's resources.
 */
import { workerData } from 'node:worker_threads'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { lowerThreadPriority, serveThread } from '../../host/thread.ts'
import { resolverOf } from '../../interop/fhir/facets.ts'
import type { ImportPlan, PlannedPatient } from '../../interop/fhir/import/plan.ts'
import type { SourcePosition } from '../../interop/fhir/import/source.ts'
import type { ImportWarning } from '../../interop/fhir/import/warnings.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { SteleError } from '../../primitives/error.ts'
import { isForInstitutionChart } from '../writes/institution-chart.ts'
import { noAccountError } from '../identity/account.ts'
import { resourceSelector, routePatients } from '../identity/import-routing.ts'
import { ImportRun } from '../writes/import-run.ts'
import { openInstitution } from '../core/institution.ts'
import { readStoredChart } from '../charts/stored-chart.ts'
import { findDoubled } from '../ingest/doubled-records.ts'
import { storeExport } from '../ingest/store-fhir.ts'
import { throughOutage } from './pace.ts'
import { placesOf, planPart, type Part } from './plan-part.ts'
import type { Counts } from './store-parts.ts'

export interface StoreSettings {
  /** When the load began to read its files. */
  readonly receivedMs: number
  /** The path of the custodian's configuration. */
  readonly config: string
  readonly passphrase: string
  readonly rpc: readonly string[]
  readonly source: { readonly system: string; readonly value: string }
  readonly labelling: Parameters<typeof createLabeller>[0]
}

/** A patient, or other resources, that the load had to pass over. */
export interface Skipped extends SourcePosition, Pick<SteleError, 'code' | 'message' | 'details'> {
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

const { config, passphrase, rpc, source, labelling, receivedMs } = workerData as StoreSettings
const institution = await openInstitution(loadCustodianConfig(config), passphrase, rpc)
const checkers = { labeller: createLabeller(labelling), validator: await loadValidator() }

class PartImport {
  readonly outcome: Outcome = { counts: {}, warnings: [], skipped: [] }
  readonly #part: Part

  constructor(part: Part) {
    this.#part = part
  }

  /** Stores the part, and adds its counts, warnings and skipped patients to `outcome`. */
  async run(): Promise<void> {
    const warn = (warning: ImportWarning): void => {
      this.outcome.warnings.push(warning)
    }
    const plan = planPart(this.#part, { ...checkers, warn })
    if (this.#part.stage === 'directory') return this.#storeProviders(plan)
    if (this.#part.stage === 'rest') return this.#count('withoutPatient', 1)
    this.#count('withoutPatient', plan.unassigned().length)
    const hasInstitutionChart = true
    const select = resourceSelector(plan, hasInstitutionChart)
    for (const patient of plan.patients.filter((each) => plan.countOf(each) > 0)) {
      const singlePatientPlan = { patients: [patient], requireOnePatient: () => patient }
      await this.#attempt(plan, async (run) => {
        // The sort puts all that shares a number or an id into one part, so this needs no lock.
        const enrolment = { plan, onEnrolled: run.countEnrolled }
        const routing = await routePatients(
          institution,
          singlePatientPlan,
          { source, receivedMs },
          enrolment,
        )
        for (const message of routing.warnings) warn({ kind: 'write', message })
        const [route] = routing.routes
        if (route === undefined) throw noAccountError(routing.unrouted[0]!)
        const resources = select(route)
        const chart = await readStoredChart(run.parts, route.subject)
        const doubled = findDoubled(chart, run.scopeOf(route), resources)
        await storeExport(run, route, resources)
        this.#count('doubled', doubled.length)
        this.#count('patients', 1)
      }).catch((error: unknown) => this.skip(error, patient))
    }
  }

  /**
   * Reports a patient, or the whole part, as skipped. Rethrows an error that would hit the next one
   * too.
   */
  skip(error: unknown, patient?: PlannedPatient): void {
    if (!(error instanceof SteleError) || !OF_ONE_PATIENT.test(error.code)) throw error
    const { code, message, details } = error
    const positions = placesOf(this.#part)
    // A patient is reported once, and a whole part at each of its positions in the input.
    for (const position of patient ? positions.slice(0, 1) : positions) {
      const named = patient && { patient: patient.reference }
      this.outcome.skipped.push({ ...position, ...named, code, message, details })
      this.#count('skipped', 1)
    }
  }

  #storeProviders(plan: ImportPlan): Promise<void> {
    return this.#attempt(plan, async (run) => {
      const message = await run.storeProviders(plan.shared().filter(isForInstitutionChart))
      if (message !== undefined) throw new SteleError({ code: 'IMPORT_CHART_FULL', message })
    })
  }

  /** Repeats the work through an outage. What it has stored counts even if it fails in the end. */
  async #attempt(plan: ImportPlan, work: (run: ImportRun) => Promise<void>): Promise<void> {
    const run = new ImportRun(institution, { source, indexSoon: false }, resolverOf(plan.shared()))
    try {
      await throughOutage(() =>
        work(run).catch((error: unknown) => {
          run.forgetAttempt()
          throw error
        }),
      )
    } finally {
      const { counts, skipped, refused, relabelled, stillOpen } = run
      const countsByName = {
        ...counts,
        ...skipped,
        refused,
        relabelled,
        stillOpen: stillOpen.flat().length,
      }
      for (const [name, count] of Object.entries(countsByName)) this.#count(name, count)
    }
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
