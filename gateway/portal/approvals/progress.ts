/**
 * Tells where a request stands, from its petitions on the ledger.
 *
 * A petition is the ledger's row that collects the approvals for a request.
 */
import type { PetitionView } from '../../../client/actions/family/get-family.ts'
import type { ApprovalProgress } from '../../../client/portal/approvals.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { StoredRequest } from './approval-kind.ts'

/** How long a request may wait for its first approval before it expires. */
export const FIRST_APPROVAL_MS = 14 * DAY_MS

const FURTHEST_FIRST = ['completed', 'ready', 'waiting', 'collecting', 'void', 'expired']
const REQUEST_STATES = {
  completed: 'completed',
  ready: 'waiting',
  waiting: 'waiting',
  collecting: 'collecting',
  void: 'stopped',
  expired: 'expired',
} as const

/**
 * Reports a request's state and approvals. Officers and contacts each have their own petition, and
 * the one that is further counts.
 */
export function measureProgress(
  request: StoredRequest,
  petitions: readonly PetitionView[],
  nowMs: number,
): ApprovalProgress {
  const rank = ({ state }: PetitionView): number => FURTHEST_FIRST.indexOf(state)
  // Of two in the same state, the one whose delay ends first counts.
  const [furthest] = petitions.toSorted(
    (a, b) => rank(a) - rank(b) || (a.readyMs ?? 0) - (b.readyMs ?? 0),
  )
  if (furthest === undefined) return { state: stateWithoutPetition(request, nowMs), approvals: [] }
  const { id, state, by, approvals, needed, readyMs } = furthest
  return {
    state: REQUEST_STATES[state],
    petition: toHex(id),
    by,
    approvals: approvals.map(toHex),
    needed,
    ...(readyMs !== null && { readyMs }),
  }
}

function stateWithoutPetition(request: StoredRequest, nowMs: number): ApprovalProgress['state'] {
  // Nodes list only the last few closed petitions, so one that has vanished counts as stopped.
  if (request.hadPetition) return 'stopped'
  if (nowMs >= request.createdMs + FIRST_APPROVAL_MS) return 'expired'
  // Staff must first type the device's code, unless another hospital has sent the request.
  const awaitsCode = request.confirmedBy === undefined && request.sentBy === undefined
  return awaitsCode ? 'code' : 'collecting'
}
