// Asks the keeper of a chart as a reader's own program would, which sees every byte of an answer.
import assert from 'node:assert/strict'
import { findKeeper } from '../../../client/charts/ask-keeper.ts'
import type { Client } from '../../../client/create-client.ts'
import type { ChartDecision } from '../../../client/packs/request-types.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { KEEPER_KINDS, type KeeperKind } from '../../../privacy/keeper-kinds.ts'
import { openAnswer, sealQuestion } from '../../../privacy/keeper-messages.ts'
import { signedAnswer, signedQuestion } from '../../../privacy/keeper-messages.ts'
import type { QuestionContent } from '../../../privacy/keeper-messages.ts'

export interface NamedQuestion extends QuestionContent {
  readonly name: string
  readonly kind: KeeperKind
}

/**
 * Whether a transport's request repeats a question at which the keeper is still at work. That depends on
 * the machine's speed, so a count of questions leaves it out.
 */
export async function isRepeatedQuestion(method: string, params): Promise<boolean> {
  if (method !== 'keeper_ask') return false
  const { question } = await params()
  return decode(signedQuestion, fromHex(question)).body.isRepeated
}

/** Questions of every kind. Two of them aim at a code, and at the records that are `like` some. */
export function keeperQuestions({ code, like }: { code: string; like: Uint8Array[] }) {
  const all = { type: null, codes: null, identifiers: null, names: null, categories: null }
  const ranking = { isDescending: true, elements: null, after: null, count: 1 }
  const page = { types: null, like: [], beforeMs: null, count: 1 }
  const asked = {
    search: {
      'a search for everything': { ...all, ranking: null },
      'a search for the latest': { ...all, ranking },
      'a search for a code': { ...all, codes: [code], ranking },
    },
    summary: { 'a summary': { nowMs: BigInt(Date.now()), types: null } },
    page: { 'a page': page, 'a page of like records': { ...page, like } },
  }
  assert.deepEqual(Object.keys(asked), Object.keys(KEEPER_KINDS), 'a kind has no question here')
  return Object.entries(asked).flatMap(([kind, questions]) =>
    Object.entries(questions).map(([name, question]): NamedQuestion => {
      return { name, kind, value: encode(KEEPER_KINDS[kind].question, question) }
    }),
  )
}

/**
 * Returns the opened answer, whose `value` is null if the keeper declines, with its sealed length.
 * Returns undefined if the keeper is silent, and throws if a node refuses the question.
 */
export async function askSealed(
  client: Client,
  { decision: { request: permit, subject }, readerKeys }: ChartDecision,
  { kind, value }: QuestionContent,
): Promise<{ value: Uint8Array | null; sealedBytes: number } | undefined> {
  const chain = client.chain.id
  const { operatorKey, operatorSealKey: keeperKey } = await findKeeper(client, subject)
  const { id: reader, signer } = client.signer()
  const asker = { permit, subject, reader, isRepeated: false }
  const question = await sealQuestion(chain, asker, { kind, value }, { signer, keeperKey })
  const params = { question: toHex(encode(signedQuestion, question)) }
  const { answer } = await client.callSigned('keeper_ask', params, { retries: 0 })
  if (answer === null) return undefined
  const sealed = fromHex(answer)
  const keys = { operatorKey, readerKeys }
  const opened = await openAnswer(chain, question, decode(signedAnswer, sealed), keys)
  return { value: opened.value, sealedBytes: sealed.length }
}
