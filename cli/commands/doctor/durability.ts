/** Says whether new writes survive the loss of an institution's machine. */
import { HANDOFF_PROTOCOL } from '../../../primitives/protocol.ts'
import type { RpcClusterStatus } from '../../../primitives/rpc-types.ts'
import {
  MEMBERS_FOR_A_SPARE,
  SMALL_NETWORK_ADVICE,
  SMALL_NETWORK_RISK,
} from '../../support/small-network.ts'
import type { Answer } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'

export function checkDurability(answer: Answer<RpcClusterStatus>): Finding[] {
  if ('reason' in answer) return []
  const { protocol = 1, quorum } = answer.value
  const found = findingsOf('durability')
  if (quorum.voters < MEMBERS_FOR_A_SPARE)
    return [found.warn(SMALL_NETWORK_RISK, SMALL_NETWORK_ADVICE)]
  if (protocol >= HANDOFF_PROTOCOL)
    return [found.ok("new writes survive the loss of any one institution's machine")]
  const text = `until protocol ${HANDOFF_PROTOCOL}, records that are written while another node is away or slow can be lost with this machine`
  return [found.warn(text, 'This ends when the members have run `stele member upgrade`.')]
}
