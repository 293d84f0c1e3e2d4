/** What the main thread does for one thread of a bulk import, always for that import's caller. */
import type { PatientIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { SteleError, type SteleErrorInit } from '../../../primitives/error.ts'
import type { Logger } from '../../../primitives/ports.ts'
import { Slots } from '../../../primitives/slots.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { Aliases, type Alias } from '../aliases.ts'
import { Unfiled } from '../unfiled.ts'
import { Inquiries } from '../write/inquiries.ts'
import { Journal, type ChartChange } from '../write/journal.ts'

/** A refusal stays one on the other thread. */
export const revive = (failure: SteleErrorInit & { readonly status?: number }): Error =>
  failure.status === undefined
    ? new SteleError(failure)
    : new Refusal(failure.status, failure.code, failure.message, failure.details)

const UNFINISHED = new Error('the thread did not finish its work')

/** However many threads there are, a request must not queue behind them at the disk or database. */
class AliasTurns {
  readonly reads = new Slots({ slots: 64, queueMax: Infinity })
  readonly writes = new Slots({ slots: 8, queueMax: Infinity })
}

export class ThreadHost {
  readonly #context: GatewayContext
  readonly #caller: Caller
  /** The locks and journal entries that the thread is inside. Each function ends one. */
  readonly #sections = new Map<number, (isDone: boolean) => Promise<void>>()
  readonly #running = new Set<Promise<unknown>>()
  #entered = 0
  #isAbandoned = false

  constructor(context: GatewayContext, caller: Caller) {
    this.#context = context
    this.#caller = caller
  }

  /** Returns a number for `leave`, once the thread has the lock. */
  lock(key: string): Promise<number> {
    return this.#enter((task) => this.#context.locks.run(key, task))
  }

  /** Returns a number for `leave`, once the journal has the changes. */
  cover(changes: readonly ChartChange[]): Promise<number> {
    return this.#enter((task) => this.#context.service(Journal).cover(changes, task))
  }

  async leave(section: number, isDone: boolean): Promise<void> {
    const end = this.#sections.get(section)
    this.#sections.delete(section)
    await end?.(isDone)
  }

  /** Call it once the thread has ended. The journal then finishes what the thread had begun. */
  async abandon(): Promise<void> {
    this.#isAbandoned = true
    // An alias that is being written still needs its lock.
    await Promise.allSettled(this.#running)
    await Promise.all([...this.#sections.keys()].map((section) => this.leave(section, false)))
  }

  resolve(type: string, name: string): Promise<string | undefined> {
    return this.#inTurn('reads', (all) => all.resolve(this.#caller, type, name))
  }

  isShared(type: string, alias: string): Promise<boolean> {
    return this.#inTurn('reads', (all) => all.isShared(this.#caller, type, alias))
  }

  memoKey(): Promise<Uint8Array> {
    return this.#context.service(Aliases).memoKey()
  }

  setAll(aliases: readonly Alias[]): Promise<void> {
    return this.#inTurn('writes', (all) => all.setAll(this.#caller, aliases))
  }

  async isUnfiled(type: string, name: string): Promise<boolean> {
    return (await this.#context.service(Unfiled).find(this.#caller, type, name)) !== undefined
  }

  search(type: string, query: string): ReturnType<Inquiries['search']> {
    return this.#context.service(Inquiries).search(this.#caller, type, query)
  }

  checkIdentity(account: Uint8Array, identity: PatientIdentity): Promise<void> {
    return this.#context.service(Inquiries).checkIdentity(this.#caller, account, identity)
  }

  countMismatch(account: Uint8Array, identity: PatientIdentity, differs: boolean): Promise<void> {
    return this.#context.service(Inquiries).countMismatch(this.#caller, account, identity, differs)
  }

  log(level: keyof Logger, fields: object, phrase: string): void {
    this.#context.logger[level](fields, phrase)
  }

  async #inTurn<T>(kind: keyof AliasTurns, task: (all: Aliases) => Promise<T>): Promise<T> {
    const slots = this.#context.service(AliasTurns)[kind]
    await slots.take(this.#context.signal)
    const running = this.#isAbandoned
      ? Promise.reject(UNFINISHED)
      : task(this.#context.service(Aliases))
    this.#running.add(running)
    return running.finally(() => {
      this.#running.delete(running)
      slots.give()
    })
  }

  #enter(around: (task: () => Promise<void>) => Promise<void>): Promise<number> {
    const inside = Promise.withResolvers<number>()
    const over = around(async () => {
      const section = this.#entered++
      const left = Promise.withResolvers<boolean>()
      if (this.#isAbandoned) left.resolve(false)
      else this.#sections.set(section, (isDone) => (left.resolve(isDone), over))
      inside.resolve(section)
      if (!(await left.promise)) throw UNFINISHED
    }).catch((error: unknown) => {
      if (error !== UNFINISHED) throw error
    })
    // A failure before the task reaches the thread here, and one after it through `leave`.
    over.catch(inside.reject)
    return inside.promise
  }
}
