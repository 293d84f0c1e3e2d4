/**
 * The subscriptions of this gateway: their owners, their storage, and one delivery for each.
 *
 * Terms are what the client has asked for. A naming is one `PARAMETER=VALUE` of the criteria that
 * names a patient. A revocation is also stored in the network (`NetworkMarks`), so that it outlasts
 * a restore of the gateway's own store.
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
        await this.#exclusive(grant, () => (isRemoved ? this.#remove(id) : this.#stop(id)))
      }
    })
    this.#context.keepSwept(this.#patientStore())
    this.#context.every('finding the patients of subscriptions', PATIENT_LOOKUP_MS, async () => {
      for (const { id, grant } of this.#byId.values())
        await this.#exclusive(grant, () => this.#notePatients(id))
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
    this.#start(subscription)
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

  async create(caller: Caller, terms: Terms): Promise<Subscription> {
    await authorize(this.#context, caller, terms)
    const cursor = await this.#context.service(ChartChanges).height()
    return this.#exclusive(caller.grant, () => {
      if (this.of(caller).length >= PER_CLIENT_MAX) {
        const message = `a client may have ${PER_CLIENT_MAX} subscriptions; delete one`
        throw new Refusal(422, 'SUBSCRIPTION_LIMIT', message)
      }
      return this.#put(caller, terms, { id: randomUUID(), version: 1, cursor })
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
      await this.#stop(id)
      const cursor = restartHeight ?? this.get(caller, id).cursor
      // Deletions that are owed for erased patients stay owed. But new criteria may match again, so
      // the subscription then no longer ends after those deletions.
      const { erased: pendingErasure, criteria } = this.get(caller, id)
      const erased = pendingErasure && {
        ...pendingErasure,
        isLast: pendingErasure.isLast && terms.criteria === criteria,
      }
      const updated = await this.#put(caller, terms, { id, version: version + 1, cursor, erased })
      await this.#revocations.add(revocationKey(before))
      return updated
    })
  }

  /**
   * Deletes a subscription. Nothing is sent once this returns. The 404 of a repeated request also
   * counts as done.
   */
  delete(caller: Caller, id: string): Promise<void> {
    return this.#exclusive(caller.grant, async () => {
      await this.#revocations.add(revocationKey(this.get(caller, id)))
      await this.#remove(id)
    }).finally(() => this.#revocations.confirm())
  }

  /** Stores a subscription with these terms, starts its delivery, and notes its patients. */
  async #put(
    { grant }: Caller,
    terms: Terms,
    identityAndProgress: Pick<Subscription, 'id' | 'version' | 'cursor' | 'erased'>,
  ): Promise<Subscription> {
    const subscription = { ...terms, ...identityAndProgress, grant, updatedMs: Date.now() }
    await this.#save(subscription)
    this.#start(subscription)
    await this.#notePatients(subscription.id)
    return subscription
  }

  /**
   * Stores which accounts the criteria name, so that an erasure finds the subscription. A client
   * can subscribe while the custodian is down, so a failure waits for the next round.
   */
  async #notePatients(id: string): Promise<void> {
    const subscription = this.#byId.get(id)
    if (subscription === undefined || this.#context.signal.aborted) return
    const store = await this.#patientStore()
    const storedPatients = (await store.get(id)) ?? {}
    const named = await namedPatients(this.#context, subscription, storedPatients).catch(
      (error: unknown) => {
        this.#context.logger.warn(
          { code: errorCode(error) },
          "a subscription's patients are not known yet",
        )
        return storedPatients
      },
    )
    if (!isDeepStrictEqual(named, storedPatients)) await store.put(id, named)
  }

  /**
   * Takes erased patients out of the criteria. The version stays, so that revoking it later also
   * ends a restored copy.
   */
  async #forgetErased(id: string, named: NamedPatients, ended: Ended): Promise<void> {
    const isErased = (naming: string): boolean => ended.hasPatient(named[naming] ?? '')
    await this.#stop(id)
    const before = this.#byId.get(id)
    if (before === undefined) return this.#remove(id)
    const remainingCriteria = criteriaWithout(before.criteria, isErased)
    // `isLast`: the criteria can match nobody now, so the subscription ends once its deletions are
    // sent.
    const isLast = remainingCriteria === undefined || before.erased?.isLast === true
    // A subscription that is off is owed no deletions, so it can end at once.
    const isOff = before.status === 'off'
    if (isLast && isOff) return this.#remove(id)
    if (remainingCriteria !== before.criteria) {
      const accounts = [
        ...(before.erased?.accounts ?? []),
        ...Object.values(named).filter(ended.hasPatient),
      ]
      const criteria = remainingCriteria ?? criteriaForNobody(before.criteria)
      const erased = isOff ? undefined : { accounts, isLast }
      // The reason is free text, which may name her too, so it is replaced.
      await this.#save({ ...before, criteria, reason: ERASED_REASON, erased })
    }
    const remainingNamings = Object.entries(named).filter(([naming]) => !isErased(naming))
    await (await this.#patientStore()).swap(id, named, Object.fromEntries(remainingNamings))
  }

  async #remove(id: string): Promise<void> {
    await this.#stop(id)
    await (await this.#store()).delete(id)
    this.#byId.delete(id)
    await (await this.#patientStore()).delete(id)
  }

  /** Starts the delivery of an active subscription, unless it is running. */
  #start(subscription: Subscription): void {
    const { id, status } = subscription
    if (status !== 'active' || this.#deliveries.has(id)) return
    const stop = new AbortController()
    const signal = AbortSignal.any([this.#context.signal, stop.signal])
    const running = new Delivery(this.#context, subscription, (each) => this.#save(each), signal)
      .run()
      .finally(() => this.#deliveries.delete(id))
    this.#deliveries.set(id, { stop, ended: Promise.allSettled([running]) })
    this.#context.spawn('delivering notifications', () => running)
  }

  async #stop(id: string): Promise<void> {
    const delivery = this.#deliveries.get(id)
    delivery?.stop.abort()
    await delivery?.ended
  }

  async #save(subscription: Subscription): Promise<void> {
    await (await this.#store()).put(subscription.id, subscription)
    this.#byId.set(subscription.id, subscription)
  }

  #exclusive<T>({ profile }: Subscription['grant'], task: () => Promise<T>): Promise<T> {
    return this.#context.locks.run(`subscriptions of ${profile.id}`, task)
  }

  /** The patients that each subscription names. An erasure of one of them calls `remove`. */
  #patientStore(): Promise<Store<NamedPatients>> {
    return this.#context.store('subscription-patients', {
      bytesMax: 1024 * 1024,
      patientsOf: (named) => Object.values(named),
      remove: (id, named, ended) => {
        const subscription = this.#byId.get(id)
        if (subscription === undefined) return this.#remove(id)
        return this.#exclusive(subscription.grant, () => this.#forgetErased(id, named, ended))
      },
    })
  }

  #store(): Promise<Store<Subscription>> {
    return this.#context.store('subscriptions', { patientsOf: 'dependent' })
  }
}
