/** Remembers when someone other than its owner last gave an account its keys. */
import { u64 } from '../../primitives/codec.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import { defineTable, idPart } from '../runtime/table.ts'

/** account → the block time of its claim, or of its last recovery or handover. */
export const keyHandovers = defineTable({
  contract: 'identity',
  name: 'keyHandovers',
  number: 20,
  key: [idPart],
  value: u64,
})

export function noteKeyHandover(context: ApplyContext, account: Uint8Array): void {
  if (context.block.protocol < AUTHORITY_PROTOCOL) return
  context.put(keyHandovers, [account], context.block.timeMs)
}
