/**
 * The review queue holds the messages whose patient is in doubt or that keep failing, and the later
 * messages of the same patients. It applies each one once staff have decided and no earlier one
 * waits. The network stores them all, and this is an index of them in memory.
 *
 * A message is held once for each of its patients, and that share of it is a part. It is in doubt
 * while staff have yet to say whose it is. Messages keep their order if they share a key, which is
 * a hashed record number or an account. A sweep is the periodic pass over all held messages.
 */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { HeldDecision, MessageHeading } from '../../client/portal/feed.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { wasErasedSince } from '../../institution/tombstones/erased-since.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Caller, Grant } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { findErasureMs, isErased } from '../core/erased.ts'
import { notFound, Refusal, refusalOf } from '../core/refusal.ts'
import { translateWriteError, awaitsErasure } from '../fhir/write/shared/refusals.ts'
import { WorkerPool } from './worker-pool.ts'
import { HeldStore, queueFull } from './held-store.ts'
import { HeldOrder } from './held-order.ts'
import { remainingScopes, requireScopes } from './rights.ts'
import type { Doubt } from './convert-and-chart.ts'

const HELD_MAX = 100_000
const TOO_MANY_REQUESTS = 429

/**
 * Describes a held message. Stored with the message, so later releases must go on reading these
 * fields.
 */
export interface HeldDescriptor {
  readonly heading: MessageHeading
  readonly client: string | undefined
  readonly by: Authorship
  readonly grant: Grant
  /** Which of the message's patients, and of how many. */
  readonly part: readonly [number, number]
  /** The record numbers and accounts by which it keeps its place in the order. */
  readonly keys: readonly string[]
  /** The accounts that its record numbers led to. */
  readonly accounts: readonly string[]
  /** When it was acknowledged, if it was queued before it was held. */
  readonly receivedMs?: number | undefined
  /** When it came, if it was not queued. Earlier releases stored no time. */
  readonly arrivedMs?: number | undefined
  doubt?: Doubt | undefined
}

/** A held message, with the progress that `ReviewQueue` keeps for it. */
export interface Held extends HeldDescriptor {
  readonly id: string
  readonly atMs: number
  decision?: HeldDecision | undefined
  failure?: Refusal | undefined
  /** Its failure may have passed, so it is due for another attempt. */
  isDue?: boolean
  isRunning?: boolean
}

/** When each account was erased. Undefined for one that is not erased. */
type ErasureTimes = Map<string, number | undefined>

/** Stands for a message that the custodian cannot open, so that staff still see it. */
const UNREADABLE: HeldDescriptor = {
  heading: { sender: '?', type: '?', controlId: '' },
  client: undefined,
  by: {},
  grant: {
    profile: { id: '', kind: 'service', name: '', role: undefined, readBack: false },
    scope: '',
  },
  part: [0, 0],
  keys: [],
  accounts: [],
  doubt: { reason: 'the custodian cannot open it until its keys are recovered', candidates: [] },
}

export const patientsChanged = (): Refusal =>
  new Refusal(422, 'GATEWAY_NO_PATIENT', 'its patients are not those that it was held with')

/** Whether the message waits for staff to choose its patient. */
export const isInDoubt = ({ doubt, decision }: Held): boolean => !!doubt && !decision

/**
 * Whether a message only waits for its patient's erasure to end, and will then go on by itself.
 * That excludes one whose patient staff have chosen, because they may choose again.
 */
export const waitsOutErasure = (held: Held): boolean =>
  awaitsErasure(held.failure) && !held.decision?.account && !isInDoubt(held)

/** Whether a failure may end by itself: a rate limit, a server's fault, or a pending erasure. */
const isTemporary = (failure: Refusal | undefined): boolean =>
  failure !== undefined && (failure.status >= TOO_MANY_REQUESTS || awaitsErasure(failure))

/**
 * Finds the oldest held message, for the alert on its age. Leaves out the messages that wait for an
 * erasure's delay, and those behind them.
 */
export function findOldestOverdue(all: readonly Held[]): Held | undefined {
  const keysAwaitingErasure = new Set(all.filter(waitsOutErasure).flatMap(({ keys }) => keys))
  return all.find(({ keys }) => !keys.some((key) => keysAwaitingErasure.has(key)))
}

export class ReviewQueue {
  /** Hears the number of held messages whenever it may have changed. */
  onSize: (size: number) => void = () => {}
  readonly #context: GatewayContext
  readonly #store: HeldStore
  #order = new HeldOrder<Held>()
  /** False at the start, and after a write whose outcome is unknown. */
  #isCurrent = false
  readonly #workers: WorkerPool<Held>
  /** The messages to destroy. Those that finish during one write to the ledger share the next. */
  readonly #toDestroy = new Set<Held>()
  /** The identity that each message states, which saves opening it at every sweep. */
  readonly #statedIdentities = new WeakMap<Held, PatientIdentity>()

  constructor(context: GatewayContext) {
    this.#context = context
    this.#store = context.service(HeldStore)
    this.#workers = new WorkerPool(context, (held) => this.#run(held))
  }

  /** The held messages as far as they are known, without asking the network. */
  get held(): Held[] {
    return [...this.#order.all.values()]
  }

  /** Whether a held message has one of these keys, as far as is known. */
  blocks(keys: readonly string[]): boolean {
    return this.#order.blocks(keys)
  }

  /** Returns the held messages in their order, read again from the network if need be. */
  async order(): Promise<HeldOrder<Held>> {
    if (!this.#isCurrent) await this.#writeInTurn(async () => {})
    return this.#order
  }

  /**
   * Holds a message. Resolves once the network has it. False if it was held before, and has left
   * the queue.
   */
  async hold(message: Uint8Array, about: HeldDescriptor): Promise<boolean> {
    const id = await this.#store.idOf(message, about.part[0])
    return this.#writeInTurn(async () => {
      if (this.#order.all.has(id)) return true
      if (this.#order.all.size >= HELD_MAX) throw queueFull()
      if (!(await this.#store.put('held', id, about, message))) return false
      const held = { ...about, id, atMs: Date.now() }
      this.#order.add(held)
      this.#startThoseReady([held])
      return true
    })
  }

  /** Gets a message that waits behind no other, or throws 404. */
  async first(id: string): Promise<Held> {
    const order = await this.order()
    const held = order.all.get(id)
    if (held !== undefined && order.isFirst(held)) return held
    throw notFound('this message has left the queue, or waits behind another')
  }

  /** Reads and converts a held message. */
  async open(
    { id, client, part: [at, count] }: Held,
    scopes?: Caller['scopes'],
  ): Promise<{ message: Uint8Array; part: Conversion }> {
    const message = await this.#store.message(id)
    const { convertToParts } = await import('./convert-and-chart.ts')
    const parts = await convertToParts(this.#context, message, client, scopes)
    if (parts.length === count) return { message, part: parts[at]! }
    throw patientsChanged()
  }

  /** Records the staff's decision on a message, and starts to carry it out. */
  async decide(id: string, chosen: Pick<HeldDecision, 'choice' | 'account' | 'by'>): Promise<void> {
    // If its patients are erased, the messages behind it must be in doubt too before the decision
    // lets them go. A sweep sees to that.
    const erasure = await this.#putInDoubtIfErased(await this.first(id))
    if (erasure === 'all erased') await this.sweep()
    await this.#context.locks.run(`held ${id}`, async () => {
      const held = await this.first(id)
      if (!isInDoubt(held) && !held.failure) throw notFound('this message needs no decision now')
      // Another try keeps the patient whom staff chose.
      if (chosen.choice !== 'retry' || !held.decision) await this.#recordDecision(held, chosen)
      held.failure = undefined
      this.#startThoseReady([held])
    })
  }

  /** Destroys the messages of erased patients, and tries again what failed for a passing reason. */
  async sweep(): Promise<void> {
    await this.#context.locks.run('review queue', () => this.#rebuild())
    const erasureTimes: ErasureTimes = new Map()
    const doubtedKeys = new Set<string>()
    for (const held of this.#order.all.values()) {
      this.#context.signal.throwIfAborted()
      if (isTemporary(held.failure)) held.isDue = true
      // A message in doubt may be another person's, and so may those behind it. So an erasure does
      // not destroy them.
      const isDoubted = isInDoubt(held) || held.keys.some((key) => doubtedKeys.has(key))
      if (isDoubted) for (const key of held.keys) doubtedKeys.add(key)
      const erasure = await this.#putInDoubtIfErased(held, erasureTimes)
      if (isDoubted) continue
      const isPatientErased = erasure === 'all erased' || (await this.#isKnownErasedSinceAck(held))
      if (!isPatientErased) continue
      await this.#context.locks.run(`held ${held.id}`, () => this.#remove(held, 'erased'))
    }
    this.#startThoseReady(this.held)
  }

  /** Runs the queue's writes one at a time, so that the order in memory is that on the ledger. */
  #writeInTurn<T>(task: () => Promise<T>): Promise<T> {
    return this.#context.locks.run('review queue', async () => {
      if (!this.#isCurrent) await this.#rebuild()
      return task()
        .catch((error: unknown) => {
          if (!(error instanceof Refusal)) this.#isCurrent = false
          throw error
        })
        .finally(() => this.onSize(this.#order.all.size))
    })
  }

  /** Reads the queue from the network again. Messages that are in memory keep their progress. */
  async #rebuild(): Promise<void> {
    const listed = await this.#store.list('held').catch((error: unknown) => {
      // Protocol 1 has no charts, and so no queue.
      if (['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN'].includes(errorCode(error) ?? '')) return []
      throw error
    })
    const inMemory = this.#order.all
    // Open the messages that are new here, and try the unreadable ones again, unless staff have
    // discarded them.
    const needsOpening = (held?: Held): boolean => !held || (isUnreadable(held) && !held.decision)
    const ids = listed.map(({ id }) => id).filter((id) => needsOpening(inMemory.get(id)))
    const descriptors = await this.#store.describe<HeldDescriptor>('held', ids)
    // The store keeps the decisions under the kind `seen`.
    const decisions = await this.#store.describe<HeldDecision>('seen', ids)
    this.#order = new HeldOrder()
    for (const { id, atMs } of listed) {
      const about = descriptors.get(id)
      if (about) this.#order.add({ ...about, id, atMs, decision: decisions.get(id) })
      // Without a descriptor, it either needed no opening, or the custodian could not open it.
      else this.#order.add(inMemory.get(id) ?? { ...UNREADABLE, id, atMs })
    }
    this.#isCurrent = true
    this.onSize(listed.length)
  }

  async #recordDecision(held: Held, chosen: Pick<HeldDecision, 'choice' | 'account' | 'by'>) {
    const decision = { ...held.heading, ...chosen, atMs: Date.now() }
    await this.#writeInTurn(() => this.#store.put('seen', held.id, decision, new Uint8Array(0)))
    held.decision = decision
  }

  /**
   * Destroys a message, together with any others that are leaving. With `choice`, it first records
   * that an erasure was the reason.
   */
  async #remove(held: Held, choice?: 'erased'): Promise<void> {
    if (choice && this.#order.all.has(held.id)) await this.#recordDecision(held, { choice })
    this.#toDestroy.add(held)
    await this.#writeInTurn(async () => {
      if (!this.#toDestroy.has(held)) return
      const all = [...this.#toDestroy]
      await this.#store.destroy(all.map(({ id }) => id))
      for (const each of all) {
        this.#toDestroy.delete(each)
        this.#order.delete(each)
      }
    }).finally(() => this.#toDestroy.delete(held))
  }

  /**
   * Checks which of a message's possible patients were erased after it came. If any was, it puts
   * the message in doubt, so that the others do not get it unasked. `cache` saves lookups within a
   * sweep.
   */
  async #putInDoubtIfErased(
    held: Held,
    cache: ErasureTimes = new Map(),
  ): Promise<'none erased' | 'some erased' | 'all erased'> {
    const accounts = possibleAccounts(held)
    for (const each of accounts)
      if (!cache.has(each)) cache.set(each, await findErasureMs(this.#context, each))
    const candidates = accounts.filter((each) => cache.get(each) === undefined)
    if (candidates.length === accounts.length) return 'none erased'
    // What came during an erasure's delay may be new care, so it is judged like a new message.
    const cameMs = arrivalMsOf(held)
    const wasErasedBeforeItCame = (account: string): boolean => {
      const erasedMs = cache.get(account)
      return erasedMs !== undefined && cameMs > erasedMs
    }
    if (accounts.every(wasErasedBeforeItCame)) return 'none erased'
    held.doubt ??= { reason: 'one of its possible patients was erased', candidates }
    return candidates.length === 0 ? 'all erased' : 'some erased'
  }

  /**
   * Whether the patient was erased after the acknowledgement. She may have had no account when it
   * was held.
   */
  async #isErasedSinceAck(held: Held): Promise<boolean> {
    const { receivedMs, decision } = held
    if (receivedMs === undefined || isInDoubt(held)) return false
    const { claimOf } = await import('../../institution/enrolment/claim.ts')
    const claim = this.#statedIdentities.get(held) ?? claimOf((await this.open(held)).part)
    this.#statedIdentities.set(held, claim)
    const chosen = decision?.account ? fromHex(decision.account) : undefined
    return wasErasedSince(this.#context.institution, claim, receivedMs, chosen)
  }

  /**
   * Gives false if the check fails, since one message's fault must not end a sweep. The message is
   * checked again before it is charted.
   */
  #isKnownErasedSinceAck(held: Held): Promise<boolean> {
    return this.#isErasedSinceAck(held).catch((error: unknown) => {
      const code = errorCode(error)
      this.#context.logger.warn({ code }, 'a held message could not be checked for an erasure')
      return false
    })
  }

  /** Whether a message can be applied now: it waits for no decision, retry or earlier message. */
  #isReady(held: Held): boolean {
    const awaitsRetry = held.failure !== undefined && !held.isDue
    return !isInDoubt(held) && !awaitsRetry && this.#order.isFirst(held)
  }

  #startThoseReady(messages: readonly Held[]): void {
    this.#workers.add(messages.filter((held) => !held.isRunning && this.#isReady(held)))
  }

  /** Applies a message or notes its failure, and then starts those that waited behind it. */
  async #run(held: Held): Promise<void> {
    const { locks, logger } = this.#context
    held.isRunning = true
    await locks.run(`held ${held.id}`, async () => {
      try {
        if (this.#isReady(held)) await this.#apply(held)
      } catch (error) {
        const failure = translateWriteError(error) ?? refusalOf(error, logger)
        if (failure.code !== held.failure?.code)
          logger.warn({ code: failure.code }, 'a held message could not be applied')
        held.failure = failure
      }
      held.isRunning = false
      held.isDue = false
    })
    this.#startThoseReady(this.#order.heads(held.keys))
  }

  /**
   * Throws if the custodian lacks the keys of a possible patient. A custodian that is not fully
   * recovered would enrol the patient a second time.
   */
  async #requirePatientKeys({ accounts }: Held): Promise<void> {
    for (const account of accounts) {
      if (await this.#context.institution.custodian.tagKey(fromHex(account))) continue
      if (await isErased(this.#context, account)) continue
      throw new Refusal(409, 'CUSTODIAN_KEYS_MISSING', "the custodian lacks its patient's keys")
    }
  }

  /**
   * Charts or discards a message, and only then removes it. After a kill it is applied again, which
   * changes nothing.
   */
  async #apply(held: Held): Promise<void> {
    const { by, grant, decision, receivedMs } = held
    if (decision?.choice === 'discard' || decision?.choice === 'erased') return this.#remove(held)
    if ((await this.#putInDoubtIfErased(held)) === 'all erased') return this.#remove(held, 'erased')
    if (isInDoubt(held)) return
    if (await this.#isErasedSinceAck(held)) return this.#remove(held, 'erased')
    if (decision?.account && (await isErased(this.#context, decision.account)))
      return this.#askStaff(held, { reason: 'the chosen patient was erased', candidates: [] })
    if (!decision || decision.choice === 'retry') await this.#requirePatientKeys(held)
    const scopes = await remainingScopes(this.#context, grant, by.writerAccount!)
    const [{ part }, { chartPart }] = await Promise.all([
      this.open(held, scopes),
      import('./convert-and-chart.ts'),
    ])
    requireScopes(scopes, [part])
    const result = await chartPart(this.#context, part, { by, grant, scopes, decision, receivedMs })
    if (result.kind === 'erased') return this.#remove(held, 'erased')
    if (result.kind === 'charted') return this.#remove(held)
    this.#askStaff(held, result.doubt)
  }

  /** Puts the message in doubt again, so that it waits for a new decision. */
  #askStaff(held: Held, doubt: Doubt): void {
    Object.assign(held, { doubt, decision: undefined, failure: undefined })
  }
}

/** When a message came. One that an earlier release held counts as older than any erasure. */
const arrivalMsOf = ({ receivedMs, arrivedMs }: Held): number => receivedMs ?? arrivedMs ?? 0

/**
 * The accounts that a message may go to. The staff's decision replaces those that its numbers led
 * to.
 */
function possibleAccounts({ decision, accounts }: Held): readonly string[] {
  if (decision?.account) return [decision.account]
  return decision?.choice === 'new' ? [] : accounts
}

export const isUnreadable = ({ heading }: Held): boolean => heading === UNREADABLE.heading
