/** Puts on the ledger the choice to read in outages that `stele setup` had the governance key sign. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { resultOf } from '../../client/failed-call.ts'
import { outageSwitches } from '../../contracts/emergency/tables.ts'
import { takesPart } from '../../contracts/membership/members.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Task } from '../../host/tasks.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { OUTAGES_PROTOCOL } from '../../primitives/protocol.ts'
import type { Logger } from '../../primitives/ports.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 30_000, retryMs: 2_000 } as const
const FIRST = { revision: 1, on: true } as const

/** The signature is good only while the ledger has no switch, so it never undoes a later choice. */
export function firstSwitchTasks(
  { member, outageReads }: Pick<CustodianConfig, 'member' | 'outageReads'>,
  { client, logger, signal }: { client: Client; logger: Logger; signal: AbortSignal },
): Task[] {
  if (outageReads === undefined) return []
  const args = { change: FIRST, signature: fromHex(outageReads) }
  let isDone = false

  /** Every refused attempt would add a block, so the call is sent only if the ledger would take it. */
  async function isWanted(): Promise<boolean> {
    const { committed } = await client.call('chain_head', {}, { signal })
    // Before the first block, the ledger cannot be read with proofs.
    if (committed.height === 0) return true
    const found = await remoteState(client, 'final', { signal }).read((reader) => ({
      hasSwitch: reader.get(outageSwitches, member) !== undefined,
      isMember: takesPart(reader, member),
      protocol: protocolAt(reader, BigInt(committed.height + 1)),
    }))
    isDone = found.hasSwitch
    return !found.hasSwitch && found.isMember && found.protocol >= OUTAGES_PROTOCOL
  }

  async function pass(): Promise<void> {
    if (!(await isWanted())) return
    try {
      const call = { contract: 'emergency', call: 'switchOutageReads', args } as const
      await sendAndWait(client, call, { signal })
      logger.info({}, 'reading in outages is turned on')
    } catch (error) {
      const result = resultOf(error)
      // The network runs an earlier protocol, or the switch has been set meanwhile.
      if (result === 'CALL_UNKNOWN' || result === 'OUTAGE_SWITCH_CHANGED') return
      if (result !== 'OUTAGE_SWITCH_UNSIGNED') throw error
      logger.error({}, '`outageReads` is not signed by the governance key; run `stele outage on`')
    }
    isDone = true
  }

  const failure = 'reading in outages is not turned on yet'
  return [{ schedule: SCHEDULE, failure, level: 'warn', pass, isDone: () => isDone }]
}
