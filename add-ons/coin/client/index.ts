/** The health coin (docs/add-ons/coin.md). */
export { coinAddress, coinClient, parseCoinAddress } from './account.ts'
export { causeOf as coinResultOf } from '../../../client/failed-call.ts'
export * from './gateway.ts'
export {
  burnCoins,
  confirmFee,
  confirmPurchase,
  holdCoins,
  openCoinAccount,
  payCoins,
  payFromPool,
  refundCoins,
  releaseCoins,
  type CoinAmount,
  type CoinOutcome,
  type CoinPayment,
} from './payments.ts'
export * from './statement.ts'
