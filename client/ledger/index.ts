/** Looks up blocks and checks saved proofs, for the portal. Neither needs an account. */
export { checkLedgerProof, readProofFile, type LedgerProof, type ProofFile } from './check-proof.ts'
export { lookUpBlock, type BlockLookup } from './look-up.ts'
export { parseBlockQuery, type BlockQuery } from './query.ts'
export type { VerifiedBlock, VerifiedTransaction } from './verified-block.ts'
