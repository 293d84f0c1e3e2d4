/** Results of the `family` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { accountId, asOf, record, transactionId } from '../schema.ts'

export const petitionList = record({
  items: Type.Array(transactionId, { description: 'petitions, newest first' }),
  asOf,
})
export type PetitionList = Static<typeof petitionList>

export const wardList = record({
  items: Type.Array(accountId, { description: 'patient accounts, newest first' }),
  asOf,
})
export type WardList = Static<typeof wardList>
