/** The `coin` contract: a unit of account for fees, payments, a shared pool and study rewards. */
import { POOL } from '../../primitives/calls/coin.ts'
import { defineContract, type Caller } from '../runtime/contract.ts'
import { COIN_CODES, COIN_FAULTS } from './codes.ts'
import { confirmFee, confirmPurchase, open } from './minting.ts'
import { isSame, type Move } from './movements.ts'
import { burn, hold, refund, release, transfer } from './payments.ts'
import { payFromPool } from './pool.ts'
import { offerReward, settleReward } from './rewards.ts'
import { balances, escrows, movements, supply } from './tables.ts'

const isParty = (row: Pick<Move, 'from' | 'to'> | undefined, { account }: Caller): boolean =>
  row !== undefined && (isSame(row.from, account) || isSame(row.to, account))

export const coin = defineContract({
  name: 'coin',
  version: 1,
  codes: { ...COIN_FAULTS, ...COIN_CODES },
  calls: {
    open,
    confirmFee,
    confirmPurchase,
    transfer,
    burn,
    hold,
    release,
    refund,
    payFromPool,
    offerReward,
    settleReward,
  },
  proofRights: [
    { table: supply, allows: 'anyAccount' },
    { table: balances, allows: (_, id, { account }) => isSame(id, account) || isSame(id, POOL) },
    {
      table: movements,
      allows: (reader, id, caller) => isParty(reader.get(movements, id), caller),
    },
    { table: escrows, allows: (reader, id, caller) => isParty(reader.get(escrows, id), caller) },
  ],
})
