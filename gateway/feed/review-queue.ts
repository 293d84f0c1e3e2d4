/** Messages that wait for staff. The network has them all; this is an index of it in memory. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { HeldDecision, MessageHeading } from '../../client/portal/feed.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { isErased } from '../core/erased.ts'
import { notFound, Refusal, refusalOf } from '../core/refusal.ts'
import { asRefusal } from '../fhir/write/refusals.ts'
import { HeldStore, queueFull } from './held-store.ts'
import { Lines } from './lines.ts'
import type { Doubt } from './steps.ts'

const HELD_MAX = 100_000

/** Stored with the message, so later releases must go on reading these fields. */
export interface About {
  readonly heading: MessageHeading
  readonly client: string | undefined
  readonly by: Authorship
  readonly mayMerge?: boolean
  /** Which of the message's patients, and of how many. */
  readonly part: readonly [number, number]
  /** Record numbers and accounts. */
  readonly keys: readonly string[]
  /** Those that its record numbers led to. */
  readonly accounts: readonly string[]
  doubt?: Doubt | undefined
}

export interface Held extends About {
  readonly id: string
  readonly atMs: number
  decision?: HeldDecision | undefined
  failure?: Refusal | undefined
  /** The failure may have passed. */
  isDue?: boolean
}

/** Stands for a message that the custodian cannot open, so that staff still see it. */
const UNREADABLE: About = {
  heading: { sender: '?', type: '?', controlId: '' },
  client: undefined,
  by: {},
  part: [0, 0],
  keys: [],
  accounts: [],
  doubt: { reason: 'the custodian cannot open it', candidates: [] },
}

export const isInDoubt = ({ doubt, decision }: Held): boolean => !!doubt && !decision

export class ReviewQueue {
  readonly #context: GatewayContext
  readonly #store: HeldStore
  #lines = new Lines<Held>()
  /** False at the start, and after a write whose outcome is unknown. */
  #isCurrent = false
  #isDrainDue = false

  constructor(context: GatewayContext) {
    this.#context = context
    this.#store = context.service(HeldStore)
  }

  /** As far as is known, without asking the network. */
  get held(): Held[] {
    return [...this.#lines.all.values()]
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
      if (this.#isReady(held)) this.#drain()
      return true
    })
  }

  async first(id: string): Promise<Held> {
    const lines = await this.lines()
    const held = lines.all.get(id)
    if (held !== undefined && lines.isFirst(held)) return held
    throw notFound('this message has left the queue, or waits behind another')
  }

  async open({
    id,
    client,
    part: [at, count],
  }: Held): Promise<{ message: Uint8Array; part: Conversion }> {
    const message = await this.#store.message(id)
    const parts = await (await import('./steps.ts')).partsOf(this.#context, message, client)
    if (parts.length === count) return { message, part: parts[at]! }
    throw new Refusal(422, 'GATEWAY_NO_PATIENT', 'its patients are not those that it was held with')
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
    })
    this.#drain()
  }

  /** Destroys the messages of erased patients, and tries again what failed for a passing reason. */
  async sweep(): Promise<void> {
    await this.#context.locks.run('review queue', () => this.#rebuild())
    const [erased, doubted] = [new Map<string, boolean>(), new Set<string>()]
    for (const held of this.#lines.all.values()) {
      this.#context.signal.throwIfAborted()
      if ((held.failure?.status ?? 0) >= 429) held.isDue = true
      // A message in doubt may be another person's, and so may those behind it.
      const isDoubted = isInDoubt(held) || held.keys.some((key) => doubted.has(key))
      if (isDoubted) for (const key of held.keys) doubted.add(key)
      if (!(await this.#isErased(held, erased)) || isDoubted) continue
      await this.#context.locks.run(`held ${held.id}`, () => this.#remove(held, 'erased'))
    }
    this.#drain()
  }

  /** One at a time, so that the order in memory is that on the ledger. */
  #write<T>(task: () => Promise<T>): Promise<T> {
    return this.#context.locks.run('review queue', async () => {
      if (!this.#isCurrent) await this.#rebuild()
      return task().catch((error: unknown) => {
        if (!(error instanceof Refusal)) this.#isCurrent = false
        throw error
      })
    })
  }

  async #rebuild(): Promise<void> {
    const listed = await this.#store.list('held').catch((error: unknown) => {
      // Protocol 1 has no charts, and so no queue.
      if (['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN'].includes(errorCode(error) ?? '')) return []
      throw error
    })
    const known = new Map([...this.#lines.all].filter(([, held]) => !isUnreadable(held)))
    const ids = listed.map(({ id }) => id).filter((id) => !known.has(id))
    const abouts = await this.#store.describe<About>('held', ids)
    const decisions = await this.#store.describe<HeldDecision>('seen', ids)
    this.#lines = new Lines()
    for (const { id, atMs } of listed) {
      const about = abouts.get(id) ?? UNREADABLE
      this.#lines.add(known.get(id) ?? { ...about, id, atMs, decision: decisions.get(id) })
    }
    this.#isCurrent = true
  }

  async #record(held: Held, chosen: Pick<HeldDecision, 'choice' | 'account' | 'by'>) {
    const decision = { ...held.heading, ...chosen, atMs: Date.now() }
    await this.#write(() => this.#store.put('seen', held.id, decision, new Uint8Array(0)))
    held.decision = decision
  }

  async #remove(held: Held, choice?: 'erased'): Promise<void> {
    if (choice && this.#lines.all.has(held.id)) await this.#record(held, { choice })
    await this.#write(async () => {
      await this.#store.destroy(held.id)
      this.#lines.delete(held)
    })
  }

  /** Whether all its possible patients are. If only some are, the others must not get it unasked. */
  async #isErased(held: Held, known = new Map<string, boolean>()): Promise<boolean> {
    const { choice, account } = held.decision ?? {}
    const accounts = account ? [account] : choice === 'new' ? [] : held.accounts
    for (const each of accounts)
      known.set(each, known.get(each) ?? (await isErased(this.#context, each)))
    const candidates = accounts.filter((each) => !known.get(each))
    if (candidates.length === accounts.length) return false
    held.doubt ??= { reason: 'one of its possible patients was erased', candidates }
    return candidates.length === 0
  }

  #isReady(held: Held): boolean {
    return !isInDoubt(held) && (!held.failure || !!held.isDue) && this.#lines.isFirst(held)
  }

  #drain(): void {
    const { locks, signal, logger } = this.#context
    if (this.#isDrainDue) return
    this.#isDrainDue = true
    const pass = async (): Promise<void> => {
      this.#isDrainDue = false
      for (const held of (await this.lines()).all.values()) {
        if (signal.aborted || !this.#isReady(held)) continue
        await locks.run(`held ${held.id}`, () =>
          this.#apply(held).catch((error: unknown) => {
            held.failure = asRefusal(error) ?? refusalOf(error, logger)
            logger.warn({ code: held.failure.code }, 'a held message could not be applied')
          }),
        )
      }
    }
    this.#context.spawn('applying held messages', () => locks.run('applying held messages', pass))
  }

  /** It leaves the queue last. After a kill it is applied again, which changes nothing. */
  async #apply(held: Held): Promise<void> {
    const { by, mayMerge = false, decision } = held
    if (decision?.choice === 'discard' || decision?.choice === 'erased') return this.#remove(held)
    if (await this.#isErased(held)) return this.#remove(held, 'erased')
    if (!this.#isReady(held)) return
    held.isDue = false
    const [{ part }, { chartPart }] = await Promise.all([this.open(held), import('./steps.ts')])
    const result = await chartPart(this.#context, part, { by, mayMerge, decision })
    if (!('doubt' in result)) return this.#remove(held)
    Object.assign(held, { doubt: result.doubt, decision: undefined, failure: undefined })
  }
}

const isUnreadable = ({ heading }: Held): boolean => heading === UNREADABLE.heading
