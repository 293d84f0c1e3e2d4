/** Keeps the member's address record on the ledger equal to its configuration. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { addresses, rosterTable } from '../../contracts/membership/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { onReload } from '../../host/reload.ts'
import { repeat } from '../../host/repeat.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { membershipCalls, type AddressRecord } from '../../primitives/calls/membership.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'
import { recordOf } from '../../custodian-api/config/announce-config.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 30_000, retryMs: 2_000 }
/** Without `announce`, there is at most an old record to withdraw. */
const IDLE_SCHEDULE = { firstMs: 60_000, intervalMs: 600_000, retryMs: 600_000 }

const bytesOf = (record: AddressRecord | null = null): Uint8Array =>
  encode(membershipCalls.announce, { record })

export class Announcer {
  readonly #member: number
  readonly #client: Client
  readonly #logger: Logger
  readonly #stop = new AbortController()
  #record: AddressRecord | null = null
  /** What this process last read from the ledger or wrote to it. */
  #seen: Uint8Array | undefined
  #running: Promise<void> | undefined

  /** Throws `TLS_INVALID`. */
  constructor(
    { member, announce }: Pick<CustodianConfig, 'member' | 'announce'>,
    { client, logger }: { readonly client: Client; readonly logger: Logger },
  ) {
    this.#member = member
    this.#client = client
    this.#logger = logger
    if (announce === undefined) return
    this.#record = recordOf(announce)
    onReload('announce', () => {
      this.#record = recordOf(announce)
      return { authorities: this.#record.authorities.length }
    })
  }

  start(): void {
    this.#running ??= repeat(
      this.#record === null ? IDLE_SCHEDULE : SCHEDULE,
      { signal: this.#stop.signal, logger: this.#logger, failure: 'addresses not announced yet' },
      () => this.pass(),
    )
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async pass(): Promise<void> {
    const client = this.#client
    const member = this.#member
    const record = this.#record
    const { signal } = this.#stop
    const { committed } = await client.call('chain_head', {}, { signal })
    // Nothing can be proven before the first block, and an idle network makes none.
    if (committed.height === 0) return record === null ? undefined : this.#announce(record)
    const state = remoteState(client, 'final', { signal })
    const held = await state.read((reader) => reader.get(addresses, member))
    const before = this.#seen
    const found = bytesOf(held?.record)
    this.#seen = found
    if (equalBytes(found, bytesOf(record))) return
    if (before !== undefined && !equalBytes(before, found)) {
      const { node, portal } = held?.record ?? {}
      this.#logger.error({ node, portal }, 'the address record was changed by someone else')
    }
    // A call that cannot succeed yet would add a block with every attempt.
    const obstacle = await state.read((reader) => {
      if (protocolAt(reader, BigInt(committed.height + 1)) < 3)
        return 'the network does not run protocol 3'
      return reader.get(rosterTable)?.members.includes(member) ? undefined : 'not a member yet'
    })
    if (obstacle !== undefined)
      throw new SteleError({ code: 'CUSTODIAN_NOT_ANNOUNCED', message: obstacle, retryable: true })
    await this.#announce(record)
  }

  async #announce(record: AddressRecord | null): Promise<void> {
    const call = { contract: 'membership', call: 'announce', args: { record } } as const
    await sendAndWait(this.#client, call, { signal: this.#stop.signal })
    this.#seen = bytesOf(record)
    this.#logger.info({ node: record?.node, portal: record?.portal }, 'addresses announced')
  }
}
