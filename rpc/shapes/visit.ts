/** Results of the `visit` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { accountId, hexBytes, nullable, record, recordId, timeMs } from '../schema.ts'
import { chartRecords } from './chart-reader.ts'
import { chartChanges } from './chart.ts'
import { directive } from './consent.ts'
import { mergedAccounts } from './merge.ts'

const plannedPage = record({
  volume: nullable(hexBytes(32, 'null in a chart without volumes')),
  after: nullable(record({ pack: hexBytes(32, 'pack id'), slot: Type.Integer({ minimum: 0 }) })),
  entries: Type.Integer({ minimum: 1 }),
})
export type PlannedPage = Static<typeof plannedPage>

export const visitState = record({
  visit: nullable(hexBytes(16, 'the read session that holds now; null if nothing may be kept')),
  count: Type.Integer({ minimum: 0, description: 'its changes so far; pass it as `seen`' }),
  changed: Type.Array(recordId, { description: 'the changes after `seen`, oldest first' }),
  divided: Type.Boolean({
    description: 'whether the read session holds and the chart has volumes',
  }),
  older: chartRecords.properties.items,
  revision: Type.Optional(
    Type.Integer({ minimum: 0, description: "the rows in the chart's log, with a read session" }),
  ),
  tags: Type.Optional(
    Type.Array(hexBytes(16, 'tag'), {
      description: "at least those that the reader's rights name",
    }),
  ),
  pages: Type.Optional(
    Type.Array(plannedPage, { description: 'where the first decisions on the whole chart begin' }),
  ),
  versions: Type.Optional(
    Type.Array(Type.Integer({ minimum: 0 }), {
      description: 'the newest version of each of `records`, or 0 if the reader may not open it',
    }),
  ),
  unapplied: chartRecords.properties.unapplied,
  ...mergedAccounts.properties,
})
export type VisitState = Static<typeof visitState>

export const visitVersions = record({
  kept: Type.Boolean({
    description: 'whether the read session holds, and now watches these records',
  }),
  items: Type.Array(record({ record: recordId, version: Type.Integer({ minimum: 1 }), timeMs })),
})
export type VisitVersions = Static<typeof visitVersions>

const linked = Type.Array(
  record({ subject: accountId, record: recordId, version: Type.Integer({ minimum: 1 }) }),
)
export const visitLinks = record({
  items: Type.Array(nullable(record({ made: linked, citers: nullable(linked) }))),
})
export type VisitLinks = Static<typeof visitLinks>

const { asOf: _, ...chartLog } = chartChanges.properties
const collection = Type.Array(record({ patient: accountId, terms: directive.properties.terms }), {
  description: 'the binding directives that name `collect`, with those of merged accounts',
})

export const visitRows = record({
  values: Type.Array(nullable(Type.String({ description: 'hex; null if there is no row' }))),
  height: Type.Integer({ minimum: 0, description: 'of the state that was read' }),
  charts: Type.Optional(Type.Array(nullable(record({ ...chartLog, collection })))),
  readBack: Type.Optional(Type.Array(accountId, { description: 'those that are approved' })),
})
export type VisitRows = Static<typeof visitRows>
