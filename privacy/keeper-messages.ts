/**
 * A reader's question to the keeper of a chart, and the answer, as the nodes relay them
 * (docs/reference/spec/record-indexes.md).
 *
 * The reader signs the question, and seals its content to the keeper's operator. The keeper signs
 * the answer, and seals it to the reader key of the permit that the question names. Both are
 * padded, so that their lengths tell no code.
 */
import { concatBytes, u32Bytes } from '../primitives/bytes.ts'
import { boolean, bytes, decode, encode, fixedBytes, optional } from '../primitives/codec.ts'
import { struct, text, u64, type Infer } from '../primitives/codec.ts'
import { domainBytes, hash } from '../primitives/hash.ts'
import { ed25519KeyId, KEY_ID_BYTES, keyIdToPublicKey, verify } from '../primitives/signature.ts'
import type { Signer } from '../primitives/signature.ts'
import { open, seal, SEAL_LIMITS, type SealContext, type SealKeyPair } from './seal.ts'

/** A plaintext is padded to a power of two within these bounds. */
const PADDED = {
  question: { min: 2 ** 11, max: 2 ** 15 },
  answer: { min: 2 ** 12, max: 2 ** 18 },
} as const
const LENGTH_BYTES = 4
const ENVELOPE_BYTES = 512

/** The most bytes of an encoded message. */
export const KEEPER_BYTES_MAX = {
  question: PADDED.question.max + ENVELOPE_BYTES,
  answer: PADDED.answer.max + ENVELOPE_BYTES,
} as const

/**
 * How long a keeper works on a question before it answers that it is still at work. The first answer
 * comes soon, and so shows that the keeper is there. The repeated question then gets time, because
 * listing a chart takes about ten times as long as the keeper's work on it.
 */
export const keeperWorkMs = (isRepeated: boolean): number => (isRepeated ? 20_000 : 1_200)

const id = fixedBytes(32)
const signature = fixedBytes(64)
const sealedUpTo = (max: number) => bytes({ max: max + SEAL_LIMITS.overheadBytes })

const questionBody = struct({
  /** The request whose permit lets the reader read bodies of the chart. */
  permit: id,
  subject: id,
  reader: id,
  /** The keeper has just answered that it is at work on this question. */
  isRepeated: boolean,
  signer: fixedBytes(KEY_ID_BYTES),
  sealed: sealedUpTo(PADDED.question.max),
})
export const signedQuestion = struct({ body: questionBody, signature })
export type SignedQuestion = Infer<typeof signedQuestion>
type Asker = Pick<SignedQuestion['body'], 'permit' | 'subject' | 'reader' | 'isRepeated'>

/** The value is encoded by itself, so that a keeper can decline a kind that it does not know. */
const questionContent = struct({
  kind: text({ max: 32 }),
  value: bytes({ max: PADDED.question.max }),
})
export type QuestionContent = Infer<typeof questionContent>

const answerBody = struct({ question: id, sealed: sealedUpTo(PADDED.answer.max) })
export const signedAnswer = struct({ body: answerBody, signature })
export type SignedAnswer = Infer<typeof signedAnswer>

const answerContent = struct({
  /** The proposal reflects every change of the chart up to this block. */
  height: u64,
  /** Null if the keeper proposes nothing. */
  value: optional(bytes({ max: PADDED.answer.max })),
  /** The keeper has no proposal yet, and goes on working. The same question may soon get one. */
  isAtWork: boolean,
})
export type AnswerContent = Infer<typeof answerContent>

function pad(content: Uint8Array, { min }: { readonly min: number }): Uint8Array {
  let length = min
  while (length < LENGTH_BYTES + content.length) length *= 2
  const padded = new Uint8Array(length)
  padded.set(concatBytes(u32Bytes(content.length), content))
  return padded
}

function unpad(padded: Uint8Array): Uint8Array {
  const length = padded.subarray(0, LENGTH_BYTES).reduce((sum, byte) => sum * 256 + byte, 0)
  return padded.subarray(LENGTH_BYTES, LENGTH_BYTES + length)
}

const questionContext = (chain: Uint8Array, asker: Asker): SealContext => ({
  kind: 'question',
  chain,
  request: asker.permit,
  record: asker.subject,
  version: 0,
  section: 0,
  readerKey: asker.reader,
})

const answerContext = (
  chain: Uint8Array,
  question: SignedQuestion,
  readerKey: Uint8Array,
): SealContext => ({
  ...questionContext(chain, question.body),
  kind: 'proposal',
  request: questionId(chain, question),
  readerKey,
})

/** Each sealing is random, so no two questions have the same id. */
export const questionId = (chain: Uint8Array, { body }: Pick<SignedQuestion, 'body'>): Uint8Array =>
  hash('keeper-question', chain, encode(questionBody, body))

const questionBytes = (chain: Uint8Array, body: SignedQuestion['body']): Uint8Array =>
  domainBytes('keeper-question', chain, encode(questionBody, body))

const answerBytes = (chain: Uint8Array, body: SignedAnswer['body']): Uint8Array =>
  domainBytes('keeper-answer', chain, encode(answerBody, body))

/** Seals and signs a question. Throws `SEAL_INPUT_INVALID` or `CODEC_*` if it is too long. */
export async function sealQuestion(
  chain: Uint8Array,
  asker: Asker,
  content: QuestionContent,
  { signer, keeperKey }: { readonly signer: Signer; readonly keeperKey: Uint8Array },
): Promise<SignedQuestion> {
  const padded = pad(encode(questionContent, content), PADDED.question)
  const context = questionContext(chain, asker)
  const sealed = await seal(keeperKey, context, padded, KEEPER_BYTES_MAX.question)
  const body = { ...asker, signer: ed25519KeyId(signer.publicKey), sealed }
  return { body, signature: signer.sign(questionBytes(chain, body)) }
}

/** Whether the key that the question names has signed it. The ledger tells whose key that is. */
export function isSigned(chain: Uint8Array, question: SignedQuestion): boolean {
  const key = keyIdToPublicKey(question.body.signer)
  return key !== undefined && verify(key, questionBytes(chain, question.body), question.signature)
}

/** Throws `SEAL_OPEN_FAILED` or `CODEC_*`. */
export async function openQuestion(
  chain: Uint8Array,
  { body }: SignedQuestion,
  secretKey: Uint8Array,
): Promise<QuestionContent> {
  const context = questionContext(chain, body)
  const padded = await open(secretKey, context, body.sealed, KEEPER_BYTES_MAX.question)
  return decode(questionContent, unpad(padded))
}

/** Seals an answer to the permit's reader key, and signs it as the institution. */
export async function sealAnswer(
  chain: Uint8Array,
  question: SignedQuestion,
  content: AnswerContent,
  { operator, readerKey }: { readonly operator: Signer; readonly readerKey: Uint8Array },
): Promise<SignedAnswer> {
  const padded = pad(encode(answerContent, content), PADDED.answer)
  const context = answerContext(chain, question, readerKey)
  const sealed = await seal(readerKey, context, padded, KEEPER_BYTES_MAX.answer)
  const body = { question: context.request, sealed }
  return { body, signature: operator.sign(answerBytes(chain, body)) }
}

/**
 * Opens an answer. Returns undefined unless the institution with this operator key gave it to
 * exactly this question. Throws `SEAL_OPEN_FAILED` or `CODEC_*`.
 */
export async function openAnswer(
  chain: Uint8Array,
  question: SignedQuestion,
  answer: SignedAnswer,
  keys: { readonly operatorKey: Uint8Array; readonly readerKeys: SealKeyPair },
): Promise<AnswerContent | undefined> {
  const { publicKey, secretKey } = keys.readerKeys
  const context = answerContext(chain, question, publicKey)
  const { sealed } = answer.body
  const signed = answerBytes(chain, { question: context.request, sealed })
  if (!verify(keys.operatorKey, signed, answer.signature)) return undefined
  const padded = await open(secretKey, context, sealed, KEEPER_BYTES_MAX.answer)
  return decode(answerContent, unpad(padded))
}
