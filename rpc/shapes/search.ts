/** Results of the methods that serve a search. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { height, hexUpTo, nodeNumber, nullable, record, slug, timeMs } from '../schema.ts'

export const searchAnswers = record({
  answers: Type.Array(hexUpTo(2 * 1024 * 1024, 'an encoded answer, signed by its node')),
  refusals: Type.Array(record({ node: nodeNumber, code: slug })),
})
export type SearchAnswers = Static<typeof searchAnswers>

export const searchLogEntry = record({
  height,
  timeMs: nullable(timeMs),
  event: hexUpTo(16 * 1024, 'the encoded `searched` event'),
})
export type SearchLogEntry = Static<typeof searchLogEntry>
