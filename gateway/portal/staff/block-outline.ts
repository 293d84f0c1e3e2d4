/**
 * Tells administrators what kinds of transactions a block holds. Nodes give a block's body only to
 * members, so the gateway reads it, and passes on no id, account or argument.
 */
import { Type } from 'typebox'
import { getBlock } from '../../../client/actions/get-head.ts'
import type { TransactionOutline } from '../../../client/portal/block-outline.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { decode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { decodeTransaction } from '../../../primitives/transaction.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { notFound } from '../../core/refusal.ts'
import { CLOSED } from '../../core/schemas.ts'
import { requireRole } from '../../core/signatures.ts'

const oneBlock = Type.Object({ height: Type.Integer({ minimum: 1 }) }, CLOSED)

export function serveBlockOutline(api: PortalApi, context: GatewayContext): void {
  api.signed('blockOutline', oneBlock, async ({ height }, signer) => {
    requireRole(signer, ['administrator'])
    return outlineBlock(context, height)
  })
}

export async function outlineBlock(
  { institution: { client }, signal }: GatewayContext,
  height: number,
): Promise<TransactionOutline[]> {
  const block = getBlock(client, { height }, { bodies: true, signal })
  const { transactions, receipts } = await block.catch((error: unknown) => {
    throw errorCode(error) === 'RPC_NOT_FOUND' ? notFound('no node has this block') : error
  })
  return transactions!.map((bytes, position) => {
    const { contract } = decodeTransaction(fromHex(bytes), client.chain.id).body
    const { code, events } = decode(receiptSchema, fromHex(receipts![position]!))
    const names = events.map((event) => ({ contract: event.contract, name: event.name }))
    return { contract, code, events: names }
  })
}
