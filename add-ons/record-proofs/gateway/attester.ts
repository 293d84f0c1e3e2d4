/** Signs what the custodian finds in a patient's chart. It stores and logs nothing of it. */
import { getProof } from '../../../client/actions/get-proof.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { AttestAnswer } from '../client/make.ts'
import type { FactAnswer, TestFactAnswer } from '../../../custodian-api/messages/record-proofs.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { credentialKeys, issuerRow } from '../../../primitives/calls/credentials.ts'
import { encode, fromJson } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { attest, knowsSecret } from '../../../privacy/record-proofs/attestation.ts'
import { ONE_CODE_ONLY } from '../../../privacy/record-proofs/errors.ts'
import {
  dayOf,
  keyProofSince,
  topicSchema,
  type Topic,
} from '../../../privacy/record-proofs/statement.ts'
import type { IssuerKeys } from '../../../privacy/credentials/keys.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { Issuer } from '../../../gateway/credentials/issuer.ts'
import { badRequest, Refusal } from '../../../gateway/core/refusal.ts'

interface Params {
  readonly topic: unknown
  readonly commitment: string
  readonly proof: string
}

const REASONS = {
  absent: 'this hospital has no current record of that',
  old: 'the newest result is older than the statement allows',
  unit: 'the newest result is in a unit that cannot be compared with that of the statement',
  unclear: 'the newest result is not one final, exact and dated number',
  unreadable: 'the hospital cannot read the whole chart now',
  release: ONE_CODE_ONLY,
}

export class Attester {
  readonly #context: GatewayContext
  #issuerProof: { readonly day: number; readonly row: string; readonly text: string } | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async attest(subject: Uint8Array, params: Params): Promise<AttestAnswer> {
    const { client, member } = this.#context.institution
    const keys = await this.#context.service(Issuer).keys()
    const topic = topicIn(params.topic)
    const request = { commitment: fromHex(params.commitment), proof: fromHex(params.proof) }
    if (!knowsSecret(request, subject))
      throw badRequest('the proof of the holder secret does not hold')
    const day = dayOf(Date.now())
    // One chart at a time for each patient, so that nobody can occupy the custodian.
    const fact = await this.#context.locks.run(`attest ${toHex(subject)}`, () =>
      this.#readFact(subject, topic, day),
    )
    if (fact === undefined || fact.kind === 'refused') {
      const reason = fact?.value ?? 'release'
      throw new Refusal(409, 'FACT_NOT_ATTESTED', REASONS[reason], { reason })
    }
    const values =
      fact.kind === 'found'
        ? { value: Number(fact.value) }
        : { value: Number(fact.value.least), greatest: Number(fact.value.greatest) }
    const fields = { chain: client.chain.id, member, day, topic, ...values }
    const { signature } = attest(keys.attestation.secretKey, request, fields)
    return {
      day,
      ...values,
      signature: toHex(signature),
      issuer: await this.#issuerProofOf(day, keys),
    }
  }

  /** Returns undefined if the custodian is too old for a topic with several codes. */
  #readFact(
    subject: Uint8Array,
    topic: Topic,
    day: number,
  ): Promise<FactAnswer | TestFactAnswer | undefined> {
    const { custodian } = this.#context.institution
    if (topic.kind !== 'result' || topic.value.otherCodes === undefined)
      return custodian.readFact({ subject, topic, day })
    const test = { ...topic.value, otherCodes: topic.value.otherCodes }
    return custodian.readTestFact({ subject, test, day })
  }

  /** One for all patients of a day. A proof of its own would show when a patient asked. */
  #issuerProofOf(day: number, { credential, attestation }: IssuerKeys): Promise<string> {
    const { client, member } = this.#context.institution
    const args = { credentialKey: credential.publicKey, attestationKey: attestation.publicKey }
    const row = toHex(encode(issuerRow, args))
    const fetchProof = () => getProof(client, { state: { key: credentialKeys.issuers(member) } })
    return this.#context.locks.run('issuer proof', async () => {
      if (this.#issuerProof?.day === day && this.#issuerProof.row === row)
        return this.#issuerProof.text
      let { text, report } = await fetchProof()
      if (report.state?.value === row && report.state.timeMs < keyProofSince(day)) {
        // An idle network makes no blocks.
        await sendAndWait(client, { contract: 'credentials', call: 'publish', args })
        ;({ text, report } = await fetchProof())
      }
      if (report.state?.value !== row || report.state.timeMs < keyProofSince(day))
        throw new Refusal(
          503,
          'GATEWAY_UNAVAILABLE',
          "the hospital's key is not final yet; try again",
        )
      this.#issuerProof = { day, row, text }
      return text
    })
  }
}

function topicIn(json: unknown): Topic {
  try {
    return fromJson(topicSchema, json)
  } catch (error) {
    throw error instanceof SteleError ? badRequest('the topic is malformed') : error
  }
}
