/**
 * Keeps each account's confirmed address. An address that is replaced or removed is told so first,
 * and leaves a mark on the network, so that no restored backup revives it. The mark holds no address.
 * It then moves to `FormerAddresses`.
 */
import { randomUUID } from 'node:crypto'
import type { MailNewsChoice, MailPreferences } from '../../client/portal/mail-terms.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { BY_ACCOUNT } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'
import { FormerAddresses, type FormerAddress } from './former-addresses.ts'
import { MailQueue } from './queue.ts'

export interface Mailbox extends MailPreferences {
  readonly address: string
}

export interface StoredChoice {
  /** Null after a removal, which is kept so that another hospital's older choice does not undo it. */
  readonly mailbox: Mailbox | null
  readonly chosenMs: number
  /** The account's key that made or reviewed the choice, in hex. */
  readonly key: string
  readonly news?: MailNewsChoice
}

/** A stored choice. Its `id` changes only with the address, and names the mark that ends it. */
type Row = StoredChoice & { readonly id: string }

const endMark = ({ id }: Row): string => `mail address ${id}`

export class MailAddresses {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async get(account: string): Promise<Row | undefined> {
    const store = await this.store()
    const row = await store.get(account)
    if (row === undefined) return undefined
    const hasEnded = await this.#context.service(NetworkMarks).has(endMark(row))
    return hasEnded ? undefined : row
  }

  /** Returns the account's address, and the key that chose it, if the e-mail about news is on. */
  async findForNews(account: string): Promise<{ mailbox: Mailbox; key: string } | undefined> {
    try {
      const row = await this.get(account)
      return row?.news?.isOn && row.mailbox ? { mailbox: row.mailbox, key: row.key } : undefined
    } catch (error) {
      // One damaged file must not stop the news of everybody else.
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      this.#context.logger.error({}, 'a stored e-mail address is damaged')
      return undefined
    }
  }

  /** Lists each address that the account's present holder has had, the present one last. */
  async listEverHad(account: string): Promise<Mailbox[]> {
    // The stored row counts even if it has ended, which happens after a restore.
    const row = await (await this.store()).get(account)
    const all = [...(await this.#context.service(FormerAddresses).list(account)), row]
    const mailboxes = all.flatMap((each) => each?.mailbox ?? [])
    return [...new Map(mailboxes.map((each) => [each.address, each])).values()]
  }

  /** Ends and forgets every address of an earlier holder. `keys` are the account's present ones. */
  async endEarlierHolder(account: string, keys: readonly string[]): Promise<void> {
    await this.change(account, (choice) =>
      choice && keys.includes(choice.key) ? choice : undefined,
    )
    const store = await this.store()
    await store.exclusive(account, async () => {
      const restored = await store.get(account)
      if (restored !== undefined && !keys.includes(restored.key)) await store.delete(account)
      await this.#context.service(FormerAddresses).keepOnly(account, keys)
    })
  }

  /**
   * Changes an account's choice under its lock. `decide` returns the new choice, its own argument
   * to change nothing, or undefined to delete it.
   */
  async change(
    account: string,
    decide: (before: StoredChoice | undefined) => StoredChoice | undefined,
  ): Promise<void> {
    const store = await this.store()
    await store.exclusive(account, async () => {
      const before = await this.get(account)
      const after = decide(before)
      if (after === before) return
      if (before && after && before.mailbox?.address === after.mailbox?.address)
        return store.put(account, { ...after, id: before.id })

      const { mailbox, key } = (await store.get(account)) ?? {}
      if (mailbox && key !== undefined)
        await this.#context.service(FormerAddresses).add(account, { mailbox, key })
      if (before?.mailbox) {
        const kind = after?.mailbox ? 'addressChanged' : 'addressRemoved'
        const work = { to: 'server', letter: { ...before.mailbox, account, kind } } as const
        const name = `${kind} ${before.mailbox.address} ${after?.chosenMs ?? before.id}`
        await this.#context.service(MailQueue).add(name, { work, accounts: [account] })
      }
      await (after ? store.put(account, { ...after, id: randomUUID() }) : store.delete(account))
      if (before?.mailbox) await this.#context.service(NetworkMarks).add(endMark(before))
    })
  }

  /**
   * Stores the addresses that a departed member had, unless the account has a choice here. The
   * choice keeps its id, so its end holds even if a restored backup adopts it again.
   */
  async adopt(
    account: string,
    row: Row | undefined,
    former: readonly FormerAddress[],
  ): Promise<void> {
    const store = await this.store()
    await store.exclusive(account, async () => {
      for (const each of former) await this.#context.service(FormerAddresses).add(account, each)
      if (row !== undefined && (await store.get(account)) === undefined)
        await store.put(account, row)
    })
  }

  store(): Promise<Store<Row>> {
    return this.#context.store('mail-addresses', { patientsOf: BY_ACCOUNT })
  }
}
