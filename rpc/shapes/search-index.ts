/** Results of the `index` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { hash, hexUpTo, nodeNumber, record } from '../schema.ts'

const count = (description: string) => Type.Integer({ minimum: 0, description })
const nodes = (description: string) => Type.Array(nodeNumber, { description })

export const indexState = record({
  row: Type.Union([hexUpTo(32 * 1024, 'the encoded row of the index'), Type.Null()]),
  voters: nodes('the present voters'),
  answering: nodes('with `survey`: the voters that answered'),
  holding: nodes('with `survey`: those that have shares of the current dealing'),
  hasNameKey: Type.Optional(
    Type.Boolean({ description: 'from protocol 5: whether that dealing has the key of names' }),
  ),
  target: Type.Optional(
    record({
      voters: nodes('with `survey`, from protocol 5: the voters that a new dealing goes to'),
      awaited: nodes('those that must have their shares before a planned change'),
      recipients: hash('digest of these voters, an incoming node, and their keys'),
    }),
  ),
  details: Type.Optional(
    record({
      blobs: Type.Array(hash('blob id'), { description: 'of each segment' }),
      draft: Type.Union([
        record({ id: hexUpTo(16, 'segment id'), parts: count('staged so far') }),
        Type.Null(),
      ]),
      gap: Type.Union([Type.Literal('backlog'), Type.Literal('records'), Type.Null()]),
    }),
  ),
})
export type IndexState = Static<typeof indexState>

export const indexCharts = record({
  items: Type.Array(
    Type.Union([
      record({
        revision: count('of the chart'),
        originals: count('format 1 records'),
        isLong: Type.Optional(
          Type.Boolean({ description: 'present if the chart is read by volumes' }),
        ),
      }),
      Type.Null(),
    ]),
  ),
})
export type IndexCharts = Static<typeof indexCharts>

export const indexChanges = record({
  subjects: Type.Union([Type.Array(hash('account id')), Type.Null()]),
  height: count('the last block that was read'),
  newest: count("the node's last block"),
  inherited: count('departed members whose charts the caller keeps'),
  epoch: Type.Optional(count('rises with each recovery of the chain, which uses heights again')),
})
export type IndexChanges = Static<typeof indexChanges>

const blob = { blob: hash('blob id'), size: count('in bytes') }

/** `compacted` has the pack's entries once its own blob is given up. */
export const indexPacks = record({
  items: Type.Array(
    Type.Union([record({ ...blob, compacted: Type.Optional(record(blob)) }), Type.Null()]),
  ),
})
export type IndexPacks = Static<typeof indexPacks>
