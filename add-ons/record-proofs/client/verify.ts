/** The verifier's side: checks a proof about a record with no node and no account. */
import { loadLibrary } from '#bbs'
import { equalBytes } from '../../../primitives/bytes.ts'
import { credentialKeys, issuerRow } from '../../../primitives/calls/credentials.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { chainIdOf, genesisMemberSet } from '../../../primitives/genesis.ts'
import { verifyProofBundle } from '../../../primitives/proof-bundle.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { factError } from '../../../privacy/record-proofs/errors.ts'
import {
  challengeSchema,
  verifyPresentation,
  type Challenge,
} from '../../../privacy/record-proofs/presentation.ts'
import {
  expiryOf,
  keyProofSince,
  type Statement,
} from '../../../privacy/record-proofs/statement.ts'
import { readProof, type RecordProof } from './format.ts'

export interface RecordProofReport {
  readonly statement: Statement
  /** `name` is known for the founding members. */
  readonly issuer: { readonly member: number; readonly name?: string }
  /** The start of the UTC day on which the statement was true. */
  readonly attestedMs: number
  readonly expiresMs: number
  /** No challenge was checked, so this may be a copy of another person's proof. */
  readonly isReplayable: boolean
}

export interface VerifyOptions {
  /** The id of the network that the verifier trusts, which is the hash of its genesis. */
  readonly chain: Uint8Array
  /** The verifier's own challenge. The caller must not use it again. */
  readonly challenge?: Challenge | undefined
  readonly nowMs?: number
}

/** `text` is a proof or a link with one. Throws PROOF_*, CERTIFICATE_* or HISTORY_*. */
export async function verifyRecordProof(
  text: string,
  { chain, challenge, nowMs = Date.now() }: VerifyOptions,
): Promise<RecordProofReport> {
  const shown = readProof(text)
  const { member, day, genesis } = shown
  const publicKey = provenKey(shown, chain)
  if (
    challenge &&
    !equalBytes(encode(challengeSchema, challenge), encode(challengeSchema, shown.challenge))
  )
    throw factError('PROOF_FACT_OTHER_CHALLENGE', 'the proof does not answer this challenge')
  await loadLibrary()
  verifyPresentation(shown.proof, shown.challenge, { chain, member, day, publicKey, nowMs })
  const name = genesis.members.find((each) => each.member === member)?.name
  return {
    statement: shown.challenge.statement,
    issuer: { member, ...(name !== undefined && { name }) },
    attestedMs: day * DAY_MS,
    expiresMs: expiryOf(day),
    isReplayable: !challenge?.nonce,
  }
}

/** The issuer's attestation key, as the ledger held it. */
export function provenKey(
  { genesis, issuer, member, day }: Omit<RecordProof, 'challenge' | 'proof'>,
  chain: Uint8Array,
): Uint8Array {
  if (!equalBytes(chainIdOf(genesis), chain))
    throw new SteleError({
      code: 'PROOF_WRONG_CHAIN',
      message: 'the proof is from another network',
    })
  const { state } = verifyProofBundle({ chain, members: genesisMemberSet(genesis) }, issuer)
  if (!state?.value || state.superseded || !equalBytes(state.key, credentialKeys.issuers(member)))
    throw factError('PROOF_FACT_ISSUER_UNKNOWN', `the proof shows no key of member ${member}`)
  if (state.header.timeMs < keyProofSince(day))
    throw factError(
      'PROOF_FACT_ISSUER_UNKNOWN',
      'the proof of the key is older than the attestation allows',
    )
  return decode(issuerRow, state.value).attestationKey
}
