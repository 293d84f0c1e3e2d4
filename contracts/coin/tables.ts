/** The state of the `coin` contract. */
import {
  balanceRow,
  escrowRow,
  movementRow,
  pageRow,
  rewardRow,
  supplyRow,
} from '../../primitives/calls/coin.ts'
import { u32, u64 } from '../../primitives/codec.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'

const contract = 'coin'
const byId = { contract, key: [idPart] } as const
const byIdAndNumber = { contract, key: [idPart, u32Part] } as const

export const balances = defineTable({ ...byId, name: 'balances', number: 1, value: balanceRow })
/** (account, page) → movements. Pages have no gaps, so a reader can prove that it has all. */
export const pages = defineTable({ ...byIdAndNumber, name: 'pages', number: 2, value: pageRow })
export const movements = defineTable({ ...byId, name: 'movements', number: 3, value: movementRow })
export const escrows = defineTable({ ...byId, name: 'escrows', number: 4, value: escrowRow })
export const supply = defineTable({
  contract,
  name: 'supply',
  number: 5,
  key: [],
  value: supplyRow,
})
/** (account, month) → the member that confirmed the fee. */
export const fees = defineTable({ ...byIdAndNumber, name: 'fees', number: 6, value: u32 })
/** (confirmer's account, month) → the coins that it minted. Version 1 counts only purchases. */
export const sold = defineTable({ ...byIdAndNumber, name: 'sold', number: 7, value: u64 })
/** (account, year) → the coins that the pool paid for it. */
export const drawn = defineTable({ ...byIdAndNumber, name: 'drawn', number: 8, value: u64 })
/** request for a release → its reward. */
export const rewards = defineTable({ ...byId, name: 'rewards', number: 9, value: rewardRow })
