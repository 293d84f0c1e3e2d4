/** Keeps the member's address record on the ledger equal to its configuration. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { addresses, rosterTable } from '../../contracts/membership/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { onReload } from '../../host/reload.ts'
import type { Task } from '../../host/tasks.ts'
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

const encodeRecord = (record: AddressRecord | null = null): Uint8Array =>
  encode(membershipCalls.announce, { record })

/** Returns the task that announces the addresses whenever the ledger's differ. Throws `TLS_INVALID`. */
export function announceTask(
  { member, announce }: Pick<CustodianConfig, 'member' | 'announce'>,
  { client, logger, signal }: { client: Client; logger: Logger; signal: AbortSignal },
): Task {
  let configured = announce === undefined ? null : recordOf(announce)
  /** What this process last read from the ledger or wrote to it. */
  let seen: Uint8Array | undefined
  if (announce !== undefined) {
    onReload('announce', () => {
      configured = recordOf(announce)
      return { authorities: configured.authorities.length }
    })
  }

  async function pass(): Promise<void> {
    const record = configured
    const { committed } = await client.call('chain_head', {}, { signal })
    // Nothing can be proven before the first block, and an idle network makes none.
    if (committed.height === 0) return record === null ? undefined : send(record)
    const state = remoteState(client, 'final', { signal })
    const held = await state.read((reader) => reader.get(addresses, member))
    const before = seen
    const found = encodeRecord(held?.record)
    seen = found
    if (equalBytes(found, encodeRecord(record))) return
    if (before !== undefined && !equalBytes(before, found)) {
      const { node, portal } = held?.record ?? {}
      logger.error({ node, portal }, 'the address record was changed by someone else')
    }
    // A call that cannot succeed yet would add a block with every attempt.
    const obstacle = await state.read((reader) => {
      if (protocolAt(reader, BigInt(committed.height + 1)) < 3)
        return 'the network does not run protocol 3'
      return reader.get(rosterTable)?.members.includes(member) ? undefined : 'not a member yet'
    })
    if (obstacle !== undefined)
      throw new SteleError({ code: 'CUSTODIAN_NOT_ANNOUNCED', message: obstacle, retryable: true })
    await send(record)
  }

  async function send(record: AddressRecord | null): Promise<void> {
    const call = { contract: 'membership', call: 'announce', args: { record } } as const
    await sendAndWait(client, call, { signal })
    seen = encodeRecord(record)
    logger.info({ node: record?.node, portal: record?.portal }, 'addresses announced')
  }

  const schedule = configured === null ? IDLE_SCHEDULE : SCHEDULE
  return { schedule, failure: 'addresses not announced yet', pass }
}
