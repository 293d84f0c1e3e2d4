/** Says what a succession that the ledger lists as open is waiting for. */
import type { RpcOpenSuccession, RpcWaitingSuccession } from '../rpc-types.ts'

export function describeOpenSuccession({
  departed,
  successor,
  key,
}: RpcOpenSuccession): RpcWaitingSuccession {
  const named = { departed, successor, delayEnds: null }
  if (successor === null) return { ...named, waitsFor: 'successor' }
  return { ...named, waitsFor: key === null ? 'key' : 'custodian' }
}
