/** The Beacon's defence against membership inference: noise, and a budget that never refills. */
import { createHmac } from 'node:crypto'
import { toHex } from '../../../primitives/bytes.ts'
import { addNoise } from '../../../privacy/dp/noise.ts'
import { seededBytes, uniformFromBytes } from '../../../privacy/dp/uniform.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { withoutErased, type Lifetime } from '../../../gateway/core/lifetime.ts'
import { ppmOf, PrivacyBudget, type Spent } from '../../../gateway/core/privacy-budget.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'

const PPM = 1_000_000
/** The chance that a variant which nobody carries is reported to exist. */
const FALSE_POSITIVES = 0.05

interface State extends Spent {
  /** Account → how many different questions looked at it. */
  readonly counted: Record<string, number>
}

const LIFETIME: Lifetime<State> = {
  patientsOf: ({ counted }) => Object.keys(counted),
  without: (state, ended) => ({ ...state, counted: withoutErased(state.counted, ended) }),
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

/** The least t for which discrete Laplace noise alone reaches t rarely: P = qᵗ / (1 + q). */
export function thresholdOf(epsilon: number, sensitivity: number): number {
  const q = Math.exp(-epsilon / sensitivity)
  return Math.max(1, Math.ceil(Math.log(FALSE_POSITIVES * (1 + q)) / Math.log(q)))
}

export class BeaconBudget {
  readonly #context: GatewayContext
  readonly #budget: PrivacyBudget<State>

  constructor(context: GatewayContext) {
    this.#context = context
    const empty = (): State => ({ total: 0, clients: {}, counted: {} })
    const refusal = (which: 'client' | 'total'): Refusal =>
      spent(
        which === 'client'
          ? `this client's privacy budget of ε = ${context.config.beacon.clientBudget}`
          : `this Beacon's total privacy budget of ε = ${context.config.beacon.totalBudget}`,
      )
    this.#budget = new PrivacyBudget(
      { name: 'beacon', lifetime: LIFETIME, empty, refusal },
      context,
    )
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
    return this.#budget.withState(async ({ counted }) => counted[toHex(account)] ?? 0)
  }

  store(): Promise<unknown> {
    return this.#budget.store()
  }

  /** Returns the client's rest. */
  #charge(client: string, question: string, people: readonly Uint8Array[]): Promise<number> {
    const { noise, epsilon, ...budgets } = this.#context.config.beacon
    const limits = { ...budgets, epsilon: noise ? epsilon : 0 }
    return this.#budget.charge(limits, { client, question }, ({ counted }) => {
      for (const account of people.map(toHex)) counted[account] = (counted[account] ?? 0) + 1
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
