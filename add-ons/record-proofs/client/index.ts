/** Proofs about records (docs/add-ons/record-proofs.md). The proof library loads on first use. */
export type { Challenge } from '../../../privacy/record-proofs/presentation.ts'
export type { Statement } from '../../../privacy/record-proofs/statement.ts'
export { challengeLink, newChallenge, PROOF_TEXT_MAX, proofLink, readChallenge } from './format.ts'
export { makeRecordProof, prepareRecordProofs } from './make.ts'
export { verifyRecordProof, type RecordProofReport } from './verify.ts'
export {
  coverageOf,
  describeCoverage,
  describeStatement,
  KNOWN_TESTS,
  KNOWN_VACCINES,
  parseStatement,
  type Coverage,
} from '../../../client/portal/statement-words.ts'
