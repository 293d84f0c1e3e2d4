/** Checks and records who holds the shares of a pack's keys. */
import { bytesToText } from '../../primitives/bytes.ts'
import {
  chartsCalls,
  chartsEvents,
  shareReceiptBytes,
} from '../../primitives/calls/charts/charts.ts'
import type { Dealing, SignedDealing } from '../../primitives/calls/charts/charts.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { validTargets } from '../membership/plan.ts'
import { nodes } from '../membership/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { isCustodianOf } from './read.ts'
import { dealings, packs } from './tables.ts'

export const isAscending = ({ holders }: SignedDealing): boolean =>
  holders.every(({ node }, i) => i === 0 || node > holders[i - 1]!.node)

/** The holders' signatures. Those of unknown nodes are left out; the check refuses them. */
export function dealingProofs(
  reader: Reader,
  chain: Uint8Array,
  pack: Uint8Array,
  dealing: SignedDealing,
): SignatureItem[] {
  if (!isAscending(dealing)) return []
  return dealing.holders.flatMap(({ node, root, signature }) => {
    const publicKey = reader.get(nodes, node)?.attestationKey
    if (publicKey === undefined) return []
    return [{ publicKey, message: shareReceiptBytes(chain, pack, dealing, root), signature }]
  })
}

/** Whether the threshold fits the present or planned voters, and that many have stored their shares. */
export function isDealingValid(
  context: CheckContext,
  pack: Uint8Array,
  dealing: SignedDealing,
): boolean {
  const target = validTargets(context).find(({ threshold }) => threshold === dealing.threshold)
  return (
    isAscending(dealing) &&
    target !== undefined &&
    dealing.holders.length >= dealing.threshold &&
    dealing.holders.every(({ node }) => target.voters.includes(node)) &&
    dealingProofs(context, context.block.chainId, pack, dealing).every((item) =>
      context.verified(item),
    )
  )
}

export function withoutSignatures({ number, threshold, holders }: SignedDealing): Dealing {
  return { number, threshold, holders: holders.map(({ node, root }) => ({ node, root })) }
}

/** Replaces the dealings of packs, after a change of members or the loss of a node's shares. */
export const deal = call({
  args: chartsCalls.deal,
  proofs: (reader, { chainId }, args) =>
    args.dealings.flatMap(({ pack, dealing }) => dealingProofs(reader, chainId, pack, dealing)),
  check(context, args) {
    if (new Set(args.dealings.map(({ pack }) => bytesToText(pack))).size < args.dealings.length) {
      return refuse('DEALING_INVALID')
    }
    for (const { pack, dealing } of args.dealings) {
      const subject = context.get(packs, pack)?.subject
      if (subject === undefined || !isCustodianOf(context, subject, context.caller)) {
        return refuse('NOT_CUSTODIAN')
      }
      const isNext = dealing.number === context.get(dealings, pack)!.current.number + 1
      if (!isNext || !isDealingValid(context, pack, dealing)) return refuse('DEALING_INVALID')
    }
    return pass(undefined)
  },
  apply(context, args) {
    for (const { pack, dealing } of args.dealings) {
      context.put(dealings, [pack], {
        current: withoutSignatures(dealing),
        previous: context.get(dealings, pack)!.current,
        timeMs: context.block.timeMs,
      })
      context.emit('dealt', chartsEvents.dealt, { pack, number: dealing.number })
    }
  },
})
