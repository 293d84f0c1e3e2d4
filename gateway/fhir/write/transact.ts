/**
 * Carries out the writes of one FHIR request: checks them all, enrols new patients, and stores.
 *
 * No resource is stored until every remaining write has passed its checks. A refusal stops an
 * atomic request. Any other request is tried again without the refused write. Each attempt has
 * these steps:
 *
 * 1. Find each Patient's account, and the charts to which each resource belongs.
 * 2. If a patient is new, look for what would be refused, and then enrol the patient.
 * 3. Take a turn at the charts (`turns.ts`), and draft and check the new versions.
 * 4. Remember identities and chosen ids, and `commit` the versions.
 * 5. Store the resources that belong to no chart, and carry out the deletions.
 *
 * The locks of chosen ids are always taken before those of charts. Locks order only this gateway's
 * requests. If another program changes a record first, `Overtaken` restarts the attempt.
 *
 * Nothing is rolled back, so a late refusal can leave an empty account. The journal covers only the
 * versions of step 4. After a failure, step 5 is completed only if the caller sends the request
 * again.
 */
import { claimIdentity } from '../../../institution/enrolment/identity-check.ts'
import { retry } from '../../../institution/core/retry.ts'
import { forgetTombstones } from '../../../institution/tombstones/consult.ts'
import { untilStored } from '../../../institution/writes/chart-writes.ts'
import { asText, valuesAt } from '../../../interop/fhir/json.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { baseUrlOf } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isLedgerId } from '../ids.ts'
import { mayBeInCatalogue, Unfiled } from '../unfiled.ts'
import { rulesFor, type WriteRules } from './app-rules.ts'
import { OpenCharts } from './chart.ts'
import { ChosenIds } from './chosen-ids.ts'
import { authorshipOf } from './commit.ts'
import { personalDevices } from './devices.ts'
import { findHomes, replaceAccounts, type Homed } from './homes.ts'
import { labellerOf } from '../../core/labeller.ts'
import { withLocks } from '../../core/locks.ts'
import { Lookups } from './lookups.ts'
import { followMerge } from './merged.ts'
import { awaitQueuedMessages } from './named-patients.ts'
import {
  enrol,
  findPatient,
  identityOf,
  refuseIfErased,
  registers,
  type PatientTarget,
} from './patients.ts'
import { Preparation, type PrepareParts } from './prepare.ts'
import { noPatient, writtenTwice } from './refusals.ts'
import { requireStored, resultsOf, type Written } from './results.ts'
import { Siblings } from './siblings.ts'
import { deferUpload, draftAlone, findRepeats, placeAlone, withCopies } from './standalone.ts'
import { ChartTurns, type CheckedRequest } from './turns.ts'
import { checkWithdrawal, withdraw } from './withdrawals.ts'
import { linksIn, movedBy, refusing, type Write } from './write.ts'

export interface TransactOptions {
  /** One refusal stops all writes. Otherwise the others are stored. */
  readonly isAtomic: boolean
  /** `meta.security` of the bundle, which holds for every entry. */
  readonly security?: readonly unknown[]
  /** For a bulk import, which takes ids in the server's format as the sender's. */
  readonly isImport?: boolean
  /** The Patient of a document. Nothing is stored without it, or in another patient's chart. */
  readonly patient?: Write
  /** The caller makes the writes from stored records, and so handles `Overtaken` itself. */
  readonly isAttempt?: boolean
}

/**
 * Resolves once the writes are committed. A write that is not in the result has a `refusal`, or was
 * stopped by another's.
 */
export async function transact(
  context: GatewayContext,
  caller: Caller,
  sent: readonly Write[],
  options: TransactOptions,
): Promise<ReadonlyMap<Write, Written>> {
  // The ids in a document are its author's, but only this gateway can have named an upload.
  const onlyType = options.patient && 'Binary'
  // A chart's copy from the catalogue is not an application's to change.
  const writes = caller.grant.author ? sent : await withCopies(context, caller, sent, onlyType)
  const run = new Run(context, caller, writes, options)
  await run.rules.admit(writes)
  // An application writes only its own records, which no message changes.
  if (!caller.grant.author) await awaitQueuedMessages(context, caller, writes)
  // Two requests must not give one alias to two resources.
  const named = writes.filter(({ id, type, isCopy }) => id && (!isCopy || type === 'Binary'))
  const ids = named.map(({ type, id }) => `alias ${type}/${id}`)
  return withLocks(context.locks, ids, () =>
    options.isAttempt
      ? run.attempt()
      : untilStored(context.institution.client, () => run.attempt()),
  )
}

type Patients = Map<Write, PatientTarget>

/** Where the writes of one attempt go. */
interface Placement {
  /** Those that were not refused before. */
  readonly open: readonly Write[]
  readonly patients: Patients
  readonly homed: readonly Homed[]
  /** Those that belong to no chart. */
  readonly alone: readonly Write[]
}

const isClean = (writes: readonly Write[]): boolean =>
  writes.every(({ refusal }) => refusal === undefined)

const chartsOf = (homed: readonly Homed[]): Set<string> =>
  new Set(homed.flatMap(({ homes }) => [...homes]))

const deletedBy = (writes: readonly Write[]) =>
  writes.flatMap(({ deletes }) => deletes?.served ?? [])

/** For a write that a chart takes. A Device sent with a patient's records may be hers, whatever its id. */
const updatesCatalogue = ({ type, unfiled, patches }: Write): boolean =>
  unfiled !== undefined && type !== 'Binary' && (type !== 'Device' || patches !== undefined)

class Run {
  readonly rules: WriteRules
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #writes: readonly Write[]
  readonly #options: TransactOptions
  readonly #lookups: Lookups
  readonly #siblings: Siblings
  readonly #institutionChart: string

  constructor(
    context: GatewayContext,
    caller: Caller,
    writes: readonly Write[],
    options: TransactOptions,
  ) {
    this.#context = context
    this.#caller = caller
    this.#writes = writes
    this.#options = options
    this.#lookups = new Lookups(context, caller)
    this.#siblings = new Siblings(writes, baseUrlOf(context))
    for (const device of personalDevices(writes, this.#siblings)) device.isPersonal = true
    const isRelay = options.isImport === true || options.patient !== undefined
    this.rules = rulesFor({
      context,
      caller,
      lookups: this.#lookups,
      siblings: this.#siblings,
      isRelay,
    })
    this.#institutionChart = toHex(context.institution.client.signer().id)
  }

  /** A pass that stores nothing has refused a write or enrolled a patient, so the passes end. */
  async attempt(): Promise<ReadonlyMap<Write, Written>> {
    for (;;) {
      const open = this.#writes.filter(({ refusal }) => refusal === undefined)
      const isStopped =
        this.#options.isAtomic && this.#writes.some(({ refusal, isCopy }) => refusal && !isCopy)
      if (isStopped || this.#options.patient?.refusal || open.length === 0) return new Map()

      const patients = await this.#findPatients(open)
      if (!isClean(open)) continue
      const placement = await this.#place(open, patients)
      if (!isClean(open) || !(await this.#enrolNewcomers(placement))) continue
      const written = await this.#store(placement)
      if (written !== undefined) return written
    }
  }

  async #findPatients(writes: readonly Write[]): Promise<Patients> {
    const { isImport = false } = this.#options
    const patients: Patients = new Map()
    const sent = writes.filter(({ type, deletes }) => type === 'Patient' && deletes === undefined)
    await forEachBounded(sent, 8, (write) =>
      refusing([write], async () => {
        patients.set(
          write,
          await findPatient(this.#context, this.#caller, this.#lookups, write, isImport),
        )
      }),
    )
    return patients
  }

  async #place(open: readonly Write[], patients: Patients): Promise<Placement> {
    const writes = open.filter(({ deletes }) => deletes === undefined)
    const context = this.#context
    const lookups = this.#lookups
    const siblings = this.#siblings
    const { security = [] } = this.#options
    const provisional = new Set(
      [...patients.values()].flatMap((each) => (each.isProvisional ? each.account : [])),
    )
    const labeller = labellerOf(context)
    const isBundleOpen = labeller.judgeLabels({ meta: { security } }).confidentiality === 'U'
    const institutionChart = this.#institutionChart
    const mayStandAlone = this.#standaloneRule(isBundleOpen)
    const placed = await findHomes(writes, {
      mayStandAlone,
      siblings,
      lookups,
      accounts: new Map([...patients].map(([write, { account }]) => [write, account])),
      institutionChart,
      // What a patient adds stays hers if a merge is undone.
      followMerge: (each) =>
        this.#caller.grant.author?.isPatient ||
        [...each.homes].some((home) => provisional.has(home))
          ? Promise.resolve()
          : followMerge(each, lookups),
      isUnlabelled: ({ type, resource, inExport }) =>
        isBundleOpen && !inExport?.floor && labeller.judge(type, resource).confidentiality === 'U',
    })
    for (const { write, homes } of placed) write.homes = homes
    if (open.length === 1) await deferUpload(context, placed, mayStandAlone)
    const homed = placed.filter(({ homes }) => homes.size > 0)
    const alone: Write[] = []
    for (const { write, homes, patients: named } of placed.filter((each) => !each.write.isCopy)) {
      const isListed = updatesCatalogue(write) && named.size === 0
      if (homes.size === 0 || (isListed && mayStandAlone(write))) alone.push(write)
    }
    const only = this.#options.patient && patients.get(this.#options.patient)!.account
    for (const { write, homes } of only === undefined ? [] : homed) {
      const hers = provisional.has(only!) ? [only] : await lookups.accounts(only!)
      const allowed = [institutionChart, ...hers]
      if ([...homes].some((home) => !allowed.includes(home)))
        write.refusal ??= noPatient('it is about another patient than the document')
    }
    return { open, patients, homed, alone }
  }

  /** Puts their accounts into the placement. False if the request must be placed again. */
  async #enrolNewcomers({ open, patients, homed }: Placement): Promise<boolean> {
    const newcomers = open.filter((write) => patients.get(write)?.isProvisional)
    if (newcomers.length === 0) return true
    const context = this.#context
    const lookups = this.#lookups
    const { isImport, isAtomic } = this.#options
    const isRegistration = !isImport && this.#writes.length === 1 && registers(newcomers[0]!)
    for (const write of isRegistration ? [] : newcomers)
      await refuseIfErased(context, lookups, write, patients.get(write)!.account, homed)
    if (!isClean(open)) return false

    // So that a request that fails enrols nobody. Only a chart that exists needs the full check.
    const existing = chartsOf(homed)
    for (const write of newcomers) existing.delete(patients.get(write)!.account)
    existing.delete(this.#institutionChart)
    const rehearsal = new Preparation(homed, this.#prepareParts(patients))
    if (!(await rehearsal.draft({ isDry: existing.size === 0 }))) return false
    if (existing.size > 0 && !(await rehearsal.check(existing))) return false

    // A bulk import runs long after its admission.
    const minHeight = isImport ? undefined : this.#caller.admittedAt
    for (const write of newcomers) {
      await refusing([write], () => enrol(context, lookups, write, minHeight))
      if (isAtomic && write.refusal !== undefined) break
    }
    // An account that was there after all may be merged, or be that of another entry.
    if (!newcomers.every(({ enrolled }) => enrolled?.isNew)) return false
    const accounts = new Map<string, string>()
    for (const [write, found] of await this.#findPatients(newcomers)) {
      accounts.set(patients.get(write)!.account, found.account)
      patients.set(write, found)
    }
    for (const each of homed) replaceAccounts(each, accounts)
    return isClean(open)
  }

  async #store(placement: Placement): Promise<Map<Write, Written> | undefined> {
    const { open, patients, homed, alone } = placement
    const accounts = chartsOf(homed)
    for (const { subject } of deletedBy(open)) accounts.add(toHex(subject))
    // The institution chart's lock also guards what is in no chart.
    if (alone.length > 0) accounts.add(this.#institutionChart)
    const { unfiled, condition } = open[0]!
    const isSingle = open.length === 1 && homed.length === 1 && !unfiled
    // Patients and providers are found by their identifiers, so each must see the one before.
    const isShared = isSingle && patients.size === 0 && !accounts.has(this.#institutionChart)
    const place = condition === undefined ? 'anywhere' : 'first'
    const standalone = new Map<Write, Written>()
    const done = await this.#context.service(ChartTurns).take({
      accounts: [...accounts],
      shares: isShared ? place : undefined,
      by: authorshipOf(this.#caller),
      logs: this.#lookups.logs,
      check: (charts) => this.#check(placement, charts, standalone),
    })
    if (done === undefined) return undefined
    const filed = homed.map(({ write }) => write)
    const results = await resultsOf(this.#aliasReader(), filed, done.preparation, done.versions)
    return new Map([...results, ...standalone])
  }

  /** Runs under the locks. `standalone` takes the results of the writes that are in no chart. */
  async #check(
    { open, patients, homed, alone }: Placement,
    charts: OpenCharts,
    standalone: Map<Write, Written>,
  ): Promise<CheckedRequest | undefined> {
    const context = this.#context
    const caller = this.#caller
    const lookups = this.#lookups
    const unfiled = context.service(Unfiled)
    const deleted = deletedBy(open)
    const preparation = new Preparation(homed, this.#prepareParts(patients), charts)
    const repeats = findRepeats(alone)
    const distinct = alone.filter((write) => !repeats.has(write))
    for (const write of distinct)
      await refusing([write], () => placeAlone(context, caller, lookups, write))
    for (const [write, first] of repeats) {
      if (write.isUpdate) write.refusal = writtenTwice()
      else write.unfiled = first.unfiled
    }
    if (!(await preparation.draft())) return undefined
    await this.rules.checkTargets(preparation)
    if (!isClean(homed.map(({ write }) => write)) || !(await preparation.check())) return undefined
    if (deleted.length > 0) await this.#checkDeletions(open, preparation)
    if (!isClean(open)) return undefined
    const linked = { siblings: this.#siblings, lookups, targets: preparation.targets }
    const drafts = await Promise.all(
      distinct.map((each) => draftAlone(context, caller, each, linked)),
    )
    distinct.forEach((write, at) => standalone.set(write, drafts[at]!.written))
    for (const [write, first] of repeats)
      standalone.set(write, { ...standalone.get(first)!, status: 200, isChanged: false })
    const entries = drafts.flatMap(({ entry }) => entry ?? [])
    if (entries.length > 0) await refusing(alone, () => unfiled.requireRoom(entries))
    if (isClean(open)) await this.#rememberPatients(preparation, open, patients)
    if (isClean(open)) await this.rules.count?.(preparation)
    if (!isClean(open)) return undefined

    const moved = homed.flatMap(({ write }) => movedBy(write) ?? [])
    if (entries.length + moved.length + deleted.length === 0) return { preparation }
    return {
      preparation,
      async afterCommit(versions) {
        requireStored(preparation, versions)
        for (const entry of entries) await unfiled.put(entry)
        for (const entry of moved) await unfiled.drop(entry)
        await withdraw(context, caller, deleted)
      },
    }
  }

  #prepareParts(patients: Patients): PrepareParts {
    const { security = [], isImport = false, patient } = this.#options
    return {
      checkReplaced: this.rules.checkReplaced,
      context: this.#context,
      lookups: this.#lookups,
      ids: new ChosenIds(this.#context, this.#caller, this.#lookups),
      siblings: this.#siblings,
      patients,
      security,
      takesAnyId: isImport,
      by: authorshipOf(this.#caller),
      author: this.#caller.grant.author,
      isDocument: patient !== undefined,
      isAtomic: this.#options.isAtomic,
    }
  }

  /** No consent guards the catalogue, so nothing that may be about a patient goes there. */
  #standaloneRule(isBundleOpen: boolean): (write: Write) => boolean {
    let ofRefused: Set<Write | undefined> | undefined
    return (write) => {
      const { type, id, resource, unfiled, isCopy } = write
      ofRefused ??= new Set(
        this.#writes
          .flatMap((each) => (each.refusal ? linksIn(each) : []))
          .map(({ target }) => this.#siblings.find(asText(target['reference']) ?? '')),
      )
      if (isCopy) return true
      if (!isBundleOpen || ofRefused.has(write) || isLedgerId(id ?? '')) return false
      if (write.isPersonal || (type === 'Device' && write.inExport?.floor)) return false
      // A record may cite a chosen id already, and would never fetch the upload.
      if (type === 'Binary') return !this.#options.isImport && (!id || unfiled !== undefined)
      const { confidentiality } = labellerOf(this.#context).judgeLabels(resource)
      const hasPatient = valuesAt(resource, 'contained.resourceType').includes('Patient')
      return mayBeInCatalogue(type) && !'RV'.includes(confidentiality) && !hasPatient
    }
  }

  async #checkDeletions(writes: readonly Write[], { targets }: Preparation): Promise<void> {
    const charts = new OpenCharts(this.#context.institution)
    const written = new Set([...writes, ...[...targets.values()].flat()].map(({ id }) => id))
    for (const write of writes) {
      const served = write.deletes?.served
      if (served) await refusing([write], () => checkWithdrawal(charts, served, written))
    }
  }

  /** The report of a bulk import shows no ids. */
  #aliasReader(): ReturnType<Aliases['reader']> {
    if (this.#options.isImport) return async () => undefined
    return this.#context.service(Aliases).reader(this.#caller)
  }

  async #rememberPatients(
    { targets }: Preparation,
    writes: readonly Write[],
    patients: ReadonlyMap<Write, PatientTarget>,
  ): Promise<void> {
    const { client, door: custodian } = this.#context.institution
    for (const write of writes.filter((each) => patients.has(each))) {
      const { chart, keeps } = targets.get(write)![0]!
      if (keeps) continue
      forgetTombstones(chart.stored)
      const identity = await identityOf(this.#lookups, write)
      await refusing([write], () =>
        retry(client, () =>
          patients.get(write)!.corrects
            ? custodian.claimIdentity(chart.scope.subject, identity, 'correct')
            : claimIdentity(custodian, chart.scope.subject, identity, 'add'),
        ),
      )
    }
  }
}
