/**
 * The subscriptions of this gateway: their owners, their storage, and one delivery for each.
 *
 * When a client replaces or deletes a subscription, its old version is revoked. The revocation is
 * stored in the network (`NetworkMarks`), so that it outlasts a restore of the gateway's own store.
 *
 * When a patient is erased, she is taken out of all criteria that name her. The subscriber must
 * still be sent a deletion for each of her records that it has received. Until those are sent, the
 * stored field `erased` has her account. Its flag `isLast` means that the criteria can match nobody
 * any more, so the subscription ends after those deletions.
 */
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { errorCode } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import { clientIdOf, Clients } from '../../clients/clients.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { Ended } from '../../core/lifetime.ts'
import { notFound, Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { NetworkMarks } from '../../rollback/network-marks.ts'
import { ChartChanges } from './changes.ts'
import { Delivery } from './delivery.ts'
import {
  criteriaForNobody,
  criteriaWithout,
  namedPatients,
  type NamedPatients,
} from './named-patients.ts'
import { authorize, type Subscription, type Terms } from './subscription.ts'

const PER_CLIENT_MAX = 100
const SWEEP_MS = 1_000
/**
 * How often the criteria's patients are looked up again. A patient may be enrolled after a
 * subscription has named her.
 */
const PATIENT_LOOKUP_MS = 60_000
const ERASED_REASON = 'An erased patient was removed from the criteria.'

/**
 * The key under which a version is revoked, so that a restored copy of the store sends nothing
 * under it.
 */
const revocationKey = ({ id, version, updatedMs }: Subscription): string =>
  `subscription ${id} ${version} ${updatedMs}`

export class Subscriptions {
  readonly #context: GatewayContext
  readonly #revocations: NetworkMarks
  readonly #byId = new Map<string, Subscription>()
  readonly #deliveries = new Map<string, { stop: AbortController; ended: Promise<unknown> }>()

  constructor(context: GatewayContext) {
    this.#context = context
    this.#revocations = context.service(NetworkMarks)
  }

  /** Reads the stored subscriptions, and starts the tasks that deliver and expire them. */
  async load(): Promise<void> {
    for await (const [id, each] of (await this.#store()).entries()) this.#byId.set(id, each)
    const clients = this.#context.service(Clients)
    clients.onChange(async (client) => {
      for (const { id, grant } of this.#byId.values()) {
        if (clientIdOf(grant.profile) !== client) continue
        // The sweep starts a stopped delivery again, under the client's new scopes and endpoints.
        const isRemoved = clients.wasRemoved(grant.profile)
        await this.#exclusive(grant, () => (isRemoved ? this.#remove(id) : this.#stopDelivery(id)))
      }
    })
    this.#context.keepSwept(this.#patientStore())
    this.#context.every('finding the patients of subscriptions', PATIENT_LOOKUP_MS, async () => {
      for (const { id, grant } of this.#byId.values())
        await this.#exclusive(grant, () => this.#recordNamedPatients(id))
    })
    this.#context.every('tending subscriptions', SWEEP_MS, async () => {
      for (const { id, grant } of this.#byId.values())
        await this.#exclusive(grant, () => this.#startOrRemove(id))
    })
  }

  /** Removes a subscription that has ended, and makes sure that any other is being delivered. */
  async #startOrRemove(id: string): Promise<void> {
    const subscription = this.#byId.get(id)
    if (subscription === undefined) return
    const hasExpired = subscription.endMs <= Date.now()
    if (hasExpired) return this.#remove(id)
    const isClientRemoved = this.#context.service(Clients).wasRemoved(subscription.grant.profile)
    if (isClientRemoved) return this.#remove(id)
    const isRunning = this.#deliveries.has(id)
    const isRevoked = !isRunning && (await this.#revocations.has(revocationKey(subscription)))
    if (isRevoked) return this.#remove(id)
    // This also starts a delivery again that a failing disk has ended.
    this.#startDelivery(subscription)
  }

  /** Lists the caller's subscriptions, the least recently changed first. */
  of({ grant }: Caller): Subscription[] {
    return [...this.#byId.values()]
      .filter((each) => each.grant.profile.id === grant.profile.id)
      .sort((a, b) => a.updatedMs - b.updatedMs)
  }

  /** Returns one of the caller's subscriptions. Another caller's subscription looks like none. */
  get(caller: Caller, id: string): Subscription {
    const found = this.#byId.get(id)
    if (found?.grant.profile.id !== caller.grant.profile.id) throw notFound()
    return found
  }

  /** Stores a subscription with the client's settings (`terms`), and delivers from now on. */
  async create(caller: Caller, terms: Terms): Promise<Subscription> {
    await authorize(this.#context, caller, terms)
    const cursor = await this.#context.service(ChartChanges).height()
    return this.#exclusive(caller.grant, () => {
      if (this.of(caller).length >= PER_CLIENT_MAX) {
        const message = `a client may have ${PER_CLIENT_MAX} subscriptions; delete one`
        throw new Refusal(422, 'SUBSCRIPTION_LIMIT', message)
      }
      return this.#saveAndStart(caller, terms, { id: randomUUID(), version: 1, cursor })
    })
  }

  /**
   * Replaces a subscription's terms. After `error` it delivers what was missed. After `off` it
   * starts from now.
   */
  update(caller: Caller, id: string, terms: Terms, ifMatch?: string): Promise<Subscription> {
    return this.#exclusive(caller.grant, async () => {
      const before = this.get(caller, id)
      const { status, version } = before
      if (ifMatch !== undefined && ifMatch.replace(/^W\//, '') !== `"${version}"`)
        throw new Refusal(412, 'GATEWAY_PRECONDITION_FAILED', `the version is ${version}`)
      await authorize(this.#context, caller, terms)
      const restartHeight =
        status === 'off' ? await this.#context.service(ChartChanges).height() : undefined
      await this.#stopDelivery(id)
      const cursor = restartHeight ?? this.get(caller, id).cursor
      // The deletions for erased patients must still be sent after an update. But new criteria may
      // match again, so the subscription ends after those deletions only if its criteria are
      // unchanged.
      const { erased: unsentDeletions, criteria } = this.get(caller, id)
      const erased = unsentDeletions && {
        ...unsentDeletions,
        isLast: unsentDeletions.isLast && terms.criteria === criteria,
      }
      const updated = await this.#saveAndStart(caller, terms, {
        id,
        version: version + 1,
        cursor,
        erased,
      })
      await this.#revocations.add(revocationKey(before))
      return updated
    })
  }

  /**
   * Deletes a subscription. Nothing is sent once this returns.
   *
   * A client takes both a success and the 404 of a repeated request to mean that it is deleted for
   * good. So `confirm` runs after either, and turns it into a 503 while a revocation has yet to
   * reach the network.
   */
  delete(caller: Caller, id: string): Promise<void> {
    return this.#exclusive(caller.grant, async () => {
      await this.#revocations.add(revocationKey(this.get(caller, id)))
      await this.#remove(id)
    }).finally(() => this.#revocations.confirm())
  }

  /** Stores a subscription with these terms, starts its delivery, and notes its patients. */
  async #saveAndStart(
    { grant }: Caller,
    terms: Terms,
    identityAndProgress: Pick<Subscription, 'id' | 'version' | 'cursor' | 'erased'>,
  ): Promise<Subscription> {
    const subscription = { ...terms, ...identityAndProgress, grant, updatedMs: Date.now() }
    await this.#save(subscription)
    this.#startDelivery(subscription)
    await this.#recordNamedPatients(subscription.id)
    return subscription
  }

  /**
   * Stores which accounts the criteria name, so that an erasure finds the subscription. A client
   * can subscribe while the custodian is down, so a failure waits for the next round.
   */
  async #recordNamedPatients(id: string): Promise<void> {
    const subscription = this.#byId.get(id)
    if (subscription === undefined || this.#context.signal.aborted) return
    const store = await this.#patientStore()
    const storedPatients = (await store.get(id)) ?? {}
    const accountByValue = await namedPatients(this.#context, subscription, storedPatients).catch(
      (error: unknown) => {
        this.#context.logger.warn(
          { code: errorCode(error) },
          "a subscription's patients are not known yet",
        )
        return storedPatients
      },
    )
    if (!isDeepStrictEqual(accountByValue, storedPatients)) await store.put(id, accountByValue)
  }

  /**
   * Takes erased patients out of the criteria, and stores their accounts in `erased`, so that the
   * next delivery sends their deletions. The version stays, so that revoking it later also ends a
   * restored copy. `accountByValue` has the account for each `PARAMETER=VALUE` that names a
   * patient.
   */
  async #removeErasedPatients(
    id: string,
    accountByValue: NamedPatients,
    erasures: Ended,
  ): Promise<void> {
    const isErased = (criteriaValue: string): boolean =>
      erasures.hasPatient(accountByValue[criteriaValue] ?? '')
    await this.#stopDelivery(id)
    const before = this.#byId.get(id)
    if (before === undefined) return this.#remove(id)
    const remainingCriteria = criteriaWithout(before.criteria, isErased)
    // Undefined criteria mean that a parameter has lost all its values, so nobody can match now. An
    // earlier erasure may have had that result too.
    const isLast = remainingCriteria === undefined || before.erased?.isLast === true
    // A subscription that is off sends no deletions, so if nobody can match, it ends at once.
    const isOff = before.status === 'off'
    if (isLast && isOff) return this.#remove(id)
    if (remainingCriteria !== before.criteria) {
      const accounts = [
        ...(before.erased?.accounts ?? []),
        ...Object.values(accountByValue).filter(erasures.hasPatient),
      ]
      const criteria = remainingCriteria ?? criteriaForNobody(before.criteria)
      const erased = isOff ? undefined : { accounts, isLast }
      // The reason is free text, which may name her too, so it is replaced.
      await this.#save({ ...before, criteria, reason: ERASED_REASON, erased })
    }
    const remaining = Object.entries(accountByValue).filter(
      ([criteriaValue]) => !isErased(criteriaValue),
    )
    await (await this.#patientStore()).swap(id, accountByValue, Object.fromEntries(remaining))
  }

  async #remove(id: string): Promise<void> {
    await this.#stopDelivery(id)
    await (await this.#store()).delete(id)
    this.#byId.delete(id)
    await (await this.#patientStore()).delete(id)
  }

  /** Starts the delivery of an active subscription, unless it is running. */
  #startDelivery(subscription: Subscription): void {
    const { id, status } = subscription
    if (status !== 'active' || this.#deliveries.has(id)) return
    const stop = new AbortController()
    const signal = AbortSignal.any([this.#context.signal, stop.signal])
    const running = new Delivery(this.#context, subscription, (each) => this.#save(each), signal)
      .run()
      .finally(() => this.#deliveries.delete(id))
    // `ended` resolves once the delivery has stopped, even if it has failed.
    this.#deliveries.set(id, { stop, ended: Promise.allSettled([running]) })
    this.#context.spawn('delivering notifications', () => running)
  }

  /** Stops the delivery if it is running, and waits for its end. */
  async #stopDelivery(id: string): Promise<void> {
    const delivery = this.#deliveries.get(id)
    delivery?.stop.abort()
    await delivery?.ended
  }

  async #save(subscription: Subscription): Promise<void> {
    await (await this.#store()).put(subscription.id, subscription)
    this.#byId.set(subscription.id, subscription)
  }

  /** Runs the task under the lock on all subscriptions of one client. */
  #exclusive<T>({ profile }: Subscription['grant'], task: () => Promise<T>): Promise<T> {
    return this.#context.locks.run(`subscriptions of ${profile.id}`, task)
  }

  /** The patients that each subscription names. An erasure of one of them calls `remove`. */
  #patientStore(): Promise<Store<NamedPatients>> {
    return this.#context.store('subscription-patients', {
      bytesMax: 1024 * 1024,
      patientsOf: (accountByValue) => Object.values(accountByValue),
      remove: (id, accountByValue, erasures) => {
        const subscription = this.#byId.get(id)
        if (subscription === undefined) return this.#remove(id)
        return this.#exclusive(subscription.grant, () =>
          this.#removeErasedPatients(id, accountByValue, erasures),
        )
      },
    })
  }

  #store(): Promise<Store<Subscription>> {
    return this.#context.store('subscriptions', { patientsOf: 'dependent' })
  }
}
