/** Chooses the keys to sign with while a rotation is unfinished. */
import type { WalletFile } from '../wallet-file.ts'
import type { WalletCopy } from './wallet-copies.ts'

/** The wallet without the seeds whose keys the ledger may not have yet. */
export const walletInForce = (copy: Pick<WalletCopy, 'wallet' | 'rotating'>): WalletFile => ({
  ...copy.wallet,
  relations: copy.wallet.relations.map((each) => ({
    ...each,
    ...(each.laterSeeds && { laterSeeds: each.laterSeeds.slice(0, copy.rotating?.[each.seed]) }),
  })),
})
