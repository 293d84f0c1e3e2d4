/** Results of the methods about packs that cannot be opened. */
import { Type, type Static } from 'typebox'
import { accountId, hash, nodeNumber, nullable, record } from '../schema.ts'

const whole = (description: string) => Type.Integer({ minimum: 0, description })
const flag = (description: string) => Type.Boolean({ description })

const entry = {
  record: hash('record id'),
  version: whole('version of the record'),
  accepted: flag('the custodian has accepted its loss'),
}

export const chartGaps = record({ packs: Type.Array(Type.Array(record(entry))) })
export type ChartGaps = Static<typeof chartGaps>

export const damagedPacks = record({
  items: Type.Array(
    record({
      subject: accountId,
      pack: hash('pack id'),
      dealing: whole('number of the present dealing'),
      lacksShares: flag('too few holders answered that they have their shares'),
      withoutCiphertext: Type.Array(whole('a slot whose blob no voter that answered has')),
      awaited: Type.Array(nodeNumber, { description: 'silent nodes that may have what it lacks' }),
      moved: flag('readers get its entries from a compacted pack'),
      undoable: flag('it is a compacted pack whose old packs are still kept'),
      entries: Type.Array(record({ slot: whole('slot in this pack'), ...entry })),
    }),
  ),
  next: nullable(hash('pass it as `after` to continue')),
})
export type DamagedPacks = Static<typeof damagedPacks>
