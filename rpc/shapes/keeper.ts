/** Results of the `keeper` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { nullable, record } from '../schema.ts'

export const keeperAnswer = record({
  answer: nullable(
    Type.String({ description: 'the signed and sealed answer, as hex; null if none has come' }),
  ),
})
export type KeeperAnswer = Static<typeof keeperAnswer>

export const keeperQuestions = record({
  items: Type.Array(
    record({
      question: Type.String({ description: 'the signed and sealed question, as hex' }),
      member: Type.Integer({ description: "the reader's member" }),
      height: Type.Integer({ description: 'the applied height when the question came' }),
    }),
  ),
})
export type KeeperQuestions = Static<typeof keeperQuestions>

export const keeperVerdicts = record({
  open: Type.Array(Type.Boolean(), { description: 'in the order of `entries`' }),
  alike: nullable(
    record({
      tags: nullable(
        Type.Array(Type.String(), { description: "the tags that the reader's rights name" }),
      ),
      needsFlag: Type.Boolean({ description: 'every entry without the emergency flag is closed' }),
      changed: Type.Array(Type.String(), { description: 'entry keys changed since `revision`' }),
    }),
  ),
})
export type KeeperVerdicts = Static<typeof keeperVerdicts>

export const keeperTaken = record({
  taken: Type.Boolean({ description: 'false if the question has ended' }),
})
export type KeeperTaken = Static<typeof keeperTaken>
