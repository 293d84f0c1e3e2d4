/**
 * Carries out the writes of one FHIR request: checks them all, enrols new patients, and stores.
 *
 * No resource is stored until every remaining write has passed its checks. A refusal stops an
 * atomic request. Any other request is tried again without the refused write. Each attempt has
 * these steps:
 *
 * 1. Find each Patient's account, and the charts to which each resource belongs.
 * 2. If a patient is new, rehearse the request, enrol the patient, and start again.
 * 3. Lock the charts, and draft and check the new versions. Most single writes do this in a group
 *    with others for the same chart (`groups.ts`).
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
import { asText, valuesAt } from '../../../interop/fhir/json.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { baseUrlOf } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isLedgerId } from '../ids.ts'
import { CATALOGUE_TYPES, Unfiled } from '../unfiled.ts'
import { OpenCharts } from './chart.ts'
import { ChosenIds } from './chosen-ids.ts'
import { authorshipOf, commit, untilUndisturbed } from './commit.ts'
import { WriteGroups } from './groups.ts'
import { findHomes, type Homed } from './homes.ts'
import { labellerOf } from '../../core/labeller.ts'
import { chartLock, withLocks } from '../../core/locks.ts'
import { Lookups } from './lookups.ts'
import { followMerge } from './merged.ts'
import {
  enrol,
  findPatient,
  identityOf,
  refuseIfErased,
  registers,
  type PatientTarget,
} from './patients.ts'
import { Preparation, type PrepareParts } from './prepare.ts'
import { noPatient } from './refusals.ts'
import { resultsOf, type Written } from './results.ts'
import { Siblings } from './siblings.ts'
import { deferUpload, draftAlone, placeAlone, withCopies } from './standalone.ts'
import { checkWithdrawal, withdraw } from './withdrawals.ts'
import { linksIn, refusing, type Write } from './write.ts'

export interface TransactOptions {
  /** One refusal stops all writes. Otherwise the others are stored. */
  readonly isAtomic: boolean
  /** `meta.security` of the bundle, which holds for every entry. */
  readonly security?: readonly unknown[]
  /** For a bulk import, which takes ids in the server's format as the sender's. */
  readonly isImport?: boolean
  /** The Patient of a document. Nothing is stored without it, or in another patient's chart. */
  readonly patient?: Write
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
  const writes = await withCopies(context, caller, sent, options.patient && 'Binary')
  const run = new Run(context, caller, writes, options)
  // Two requests must not give one alias to two resources.
  const named = writes.filter(({ id, type, isCopy }) => id && (!isCopy || type === 'Binary'))
  const ids = named.map(({ type, id }) => `alias ${type}/${id}`)
  return withLocks(context.locks, ids, () => untilUndisturbed(() => run.untilDone()))
}

class Run {
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #writes: readonly Write[]
  readonly #options: TransactOptions
  readonly #lookups: Lookups
  readonly #siblings: Siblings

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
  }

  /** An attempt that does not store has refused a write or enrolled a patient, so this ends. */
  async untilDone(): Promise<ReadonlyMap<Write, Written>> {
    for (;;) {
      const open = this.#writes.filter(({ refusal }) => refusal === undefined)
      const isStopped =
        this.#options.isAtomic && this.#writes.some(({ refusal, isCopy }) => refusal && !isCopy)
      if (isStopped || this.#options.patient?.refusal || open.length === 0) return new Map()
      const written = await this.#attempt(open)
      if (written !== undefined) return written
    }
  }

  async #attempt(open: readonly Write[]): Promise<Map<Write, Written> | undefined> {
    const writes = open.filter(({ deletes }) => deletes === undefined)
    const context = this.#context
    const lookups = this.#lookups
    const siblings = this.#siblings
    const { security = [], isImport: takesAnyId = false } = this.#options
    const isClean = (): boolean => open.every(({ refusal }) => refusal === undefined)
    const patients = new Map<Write, PatientTarget>()
    const patientWrites = writes.filter(({ type }) => type === 'Patient')
    await forEachBounded(patientWrites, 8, (write) =>
      refusing([write], async () => {
        patients.set(write, await findPatient(context, this.#caller, lookups, write, takesAnyId))
      }),
    )
    if (!isClean()) return undefined

    const labeller = labellerOf(context)
    const isBundleOpen = labeller.judgeLabels({ meta: { security } }).confidentiality === 'U'
    const institutionChart = toHex(context.institution.client.signer().id)
    const mayStandAlone = this.#standaloneRule(isBundleOpen)
    const placed = await findHomes(writes, {
      mayStandAlone,
      siblings,
      lookups,
      accounts: new Map([...patients].map(([write, { account }]) => [write, account])),
      institutionChart,
      followMerge: (each) => followMerge(each, lookups),
      isUnlabelled: ({ type, resource, inExport }) =>
        isBundleOpen && !inExport?.floor && labeller.judge(type, resource).confidentiality === 'U',
    })
    for (const { write, homes } of placed) write.homes = homes
    if (open.length === 1) await deferUpload(context, placed, mayStandAlone)
    const homed = placed.filter(({ homes }) => homes.size > 0)
    const alone = placed
      .filter(({ write, homes, patients: named }) => {
        const isListed = write.unfiled !== undefined && write.type !== 'Binary' && named.size === 0
        return !write.isCopy && (homes.size === 0 || (isListed && mayStandAlone(write)))
      })
      .map(({ write }) => write)
    const only = this.#options.patient && patients.get(this.#options.patient)!.account
    for (const { write, homes } of only === undefined ? [] : homed) {
      const allowed = [institutionChart, ...(await lookups.accounts(only!))]
      if ([...homes].some((home) => !allowed.includes(home)))
        write.refusal ??= noPatient('it is about another patient than the document')
    }
    if (!isClean()) return undefined

    const by = authorshipOf(this.#caller)
    const ids = new ChosenIds(context, this.#caller, lookups)
    const parts = {
      context,
      lookups,
      ids,
      siblings,
      patients,
      security,
      takesAnyId,
      by,
      isDocument: only !== undefined,
    }
    const homes = new Set(homed.flatMap((each) => [...each.homes]))
    // Patients and provider entries are found by their identifiers, so each must see the one
    // before.
    if (
      open.length === 1 &&
      homed.length === 1 &&
      !open[0]!.unfiled &&
      patients.size === 0 &&
      !homes.has(institutionChart)
    )
      return this.#storeInGroup(homed[0]!, parts)
    const preparation = new Preparation(homed, parts)
    const newcomers = patientWrites.filter((write) => patients.get(write)!.isProvisional)
    if (newcomers.length > 0) {
      const isRegistration = !takesAnyId && this.#writes.length === 1 && registers(newcomers[0]!)
      for (const write of isRegistration ? [] : newcomers)
        await refuseIfErased(context, lookups, write, patients.get(write)!.account, homed)
      if (!isClean()) return undefined
      // A rehearsal, so that a request that fails enrols nobody. Ids need the real accounts.
      for (const write of newcomers) homes.delete(patients.get(write)!.account)
      homes.delete(institutionChart)
      if (!(await preparation.draft({ isDry: homes.size === 0 }))) return undefined
      if (homes.size > 0 && !(await preparation.check(homes))) return undefined
      for (const write of newcomers) {
        await refusing([write], () => enrol(context, lookups, write))
        if (this.#options.isAtomic && write.refusal !== undefined) break
      }
      return undefined
    }
    const caller = this.#caller
    const unfiled = context.service(Unfiled)
    const deleted = open.flatMap(({ deletes }) => deletes?.served ?? [])
    // The institution chart's lock also guards what is in no chart.
    const locked = [...homes, ...deleted.map(({ subject }) => toHex(subject))]
    if (alone.length > 0) locked.push(institutionChart)
    return withLocks(context.locks, locked.map(chartLock), async (release) => {
      for (const write of alone)
        await refusing([write], () => placeAlone(context, caller, lookups, write))
      if (!(await preparation.draft()) || !(await preparation.check())) return undefined
      if (deleted.length > 0) await this.#checkDeletions(open, preparation)
      if (!isClean()) return undefined
      const linked = { siblings, lookups, targets: preparation.targets }
      const drafts = await Promise.all(
        alone.map((each) => draftAlone(context, caller, each, linked)),
      )
      const entries = drafts.flatMap(({ entry }) => entry ?? [])
      if (entries.length > 0) await refusing(alone, () => unfiled.requireRoom(entries))
      if (isClean()) await this.#rememberPatients(preparation, patientWrites, patients)
      if (!isClean()) return undefined
      await preparation.rememberIds()
      const isLast = entries.length + deleted.length === 0
      const versions = await commit(context, preparation.changes, by, isLast ? release : () => {})
      const filed = homed.map(({ write }) => write)
      const results = await resultsOf(this.#aliasReader(), filed, preparation, versions)
      for (const entry of entries) await unfiled.put(entry)
      for (const { unfiled: upload } of filed) if (upload?.owner) await unfiled.drop(upload)
      await withdraw(context, caller, deleted)
      alone.forEach((write, at) => results.set(write, drafts[at]!.written))
      return results
    })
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
      // A record may cite a chosen id already, and would never fetch the upload.
      if (type === 'Binary') return !this.#options.isImport && (!id || unfiled !== undefined)
      const { confidentiality } = labellerOf(this.#context).judgeLabels(resource)
      const hasPatient = valuesAt(resource, 'contained.resourceType').includes('Patient')
      return CATALOGUE_TYPES.has(type) && !'RV'.includes(confidentiality) && !hasPatient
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

  async #storeInGroup(homed: Homed, parts: PrepareParts): Promise<Map<Write, Written> | undefined> {
    const { write, homes } = homed
    const [account] = homes
    const done = await this.#context.service(WriteGroups).join(account!, {
      isConditional: write.condition !== undefined,
      async prepare(charts) {
        const preparation = new Preparation([homed], parts, charts)
        return (await preparation.draft()) && (await preparation.check()) ? preparation : undefined
      },
      beforeCommit: (preparation) => preparation.rememberIds(),
    })
    return done && resultsOf(this.#aliasReader(), [write], done.preparation, done.versions)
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
    for (const write of writes) {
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
