/**
 * Records that a custodian has given up on the keys or the ciphertext of a pack.
 *
 * The operator key is enough, because the row only explains a failure. No decision, release or
 * clean-up reads it, so a pack that still opens is served as before. A claim of lost keys also joins
 * the member's list of dealings. A custodian that has the keys then deals again, which voids it.
 */
import { chartsCalls, chartsEvents, dealingHash } from '../../primitives/calls/charts/charts.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { array, fixedBytes, optional, struct, u32 } from '../../primitives/codec.ts'
import { call, pass } from '../runtime/contract.ts'
import { idPart, u32Part, type Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { isCustodianOf } from './read.ts'
import { dealings, packs, redealCounts, redeals, table } from './tables.ts'

const lossRow = struct({ dealing: optional(u32), slots: array(u32, { max: PACK_LIMITS.slots }) })

/** pack → the number of the dealing whose keys are lost, and the slots whose ciphertext is. */
export const losses = table('losses', 56, [idPart], lossRow)
/** subject → how many of its packs have a row in `losses`. */
export const lossCounts = table('lossCounts', 57, [idPart], u32)
/** (subject, position from 0) → pack. */
export const lossLists = table('lossLists', 58, [idPart, u32Part], fixedBytes(32))

export function areKeysLost(reader: Reader, pack: Uint8Array): boolean {
  const row = reader.get(losses, pack)
  return row !== undefined && row.dealing === reader.get(dealings, pack)?.current.number
}

/** Returns a test of whether the loss of the entry in a slot of this pack was accepted. */
export function lossTest(reader: Reader, pack: Uint8Array): (slot: number) => boolean {
  const isWholePack = areKeysLost(reader, pack)
  const slots = new Set(reader.get(losses, pack)?.slots)
  return (slot) => isWholePack || slots.has(slot)
}

/** Replaces what was accepted of the pack before. With no dealing and no slots, it takes that back. */
export const acceptLoss = call({
  args: chartsCalls.acceptLoss,
  check(context, { pack, dealing, slots }) {
    const subject = context.get(packs, pack)?.subject
    if (subject === undefined || !isCustodianOf(context, subject, context.caller))
      return refuse('NOT_CUSTODIAN')
    const current = context.get(dealings, pack)?.current
    if (current === undefined || (dealing !== null && dealing !== current.number))
      return refuse('DEALING_INVALID')
    if (slots.some((slot) => slot >= PACK_LIMITS.slots)) return refuse('PACK_INVALID')
    if (new Set(slots).size < slots.length) return refuse('DUPLICATE_ID')
    return pass({ subject, current })
  },
  apply(context, { pack, dealing, slots }, { subject, current }) {
    const { member } = context.caller
    if (context.get(losses, pack) === undefined) {
      const count = context.get(lossCounts, subject) ?? 0
      context.put(lossLists, [subject, count], pack)
      context.put(lossCounts, [subject], count + 1)
    }
    context.put(losses, [pack], { dealing, slots })
    if (dealing !== null) {
      const count = context.get(redealCounts, member) ?? 0
      context.put(redeals, [member, count], [{ pack, dealing: dealingHash(current) }])
      context.put(redealCounts, [member], count + 1)
    }
    context.emit('lossAccepted', chartsEvents.lossAccepted, { member, pack })
  },
})
