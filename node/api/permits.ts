import { decisionEvent } from '../../primitives/calls/access.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import type { Caller } from '../../rpc/ports.ts'
import { readPage } from '../../state/db/indexes.ts'
import type { NodeView } from './node-view.ts'

type PermitsNode = NodeView<'clock' | 'world'>

/** Requests of the last five minutes that one reader can have made and still be served. */
const PERMITS_LOOKED_AT = 500

/** Whether the caller holds a permit that is not over and that `fits`. Its newest requests are looked at only. */
export async function holdsPermit({ parts: { world, clock } }: PermitsNode, caller: Caller, fits: (permit: DecisionEvent) => boolean): Promise<boolean> {
  const { rows } = await readPage(world.rows(), { space: 'auditByRequester', owner: fromHex(caller.account), order: 'newest', atHeight: Number.MAX_SAFE_INTEGER - 1, limit: PERMITS_LOOKED_AT })
  return rows.some(({ value }) => {
    const decision = decode(decisionEvent, value)
    return decision.decision === 'permit' && Number(decision.until) > clock.nowMs() && fits(decision)
  })
}
