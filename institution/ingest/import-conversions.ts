/**
 * Imports the messages and C-CDA documents of files in their order, many to a pack.
 *
 * A conversion is one message or document as FHIR. A doubt is a reason why its patient's account
 * cannot be told. `subject` is the account that the caller has named for the whole input, if any.
 */
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import type { ImportPlan, PlannedPatient, PlannedResource } from '../../interop/fhir/import/plan.ts'
import { isClosed as isRestricted, packLevel } from '../../interop/fhir/import/spread.ts'
import { groupLines, WarningList } from '../../interop/fhir/import/warnings.ts'
import { optionsOf, type Labeller } from '../../interop/labels/labeller.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { raiseEntryLevels } from '../writes/close-entries.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import {
  routePatients,
  type RoutingOptions,
  type UnroutedPatient,
} from '../identity/import-routing.ts'
import { PATIENTS_AT_ONCE, type ImportRun } from '../writes/import-run.ts'
import { recordNumbersOf } from '../enrolment/claim.ts'
import { errorOf } from '../identity/doubt.ts'
import { resolvePatient, type Resolved } from '../identity/resolve.ts'
import { retry } from '../core/retry.ts'
import { canPack } from '../charts/stored-chart.ts'
import { inCustodian } from '../updates/in-custodian.ts'
import { withoutTables, type SentConversion } from '../updates/messages.ts'
import { moveVisits } from '../updates/move-visits.ts'

/**
 * The limits of one request to the custodian. A pack holds one version of a record, and only the
 * 128 packs of one import appear at once.
 */
const BATCH = { conversions: 100, bytes: 8 * 1024 * 1024 } as const
const WAITING_BYTES_MAX = 64 * 1024 * 1024
/**
 * A18, A24, A30 and A34 to A49. These may merge or unmerge accounts, which changes the records that
 * a message finds, so the waiting batches are stored first.
 */
const LINKING_EVENT = /^A(?:18|24|3[04-9]|4\d)$/
/** The doubts that skip a patient instead of ending the import: she has no account, or several. */
const SKIPPING_DOUBTS = ['unknown', 'unidentified', 'several', 'erased']

export interface ConversionOptions extends RoutingOptions {
  /** Enrols the unknown patient of a message or document. Without it, that patient is skipped. */
  readonly enrol?: (conversion: Conversion) => ReturnType<typeof resolvePatient>
}

interface Routed {
  readonly account: Uint8Array
  readonly conversion: Conversion
  readonly patient: PlannedPatient
}

/**
 * Finds each conversion's account, and applies it there. Throws `PATIENT_MISMATCH` at the first
 * conversion whose patient is in doubt. Safe to repeat.
 */
export async function importConversions(
  run: ImportRun,
  plan: ImportPlan,
  options: ConversionOptions,
): Promise<{ readonly unrouted: UnroutedPatient[]; readonly warnings: string[] }> {
  const warnings = new WarningList()
  const warn = (message: string): void => warnings.add({ kind: 'converted', message })
  const subjectsPatient = await acceptPatientForSubject(run, plan, options, warn)
  const unrouted = new Map<PlannedPatient, UnroutedPatient>()
  const batches = new Batches(run, plan, warn)
  const { subject } = options
  for (const planned of plan.conversions) {
    const conversion = planned.read()
    const patient = plan.patientOf(planned)
    if (LINKING_EVENT.test(conversion.event)) await batches.store()
    const found = await findAccount(run, conversion, options, () => batches.store())
    if (!('doubt' in found)) {
      found.warnings.forEach(warn)
      await batches.add({
        account: subject ?? found.account,
        conversion: found.conversion,
        patient,
      })
    } else if (patient === subjectsPatient) {
      await batches.add({ account: subject!, conversion, patient })
    } else if (subject === undefined && SKIPPING_DOUBTS.includes(found.doubt.reason)) {
      unrouted.set(patient, { patient, accounts: found.doubt.candidates.map(fromHex) })
    } else {
      throw errorOf(found.doubt)
    }
  }
  await batches.finish()
  return { unrouted: [...unrouted.values()], warnings: warnings.groups().flatMap(groupLines) }
}

/**
 * Finds a conversion's patient, or enrols her if the options allow it. `flush` stores the waiting
 * batches.
 */
async function findAccount(
  run: ImportRun,
  conversion: Conversion,
  { subject, samePerson, enrol }: ConversionOptions,
  flush: () => Promise<void>,
): Promise<
  Awaited<ReturnType<typeof resolvePatient>> | Pick<Resolved, 'account' | 'conversion' | 'warnings'>
> {
  if (subject !== undefined && samePerson === true)
    return { account: subject, conversion, warnings: [] }
  const found = await resolvePatient({ senders: [], ...run.parts }, conversion, {
    enrols: false,
    flush,
  })
  const isUnknown = 'doubt' in found && found.doubt.reason === 'unknown'
  if (!isUnknown) return found
  // Nobody is enrolled if the caller has named the account.
  if (subject !== undefined || !enrol) return found
  const enrolled = await enrol(conversion)
  if (!('doubt' in enrolled)) run.countEnrolled()
  return enrolled
}

/**
 * Checks the account that the caller has named as a FHIR import does, if it does not have the
 * record number yet. The custodian then remembers her details, and a mismatch throws. Returns the
 * patient who is thereby accepted for the account.
 */
async function acceptPatientForSubject(
  { parts }: ImportRun,
  plan: ImportPlan,
  options: RoutingOptions,
  warn: (message: string) => void,
): Promise<PlannedPatient | undefined> {
  const { subject, samePerson } = options
  if (subject === undefined) return undefined
  const first = plan.patientOf(plan.conversions[0]!)
  // To the planner, a patient whose name is corrected is a second one with the same id. So only
  // another id counts as another patient.
  if (plan.patients.some(({ reference }) => reference !== first.reference)) plan.requireOnePatient()
  const owners = await parts.custodian.findAccounts(recordNumbersOf(plan.conversions[0]!.read()))
  if (samePerson !== true && owners.some((each) => equalBytes(each, subject))) return undefined
  const onlyPatient = { patients: [first], requireOnePatient: () => first }
  for (const warning of (await routePatients(parts, onlyPatient, options)).warnings) warn(warning)
  return first
}

/**
 * Adds the least level of each resource type. A program's own labeller cannot run in the custodian,
 * so the levels that it gives are sent there.
 */
function withFloors(conversion: Conversion, labeller: Labeller): SentConversion {
  if (optionsOf(labeller) !== undefined) return conversion
  const bundle: unknown = JSON.parse(Buffer.from(conversion.bundle).toString())
  const floors = new Map<string, number>()
  for (const resource of valuesAt(bundle, 'entry.resource') as JsonObject[]) {
    const type = String(resource['resourceType'])
    const level = packLevel(labeller.judge(type, resource))
    // The original holds all of them, so its DocumentReference gets every level too.
    for (const each of [type, 'DocumentReference'])
      floors.set(each, level | (floors.get(each) ?? 0))
  }
  return { ...conversion, floors }
}

/** Whether a conversion may join a batch, which is for one patient and account and has limits. */
function fitsInBatch({ patient, account }: Routed, batch: readonly Routed[]): boolean {
  const first = batch[0]!
  if (first.patient !== patient || !equalBytes(first.account, account)) return false
  const bytes = batch.reduce((sum, each) => sum + each.conversion.bundle.length, 0)
  return batch.length < BATCH.conversions && bytes < BATCH.bytes
}

/** Collects conversions by patient, and sends them to the custodian in batches. */
class Batches {
  readonly #run: ImportRun
  readonly #plan: ImportPlan
  readonly #warn: (message: string) => void
  /**
   * The batches by surviving account, because the messages of merged accounts must keep their
   * order.
   */
  readonly #queuedBatches = new Map<string, Routed[][]>()
  readonly #survivors = new Map<string, string>()
  /** Each patient's account, and the names of the versions that were made. */
  readonly #resultsByPatient = new Map<PlannedPatient, { account: Uint8Array; names: string[] }>()
  #queuedBytes = 0

  constructor(run: ImportRun, plan: ImportPlan, warn: (message: string) => void) {
    this.#run = run
    this.#plan = plan
    this.#warn = warn
  }

  /** Queues a conversion. It stores all batches if too much waits, or before a visit is moved. */
  async add(routed: Routed): Promise<void> {
    const { client } = this.#run.parts
    const { account, conversion, patient } = routed
    if (!this.#resultsByPatient.has(patient))
      this.#resultsByPatient.set(patient, { account, names: [] })
    if (!this.#survivors.has(toHex(account))) {
      // `finish` stores the resources of a chart that takes no packs.
      if (!(await canPack(client, { subject: account }))) return
      const { survivor } = await retry(client, () => mergedAccounts(client, account))
      this.#survivors.set(toHex(account), toHex(survivor))
    }
    const survivor = this.#survivors.get(toHex(account))!
    if (!this.#queuedBatches.has(survivor)) this.#queuedBatches.set(survivor, [])
    const batches = this.#queuedBatches.get(survivor)!
    const lastBatch = batches.at(-1)
    if (lastBatch !== undefined && fitsInBatch(routed, lastBatch)) lastBatch.push(routed)
    else batches.push([routed])
    this.#queuedBytes += conversion.bundle.length
    if (this.#queuedBytes > WAITING_BYTES_MAX) await this.store()
    if (!conversion.moves?.length) return
    await this.store()
    const asker = { run: this.#run, subject: account, labelling: optionsOf(this.#plan.labeller) }
    for (const warning of await moveVisits(asker, conversion)) this.#warn(warning)
  }

  /** Stores all queued batches, and empties the queue. */
  async store(): Promise<void> {
    await forEachBounded([...this.#queuedBatches.values()], PATIENTS_AT_ONCE, (batches) =>
      this.#storeInOrder(batches).catch(this.#run.defer),
    )
    this.#queuedBatches.clear()
    this.#survivors.clear()
    this.#queuedBytes = 0
  }

  /** Has the custodian apply one surviving account's batches, and notes the versions they made. */
  async #storeInOrder(batches: readonly Routed[][]): Promise<void> {
    const run = this.#run
    const { labeller } = this.#plan
    const sent = new Map<string, PlannedResource>()
    for (const patient of new Set(batches.map(([first]) => first!.patient)))
      for (const each of this.#plan.resourcesOf(patient).reverse()) sent.set(each.name, each)
    for (const batch of batches) {
      const { account: subject, patient } = batch[0]!
      const { names, warnings } = await inCustodian(
        { run, subject, labelling: optionsOf(labeller), sentAs: (name) => sent.get(name) },
        'applyConversions',
        batch.map(({ conversion }) => withFloors(withoutTables(conversion), labeller)),
      )
      warnings.forEach(this.#warn)
      for (const name of names) this.#resultsByPatient.get(patient)!.names.push(name)
    }
  }

  /**
   * Stores the last batches, and counts the resources that made no new version. If this import
   * labels one of those more strictly, its record is raised to that level.
   */
  async finish(): Promise<void> {
    await this.store()
    const run = this.#run
    await forEachBounded(
      [...this.#resultsByPatient],
      PATIENTS_AT_ONCE,
      async ([patient, result]) => {
        const subject = result.account
        const changedNames = new Set(result.names)
        const route = { subject, tagKey: await requireTagKey(run.parts.custodian, subject) }
        const sent = this.#plan.resourcesOf(patient).filter(({ isConverted }) => isConverted)
        if (!(await canPack(run.parts.client, { subject }))) return run.storeFormatOne(route, sent)
        const unchanged = sent.filter(({ name }) => !changedNames.has(name))
        const unchangedCount = Math.max(sent.length - result.names.length, 0)
        run.countOffered(subject, unchanged.slice(0, unchangedCount))
        const requiredLevels = unchanged
          .filter((each) => isRestricted(packLevel(each)))
          .map((each) => ({ ...each, source: run.options.source.value, keys: [] }))
        await raiseEntryLevels(run.parts, run.scopeOf(route), requiredLevels, (count) => {
          run.relabelled += count
        }).catch(run.defer)
      },
    )
  }
}
