/** The Beacon's defence against membership inference: noise, and a budget that never refills. */
import { createHmac } from 'node:crypto'
import { toHex } from '../../primitives/bytes.ts'
import { addNoise } from '../../privacy/dp/noise.ts'
import { seededBytes, uniformFromBytes } from '../../privacy/dp/uniform.ts'
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'

const PPM = 1_000_000
const STATE = 'state'
const STATE_BYTES_MAX = 128 * 2 ** 20
const CHARTS_AT_ONCE = 1_000
/** The chance that a variant which nobody carries is reported to exist. */
const FALSE_POSITIVES = 0.05

/** One value, so that a charge is written whole or not at all. ε is in millionths. */
interface State {
  total: number
  readonly clients: Record<string, number>
  /** Account → how many different questions looked at it. */
  readonly counted: Record<string, number>
}

export interface TrueCount {
  readonly value: number
  /** The most that one person adds to the value. */
  readonly sensitivity: number
  readonly people: readonly Uint8Array[]
  /** The same exactly when the question and the records that it looked at are. */
  readonly identity: string
}

export interface Released {
  readonly value: number
  /** Absent if the noise is off. */
  readonly privacy?: {
    readonly epsilon: number
    readonly threshold: number
    readonly budgetLeft: number
  }
}

const ppmOf = (epsilon: number): number => Math.round(epsilon * PPM)

/** The least t for which discrete Laplace noise alone reaches t rarely: P = qᵗ / (1 + q). */
export function thresholdOf(epsilon: number, sensitivity: number): number {
  const q = Math.exp(-epsilon / sensitivity)
  return Math.max(1, Math.ceil(Math.log(FALSE_POSITIVES * (1 + q)) / Math.log(q)))
}

export class BeaconBudget {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** The charge is on disk before this resolves. Throws `BEACON_BUDGET_SPENT`. */
  async release(
    client: string,
    { value, sensitivity, people, identity }: TrueCount,
  ): Promise<Released> {
    const { noise, epsilon } = this.#context.config.beacon
    const keyed = (use: string): Buffer =>
      createHmac('sha256', this.#context.secret(`beacon ${use}`))
        .update(`${noise} ${epsilon} ${identity}`)
        .digest()
    const left = await this.#charge(`client ${client}`, toHex(keyed('question')), people)
    if (!noise) return { value }
    const terms = { epsilon: ppmOf(epsilon), sensitivity: BigInt(sensitivity) }
    const uniform = uniformFromBytes(seededBytes(keyed('noise')).bytes)
    const noisy = Number(addNoise([BigInt(value)], { ...terms, mechanism: 'laplace' }, uniform)[0])
    const threshold = thresholdOf(epsilon, sensitivity)
    return {
      value: noisy < threshold ? 0 : noisy,
      privacy: { epsilon, threshold, budgetLeft: left / PPM },
    }
  }

  questionsAbout(account: Uint8Array): Promise<number> {
    return this.#withState(async ({ counted }) => counted[toHex(account)] ?? 0)
  }

  dropErased(): Promise<void> {
    const { institution, signal } = this.#context
    return this.#withState(async ({ counted }, save) => {
      const accounts = Object.keys(counted)
      for (let at = 0; at < accounts.length; at += CHARTS_AT_ONCE) {
        const subjects = accounts.slice(at, at + CHARTS_AT_ONCE)
        const params = { subjects, consistency: 'linearizable' } as const
        const { items } = await institution.client.callSigned('index_charts', params, { signal })
        for (const [i, subject] of subjects.entries())
          if (items[i] === null) delete counted[subject]
      }
      if (Object.keys(counted).length < accounts.length) await save()
    })
  }

  /** Each client pays for a question once, and the total once in all. Returns the client's rest. */
  async #charge(client: string, question: string, people: readonly Uint8Array[]): Promise<number> {
    const { noise, epsilon, clientBudget, totalBudget } = this.#context.config.beacon
    const asked = await this.#context.store<string[]>('beacon-questions')
    const cost = noise ? ppmOf(epsilon) : 0
    return this.#withState(async (state, save) => {
      const askers = (await asked.get(question)) ?? []
      const left = ppmOf(clientBudget) - (state.clients[client] ?? 0)
      if (askers.includes(client)) return Math.max(0, left)
      if (noise && left < cost) throw spent(`this client's privacy budget of ε = ${clientBudget}`)
      if (askers.length === 0) {
        if (noise && state.total + cost > ppmOf(totalBudget))
          throw spent(`this Beacon's total privacy budget of ε = ${totalBudget}`)
        state.total += cost
        for (const account of people.map(toHex))
          state.counted[account] = (state.counted[account] ?? 0) + 1
      }
      state.clients[client] = (state.clients[client] ?? 0) + cost
      // In this order, a crash can charge twice but never leave a question unpaid.
      await save()
      await asked.put(question, [...askers, client])
      return left - cost
    })
  }

  async #withState<T>(task: (state: State, save: () => Promise<void>) => Promise<T>): Promise<T> {
    const store = await this.#context.store<State>('beacon', STATE_BYTES_MAX)
    return store.exclusive(STATE, async () => {
      const state = (await store.get(STATE)) ?? { total: 0, clients: {}, counted: {} }
      return task(state, () => store.put(STATE, state))
    })
  }
}

const spent = (budget: string): Refusal =>
  new Refusal(
    403,
    'BEACON_BUDGET_SPENT',
    `${budget} is spent, so no new question is answered. Earlier questions can be repeated ` +
      'while they count the same people. Only the institution can raise the budget',
  )
