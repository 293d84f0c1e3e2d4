/** What a decision needs when a node or a custodian makes it outside a block. */
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { readParameters } from '../membership/members.ts'
import { protocolAt } from '../membership/protocol.ts'
import type { Reader } from '../runtime/table.ts'
import type { sourcesOf } from '../runtime/contract.ts'

/**
 * A protocol counts from its vote on. Its rules for reading are only stricter, so using them before
 * its first block opens nothing.
 */
export function sourcesAt(
  reader: Reader,
  timeMs: bigint,
): Omit<ReturnType<typeof sourcesOf>, 'charge'> & { readonly isOutsideBlock: true } {
  return {
    reader,
    timeMs,
    parameters: readParameters(reader),
    protocol: protocolAt(reader, NO_END),
    isOutsideBlock: true,
  }
}
