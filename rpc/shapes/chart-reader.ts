/** Results of the `chart` methods that tell a reader what it may open. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { ACTIONS } from '../../primitives/calls/labels.ts'
import { hash, nullable, oneOf, record, memberNumber, timeMs } from '../schema.ts'

export const chartAccess = record({
  actions: Type.Array(oneOf(ACTIONS), { description: 'empty if a request would be denied' }),
})
export type ChartAccess = Static<typeof chartAccess>

export const unappliedMessages = record(
  { member: memberNumber, name: Type.String({ maxLength: 256 }), sinceMs: timeMs },
  "set if the chart's keeper has had unapplied HL7 v2 messages for over three minutes",
)
export type UnappliedMessages = Static<typeof unappliedMessages>

export const chartRecords = record({
  items: Type.Array(
    record({
      record: hash('record id'),
      version: Type.Integer({ minimum: 1 }),
      sections: Type.Array(Type.Integer({ minimum: 0 }), { description: 'the permitted sections' }),
      member: Type.Integer({ minimum: 1, description: 'the institution that registered it' }),
    }),
  ),
  next: nullable(hash('pass it as `after`; null on the last page')),
  atSecondStep: Type.Optional(
    Type.Boolean({
      description: 'in an emergency: whether some up to level N wait for its second step',
    }),
  ),
  unapplied: Type.Optional(unappliedMessages),
})
export type ChartRecords = Static<typeof chartRecords>
