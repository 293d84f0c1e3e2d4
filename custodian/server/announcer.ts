/**
 * Publishes the addresses of the member's node and portal on the ledger, and keeps that record
 * equal to the configuration's `announce`. A record of null means that no address is published.
 */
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
import { recordOf as buildAddressRecord } from '../../custodian-api/config/announce-config.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 30_000, retryMs: 2_000 }
/** Without `announce`, the task runs rarely, because it has at most an old record to withdraw. */
const IDLE_SCHEDULE = { firstMs: 60_000, intervalMs: 600_000, retryMs: 600_000 }

const encodeRecord = (record: AddressRecord | null = null): Uint8Array =>
  encode(membershipCalls.announce, { record })

/** Returns the task that announces the addresses whenever the ledger's differ. Throws `TLS_INVALID`. */
export function announceTask(
  { member, announce }: Pick<CustodianConfig, 'member' | 'announce'>,
  { client, logger, signal }: { client: Client; logger: Logger; signal: AbortSignal },
): Task {
  let configuredRecord = announce === undefined ? null : buildAddressRecord(announce)
  /** The encoded record that this process last read or wrote. Undefined until it has done so. */
  let lastSeenBytes: Uint8Array | undefined
  if (announce !== undefined) {
    onReload('announce', () => {
      configuredRecord = buildAddressRecord(announce)
      return { authorities: configuredRecord.authorities.length }
    })
  }

  /** Sends the configured record, unless the ledger has it. Throws `CUSTODIAN_NOT_ANNOUNCED`. */
  async function pass(): Promise<void> {
    const record = configuredRecord
    const { committed } = await client.call('chain_head', {}, { signal })
    // Before the first block the ledger cannot be read with proofs, and an idle network makes no
    // block. So a configured record is sent without a comparison.
    if (committed.height === 0) return record === null ? undefined : send(record)
    const state = remoteState(client, 'final', { signal })
    const ledgerRow = await state.read((reader) => reader.get(addresses, member))
    const previousBytes = lastSeenBytes
    const ledgerBytes = encodeRecord(ledgerRow?.record)
    lastSeenBytes = ledgerBytes
    if (equalBytes(ledgerBytes, encodeRecord(record))) return
    // If the ledger's record differs from the one last seen, this process did not write it.
    if (previousBytes !== undefined && !equalBytes(previousBytes, ledgerBytes)) {
      const { node, portal } = ledgerRow?.record ?? {}
      logger.error({ node, portal }, 'the address record was changed by someone else')
    }
    // The record is sent only if the ledger would accept it, because every refused attempt would
    // add a block. `obstacle` is the reason why it would not, or undefined.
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
    lastSeenBytes = encodeRecord(record)
    logger.info({ node: record?.node, portal: record?.portal }, 'addresses announced')
  }

  const schedule = configuredRecord === null ? IDLE_SCHEDULE : SCHEDULE
  return { schedule, failure: 'addresses not announced yet', pass }
}
