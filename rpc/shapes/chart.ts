/** Results of the `chart` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import {
  asOf,
  hash,
  hexBytes,
  memberNumber,
  nodeNumber,
  nullable,
  oneOf,
  record,
  slug,
  transactionId,
} from '../schema.ts'
import { mergedAccounts } from './merge.ts'

/** No pattern: checking megabytes of hex against one would cost more than serving them. */
const encoded = (description: string) => Type.String({ description: `${description}, as hex` })
const signature = hexBytes(64, "signature by the node's attestation key")

const refusals = Type.Array(record({ node: nodeNumber, code: slug }), {
  description: 'the nodes that refused, each with its reason or `UNREACHABLE`',
})

export const chartChanges = record({
  head: nullable(encoded('the encoded head of the chart; null if nothing is stored')),
  rows: Type.Array(encoded('one encoded row of the log')),
  originals: Type.Integer({ minimum: 0, description: 'how many format 1 records the subject has' }),
  ...mergedAccounts.properties,
  home: Type.Optional(hash('the claimed account among `merged` that takes the new records')),
  lost: Type.Optional(
    Type.Array(Type.Integer({ minimum: 0 }), {
      description:
        'the entries whose loss was accepted, each as 512 × its position in the log + its slot',
    }),
  ),
  asOf,
})
export type ChartChanges = Static<typeof chartChanges>

export const chartOriginals = record({
  items: Type.Array(
    record({
      record: hash('record id'),
      state: oneOf(['live', 'withdrawn', 'erased']),
      current: Type.Integer({ minimum: 1, description: 'the current version in format 1' }),
      versions: Type.Array(
        record({
          registrar: hash('account id'),
          source: hexBytes(16, 'opaque tag'),
          confidentiality: oneOf(['U', 'L', 'M', 'N', 'R', 'V']),
          commitments: Type.Array(hash('commitment to a section')),
        }),
        { description: 'from version 1' },
      ),
    }),
  ),
})
export type ChartOriginals = Static<typeof chartOriginals>

export const shareHolders = record({
  voters: Type.Integer({ minimum: 1, description: 'how many voters there are' }),
  plan: Type.Optional(hash('the proposal of the planned change for which shares should be dealt')),
  items: Type.Array(record({ node: nodeNumber, key: hash('X25519 sealing key'), signature })),
  refusals,
})
export type ShareHolders = Static<typeof shareHolders>

export const shareReceipts = record({
  receipts: Type.Array(record({ node: nodeNumber, signature })),
  refusals,
})
export type ShareReceipts = Static<typeof shareReceipts>

export const sealedShares = record({
  dealings: Type.Array(encoded('the encoded dealing of one pack of the decision')),
  answers: Type.Array(encoded("one holder's encoded answer, with its sealed shares")),
  refusals,
})
export type SealedShares = Static<typeof sealedShares>

export const servedPacks = record({
  packs: Type.Array(
    Type.String({
      description:
        'the permitted ciphertext of one pack, with its proof, in the requested encoding',
    }),
  ),
})
export type ServedPacks = Static<typeof servedPacks>

export const erasureCount = record({
  count: Type.Integer({ minimum: 0, description: 'how many erasures the ledger lists' }),
  last: nullable(transactionId),
  asOf,
})
export type ErasureCount = Static<typeof erasureCount>

export const erasureReceipts = record({
  receipts: Type.Array(record({ node: nodeNumber, signature })),
  refusals,
  custodians: Type.Array(memberNumber, {
    description: 'the current members whose custodians were given keys of what is erased',
  }),
})
export type ErasureReceipts = Static<typeof erasureReceipts>
