/**
 * The rules for what approved applications write (ADR 0129). `transact` applies them, and every
 * write of the FHIR API passes through it.
 *
 * 1. `admit` runs before any lookup. It checks the person, the patient, the content and the scopes,
 *    and marks each resource. No refusal depends on a record that the application cannot read.
 * 2. `checkTargets` runs under the charts' locks. However a write has found its record, that record
 *    must be new or the application's own.
 * 3. `count` charges a patient for the versions that are about to be stored.
 */
import { requestChart } from '../../../client/actions/request-chart.ts'
import { ORDERER_ELEMENTS } from '../../../clinical/order-marks.ts'
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import type { JsonObject } from '../../../interop/fhir/json.ts'
import { judgeInThread } from '../../../interop/labels/document-thread.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { idInChart, isIdInChart } from '../../../primitives/calls/pack-labels.ts'
import { memoize } from '../../../primitives/memoize.ts'
import type { Author, Caller } from '../../auth/caller.ts'
import { WriteScopes, type Permission } from '../../auth/scopes.ts'
import { requireLicence } from '../../auth/standing.ts'
import type { GatewayContext } from '../../core/context.ts'
import { labellerOf } from '../../core/labeller.ts'
import { forbidden, tooLarge, unauthenticated, type Refusal } from '../../core/refusal.ts'
import { DocumentLimits } from '../../core/document-limits.ts'
import { isLedgerId } from '../ids.ts'
import { readVersion, unlinked } from '../interactions/instance.ts'
import { filterOf } from '../interactions/open-reading.ts'
import type { Served } from '../read/served.ts'
import type { Lookups } from './lookups.ts'
import type { Preparation } from './prepare.ts'
import { noPatient, recordClosed } from './refusals.ts'
import type { Siblings } from './siblings.ts'
import type { Deleted } from './withdrawals.ts'
import { refusing, uuidOf, type Write } from './write.ts'
import { checkContent, citedBy, patientOf, refusePlaceholders, type Cited } from './app-content.ts'
import { APPLICATION_LIMITS, ApplicationLimits, checkPatientsResource } from './app-limits.ts'
import { dropsOrderMark, isOwn, isPatients, mark, markAsRelayed, unmark } from './app-marks.ts'
import {
  attributeToWriter,
  holdsOrder,
  kindsReplaced,
  withoutAttribution,
  type Writer,
} from './orders.ts'
import { readReplaced } from './replaced.ts'
import type { WriteTarget } from './targets.ts'

/** Each step gives the writes that break a rule their `refusal`. */
export interface WriteRules {
  admit(writes: readonly Write[]): Promise<void>
  /** Runs once a write's records are known, and before it is drafted. It throws its refusal. */
  readonly checkReplaced?: (write: Write, targets: readonly WriteTarget[]) => Promise<void>
  checkTargets(preparation: Preparation): Promise<void>
  count?(preparation: Preparation): Promise<void>
}

interface RuleParts {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly lookups: Lookups
  readonly siblings: Siblings
  /** The writes are a bulk import or a document, which pass on what others wrote. */
  readonly isRelay: boolean
}

const TRAIL_REASON = 'To add, change or withdraw records with this application.'

/** The same for a record that is another's, withheld or unknown. */
const notOwn = (): Refusal =>
  forbidden(
    'an application can change, replace or group only records that it wrote for this person; create with POST',
  )

/** The same for a patient who is unknown, is another institution's, or has not consented. */
const notItsPatient = (): Refusal =>
  noPatient('an application writes only to a chart of this institution that its token opens')

function describeWriter({ caller, lookups, siblings }: RuleParts): Writer {
  const { name, role } = caller.grant.profile
  const findProvider = memoize(async (reference: string) => {
    const [, type, id] =
      /^(Practitioner(?:Role)?)\/([\w.-]+)$/.exec(siblings.relative(reference)) ?? []
    if (type === undefined) return undefined
    const reading = await lookups.reading('r')
    if (!reading.caller.scopes.allows(type, 'r')) return undefined
    return (await readVersion(reading, type, id!))?.json
  })
  return { name, role, reference: `Practitioner/${toHex(caller.client.signer().id)}`, findProvider }
}

/**
 * Systems and staff can neither pass for an application, nor put words into a patient's record.
 * A member of staff gives her own orders, whereas a system passes on those of others.
 */
function rulesForOthers(parts: RuleParts): WriteRules {
  const { context, caller, lookups, isRelay } = parts
  const { orders } = context.config
  const isPerson = caller.grant.profile.kind === 'clinician'
  const writer = describeWriter(parts)
  const checkedOrders = new Set<Write>()
  /** The writes that may replace an order, as they were sent. */
  const replacing = new Map<Write, JsonObject>()
  return {
    async admit(writes) {
      for (const write of writes) {
        markAsRelayed(write.resource)
        if (!isPerson || write.refusal) continue
        await refusing([write], async () => {
          if (!write.isCopy) refusePlaceholders(write.resource)
          if (isRelay) return
          const sent = withoutAttribution(write.resource)
          if (ORDERER_ELEMENTS.has(write.type)) replacing.set(write, sent)
          // An update may only complete another's order, which `checkReplaced` can tell.
          if (!holdsOrder(sent) || (write.isUpdate && replacing.has(write))) return
          checkedOrders.add(write)
          write.resource = await attributeToWriter(sent, writer, orders)
        })
      }
    },
    async checkReplaced(write, targets) {
      const sent = replacing.get(write)
      if (sent === undefined) return
      const target = targets.find(({ place }) => latestVersion(place) > 0)
      const replaced = target && (await readReplaced(caller, lookups, target))
      if (!holdsOrder(sent) && !(replaced && kindsReplaced(write.type, replaced).length > 0)) return
      checkedOrders.add(write)
      write.resource = await attributeToWriter(sent, writer, orders, replaced)
    },
    async checkTargets({ targets }) {
      for (const [write, all] of targets) {
        for (const { chart, place } of all.filter(({ keeps }) => !keeps)) {
          if (isPatients(chart, place))
            write.refusal ??= forbidden(
              "a record from a patient's application can only be withdrawn",
            )
          if (!checkedOrders.has(write) && dropsOrderMark(chart, place, write.resource))
            write.refusal ??= forbidden(
              'an update must keep the tag of an unconfirmed order; to confirm it, write a new order and delete this one',
            )
        }
      }
    },
  }
}

/** An application without an `author` has no scope to write, so its writes are refused already. */
export function rulesFor(parts: RuleParts): WriteRules {
  const { author } = parts.caller.grant
  return author === undefined ? rulesForOthers(parts) : new ApplicationRules(author, parts)
}

class ApplicationRules implements WriteRules {
  readonly #author: Author
  readonly #parts: RuleParts
  readonly #scopes: WriteScopes
  readonly #writer: Writer
  /** The accounts to which each admitted write may go. */
  readonly #homes = new Map<Write, readonly string[]>()
  readonly #counted = new Set<Write>()
  readonly #reads = new Map<string, Served | undefined>()
  readonly #accountsOf = memoize((patient: string) => this.#openPatient(patient))

  constructor(author: Author, parts: RuleParts) {
    this.#author = author
    this.#parts = parts
    this.#writer = describeWriter(parts)
    this.#scopes = new WriteScopes(parts.caller.grant.scope)
  }

  async admit(writes: readonly Write[]): Promise<void> {
    const { context } = this.#parts
    if (writes.length > APPLICATION_LIMITS.entries)
      throw tooLarge(`an application writes at most ${APPLICATION_LIMITS.entries} entries at once`)
    const open = writes.filter(({ refusal }) => refusal === undefined)
    if (open.length === 0) return
    if (!this.#author.isPatient) await requireLicence(context, fromHex(this.#author.account))
    for (const write of open) {
      const { deletes } = write
      await refusing([write], () =>
        deletes ? this.#admitDeletion(deletes.served) : this.#admit(write),
      )
    }
    // The body and its files can take minutes, in which she may have stopped the application.
    if (!(await this.#author.isStillApproved()))
      throw unauthenticated('the approval of this application has ended')
  }

  async checkTargets({ targets }: Preparation): Promise<void> {
    for (const [write, all] of targets) {
      await refusing([write], async () => {
        for (const { chart, place, id, keeps } of all) {
          if (!this.#homes.get(write)?.includes(chart.account)) throw notItsPatient()
          if (latestVersion(place) === 0) {
            await this.#requireScope(write.resource, 'c')
            continue
          }
          if (!isOwn(this.#author, chart, place)) throw notOwn()
          // The hospital may have withdrawn it, and a new version would bring it back.
          if (place.packed.at(-1)!.state !== 'live') throw recordClosed('withdrawn')
          if (keeps || !this.#scopes.asReading('u').limitsOn(write.type, 'r')) continue
          await this.#requireScope(write.resource, 'u')
          const before = await this.#read(write.type, id)
          if (before === undefined)
            throw forbidden('under a scope with a query, an update must be able to read its record')
          await this.#requireScope(before.json, 'u')
        }
      })
    }
  }

  async count({ changes, drafts }: Preparation): Promise<void> {
    if (!this.#author.isPatient) return
    const writes = new Map(
      [...drafts.values()].map(({ write, record }) => [`${write.type}/${record}`, write]),
    )
    for (const { chart, changed } of changes) {
      const fresh = changed.filter(({ name }) => !this.#counted.has(writes.get(name)!))
      if (fresh.length === 0) continue
      const due = fresh.map(({ name }) => writes.get(name)!)
      const sizes = fresh.map(({ bytes }) => bytes.length)
      await refusing(due, () =>
        this.#parts.context.service(ApplicationLimits).count(chart.account, sizes),
      )
      for (const write of due) this.#counted.add(write)
    }
  }

  async #admit(write: Write): Promise<void> {
    const { context, siblings } = this.#parts
    write.resource = withoutAttribution(write.resource)
    const { resource, type, id, isUpdate } = write
    const author = this.#author
    unmark(resource, author)
    if (author.isPatient) checkPatientsResource(resource)
    checkContent(resource, author.isPatient)
    const patient = patientOf(resource, siblings)
    const cited = citedBy(write, siblings)
    mark(resource, author, patient)
    await this.#requireScope(resource, isUpdate ? 'u' : 'c')

    const accounts = await this.#accountsOf(patient)
    if (id !== undefined) cited.push({ type, id, mustBeOwn: true })
    for (const each of cited) await this.#checkCited(each, accounts)
    if (!author.isPatient)
      write.resource = await attributeToWriter(resource, this.#writer, context.config.orders)
    this.#homes.set(write, accounts)
    // A bundle that is sent again is known by its UUIDs, which must name nobody else's records.
    const uuid = uuidOf(write)
    write.uuid = uuid && toHex(context.secret(`entry ${author.client} ${author.account} ${uuid}`))
    if (!author.isPatient || type !== 'DocumentReference') return
    context.service(DocumentLimits).countTry(patient)
    write.labeller = await context.locks.run('own document', () =>
      judgeInThread(labellerOf(context), JSON.parse(JSON.stringify(resource)) as object),
    )
  }

  /** `checkWithdrawal` makes sure that this version is still the newest. */
  async #admitDeletion(served: Deleted | undefined): Promise<void> {
    if (served === undefined) return
    // A record that it cannot read matches no scope with a query.
    await this.#requireScope(served.json ?? { resourceType: served.type }, 'd')
    const accounts = await this.#accountsOf(toHex(served.subject))
    await this.#checkCited({ type: served.type, id: served.id, mustBeOwn: true }, accounts)
  }

  /**
   * Returns the accounts of a patient for whom the application may write. The ledger decides that,
   * on a listing that selects no record, and so her trail names the writer.
   */
  async #openPatient(patient: string): Promise<readonly string[]> {
    const { context, caller, lookups } = this.#parts
    if ((await lookups.patient(patient)) !== patient) throw notItsPatient()
    const accounts = this.#author.isPatient ? [patient] : await lookups.accounts(patient)
    if (caller.charts?.some((each) => accounts.includes(toHex(each.subject))) === false)
      throw notItsPatient()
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

  async #checkCited({ type, id, mustBeOwn }: Cited, accounts: readonly string[]): Promise<void> {
    const home = isLedgerId(id) && accounts.find((each) => isIdInChart(fromHex(each), fromHex(id)))
    if (home) {
      const chart = await this.#parts.lookups.chart(home)
      const record = await chart.ofType(type, id)
      if (record !== undefined && isOwn(this.#author, chart, record)) return
    }
    if (mustBeOwn) throw notOwn()
    const served = await this.#read(type, id)
    if (served === undefined || !accounts.includes(toHex(served.subject)))
      throw forbidden(`an application can cite only a ${type} of the same chart that it can read`)
  }

  async #read(type: string, id: string): Promise<Served | undefined> {
    const name = `${type}/${id}`
    if (this.#reads.has(name)) return this.#reads.get(name)
    if (this.#reads.size >= APPLICATION_LIMITS.entries)
      throw tooLarge(`an application cites at most ${APPLICATION_LIMITS.entries} records at once`)
    const reading = await this.#parts.lookups.reading('r')
    const mayRead = reading.caller.scopes.allows(type, 'r')
    this.#reads.set(name, mayRead ? await unlinked(reading, type, id, 0) : undefined)
    return this.#reads.get(name)
  }

  async #requireScope(json: JsonObject, permission: Permission): Promise<void> {
    const type = String(json['resourceType'])
    const scopes = this.#scopes.asReading(permission)
    if (!scopes.allows(type, 'r') || !(await filterOf(scopes, 'r').admits({ type, json })))
      throw forbidden(`the token has no scope ${type}.${permission} that covers this resource`)
  }
}
