/** Where the members are reached: their proven address records, kept current by `refresh`. */
import { getStateProofs } from '../../client/actions/get-state-proofs.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { http } from '../../client/transports/http.ts'
import type { Transport } from '../../client/transports/transport.ts'
import { addresses, rosterTable } from '../../contracts/membership/tables.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { addressRecord, type AddressRecord } from '../../primitives/calls/membership.ts'
import { array, decode, encode, fixedBytes, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { memberFetch } from './member-fetch.ts'

export interface MemberAddress {
  readonly member: number
  readonly node: string
  readonly portal?: string
  /** For the calls to an announced portal. */
  readonly fetch?: typeof fetch
}

export interface AddressBookOptions {
  readonly chain: Uint8Array
  /** File of the authorities that are trusted for every member. */
  readonly ca?: string | undefined
  /** The member whose node the caller reaches by its own settings. */
  readonly own?: number
  /** What that member announces. It counts at once, whatever the ledger still says. */
  readonly announce?: Omit<MemberAddress, 'member'> | undefined
}

interface Entry {
  readonly address: MemberAddress
  readonly transport: Transport
}

const item = struct({ member: u32, record: addressRecord })
const snapshot = struct({
  chain: fixedBytes(32),
  epoch: u32,
  height: u64,
  items: array(item, { max: 64 }),
})
type Snapshot = Infer<typeof snapshot>
type LedgerPosition = Pick<Snapshot, 'epoch' | 'height'>

const isBefore = (a: LedgerPosition, b: LedgerPosition): boolean =>
  a.epoch === b.epoch ? a.height < b.height : a.epoch < b.epoch

/**
 * Whether a record's addresses are valid origins. The ledger admits a few hosts that are no URL,
 * such as `999.1.1.1`. One would stop the portal.
 */
const isUsable = ({ node, portal }: AddressRecord): boolean =>
  [node, portal ?? node].every((text) => URL.canParse(text) && new URL(text).origin === text)

export class AddressBook {
  /** Addresses from the configuration. They replace these members' records on the ledger. */
  configured: readonly MemberAddress[] = []
  readonly #options: AddressBookOptions
  #snapshot: Snapshot
  /** The addresses, keyed by their encoded records, so that an unchanged one keeps its connections. */
  #entries = new Map<string, Entry>()

  constructor(options: AddressBookOptions) {
    this.#options = options
    this.#snapshot = { chain: options.chain, epoch: 0, height: 0n, items: [] }
    this.#applySnapshot(this.#snapshot)
  }

  list(): MemberAddress[] {
    return [...this.configured, ...this.#announced().map(({ address }) => address)]
  }

  /**
   * Reads the members' records with proofs. Returns whether the records changed. Any node may
   * answer, but none can bring old ones back.
   */
  async refresh(client: Client, options: SignedOptions = {}): Promise<boolean> {
    // The position on the ledger of each proof that `prove` has checked.
    const positions: LedgerPosition[] = []
    const prove = async (keys: Uint8Array[]): Promise<(Uint8Array | undefined)[]> => {
      const values = new Map<string, Uint8Array | undefined>()
      const keep = (
        key: Uint8Array,
        value: Uint8Array | undefined,
        position: LedgerPosition,
      ): void => {
        values.set(toHex(key), value)
        positions.push(position)
      }
      await getStateProofs(client, keys, keep, options)
      return keys.map((key) => values.get(toHex(key)))
    }
    const [roster] = await prove([rosterTable.keyOf()])
    const { members } = decode(rosterTable.value, roster!)
    const rows = await prove(members.map((member) => addresses.keyOf(member)))
    const items = rows.flatMap((row, at) => {
      if (row === undefined) return []
      const { record } = decode(addresses.value, row)
      return record ? [{ member: members[at]!, record }] : []
    })
    // A proof from before the present snapshot could bring an old address back, so nothing changes.
    if (positions.some((position) => isBefore(position, this.#snapshot))) return false
    const { epoch, height } = positions.reduce((a, b) => (isBefore(a, b) ? b : a))
    return this.#applySnapshot({ chain: client.chain.id, epoch, height, items })
  }

  /** Encodes the records, so that `load` has them at the next start even if the own node is down. */
  save(): string {
    return toHex(encode(snapshot, this.#snapshot))
  }

  load(saved: string): void {
    const found = decode(snapshot, fromHex(saved))
    if (equalBytes(found.chain, this.#options.chain)) this.#applySnapshot(found)
  }

  /** The `given` nodes and then the announced ones, which `combine` joins anew after a change. */
  transport(given: readonly Transport[], combine: (all: Transport[]) => Transport): Transport {
    let lastCombined: { readonly from: object; readonly transport: Transport } | undefined
    const current = (): Transport => {
      if (lastCombined?.from === this.#entries) return lastCombined.transport
      const announcedNodes = this.#announced()
        .filter(({ address }) => address.member !== this.#options.own)
        .map(({ transport }) => transport)
        .filter(({ name }) => given.every((each) => each.name !== name))
      lastCombined = { from: this.#entries, transport: combine([...given, ...announcedNodes]) }
      return lastCombined.transport
    }
    return {
      get name() {
        return current().name
      },
      request: (...args) => current().request(...args),
      bytes: (...args) => current().bytes(...args),
      nodes: () => current().nodes(),
      close: () => current().close(),
    }
  }

  /** The entries of the members for which the configuration gives no address. */
  #announced(): Entry[] {
    return [...this.#entries.values()].filter(({ address }) =>
      this.configured.every(({ member }) => member !== address.member),
    )
  }

  /** Switches to a snapshot, and returns whether any usable record changed. */
  #applySnapshot(next: Snapshot): boolean {
    this.#snapshot = next
    const entries = new Map<string, Entry>()
    for (const each of this.#withOwn(next.items).filter(({ record }) => isUsable(record))) {
      const key = toHex(encode(item, each))
      entries.set(key, this.#entries.get(key) ?? this.#createEntry(each.member, each.record))
    }
    const hasSameRecords = [...entries.keys()].join() === [...this.#entries.keys()].join()
    if (hasSameRecords) return false
    this.#entries = entries
    return true
  }

  /** Puts what the own member announces in place of its record on the ledger. */
  #withOwn(items: Snapshot['items']): Snapshot['items'] {
    const { own, announce } = this.#options
    if (own === undefined || announce === undefined) return items
    const authorities = items.find(({ member }) => member === own)?.record.authorities ?? []
    const record = { v: 1, node: announce.node, portal: announce.portal ?? null, authorities }
    const others = items.filter(({ member }) => member !== own)
    return [...others, { member: own, record }].toSorted((a, b) => a.member - b.member)
  }

  #createEntry(member: number, { node, portal, authorities }: AddressRecord): Entry {
    const { chain, ca } = this.#options
    const fetchFor = (kind: 'node' | 'portal', origin: string): typeof fetch =>
      memberFetch({ kind, origin, chain: toHex(chain), member, authorities }, ca)
    return {
      address: {
        member,
        node,
        ...(portal !== null && { portal, fetch: fetchFor('portal', portal) }),
      },
      transport: http(node, { fetch: fetchFor('node', node) }),
    }
  }
}
