/** A differential-privacy budget (ε). It never refills, and a repeated question is free. */
import type { GatewayContext } from './context.ts'
import { NO_PATIENTS, type Lifetime } from './lifetime.ts'
import type { Store } from './store.ts'

const PPM = 1_000_000
const STATE = 'state'
const STATE_BYTES_MAX = 128 * 2 ** 20

/** The ε spent so far, in millionths. It is stored as one value, so that a charge is atomic. */
export interface Spent {
  total: number
  readonly clients: Record<string, number>
}

export interface BudgetLimits {
  /** The cost of a new question. */
  readonly epsilon: number
  readonly clientBudget: number
  readonly totalBudget: number
}

export interface BudgetOptions<State> {
  /** The name of the budget's store. */
  readonly name: string
  readonly lifetime: Lifetime<State>
  readonly empty: () => State
  readonly refusal: (spent: 'client' | 'total') => Error
}

export const ppmOf = (epsilon: number): number => Math.round(epsilon * PPM)

export class PrivacyBudget<State extends Spent = Spent> {
  readonly #options: BudgetOptions<State>
  readonly #context: GatewayContext

  constructor(options: BudgetOptions<State>, context: GatewayContext) {
    this.#options = options
    this.#context = context
  }

  /**
   * Charges a question, durably, and returns what the client has left, in millionths. Each client
   * pays for a question once, and the total budget once in all. The caller must give a repeated
   * question the same noise. `onNew` may change the state in the same write.
   */
  async charge(
    { epsilon, clientBudget, totalBudget }: BudgetLimits,
    { client, question }: { readonly client: string; readonly question: string },
    onNew?: (state: State) => void,
  ): Promise<number> {
    const { name, refusal } = this.#options
    const askersByQuestion = await this.#context.store<string[]>(`${name}-questions`, NO_PATIENTS)
    const cost = ppmOf(epsilon)
    return this.withState(async (state, save) => {
      const askers = (await askersByQuestion.get(question)) ?? []
      const clientRemaining = ppmOf(clientBudget) - (state.clients[client] ?? 0)
      if (askers.includes(client)) return Math.max(0, clientRemaining)
      if (cost > 0 && clientRemaining < cost) throw refusal('client')
      const isNewQuestion = askers.length === 0
      if (isNewQuestion) {
        if (cost > 0 && state.total + cost > ppmOf(totalBudget)) throw refusal('total')
        state.total += cost
        onNew?.(state)
      }
      state.clients[client] = (state.clients[client] ?? 0) + cost
      // In this order, a crash can charge twice but never leave a question unpaid.
      await save()
      await askersByQuestion.put(question, [...askers, client])
      return clientRemaining - cost
    })
  }

  store(): Promise<Store<State>> {
    const { name, lifetime } = this.#options
    return this.#context.store(name, { ...lifetime, bytesMax: STATE_BYTES_MAX })
  }

  /** Runs `task` under the budget's lock. What it changes in `state` is stored only by `save`. */
  async withState<T>(task: (state: State, save: () => Promise<void>) => Promise<T>): Promise<T> {
    const store = await this.store()
    return store.exclusive(STATE, async () => {
      const state = (await store.get(STATE)) ?? this.#options.empty()
      return task(state, () => store.put(STATE, state))
    })
  }
}
