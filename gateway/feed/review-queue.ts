/** Messages that wait for staff. The network has them all; this is an index of it in memory. */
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
import { asRefusal, awaitsErasure } from '../fhir/write/refusals.ts'
import { Drain } from './drain.ts'
import { HeldStore, queueFull } from './held-store.ts'
import { Lines } from './lines.ts'
import { remainingScopes, requireScopes } from './rights.ts'
import type { Doubt } from './steps.ts'

const HELD_MAX = 100_000

/** Stored with the message, so later releases must go on reading these fields. */
export interface About {
  readonly heading: MessageHeading
  readonly client: string | undefined
  readonly by: Authorship
  readonly grant: Grant
  /** Which of the message's patients, and of how many. */
  readonly part: readonly [number, number]
  /** Record numbers and accounts. */
  readonly keys: readonly string[]
  /** Those that its record numbers led to. */
  readonly accounts: readonly string[]
  /** When it was acknowledged, if it was queued before it was held. */
  readonly receivedMs?: number | undefined
  /** When it came, if it was not queued. Earlier releases stored no time. */
  readonly arrivedMs?: number | undefined
  doubt?: Doubt | undefined
}

export interface Held extends About {
  readonly id: string
  readonly atMs: number
  decision?: HeldDecision | undefined
  failure?: Refusal | undefined
  /** The failure may have passed. */
  isDue?: boolean
  isRunning?: boolean
}

/** By account. Undefined for one that is not erased. */
type ErasureTimes = Map<string, number | undefined>

/** Stands for a message that the custodian cannot open, so that staff still see it. */
const UNREADABLE: About = {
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

export const isInDoubt = ({ doubt, decision }: Held): boolean => !!doubt && !decision

/** It goes on by itself after its patient's erasure. Staff who have chosen her may choose again. */
export const waitsOutErasure = (held: Held): boolean =>
  awaitsErasure(held.failure) && !held.decision?.account && !isInDoubt(held)

/** Leaves out the messages that wait for an erasure's delay, and those behind them. */
export function findOldestOverdue(all: readonly Held[]): Held | undefined {
  const waiting = new Set(all.filter(waitsOutErasure).flatMap(({ keys }) => keys))
  return all.find(({ keys }) => !keys.some((key) => waiting.has(key)))
}

export class ReviewQueue {
  /** Hears the number of held messages whenever it may have changed. */
  onSize: (size: number) => void = () => {}
  readonly #context: GatewayContext
  readonly #store: HeldStore
  #lines = new Lines<Held>()
  /** False at the start, and after a write whose outcome is unknown. */
  #isCurrent = false
  readonly #drain: Drain<Held>
  /** Those that finish during one write to the ledger share the next. */
  readonly #leaving = new Set<Held>()
  /** Saves opening a message at every sweep. An entry goes with its message. */
  readonly #claims = new WeakMap<Held, PatientIdentity>()

  constructor(context: GatewayContext) {
    this.#context = context
    this.#store = context.service(HeldStore)
    this.#drain = new Drain(context, (held) => this.#run(held))
  }

  /** As far as is known, without asking the network. */
  get held(): Held[] {
    return [...this.#lines.all.values()]
  }

  /** Whether a held message has one of these keys, as far as is known. */
  blocks(keys: readonly string[]): boolean {
    return this.#lines.blocks(keys)
  }

  async lines(): Promise<Lines<Held>> {
    if (!this.#isCurrent) await this.#write(async () => {})
    return this.#lines
  }

  /** Resolves once the network has it. False if it was held before, and has left the queue. */
  async hold(message: Uint8Array, about: About): Promise<boolean> {
    const id = await this.#store.idOf(message, about.part[0])
    return this.#write(async () => {
      if (this.#lines.all.has(id)) return true
      if (this.#lines.all.size >= HELD_MAX) throw queueFull()
      if (!(await this.#store.put('held', id, about, message))) return false
      const held = { ...about, id, atMs: Date.now() }
      this.#lines.add(held)
      this.#start([held])
      return true
    })
  }

  async first(id: string): Promise<Held> {
    const lines = await this.lines()
    const held = lines.all.get(id)
    if (held !== undefined && lines.isFirst(held)) return held
    throw notFound('this message has left the queue, or waits behind another')
  }

  async open(
    { id, client, part: [at, count] }: Held,
    scopes?: Caller['scopes'],
  ): Promise<{ message: Uint8Array; part: Conversion }> {
    const message = await this.#store.message(id)
    const parts = await (await import('./steps.ts')).partsOf(this.#context, message, client, scopes)
    if (parts.length === count) return { message, part: parts[at]! }
    throw patientsChanged()
  }

  async decide(id: string, chosen: Pick<HeldDecision, 'choice' | 'account' | 'by'>): Promise<void> {
    // The messages behind it must be in doubt too, before the decision lets them go.
    if (await this.#isErased(await this.first(id))) await this.sweep()
    await this.#context.locks.run(`held ${id}`, async () => {
      const held = await this.first(id)
      if (!isInDoubt(held) && !held.failure) throw notFound('this message needs no decision now')
      // Another try keeps the patient whom staff chose.
      if (chosen.choice !== 'retry' || !held.decision) await this.#record(held, chosen)
      held.failure = undefined
      this.#start([held])
    })
  }

  /** Destroys the messages of erased patients, and tries again what failed for a passing reason. */
  async sweep(): Promise<void> {
    await this.#context.locks.run('review queue', () => this.#rebuild())
    const erased: ErasureTimes = new Map()
    const doubted = new Set<string>()
    for (const held of this.#lines.all.values()) {
      this.#context.signal.throwIfAborted()
      if ((held.failure?.status ?? 0) >= 429 || awaitsErasure(held.failure)) held.isDue = true
      // A message in doubt may be another person's, and so may those behind it.
      const isDoubted = isInDoubt(held) || held.keys.some((key) => doubted.has(key))
      if (isDoubted) for (const key of held.keys) doubted.add(key)
      const isGone = await this.#isErased(held, erased)
      if (isDoubted || !(isGone || (await this.#isKnownOvertaken(held)))) continue
      await this.#context.locks.run(`held ${held.id}`, () => this.#remove(held, 'erased'))
    }
    this.#start(this.held)
  }

  /** One at a time, so that the order in memory is that on the ledger. */
  #write<T>(task: () => Promise<T>): Promise<T> {
    return this.#context.locks.run('review queue', async () => {
      if (!this.#isCurrent) await this.#rebuild()
      return task()
        .catch((error: unknown) => {
          if (!(error instanceof Refusal)) this.#isCurrent = false
          throw error
        })
        .finally(() => this.onSize(this.#lines.all.size))
    })
  }

  async #rebuild(): Promise<void> {
    const listed = await this.#store.list('held').catch((error: unknown) => {
      // Protocol 1 has no charts, and so no queue.
      if (['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN'].includes(errorCode(error) ?? '')) return []
      throw error
    })
    const known = this.#lines.all
    // A discarded one needs no second attempt at opening it.
    const isUnknown = (held?: Held): boolean => !held || (isUnreadable(held) && !held.decision)
    const ids = listed.map(({ id }) => id).filter((id) => isUnknown(known.get(id)))
    const abouts = await this.#store.describe<About>('held', ids)
    const decisions = await this.#store.describe<HeldDecision>('seen', ids)
    this.#lines = new Lines()
    for (const { id, atMs } of listed) {
      const about = abouts.get(id)
      this.#lines.add(
        about
          ? { ...about, id, atMs, decision: decisions.get(id) }
          : (known.get(id) ?? { ...UNREADABLE, id, atMs }),
      )
    }
    this.#isCurrent = true
    this.onSize(listed.length)
  }

  async #record(held: Held, chosen: Pick<HeldDecision, 'choice' | 'account' | 'by'>) {
    const decision = { ...held.heading, ...chosen, atMs: Date.now() }
    await this.#write(() => this.#store.put('seen', held.id, decision, new Uint8Array(0)))
    held.decision = decision
  }

  async #remove(held: Held, choice?: 'erased'): Promise<void> {
    if (choice && this.#lines.all.has(held.id)) await this.#record(held, { choice })
    this.#leaving.add(held)
    await this.#write(async () => {
      if (!this.#leaving.has(held)) return
      const all = [...this.#leaving]
      await this.#store.destroy(all.map(({ id }) => id))
      for (const each of all) {
        this.#leaving.delete(each)
        this.#lines.delete(each)
      }
    }).finally(() => this.#leaving.delete(held))
  }

  /**
   * Whether all its possible patients were erased, and it came before that. If only some were, the
   * others must not get it unasked.
   */
  async #isErased(held: Held, known: ErasureTimes = new Map()): Promise<boolean> {
    const { choice, account } = held.decision ?? {}
    const accounts = account ? [account] : choice === 'new' ? [] : held.accounts
    for (const each of accounts)
      if (!known.has(each)) known.set(each, await findErasureMs(this.#context, each))
    const candidates = accounts.filter((each) => known.get(each) === undefined)
    if (candidates.length === accounts.length) return false
    // What came during an erasure's delay may be new care, so it is judged like a new message.
    const cameMs = held.receivedMs ?? held.arrivedMs ?? 0
    if (accounts.every((each) => cameMs > (known.get(each) ?? Infinity))) return false
    held.doubt ??= { reason: 'one of its possible patients was erased', candidates }
    return candidates.length === 0
  }

  /** Whether an erasure followed its acknowledgement. She may have had no account when it was held. */
  async #isOvertaken(held: Held): Promise<boolean> {
    const { receivedMs, decision } = held
    if (receivedMs === undefined || isInDoubt(held)) return false
    const { claimOf } = await import('../../institution/enrolment/claim.ts')
    const claim = this.#claims.get(held) ?? claimOf((await this.open(held)).part)
    this.#claims.set(held, claim)
    const chosen = decision?.account ? fromHex(decision.account) : undefined
    return wasErasedSince(this.#context.institution, claim, receivedMs, chosen)
  }

  /** One message's fault must not end a sweep. It is checked again before it is charted. */
  #isKnownOvertaken(held: Held): Promise<boolean> {
    return this.#isOvertaken(held).catch((error: unknown) => {
      const code = errorCode(error)
      this.#context.logger.warn({ code }, 'a held message could not be checked for an erasure')
      return false
    })
  }

  #isReady(held: Held): boolean {
    return !isInDoubt(held) && (!held.failure || !!held.isDue) && this.#lines.isFirst(held)
  }

  #start(some: readonly Held[]): void {
    this.#drain.add(some.filter((held) => !held.isRunning && this.#isReady(held)))
  }

  async #run(held: Held): Promise<void> {
    const { locks, logger } = this.#context
    held.isRunning = true
    await locks.run(`held ${held.id}`, async () => {
      try {
        if (this.#isReady(held)) await this.#apply(held)
      } catch (error) {
        const failure = asRefusal(error) ?? refusalOf(error, logger)
        if (failure.code !== held.failure?.code)
          logger.warn({ code: failure.code }, 'a held message could not be applied')
        held.failure = failure
      }
      held.isRunning = held.isDue = false
    })
    this.#start(this.#lines.heads(held.keys))
  }

  /** A custodian that is not fully recovered would enrol the patient a second time. */
  async #requireKnown({ accounts }: Held): Promise<void> {
    for (const account of accounts) {
      if (await this.#context.institution.door.tagKey(fromHex(account))) continue
      if (await isErased(this.#context, account)) continue
      throw new Refusal(409, 'CUSTODIAN_KEYS_MISSING', "the custodian lacks its patient's keys")
    }
  }

  /** It leaves the queue last. After a kill it is applied again, which changes nothing. */
  async #apply(held: Held): Promise<void> {
    const { by, grant, decision, receivedMs } = held
    if (decision?.choice === 'discard' || decision?.choice === 'erased') return this.#remove(held)
    if (await this.#isErased(held)) return this.#remove(held, 'erased')
    if (isInDoubt(held)) return
    if (await this.#isOvertaken(held)) return this.#remove(held, 'erased')
    if (decision?.account && (await isErased(this.#context, decision.account)))
      return this.#askStaff(held, { reason: 'the chosen patient was erased', candidates: [] })
    if (!decision || decision.choice === 'retry') await this.#requireKnown(held)
    const scopes = await remainingScopes(this.#context, grant, by.writerAccount!)
    const [{ part }, { chartPart }] = await Promise.all([
      this.open(held, scopes),
      import('./steps.ts'),
    ])
    requireScopes(scopes, [part])
    const result = await chartPart(this.#context, part, { by, grant, scopes, decision, receivedMs })
    if (result === 'erased') return this.#remove(held, 'erased')
    if (!('doubt' in result)) return this.#remove(held)
    this.#askStaff(held, result.doubt)
  }

  #askStaff(held: Held, doubt: Doubt): void {
    Object.assign(held, { doubt, decision: undefined, failure: undefined })
  }
}

export const isUnreadable = ({ heading }: Held): boolean => heading === UNREADABLE.heading
