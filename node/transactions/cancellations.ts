import { SteleError } from '../../primitives/error.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { Caller } from '../../rpc/ports.ts'

/** Cancellations remembered, of the accounts of one member and of one account. What is full refuses: forgetting one early would let in what this node has said it takes no more. */
export const CANCELLATION_LIMITS = { perMember: 20_000, perAccount: 1_000 } as const

type Canceller = Pick<Caller, 'account' | 'member'>
interface Noted { readonly by: Canceller; readonly untilMs: number }

/**
 * What accounts have cancelled, by (account, id): only the account that signed a transaction can stop it, and an id alone stops nobody else's (DESIGN §5.4). In memory: a node that restarts has forgotten.
 */
export class Cancellations {
  readonly #lifetimeMs: number
  /** By account and id; all live equally long, so the oldest come first. */
  readonly #noted = new Map<string, Noted>()
  /** How many are of an account, and how many of a member. */
  readonly #counts = new Map<string | number, number>()

  /** `lifetimeMs`: after so long every transaction that could have been meant has expired. */
  constructor(lifetimeMs: number) {
    this.#lifetimeMs = lifetimeMs
  }

  /** From now on this node takes the transaction no more. `key`: its id in hex. `CONSENSUS_BUSY` when there is no room. */
  add(by: Canceller, key: string, nowMs: number): void {
    this.#forget(nowMs)
    const name = `${by.account} ${key}`
    if (this.#noted.has(name)) return
    const own = this.#counts.get(by.account) ?? 0
    if (own >= CANCELLATION_LIMITS.perAccount || (this.#counts.get(by.member) ?? 0) >= CANCELLATION_LIMITS.perMember) {
      throw new SteleError({ code: 'CONSENSUS_BUSY', message: 'too many cancellations are remembered', details: { own, ownMax: CANCELLATION_LIMITS.perAccount }, retryable: true })
    }
    this.#noted.set(name, { by, untilMs: nowMs + this.#lifetimeMs })
    this.#count(by, 1)
  }

  has({ key, body }: Transaction): boolean {
    return this.#noted.size > 0 && this.#noted.has(`${toHex(body.account)} ${key}`)
  }

  #forget(nowMs: number): void {
    for (const [name, { by, untilMs }] of this.#noted) {
      if (untilMs > nowMs) return
      this.#noted.delete(name)
      this.#count(by, -1)
    }
  }

  #count({ account, member }: Canceller, change: 1 | -1): void {
    for (const whose of [account, member]) {
      const now = (this.#counts.get(whose) ?? 0) + change
      if (now === 0) this.#counts.delete(whose)
      else this.#counts.set(whose, now)
    }
  }
}
