/** An attestation is a BBS signature over a holder's secret, a topic and a value. Load `#bbs` first. */
import { withLibrary } from '#bbs'
import { concatBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { encode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import { ATTESTATION_LABEL, holds, signatureParams } from '../credentials/keys.ts'
import { topicSchema, type Topic } from './statement.ts'

/** Who attests, and on which day. */
export interface Issue {
  readonly chain: Uint8Array
  readonly member: number
  readonly day: number
}

/** A test with several codes may have several newest results. `value` is then the least of them. */
export interface Values {
  readonly value: number
  /** It equals `value` if it is absent. */
  readonly greatest?: number
}

export interface Attestation extends Issue, Values {
  readonly signature: Uint8Array
}

/** A commitment to the holder's secret, and a proof that the sender knows the secret. */
export interface BlindRequest {
  readonly commitment: Uint8Array
  readonly proof: Uint8Array
}

/** The places of the signed messages. */
export const SECRET = 0
export const HEADING = 1
export const VALUE = 2
export const GREATEST = 3

/** Whether the greatest value is signed too. Other topics keep the three messages of release 0.5.0. */
export const signsGreatest = (topic: Topic): boolean =>
  topic.kind === 'result' && topic.value.otherCodes !== undefined

/**
 * The first three generators are the same for every topic.
 * @internal Its type is the proof library's, whose declarations `stele-sdk` does not ship.
 */
export const attestationParams = (topic?: Topic): ReturnType<typeof signatureParams> =>
  signatureParams(ATTESTATION_LABEL, topic && signsGreatest(topic) ? 4 : 3)

const heading = struct({ chain: fixedBytes(32), member: u32, day: u32, topic: topicSchema })

const hashToScalar = (label: string, bytes: Uint8Array): Uint8Array =>
  withLibrary((bbs) => bbs.generateFieldElementFromBytes(concatBytes(utf8Bytes(label), bytes)))

/** The one message that a proof reveals. */
export const headingOf = ({ chain, member, day }: Issue, topic: Topic): Uint8Array =>
  hashToScalar('stele/attestation-heading/v1', encode(heading, { chain, member, day, topic }))

/** `accountKey` is the account's secret X25519 key. */
export const holderSecret = (accountKey: Uint8Array): Uint8Array =>
  hashToScalar('stele/attestation-holder/v1', accountKey)

export function scalarOf(value: number): Uint8Array {
  const scalar = new Uint8Array(32)
  new DataView(scalar.buffer).setBigUint64(0, BigInt(value), true)
  return scalar
}

/** The signed values of a topic, by their places. */
export function valueMessages(
  topic: Topic,
  { value, greatest = value }: Values,
): Map<number, Uint8Array> {
  const messages = new Map([[VALUE, scalarOf(value)]])
  return signsGreatest(topic) ? messages.set(GREATEST, scalarOf(greatest)) : messages
}

const opening = (commitment: Uint8Array): Uint8Array => {
  const base = attestationParams().h[SECRET]!
  return withLibrary((bbs) => bbs.generatePedersenCommitmentG1Statement([base], commitment))
}

/** `account` binds the request to its sender. */
export function blindRequest(secret: Uint8Array, account: Uint8Array): BlindRequest {
  const params = attestationParams()
  return withLibrary((bbs) => {
    const commitment = bbs.bbsCommitMsgsConstantTime(new Map([[SECRET, secret]]), params, false)
    const statements = [opening(commitment)]
    const witnesses = [bbs.generatePedersenCommitmentWitness([secret])]
    const proof = bbs.generateCompositeProofG1WithDeconstructedProofSpec(
      statements,
      [],
      [],
      witnesses,
      account,
    )
    return { commitment, proof }
  })
}

export const knowsSecret = ({ commitment, proof }: BlindRequest, account: Uint8Array): boolean =>
  holds((bbs) =>
    bbs.verifyCompositeProofG1WithDeconstructedProofSpec(
      proof,
      [opening(commitment)],
      [],
      [],
      account,
    ),
  )

/** Check `knowsSecret` first: without it, the commitment could shift the topic or the value. */
export function attest(
  secretKey: Uint8Array,
  { commitment }: BlindRequest,
  { topic, ...fields }: Issue & Values & { readonly topic: Topic },
): Attestation {
  const params = attestationParams(topic)
  const known = new Map([[HEADING, headingOf(fields, topic)], ...valueMessages(topic, fields)])
  const signature = withLibrary((bbs) =>
    bbs.bbsBlindSignConstantTime(commitment, known, secretKey, params, false),
  )
  return { ...fields, signature }
}
