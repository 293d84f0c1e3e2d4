/** Imports the messages and C-CDA documents of files in their order, many to a pack. */
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import type { ImportPlan, PlannedPatient, PlannedResource } from '../../interop/fhir/plan.ts'
import { isClosed, packLevel } from '../../interop/fhir/spread.ts'
import { groupLines, WarningList } from '../../interop/fhir/warnings.ts'
import { optionsOf, type Labeller } from '../../interop/labels/labeller.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { closeEntries } from '../writes/close-entries.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import {
  routePatients,
  type RoutingOptions,
  type UnroutedPatient,
} from '../identity/import-routing.ts'
import { PATIENTS_AT_ONCE, type ImportRun } from '../writes/import-run.ts'
import { recordNumbersOf } from '../enrolment/claim.ts'
import { errorOf } from '../identity/doubt.ts'
import { resolvePatient } from '../identity/resolve.ts'
import { retry } from '../core/retry.ts'
import { canPack } from '../charts/stored-chart.ts'
import { inCustodian } from '../updates/in-custodian.ts'
import { withoutTables, type SentConversion } from '../updates/messages.ts'
import { moveVisits } from '../updates/move-visits.ts'

/** A pack holds one version of a record, and only the 128 packs of one import appear at once. */
const BATCH = { conversions: 100, bytes: 8 * 1024 * 1024 } as const
const WAITING_BYTES_MAX = 64 * 1024 * 1024
/** These may merge or unmerge accounts, which changes the records that a message finds. */
const LINKING_EVENT = /^A(?:18|24|3[04-9]|4\d)$/
/** The doubts of a patient who has no account, or several. */
const SKIPPED = ['unknown', 'unidentified', 'several', 'erased']

export interface ConversionOptions extends RoutingOptions {
  /** Enrols the unknown patient of a message or document. Without it, that patient is skipped. */
  readonly enrol?: (conversion: Conversion) => ReturnType<typeof resolvePatient>
}

interface Routed {
  readonly account: Uint8Array
  readonly conversion: Conversion
  readonly patient: PlannedPatient
}

/** Throws `PATIENT_MISMATCH` at the first conversion whose patient is in doubt. Safe to repeat. */
export async function importConversions(
  run: ImportRun,
  plan: ImportPlan,
  options: ConversionOptions,
): Promise<{ readonly unrouted: UnroutedPatient[]; readonly warnings: string[] }> {
  const warnings = new WarningList()
  const warn = (message: string): void => warnings.add({ kind: 'converted', message })
  const accepted = await checkSubject(run, plan, options, warn)
  const unrouted = new Map<PlannedPatient, UnroutedPatient>()
  const batches = new Batches(run, plan, warn)
  const { subject, samePerson, enrol } = options
  for (const planned of plan.conversions) {
    const conversion = planned.read()
    const patient = plan.patientOf(planned)
    if (LINKING_EVENT.test(conversion.event)) await batches.store()
    let found =
      subject !== undefined && samePerson === true
        ? { account: subject, conversion, warnings: [] }
        : await resolvePatient({ senders: [], ...run.parts }, conversion, {
            enrols: false,
            flush: () => batches.store(),
          })
    if ('doubt' in found && found.doubt.reason === 'unknown' && subject === undefined && enrol) {
      found = await enrol(conversion)
      if (!('doubt' in found)) run.countEnrolled()
    }
    if (!('doubt' in found)) {
      found.warnings.forEach(warn)
      await batches.add({
        account: subject ?? found.account,
        conversion: found.conversion,
        patient,
      })
    } else if (patient === accepted) await batches.add({ account: subject!, conversion, patient })
    else if (subject !== undefined || !SKIPPED.includes(found.doubt.reason))
      throw errorOf(found.doubt)
    else unrouted.set(patient, { patient, accounts: found.doubt.candidates.map(fromHex) })
  }
  await batches.finish()
  return { unrouted: [...unrouted.values()], warnings: warnings.groups().flatMap(groupLines) }
}

/** An account that does not have the record number yet is checked as for FHIR. Returns its patient. */
async function checkSubject(
  { parts }: ImportRun,
  plan: ImportPlan,
  options: RoutingOptions,
  warn: (message: string) => void,
): Promise<PlannedPatient | undefined> {
  const { subject, samePerson } = options
  if (subject === undefined) return undefined
  const first = plan.patientOf(plan.conversions[0]!)
  // To the planner, a patient whose name is corrected is a second one with the same id.
  if (plan.patients.some(({ reference }) => reference !== first.reference)) plan.requireOnePatient()
  const owners = await parts.door.findAccounts(recordNumbersOf(plan.conversions[0]!.read()))
  if (samePerson !== true && owners.some((each) => equalBytes(each, subject))) return undefined
  const only = { patients: [first], requireOnePatient: () => first }
  for (const warning of (await routePatients(parts, only, options)).warnings) warn(warning)
  return first
}

/** A program's own labeller cannot run in the custodian, so its verdicts go there. */
function withFloors(conversion: Conversion, labeller: Labeller): SentConversion {
  if (optionsOf(labeller) !== undefined) return conversion
  const bundle: unknown = JSON.parse(Buffer.from(conversion.bundle).toString())
  const floors = new Map<string, number>()
  for (const resource of valuesAt(bundle, 'entry.resource') as JsonObject[]) {
    const type = String(resource['resourceType'])
    const level = packLevel(labeller.judge(type, resource))
    // The original holds all of them.
    for (const each of [type, 'DocumentReference'])
      floors.set(each, level | (floors.get(each) ?? 0))
  }
  return { ...conversion, floors }
}

class Batches {
  readonly #run: ImportRun
  readonly #plan: ImportPlan
  readonly #warn: (message: string) => void
  /** By survivor, because the messages of merged accounts must keep their order. */
  readonly #waiting = new Map<string, Routed[][]>()
  readonly #survivors = new Map<string, string>()
  /** Each patient's account, and the names of the versions that were made. */
  readonly #done = new Map<PlannedPatient, { account: Uint8Array; names: string[] }>()
  #bytes = 0

  constructor(run: ImportRun, plan: ImportPlan, warn: (message: string) => void) {
    this.#run = run
    this.#plan = plan
    this.#warn = warn
  }

  async add(routed: Routed): Promise<void> {
    const { client } = this.#run.parts
    const { account, conversion, patient } = routed
    if (!this.#done.has(patient)) this.#done.set(patient, { account, names: [] })
    if (!this.#survivors.has(toHex(account))) {
      if (!(await canPack(client, { subject: account }))) return
      const { survivor } = await retry(client, () => mergedAccounts(client, account))
      this.#survivors.set(toHex(account), toHex(survivor))
    }
    const survivor = this.#survivors.get(toHex(account))!
    const batches = this.#waiting.get(survivor) ?? []
    this.#waiting.set(survivor, batches)
    const last = batches.at(-1) ?? []
    const bytes = last.reduce((sum, each) => sum + each.conversion.bundle.length, 0)
    const isAlike = last[0]?.patient === patient && equalBytes(last[0].account, account)
    if (isAlike && last.length < BATCH.conversions && bytes < BATCH.bytes) last.push(routed)
    else batches.push([routed])
    if ((this.#bytes += conversion.bundle.length) > WAITING_BYTES_MAX) await this.store()
    if (!conversion.moves?.length) return
    await this.store()
    const asker = { run: this.#run, subject: account, labelling: optionsOf(this.#plan.labeller) }
    for (const warning of await moveVisits(asker, conversion)) this.#warn(warning)
  }

  async store(): Promise<void> {
    const storeAll = async (batches: readonly Routed[][]): Promise<void> => {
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
        for (const name of names) this.#done.get(patient)!.names.push(name)
      }
    }
    await forEachBounded([...this.#waiting.values()], PATIENTS_AT_ONCE, (batches) =>
      storeAll(batches).catch(this.#run.defer),
    )
    this.#waiting.clear()
    this.#survivors.clear()
    this.#bytes = 0
  }

  /** Reports what was there already, and closes it if this import labels it more strictly. */
  async finish(): Promise<void> {
    await this.store()
    const run = this.#run
    await forEachBounded([...this.#done], PATIENTS_AT_ONCE, async ([patient, done]) => {
      const subject = done.account
      const made = new Set(done.names)
      const route = { subject, tagKey: await requireTagKey(run.parts.door, subject) }
      const sent = this.#plan.resourcesOf(patient).filter(({ isConverted }) => isConverted)
      if (!(await canPack(run.parts.client, { subject }))) return run.storeFormatOne(route, sent)
      const rest = sent.filter(({ name }) => !made.has(name))
      run.countOffered(subject, rest.slice(0, Math.max(sent.length - done.names.length, 0)))
      const needs = rest
        .filter((each) => isClosed(packLevel(each)))
        .map((each) => ({ ...each, source: run.options.source.value, keys: [] }))
      await closeEntries(
        run.parts,
        run.scopeOf(route),
        needs,
        (count) => (run.relabelled += count),
      ).catch(run.defer)
    })
  }
}
