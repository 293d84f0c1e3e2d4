/** The state of the `credentials` contract. */
import { issuerRow, openingRow, requestRow } from '../../primitives/calls/credentials.ts'
import { u32 } from '../../primitives/codec.ts'
import { accountId } from '../../primitives/ids.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'

const contract = 'credentials'

/** member → its public keys. */
export const issuers = defineTable({
  contract,
  name: 'issuers',
  number: 1,
  key: [u32Part],
  value: issuerRow,
})

/** anonymous account → what was presented for it. */
export const requests = defineTable({
  contract,
  name: 'requests',
  number: 2,
  key: [idPart],
  value: requestRow,
})

/** `pseudonymId` → how many requests it has made. */
export const pseudonyms = defineTable({
  contract,
  name: 'pseudonyms',
  number: 3,
  key: [idPart],
  value: u32,
})

/** anonymous account → the votes to open it, and the members' parts. */
export const openings = defineTable({
  contract,
  name: 'openings',
  number: 4,
  key: [idPart],
  value: openingRow,
})

export const openingCount = defineTable({
  contract,
  name: 'openingCount',
  number: 5,
  key: [],
  value: u32,
})

/** number from 1 → an account that a member has voted to open. */
export const openingList = defineTable({
  contract,
  name: 'openingList',
  number: 6,
  key: [u32Part],
  value: accountId,
})
