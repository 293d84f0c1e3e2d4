// What the cases of the contract calls share. table-calls.ts describes a case.
import { openedEvent } from '../../../primitives/calls/charts/chart-requests.ts'
import { decode } from '../../../primitives/codec.ts'
import { bytes32, decisionOf } from '../../helpers/contract-world.ts'

export const orElse = (...codes) => ({ orElse: codes })
export const hash = bytes32('anything')
/** A caller without a governance key tries its own key. */
export const keyOf = (caller) => caller.governanceKey ?? caller.signer
export const DECISION = { permits: (receipt) => decisionOf(receipt).decision === 'permit' }
export const OPENED = {
  permits: ({ events }) => decode(openedEvent, events[1].data).packs.length > 0,
}
export const permitIn = (schema, field) => ({
  permits: ({ events }) => decode(schema, events[0].data)[field] === 'permit',
})

/** The arguments with which a helper of the world would make its call. It is undone. */
export function argsOf(world, act) {
  let found
  world.call = (...how) => {
    found = how[3]
    return Object.getPrototypeOf(world).call.apply(world, how)
  }
  world.fork(act)
  delete world.call
  return found
}
