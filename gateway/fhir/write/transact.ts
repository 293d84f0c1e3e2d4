/**
 * Carries out the writes of one FHIR request. Each step has a folder:
 *
 * 1. `http/` and `parse/` turn the request into writes, and call `transact`.
 * 2. `rules/` decides what this kind of caller may write.
 * 3. `patients/` finds the account of each Patient.
 * 4. `placement/` finds the charts to which each resource belongs. New patients are then enrolled.
 * 5. `check/` drafts the new versions under the charts' locks, and checks that the charts take them.
 * 6. `store/` commits the versions, then stores what belongs to no chart, and then deletes.
 *
 * `shared/` holds the types and lookups that several steps use. `chart-write-queue.ts` runs steps 5
 * and 6 under the locks, and `results.ts` describes what they stored. A folder imports only those
 * after it in this list: `http/`, this one, `check/`, `store/`, `placement/`, `patients/`, `parse/`,
 * `rules/`, `shared/`. `check/` comes before `store/` there, because it prepares that step's input.
 *
 * Steps 1 to 5 can refuse a write, and no resource is stored until every remaining write has passed
 * them. A refusal stops an atomic request. Any other request starts again at step 3 without the
 * refused write. A refusal in step 6, such as the ledger's, is thrown.
 *
 * The locks of chosen ids are always taken before those of charts. Locks order only this gateway's
 * requests. If another program changes a record first, `Overtaken` restarts the attempt.
 *
 * Nothing is rolled back, so a late refusal can leave an empty account. The journal covers only the
 * versions in charts. After a failure, the rest of step 6 is completed only if the caller sends the
 * request again.
 */
import { untilStored } from '../../../institution/writes/chart-writes.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { withLocks } from '../../core/locks.ts'
import { Refusal } from '../../core/refusal.ts'
import { ChartWriteQueue, planLocks } from './chart-write-queue.ts'
import { checkBeforeEnrolment, checkWrites, type CheckedRequest } from './check/check-writes.ts'
import { placeStandalone } from './check/standalone.ts'
import {
  findPatient,
  isAliasOfAnother,
  type Enrolment,
  type Patients,
  type PatientTarget,
} from './patients/find-patient.ts'
import { awaitQueuedMessages } from './patients/named-patients.ts'
import { enrol, refuseErasedPatients } from './placement/enrolment.ts'
import { placeWrites, withEnrolledAccounts, type Placement } from './placement/placement.ts'
import { describeResults } from './results.ts'
import {
  admitRequest,
  type Admission,
  type AdmittedRequest,
  type TransactOptions,
} from './rules/admit.ts'
import { authorshipOf } from './shared/authorship.ts'
import type { OpenCharts } from './shared/chart.ts'
import {
  catchRefusal,
  checkEach,
  mergeRefusals,
  RefusedStep,
  type CheckResults,
  type RefusalsByWrite,
} from './shared/outcome.ts'
import type { PlacedWrite, UnfiledPlaces } from './shared/targets.ts'
import type { ParsedWrite, Write } from './shared/write.ts'
import type { Written } from './shared/written.ts'

/** What became of a write. It is `skipped` if another's refusal stopped it, or if it is an unused copy. */
export type WriteOutcome = {
  readonly write: Write
  /** The accounts, in hex, whose charts it was last meant for. */
  readonly chartAccounts: Iterable<string>
} & (
  | { readonly kind: 'stored'; readonly written: Written }
  | { readonly kind: 'deleted' }
  | { readonly kind: 'refused'; readonly refusal: Refusal }
  | { readonly kind: 'skipped' }
)

type Results = ReadonlyMap<Write, Written>

const PATIENT_LOOKUPS_AT_ONCE = 8

/**
 * Checks and stores the writes. Returns their outcomes in the order of `sent`, followed by those of
 * the uploads and catalogue entries that were copied for them.
 */
export async function transact(
  context: GatewayContext,
  caller: Caller,
  sent: readonly ParsedWrite[],
  options: TransactOptions,
): Promise<WriteOutcome[]> {
  const admission = await admitRequest(context, caller, sent, options)
  const { writes } = admission.request
  // An application writes only its own records, which no message changes.
  if (!caller.grant.author) await awaitQueuedMessages(context, caller, writes)
  // Two requests must not give one alias to two resources.
  const withChosenIds = writes.filter(
    ({ id, type, isCopy }) => id && (!isCopy || type === 'Binary'),
  )
  const aliasLocks = withChosenIds.map(({ type, id }) => `alias ${type}/${id}`)
  const transaction = new Transaction(admission)
  const attempt = (): Promise<WriteOutcome[]> => transaction.attempt()
  return withLocks(context.locks, aliasLocks, () =>
    options.isAttempt ? attempt() : untilStored(context.institution.client, attempt),
  )
}

/** Returns the result of a create or an update that nothing else has stopped, or throws its refusal. */
export function requireWritten(outcome: WriteOutcome): Written {
  if (outcome.kind === 'refused') throw outcome.refusal
  if (outcome.kind !== 'stored') throw new Error(`a write has no result, as it was ${outcome.kind}`)
  return outcome.written
}

/** Runs the steps, and remembers those of their outcomes that still hold when they start again. */
class Transaction {
  readonly #request: AdmittedRequest
  #refusals: RefusalsByWrite
  #unfiledPlaces: UnfiledPlaces
  readonly #enrolments = new Map<Write, Enrolment>()
  readonly #chartAccounts = new Map<Write, ReadonlySet<string>>()
  /** Asked only once for each Patient, because her enrolment could change the answer. */
  readonly #hidesSharedAlias = memoize((write: Write) => isAliasOfAnother(this.#request, write))

  constructor({ request, refusals, unfiledPlaces }: Admission) {
    this.#request = request
    this.#refusals = refusals
    this.#unfiledPlaces = unfiledPlaces
  }

  /** Repeats the steps until they store. Each repeat follows a refusal or an enrolment, so this ends. */
  async attempt(): Promise<WriteOutcome[]> {
    for (;;) {
      const pending = this.#request.writes.filter((write) => !this.#refusals.has(write))
      if (pending.length === 0 || this.#isStopped()) return this.#outcomes()
      const result = await this.#runSteps(pending)
      if (result instanceof RefusedStep) this.#refuse(result.refusals)
      else if (result !== 'start again') return this.#outcomes(result)
    }
  }

  /** Steps 3 to 6, in order. */
  async #runSteps(pending: readonly Write[]): Promise<Results | RefusedStep | 'start again'> {
    const request = this.#request

    const patients = await this.#findPatients(pending)
    if (patients.refusals.size > 0) return new RefusedStep(patients.refusals)

    const provisional = await this.#findCharts(pending, patients.passed)
    if (provisional instanceof RefusedStep) return provisional

    const placement = await this.#enrolNewPatients(provisional)
    if (placement instanceof RefusedStep || placement === 'start again') return placement

    // The queue locks the charts, calls `check`, and commits the versions that it returns.
    const committed = await request.context.service(ChartWriteQueue).submit({
      ...planLocks(request, placement),
      by: authorshipOf(request.caller),
      logs: request.lookups.logs,
      check: (charts) => this.#check(placement, charts),
    })
    if (committed instanceof RefusedStep) return committed

    return describeResults(request, committed, this.#enrolments)
  }

  #findPatients(writes: readonly Write[]): Promise<CheckResults<PatientTarget>> {
    const patients = writes.filter(({ type, deletes }) => type === 'Patient' && !deletes)
    const find = async (write: Write): Promise<PatientTarget> =>
      findPatient(this.#request, write, {
        hidesSharedAlias: await this.#hidesSharedAlias(write),
        enrolled: this.#enrolments.get(write),
      })
    return checkEach(patients, find, PATIENT_LOOKUPS_AT_ONCE)
  }

  async #findCharts(
    pending: readonly Write[],
    patients: Patients,
  ): Promise<Placement | RefusedStep> {
    const earlierFindings = {
      patients,
      refusals: this.#refusals,
      unfiledPlaces: this.#unfiledPlaces,
    }
    const { placed, outcome } = await placeWrites(this.#request, pending, earlierFindings)
    this.#rememberCharts(placed)
    return outcome
  }

  /** Enrols the patients who have no account, and returns the placement with their real accounts. */
  async #enrolNewPatients(placement: Placement): Promise<Placement | RefusedStep | 'start again'> {
    const { pending, patients } = placement
    const newPatients = pending.filter((write) => patients.get(write)?.isProvisional)
    if (newPatients.length === 0) return placement

    // Each step runs only if those before it have refused nothing.
    const refused =
      (await refuseErasedPatients(this.#request, placement, newPatients)) ??
      (await checkBeforeEnrolment(this.#request, placement, this.#unfiledPlaces)) ??
      (await this.#enrol(newPatients, patients))
    if (refused) return refused
    // An account that was there after all may be merged, or be that of another entry.
    if (!newPatients.every((write) => this.#enrolments.get(write)!.isNew)) return 'start again'

    const found = await this.#findPatients(newPatients)
    const enrolled = withEnrolledAccounts(placement, found.passed)
    this.#rememberCharts(enrolled.writesInCharts)
    return RefusedStep.ifAny(found.refusals) ?? enrolled
  }

  /** Enrols each new patient, and notes her in `#enrolments`. Returns the refusals, if any. */
  async #enrol(
    newPatients: readonly Write[],
    patients: Patients,
  ): Promise<RefusedStep | undefined> {
    const { isAtomic, onEnrolled } = this.#request.options
    const refusals = new Map<Write, Refusal>()
    for (const write of newPatients) {
      const enrolment = await catchRefusal(() => enrol(this.#request, write, patients.get(write)!))
      if (enrolment instanceof Refusal) {
        refusals.set(write, enrolment)
        if (isAtomic) break
      } else {
        this.#enrolments.set(write, enrolment)
        if (enrolment.isNew) onEnrolled?.()
      }
    }
    return RefusedStep.ifAny(refusals)
  }

  /** Step 5. It also notes the places and refusals of the writes that go to no chart. */
  async #check(placement: Placement, charts: OpenCharts): Promise<CheckedRequest | RefusedStep> {
    const request = this.#request
    const standalone = await placeStandalone(request, placement.standalone, this.#unfiledPlaces)
    this.#unfiledPlaces = standalone.unfiledPlaces
    this.#refuse(standalone.refusals)
    // The checks go on after such a refusal, so that a transaction reports its other faults too.
    return checkWrites(request, placement, standalone, charts)
  }

  #refuse(refusals: RefusalsByWrite): void {
    this.#refusals = mergeRefusals([this.#refusals, refusals])
  }

  #rememberCharts(placed: readonly PlacedWrite[]): void {
    for (const { write, chartAccounts } of placed) this.#chartAccounts.set(write, chartAccounts)
  }

  /** Whether a refusal ends the whole request. */
  #isStopped(): boolean {
    const { writes, options } = this.#request
    if (options.isDocument && this.#refusals.has(writes[0]!)) return true
    return options.isAtomic && [...this.#refusals.keys()].some(({ isCopy }) => !isCopy)
  }

  /** Lists what became of each write. `results` is undefined if nothing was committed. */
  #outcomes(results?: Results): WriteOutcome[] {
    return this.#request.writes.map((write) => {
      const chartAccounts = this.#chartAccounts.get(write) ?? []
      const refusal = this.#refusals.get(write)
      if (refusal) return { kind: 'refused', refusal, write, chartAccounts }
      const written = results?.get(write)
      if (written) return { kind: 'stored', written, write, chartAccounts }
      const isDeleted = results !== undefined && write.deletes !== undefined
      return { kind: isDeleted ? 'deleted' : 'skipped', write, chartAccounts }
    })
  }
}
