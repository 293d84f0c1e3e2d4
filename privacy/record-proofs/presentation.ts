/** Proves a statement from an attestation, and verifies such a proof. Load `#bbs` first. */
import { withLibrary } from '#bbs'
import { concatBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { encode, fixedBytes, optional, struct, type Infer } from '../../primitives/codec.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { holds } from '../credentials/keys.ts'
import {
  attestationParams,
  GREATEST,
  HEADING,
  headingOf,
  SECRET,
  signsGreatest,
  VALUE,
  valueMessages,
} from './attestation.ts'
import type { Attestation, Issue } from './attestation.ts'
import { factError } from './errors.ts'
import { expiryOf, rangeOf, statementSchema, topicOf, type Statement } from './statement.ts'

/** A statement, with the verifier's nonce if the verifier asked for it. */
export const challengeSchema = struct({
  statement: statementSchema,
  nonce: optional(fixedBytes(16)),
})
export type Challenge = Infer<typeof challengeSchema>

let rangeParams: Uint8Array | undefined

/** Generators for Bulletproofs++, hashed from a label. The library allows only 64 bits in base 2. */
export const prepareRanges = (): Uint8Array =>
  (rangeParams ??= withLibrary((bbs) =>
    bbs.boundCheckBppSetup(utf8Bytes('stele/attestation-range/v1'), 2, 64, true),
  ))

interface Terms {
  readonly revealed: Map<number, Uint8Array>
  readonly bounds: Uint8Array[]
  readonly equalities: Uint8Array[]
  readonly context: Uint8Array
}

/** The places of the signed values that must be in the range: the worse one for each limit. */
function boundedPlaces(statement: Statement): number[] {
  if (statement.kind === 'vaccination') return []
  if (statement.kind === 'age' || !signsGreatest(topicOf(statement))) return [VALUE]
  return { under: [GREATEST], over: [VALUE], between: [VALUE, GREATEST] }[
    statement.value.comparison
  ]
}

/** What the prover and the verifier must agree on, beside the signature. */
export function termsOf(challenge: Challenge, issue: Issue): Terms {
  const range = rangeOf(challenge.statement, issue.day)
  const heading = headingOf(issue, topicOf(challenge.statement))
  const params = range && prepareRanges()
  const places = boundedPlaces(challenge.statement)
  return withLibrary((bbs) => ({
    revealed: new Map([[HEADING, heading]]),
    bounds: places.map(() =>
      bbs.generateBoundCheckBppStatement(range!.min, range!.max, params!, true),
    ),
    equalities: places.map((place, at) =>
      bbs.generateWitnessEqualityMetaStatement(
        new Set([
          [0, place],
          [at + 1, 0],
        ]),
      ),
    ),
    context: concatBytes(heading, encode(challengeSchema, challenge)),
  }))
}

/** Throws `FACT_ATTESTATION_INVALID` and `FACT_STATEMENT_FALSE`. */
export function present(
  challenge: Challenge,
  attestation: Attestation,
  { secret, publicKey }: { readonly secret: Uint8Array; readonly publicKey: Uint8Array },
): Uint8Array {
  const { value, greatest = value, signature, day } = attestation
  const topic = topicOf(challenge.statement)
  const params = attestationParams(topic)
  const values = valueMessages(topic, attestation)
  const messages = [secret, headingOf(attestation, topic), ...values.values()]
  const verified = holds((bbs) =>
    bbs.bbsVerifyConstantTime(messages, signature, publicKey, params, false),
  )
  if (!verified) throw factError('FACT_ATTESTATION_INVALID', "the attestation's signature is wrong")
  const range = rangeOf(challenge.statement, day)
  if (range !== undefined && (value < range.min || greatest >= range.max))
    throw factError(
      'FACT_STATEMENT_FALSE',
      'the record does not meet this statement, so it cannot be proved',
    )
  const { revealed, bounds, equalities, context } = termsOf(challenge, attestation)
  const hidden = new Map([[SECRET, secret], ...values])
  return withLibrary((bbs) =>
    bbs.generateCompositeProofG1WithDeconstructedProofSpec(
      [bbs.generatePoKBBSSignatureProverStatementConstantTime(params, revealed, false), ...bounds],
      equalities,
      [],
      [
        bbs.generatePoKBBSSignatureWitnessConstantTime(signature, hidden, false),
        ...boundedPlaces(challenge.statement).map((place) =>
          bbs.generateBoundCheckBppWitness(values.get(place)!),
        ),
      ],
      context,
    ),
  )
}

/** Throws `PROOF_FACT_EXPIRED` and `PROOF_FACT_INVALID`. */
export function verifyPresentation(
  proof: Uint8Array,
  challenge: Challenge,
  {
    publicKey,
    nowMs,
    ...issue
  }: Issue & { readonly publicKey: Uint8Array; readonly nowMs: number },
): void {
  if (nowMs >= expiryOf(issue.day)) throw factError('PROOF_FACT_EXPIRED', 'the proof has expired')
  // A day early is allowed, for clocks that differ at midnight.
  if (nowMs < (issue.day - 1) * DAY_MS)
    throw factError('PROOF_FACT_EXPIRED', 'the proof is dated in the future')
  const params = attestationParams(topicOf(challenge.statement))
  const { revealed, bounds, equalities, context } = termsOf(challenge, issue)
  const verified = holds((bbs) =>
    bbs.verifyCompositeProofG1WithDeconstructedProofSpec(
      proof,
      [
        bbs.generatePoKBBSSignatureVerifierStatementConstantTime(
          params,
          publicKey,
          revealed,
          false,
        ),
        ...bounds,
      ],
      equalities,
      [],
      context,
    ),
  )
  if (!verified)
    throw factError(
      'PROOF_FACT_INVALID',
      'the proof is malformed, or does not hold for its statement',
    )
}
