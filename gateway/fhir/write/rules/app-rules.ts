/**
 * The rules for what approved applications write (ADR 0129). `transact` applies them, and every
 * write of the FHIR API passes through it.
 *
 * 1. `admit` runs before any lookup. It checks the person, the patient, the content and the scopes,
 *    and marks each resource. No refusal depends on a record that the application cannot read.
 * 2. `checkTargets` runs under the charts' locks. However a write has found its record, that record
 *    must be new or the application's own.
 * 3. `chargeQuota` charges a patient for the versions that are about to be stored.
 *
 * The marks are what the gateway adds to a resource to show which application wrote it
 * (shared/app-marks.ts). A target's `chartRecord` has version 0 if it is new.
 */
import { requestChart } from '../../../../client/actions/request-chart.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import { judgeInThread } from '../../../../interop/labels/document-thread.ts'
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { idInChart, isIdInChart } from '../../../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../../../primitives/collections/memoize.ts'
import type { Author } from '../../../auth/caller.ts'
import { WriteScopes, type Permission } from '../../../auth/scopes.ts'
import { requireLicence } from '../../../auth/standing.ts'
import { DocumentLimits } from '../../../core/document-limits.ts'
import { labellerOf } from '../../../core/labeller.ts'
import { forbidden, Refusal, tooLarge, unauthenticated } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import { readAsStored } from '../../interactions/instance.ts'
import { filterOf } from '../../interactions/open-reading.ts'
import type { Served } from '../../read/served.ts'
import { isOwn, withMarks, withoutMarks } from '../shared/app-marks.ts'
import {
  catchRefusal,
  checkEach,
  mergeRefusals,
  refuseAll,
  RefusedStep,
  type RefusalsByWrite,
} from '../shared/outcome.ts'
import { noPatient, recordWithdrawnOrErased } from '../shared/refusals.ts'
import type { WriteTarget, WriteTargets } from '../shared/targets.ts'
import { uuidOf, type Deleted, type ParsedWrite, type Write } from '../shared/write.ts'
import {
  checkContent,
  requirePatient,
  checkAndCleanReferencesInPlace,
  type CitedRecord,
} from './app-content.ts'
import { APPLICATION_LIMITS, ApplicationLimits, checkPatientsResource } from './app-limits.ts'
import { attributeToWriter, withoutAttribution, type Writer } from './orders.ts'
import type { NewVersion, RuleParts, WriteRules } from './rule-types.ts'

const TRAIL_REASON = 'To add, change or withdraw records with this application.'

/** The refusal is the same for a record that is another's, withheld or unknown. */
const notOwn = (): Refusal =>
  forbidden(
    'an application can change, replace or group only records that it wrote for this person; create with POST',
  )

/**
 * The refusal is the same for a patient who is unknown, is another institution's, or has not
 * consented.
 */
const notItsPatient = (): Refusal =>
  noPatient('an application writes only to a chart of this institution that its token opens')

export class ApplicationRules implements WriteRules {
  readonly #author: Author
  readonly #parts: RuleParts
  readonly #scopes: WriteScopes
  readonly #writer: Writer
  /** The writes that the quota has counted, so that a repeated check charges nothing. */
  readonly #chargedWrites = new Set<Write>()
  readonly #reads = new Map<string, Served | undefined>()
  readonly #accountsOf = memoize((patient: string) => this.#requireWritableAccounts(patient))

  constructor(author: Author, writer: Writer, parts: RuleParts) {
    this.#author = author
    this.#parts = parts
    this.#writer = writer
    this.#scopes = new WriteScopes(parts.caller.grant.scope)
  }

  async admit(sent: readonly ParsedWrite[]): Promise<readonly ParsedWrite[]> {
    const { context } = this.#parts
    if (sent.length > APPLICATION_LIMITS.entries)
      throw tooLarge(`an application writes at most ${APPLICATION_LIMITS.entries} entries at once`)
    const refused = new Set(sent.filter(({ refusal }) => refusal).map(({ write }) => write))
    if (refused.size === sent.length) return sent
    if (!this.#author.isPatient) await requireLicence(context, fromHex(this.#author.account))
    const admitted: ParsedWrite[] = []
    for (const { write, refusal } of sent) {
      const result = refusal ?? (await catchRefusal(() => this.#admit(write, refused)))
      if (result instanceof Refusal) refused.add(write)
      admitted.push(result instanceof Refusal ? { write, refusal: result } : { write: result })
    }
    // The body and its files can take minutes, in which she may have stopped the application. So
    // check its approval again.
    if (!(await this.#author.isStillApproved()))
      throw unauthenticated('the approval of this application has ended')
    return admitted
  }

  async checkTargets(targets: WriteTargets): Promise<RefusedStep | undefined> {
    const { refusals } = await checkEach([...targets.keys()], async (write) => {
      for (const target of targets.get(write)!) await this.#checkTarget(write, target)
    })
    return RefusedStep.ifAny(refusals)
  }

  async chargeQuota(changed: readonly NewVersion[]): Promise<RefusedStep | undefined> {
    if (!this.#author.isPatient) return undefined
    const limits = this.#parts.context.service(ApplicationLimits)
    const uncharged = changed.filter(({ target }) => !this.#chargedWrites.has(target.placed.write))
    const refusals: RefusalsByWrite[] = []
    for (const [account, list] of Map.groupBy(uncharged, ({ target }) => target.chart.account)) {
      const writes = list.map(({ target }) => target.placed.write)
      const sizes = list.map(({ resource }) => resource.bytes.length)
      const charged = await catchRefusal(() => limits.count(account, sizes))
      if (charged instanceof Refusal) refusals.push(refuseAll(writes, charged))
      for (const write of writes) this.#chargedWrites.add(write)
    }
    return RefusedStep.ifAny(mergeRefusals(refusals))
  }

  /** Throws unless the record is new or the application's own, and its scopes cover the write. */
  async #checkTarget(
    write: Write,
    { chart, chartRecord, id, keepsStored }: WriteTarget,
  ): Promise<void> {
    if (!write.allowedAccounts?.includes(chart.account)) throw notItsPatient()
    if (latestVersion(chartRecord) === 0) return this.#requireScope(write.resource, 'c')
    if (!isOwn(this.#author, chart, chartRecord)) throw notOwn()
    // The hospital may have withdrawn it, and a new version would bring it back, so that is
    // refused.
    if (chartRecord.packed.at(-1)!.state !== 'live') throw recordWithdrawnOrErased('withdrawn')
    // Under a scope with a query, both the new and the stored version must match that query.
    if (keepsStored) return
    const queryLimits = this.#scopes.asReading('u').limitsOn(write.type, 'r')
    if (!queryLimits) return
    await this.#requireScope(write.resource, 'u')
    const storedVersion = await this.#read(write.type, id)
    if (storedVersion === undefined)
      throw forbidden('under a scope with a query, an update must be able to read its record')
    await this.#requireScope(storedVersion.json, 'u')
  }

  /** Checks one write, and returns it with its marks. It may cite none of the `refused` entries. */
  async #admit(write: Write, refused: ReadonlySet<Write>): Promise<Write> {
    if (write.deletes) {
      await this.#admitDeletion(write.deletes.served)
      return write
    }
    const { context, bundle } = this.#parts
    const { type, id, isUpdate } = write
    const author = this.#author
    const unmarked = withoutMarks(withoutAttribution(write.resource), author)
    if (author.isPatient) checkPatientsResource(unmarked)
    checkContent(unmarked, author.isPatient)
    const patient = requirePatient(unmarked, bundle)
    const cited = checkAndCleanReferencesInPlace({ ...write, resource: unmarked }, bundle, refused)
    const marked = withMarks(unmarked, author, patient)
    await this.#requireScope(marked, isUpdate ? 'u' : 'c')

    const accounts = await this.#accountsOf(patient)
    if (id !== undefined) cited.push({ type, id, mustBeOwn: true })
    for (const each of cited) await this.#checkCited(each, accounts)
    const resource = author.isPatient
      ? marked
      : await attributeToWriter(marked, this.#writer, context.config.orders)
    // A bundle that is sent again is known by its UUIDs. They must name nobody else's records, so
    // each is replaced with one derived from this application and person.
    const sentUuid = uuidOf(write)
    const uuid =
      sentUuid && toHex(context.secret(`entry ${author.client} ${author.account} ${sentUuid}`))
    const admitted = { ...write, resource, uuid, allowedAccounts: accounts }
    if (!author.isPatient || type !== 'DocumentReference') return admitted

    context.service(DocumentLimits).countTry(patient)
    const labeller = await context.locks.run('own document', () =>
      judgeInThread(labellerOf(context), JSON.parse(JSON.stringify(resource)) as object),
    )
    return { ...admitted, labeller }
  }

  /**
   * Checks that the application may withdraw a version. `checkDeletions` later makes sure that it
   * is still the newest.
   */
  async #admitDeletion(served: Deleted | undefined): Promise<void> {
    // Without a record, the DELETE changes nothing, so there is nothing to check.
    if (served === undefined) return
    // A record that it cannot read matches no scope with a query.
    await this.#requireScope(served.json ?? { resourceType: served.type }, 'd')
    const accounts = await this.#accountsOf(toHex(served.subject))
    await this.#checkCited({ type: served.type, id: served.id, mustBeOwn: true }, accounts)
  }

  /**
   * Returns a patient's accounts, or throws if the application may not write for her. It asks the
   * ledger for a listing that selects no record, which also puts the writer into her audit trail.
   */
  async #requireWritableAccounts(patient: string): Promise<readonly string[]> {
    const { context, caller, lookups } = this.#parts
    if ((await lookups.patient(patient)) !== patient) throw notItsPatient()
    const accounts = this.#author.isPatient ? [patient] : await lookups.accounts(patient)
    // A token that lists charts must list one of hers.
    const isOutsideToken =
      caller.charts !== undefined &&
      !caller.charts.some((each) => accounts.includes(toHex(each.subject)))
    if (isOutsideToken) throw notItsPatient()
    const subject = fromHex(patient)
    const { decision } = await requestChart(
      caller.client,
      {
        subject,
        action: 'query',
        records: [idInChart(subject, new Uint8Array(16))],
        purpose: caller.purpose,
        details: { ...caller.details, reason: TRAIL_REASON },
      },
      { signal: context.signal },
    )
    if (decision.decision !== 'permit') throw notItsPatient()
    return accounts
  }

  /**
   * Throws unless a cited record is the application's own or, where that suffices, readable to it.
   */
  async #checkCited(
    { type, id, mustBeOwn }: CitedRecord,
    accounts: readonly string[],
  ): Promise<void> {
    const chartAccount = accounts.find(
      (each) => isLedgerId(id) && isIdInChart(fromHex(each), fromHex(id)),
    )
    if (chartAccount) {
      const chart = await this.#parts.lookups.chart(chartAccount)
      const record = await chart.ofType(type, id)
      if (record !== undefined && isOwn(this.#author, chart, record)) return
    }
    if (mustBeOwn) throw notOwn()
    const served = await this.#read(type, id)
    if (served === undefined || !accounts.includes(toHex(served.subject)))
      throw forbidden(`an application can cite only a ${type} of the same chart that it can read`)
  }

  /** Reads a record as the application, once for each request. Throws if it has read too many. */
  async #read(type: string, id: string): Promise<Served | undefined> {
    const name = `${type}/${id}`
    if (this.#reads.has(name)) return this.#reads.get(name)
    if (this.#reads.size >= APPLICATION_LIMITS.entries)
      throw tooLarge(`an application cites at most ${APPLICATION_LIMITS.entries} records at once`)
    const reading = await this.#parts.lookups.reading('r')
    const mayRead = reading.caller.scopes.allows(type, 'r')
    this.#reads.set(name, mayRead ? await readAsStored(reading, type, id, 0) : undefined)
    return this.#reads.get(name)
  }

  /**
   * Throws unless a write scope covers the resource. The scopes are recast as read scopes, so that
   * the filter for reads can match their queries.
   */
  async #requireScope(json: JsonObject, permission: Permission): Promise<void> {
    const type = String(json['resourceType'])
    const scopes = this.#scopes.asReading(permission)
    if (!scopes.allows(type, 'r') || !(await filterOf(scopes, 'r').admits({ type, json })))
      throw forbidden(`the token has no scope ${type}.${permission} that covers this resource`)
  }
}
