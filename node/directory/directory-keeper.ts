/** Decides which staff directories a node keeps: each member's newest one that fits the ledger. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { Account } from '../../primitives/calls/identity.ts'
import { SteleError } from '../../primitives/error.ts'
import { isStaffOf, supersedes } from '../../primitives/staff-directory/staff-directory.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { slotOf, type SignedDocument } from './directory-formats.ts'
import type { DirectoryStore } from './directory-store.ts'

export interface DirectoryLedger {
  readonly chain: Uint8Array
  operatorKey(member: number): Uint8Array | undefined
  account(id: Uint8Array): Pick<Account, 'kind' | 'member'> | undefined
}

export interface DirectoryHead {
  /** The document's slot. Peers of release 0.2.0 know it by this name. */
  readonly member: number
  readonly key: Uint8Array
  readonly sequence: number
}

export class DirectoryKeeper {
  readonly #store: DirectoryStore
  readonly #ledger: DirectoryLedger
  readonly #locks = new KeyedLock()

  constructor(store: DirectoryStore, ledger: DirectoryLedger) {
    this.#store = store
    this.#ledger = ledger
  }

  heads(): DirectoryHead[] {
    return this.#store.all().map(({ key, directory }) => ({
      member: slotOf(this.#store.format, directory),
      key,
      sequence: directory.sequence,
    }))
  }

  wants(head: DirectoryHead): boolean {
    const key = this.#ledger.operatorKey(Math.floor(head.member / this.#store.format.perMember))
    return key !== undefined && supersedes(head, this.#store.get(head.member), key)
  }

  /** Stores a directory, or throws DIRECTORY_*. Taking the same bytes again is no error. */
  async take(bytes: Uint8Array): Promise<SignedDocument> {
    const signed = this.#store.format.open(this.#ledger.chain, bytes)
    const { member, sequence, staff, former = [] } = signed.directory
    const operatorKey = this.#ledger.operatorKey(member)
    if (operatorKey === undefined || !equalBytes(operatorKey, signed.key)) {
      throw new SteleError({
        code: 'DIRECTORY_INVALID',
        message: "the staff directory is not signed with the member's operator key",
        details: { member },
      })
    }
    const foreign = [...staff, ...former].find(
      ({ account }) => !isStaffOf(member, this.#ledger.account(account)),
    )
    if (foreign !== undefined) {
      throw new SteleError({
        code: 'DIRECTORY_NOT_STAFF',
        message: 'the account is not a staff account that this institution enrolled',
        details: { account: toHex(foreign.account) },
      })
    }
    const slot = slotOf(this.#store.format, signed.directory)
    await this.#locks.run(String(slot), async () => {
      const held = this.#store.get(slot)
      if (held !== undefined && equalBytes(held.bytes, bytes)) return
      if (this.wants({ member: slot, key: signed.key, sequence }))
        return this.#store.put({ ...signed, bytes })
      throw new SteleError({
        code: 'DIRECTORY_STALE',
        message: 'the node holds another staff directory with this sequence number or a higher one',
        details: { sequence, held: held?.directory.sequence },
      })
    })
    return signed
  }
}
