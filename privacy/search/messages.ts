/** What a searcher asks the nodes under a permit, and what they answer (docs/reference/spec/search.md). */
import { fromHex, u32Bytes } from '../../primitives/bytes.ts'
import { INDEX_FIELDS, blindedHash, handle, SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import type { IndexField, SearchRequest } from '../../primitives/calls/search.ts'
import { array, boolean, bytes, CODEC_LIMITS, encode, fixedBytes } from '../../primitives/codec.ts'
import { oneOf, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { domainBytes, sha256 } from '../../primitives/hash.ts'
import { hash32, memberId, nodeId, signature64, transactionId } from '../../primitives/ids.ts'
import { DATE_TAG_BYTES, RANGE_TAGS } from './dates.ts'

export const QUESTION_LIMITS = {
  /** Hits on one page. */
  pageMax: 5_000,
  /** Tokens with a date range. With them, a question in hex stays below an RPC body's 1 MiB. */
  datedTokensMax: 224,
  bytesMax: 480 * 1024,
} as const

const { evaluationsMax, segmentsMax, termsMax } = SEARCH_LIMITS
const TARGETS_MAX = 64
const points = array(fixedBytes(32), { max: evaluationsMax })

/**
 * Takes the place of each element of a target whose tokens the searcher has. It is the group's
 * generator, so that a node of an earlier release can evaluate it.
 */
export const NOT_ASKED: Uint8Array = fromHex(
  'e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76',
)

/** `queryKey` is a one-time public key. Only its owner can choose the permit's query. */
export const evaluateQuestion = struct({
  search: transactionId,
  queryKey: fixedBytes(32),
  elements: points,
})
export type EvaluateQuestion = Infer<typeof evaluateQuestion>

/** The `blinded` of a search request. `elements` is the `blindedHash` of its elements. */
export const permitHash = (queryKey: Uint8Array, elements: Uint8Array): Uint8Array =>
  blindedHash([queryKey, elements])

/** For each target, one evaluation for each of its `batchesOf`. Null: the node has no shares, or was not asked. */
export const evaluations = array(
  optional(
    array(struct({ elements: points, proof: fixedBytes(64) }), { max: INDEX_FIELDS.length }),
  ),
  { max: TARGETS_MAX },
)
export type Evaluations = Infer<typeof evaluations>

/** The elements that one key evaluates, by their positions among all elements of the search. */
export interface Batch {
  readonly field: IndexField
  readonly positions: readonly number[]
}

/** For each target, one batch for each distinct field. */
export function batchesOf({
  targets,
  fields,
}: Pick<SearchRequest, 'targets'> & { readonly fields: readonly IndexField[] }): Batch[][] {
  let position = 0
  return targets.map(({ segments }) => {
    const byField = new Map(fields.map((field): [IndexField, number[]] => [field, []]))
    for (const field of fields) byField.get(field)!.push(...segments.map(() => position++))
    return [...byField].map(([field, positions]) => ({ field, positions }))
  })
}

const token = struct({
  key: fixedBytes(32),
  dates: optional(fixedBytes(RANGE_TAGS * DATE_TAG_BYTES)),
})

export const searchQuery = struct({
  /** The terms of the permit, in its order. A hit has at least one term of each clause. */
  terms: array(struct({ field: oneOf(...INDEX_FIELDS), clause: u32 }), { min: 1, max: termsMax }),
  /** By target, then by term, then by segment. Null leaves a target out. */
  tokens: array(optional(array(array(token, { max: segmentsMax }), { max: termsMax })), {
    max: TARGETS_MAX,
  }),
})
export type SearchQuery = Infer<typeof searchQuery>

export const queryBytes = (search: Uint8Array, query: SearchQuery): Uint8Array =>
  domainBytes('search-query', search, sha256(encode(searchQuery, query)))

/** The last hit of a page. It is sealed, or a searcher could test one account without an audit entry. */
export const pageCursor = struct({ search: transactionId, member: memberId, handle })
export type PageCursor = Infer<typeof pageCursor>

export const lookUpQuestion = struct({
  search: transactionId,
  queryKey: fixedBytes(32),
  /** The `blindedHash` of the permit's elements. */
  elements: hash32,
  query: searchQuery,
  /** Of `queryBytes`, by `queryKey`. */
  signature: signature64,
  after: optional(pageCursor),
  limit: u32,
  /** Above 0 when the searcher asks again. All nodes then answer, each from the newest state. */
  round: u32,
})
export type LookUpQuestion = Infer<typeof lookUpQuestion>

export const hitPage = struct({
  /** `flagged` is set only in a search of kind `enrolment`. */
  handles: array(struct({ member: memberId, handle, flagged: boolean }), {
    max: QUESTION_LIMITS.pageMax,
  }),
  next: optional(pageCursor),
  /** The members whose segments the node could not read, or whose index has a gap. */
  skipped: array(memberId, { max: TARGETS_MAX }),
})
export type HitPage = Infer<typeof hitPage>

/** `height` is null if the state changed while the node read it. */
export const lookUpAnswer = struct({ height: optional(u64), page: hitPage })
export type LookUpAnswer = Infer<typeof lookUpAnswer>

export type SearchStep = 'evaluate' | 'lookUp'

/** `body` is an encoded `evaluations` or `lookUpAnswer`. */
export const signedAnswer = struct({
  node: nodeId,
  body: bytes({ max: CODEC_LIMITS.bytesMax / 2 }),
  signature: signature64,
})
export type SignedAnswer = Infer<typeof signedAnswer>

/** What a node signs. The encoded question names the search. */
export function answerBytes(
  chain: Uint8Array,
  step: SearchStep,
  question: Uint8Array,
  { node, body }: Pick<SignedAnswer, 'node' | 'body'>,
): Uint8Array {
  const parts = [u32Bytes(step === 'evaluate' ? 0 : 1), u32Bytes(node), sha256(question)]
  return domainBytes('search-answer', chain, ...parts, sha256(body))
}
