/** Results of the methods for group commit. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { hexBytes, nodeNumber, nullable, record } from '../schema.ts'
import { shareHolders, shareReceipts } from './chart.ts'
import { txStatus } from './transaction.ts'

export const stagedPack = record({
  shares: shareReceipts,
  copies: Type.Array(record({ node: nodeNumber, signature: hexBytes(64, 'storage receipt') }), {
    description: 'all the receipts that the ledger requires for the blob, or none',
  }),
})

export const stagedPacks = record({
  voters: Type.Array(nodeNumber, { description: 'the current voters' }),
  plan: shareHolders.properties.plan,
  items: Type.Array(stagedPack, { description: 'one for each pack' }),
})
export type StagedPacks = Static<typeof stagedPacks>

export const stagedRound = record({
  member: Type.Integer({
    minimum: 1,
    description: 'the member that the receipts name as the sender',
  }),
  voters: stagedPacks.properties.voters,
  plan: shareHolders.properties.plan,
  receipts: Type.Array(
    record({
      node: nodeNumber,
      keepsBlobs: Type.Boolean({ description: 'the receipt also covers the ciphertext' }),
      signature: hexBytes(64, 'receipt for all items'),
    }),
    { description: 'none if too few members have stored the ciphertext' },
  ),
  refused: Type.Array(Type.Integer({ minimum: 0 }), {
    description: 'the positions of the items that this node refuses',
  }),
})
export type StagedRound = Static<typeof stagedRound>

export const keptBox = record({
  keepers: Type.Array(nodeNumber, { description: 'the holders that have the box on disk' }),
  refusals: shareReceipts.properties.refusals,
})
export type KeptBox = Static<typeof keptBox>

export const keptBoxes = record({ items: Type.Array(keptBox, { description: 'one for each box' }) })
export type KeptBoxes = Static<typeof keptBoxes>

export const groupStatus = record({
  items: Type.Array(nullable(txStatus), {
    description: 'one for each transaction; null if the node refused it',
  }),
  round: Type.Optional(
    record({
      height: Type.Integer({ minimum: 1 }),
      results: hexBytes(64, 'the masked results, if the only transaction is a committed round'),
    }),
  ),
})
export type GroupStatus = Static<typeof groupStatus>
