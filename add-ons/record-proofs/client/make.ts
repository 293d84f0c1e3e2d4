/** The patient's side: fetches an attestation, proves a statement from it, and keeps nothing. */
import { loadLibrary } from '#bbs'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { toJson } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { decodeProofText } from '../../../primitives/proof-bundle.ts'
import {
  blindRequest,
  holderSecret,
  type Values,
} from '../../../privacy/record-proofs/attestation.ts'
import { factError, ONE_CODE_ONLY } from '../../../privacy/record-proofs/errors.ts'
import {
  prepareRanges,
  present,
  type Challenge,
} from '../../../privacy/record-proofs/presentation.ts'
import {
  dayOf,
  topicOf,
  topicSchema,
  type Topic,
} from '../../../privacy/record-proofs/statement.ts'
import type { Client } from '../../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import { writeProof } from './format.ts'
import { provenKey } from './verify.ts'

export interface AttestAnswer extends Values {
  readonly day: number
  readonly signature: string
  /** A proof bundle for the issuer's row. */
  readonly issuer: string
}

const CLOCK_TOLERANCE_MS = 15 * 60_000

/** Optional: does the work that does not depend on the statement, while the user still chooses. */
export async function prepareRecordProofs(): Promise<void> {
  await loadLibrary()
  prepareRanges()
}

/** A gateway of release 0.5.0 or earlier takes a topic with several codes for a malformed one. */
function explainRefusal(error: unknown, { kind, value }: Topic): unknown {
  const isMalformed =
    errorCode(error) === 'GATEWAY_BAD_REQUEST' && String(error).includes('the topic is malformed')
  if (!isMalformed || kind !== 'result' || value.otherCodes === undefined) return error
  const details = { reason: 'release' }
  return new SteleError({
    code: 'FACT_NOT_ATTESTED',
    message: ONE_CODE_ONLY,
    details,
    cause: error,
  })
}

/**
 * Proves a statement about the chart of the client's account at the hospital `at`. Returns the
 * proof as text. Throws `FACT_STATEMENT_FALSE`, `FACT_NOT_ATTESTED` and `FEATURE_OFF`.
 */
export async function makeRecordProof(
  client: Client,
  at: PortalAddress,
  challenge: Challenge,
): Promise<string> {
  const { id, sealKeys } = client.signer()
  if (sealKeys === undefined)
    throw factError('FACT_INPUT_INVALID', "the account is not a patient's")
  await loadLibrary()
  const secret = holderSecret(sealKeys.secretKey)
  const { commitment, proof: opening } = blindRequest(secret, id)
  const topic = topicOf(challenge.statement)
  const { day, signature, issuer, ...values } = await callPortalSigned<AttestAnswer>(
    client,
    at,
    'proof_attest',
    {
      topic: toJson(topicSchema, topic),
      commitment: toHex(commitment),
      proof: toHex(opening),
    },
  ).catch((error: unknown) => Promise.reject(explainRefusal(error, topic)))
  // A day of its own would mark this patient's proof.
  if (![-1, 1].some((sign) => dayOf(Date.now() + sign * CLOCK_TOLERANCE_MS) === day))
    throw factError('FACT_ATTESTATION_INVALID', 'the attestation is not for today')
  const { id: chain, genesis } = client.chain
  const shown = {
    member: at.member,
    day,
    genesis,
    issuer: decodeProofText(utf8Bytes(issuer)),
  }
  const publicKey = provenKey(shown, chain)
  const attestation = { ...values, chain, member: at.member, day, signature: fromHex(signature) }
  return writeProof({
    ...shown,
    challenge,
    proof: present(challenge, attestation, { secret, publicKey }),
  })
}
