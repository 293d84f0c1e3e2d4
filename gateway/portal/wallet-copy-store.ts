/**
 * Stores wallet copies by account, and finds them by the id that a recovery code gives.
 *
 * Replacing a code leaves a mark on the network, which is named after the old copy and holds the
 * new one. If a rollback brings the old copy back, it so leads to the newest code's copy.
 */
import type { GatewayContext } from '../core/context.ts'
import type { Store } from '../core/store.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'
import { once } from '../rollback/once.ts'
import { Position } from '../rollback/position.ts'

export interface Copy {
  readonly id: string
  readonly copy: string
  readonly codeBox: string
  readonly version: number
  readonly isPatient: boolean
  /** The key that signed it in. Copies of release 0.2.0 have none. */
  readonly key?: string
  /** The version at which its code replaced another. The owner may return to an earlier code. */
  readonly since?: number | undefined
}

const markOf = (account: string, { id, since = 0 }: Copy): string =>
  `recovery code ${account} ${id} ${since}`

export class WalletCopyStore {
  readonly #context: GatewayContext
  readonly #marks: NetworkMarks

  /** Follows the marks of all copies, so that codes which were made since a rollback are found. */
  readonly rebuild = once(async (): Promise<void> => {
    for await (const [account, copy] of this.entries()) {
      this.#context.signal.throwIfAborted()
      if (await this.#marks.has(markOf(account, copy))) await this.get(account)
    }
  })

  constructor(context: GatewayContext) {
    this.#context = context
    this.#marks = context.service(NetworkMarks)
  }

  /** As they are stored, so a copy may have been replaced. */
  async *entries(): AsyncGenerator<readonly [string, Copy]> {
    yield* (await this.#copies()).entries()
  }

  async get(account: string): Promise<Copy | undefined> {
    return (await this.#copies()).exclusive(account, () => this.#current(account))
  }

  /** One wallet can have two accounts here, such as a nurse who is also a patient. */
  async ownersOf(id: string): Promise<readonly string[]> {
    const owners = await this.#owners()
    if ((await owners.get(id)) === undefined) {
      const position = this.#context.service(Position)
      await position.require()
      if (position.isRebuilding) await this.rebuild()
    }
    return (await owners.get(id)) ?? []
  }

  /** `next` gets the present copy, and throws to keep it. */
  async replace(account: string, next: (held: Copy | undefined) => Promise<Copy>): Promise<void> {
    const copies = await this.#copies()
    await copies.exclusive(account, async () => {
      const held = await this.#current(account)
      const given = await next(held)
      const hasNewCode = held !== undefined && held.id !== given.id
      const copy = { ...given, since: hasNewCode ? given.version : held?.since }
      if (hasNewCode) await this.#marks.add(markOf(account, held), copy)
      await this.#write(account, held, copy)
    })
  }

  async delete(account: string): Promise<void> {
    const copies = await this.#copies()
    await copies.exclusive(account, async () => this.#write(account, await copies.get(account)))
  }

  async #current(account: string): Promise<Copy | undefined> {
    const stored = await (await this.#copies()).get(account)
    let copy = stored
    while (copy !== undefined && (await this.#marks.has(markOf(account, copy))))
      copy = await this.#marks.read<Copy>(markOf(account, copy))
    // If the newer copy cannot be read now, the old one stays, unserved, as the way to it.
    if (copy !== undefined && copy !== stored) await this.#write(account, stored, copy)
    return copy
  }

  async #write(account: string, before: Copy | undefined, copy?: Copy): Promise<void> {
    const copies = await this.#copies()
    if (copy !== undefined) {
      await this.#setOwner(copy.id, account, true)
      await copies.put(account, copy)
    }
    if (before !== undefined && before.id !== copy?.id)
      await this.#setOwner(before.id, account, false)
    if (copy === undefined) await copies.delete(account)
  }

  async #setOwner(id: string, account: string, isOwner: boolean): Promise<void> {
    const owners = await this.#owners()
    await owners.exclusive(id, async () => {
      const others = ((await owners.get(id)) ?? []).filter((each) => each !== account)
      const all = isOwner ? [account, ...others] : others
      await (all.length > 0 ? owners.put(id, all) : owners.delete(id))
    })
  }

  #copies(): Promise<Store<Copy>> {
    return this.#context.store('wallet-copies')
  }

  #owners(): Promise<Store<readonly string[]>> {
    return this.#context.store('wallet-copy-ids')
  }
}
