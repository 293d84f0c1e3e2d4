/** Results of the `custody` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { accountId, asOf, hash, nodeNumber, nullable, record } from '../schema.ts'
import { waitingSuccessions } from './planned-change.ts'

const whole = (description: string) => Type.Integer({ minimum: 0, description })
const nodes = (description: string) => Type.Array(nodeNumber, { description })
const flag = (description: string) => Type.Boolean({ description })

const holding = {
  threshold: whole('shares needed to open a pack'),
  holders: nodes('the holders that the ledger names'),
  live: nodes('the holders that vote, answer and still have their shares'),
}

export const custodyStatus = record({
  voters: nodes('the voters'),
  answering: nodes('the voters that answered'),
  checking: nodes('the voters that have not finished checking their shares'),
  copying: Type.Optional(nodes('the voters that still fetch ciphertext after a change of voters')),
  groups: Type.Array(
    record({
      custodian: whole('the member that keeps these packs'),
      packs: whole('number of packs'),
      ...holding,
      repairable: flag('a new dealing is possible and would be better'),
      lost: Type.Optional(flag('they cannot be opened, and the custodian has accepted their loss')),
      atRisk: flag('no holder can be spared, although a new dealing would help'),
      inherited: Type.Optional(flag('a member that has left enrolled their subjects')),
    }),
  ),
  members: Type.Array(
    record({
      member: whole('member number; departed members are listed too'),
      present: flag('it has a voting node'),
      custodianRunning: flag('its custodian has asked for repairs within a minute'),
      successor: nullable(whole('the member that took over its charts')),
      recovery: nullable(
        record({
          number: whole('counts the recoveries of the member, from 1'),
          key: hash('the X25519 key to which shares are released'),
          from: whole('when the release begins, in ms'),
          until: whole('when it ends, in ms; 0 if it was ended early'),
        }),
      ),
    }),
  ),
  needingEveryHolder: Type.Optional(
    whole('packs that need every remaining holder; if any, no node may be stopped'),
  ),
  successions: Type.Optional(waitingSuccessions),
  isPartial: Type.Optional(flag('the node is still listing its packs, so groups may be missing')),
  plan: Type.Optional(
    record({
      proposal: hash('the planned change that waits'),
      since: whole('the block since which the change has been as it is now'),
      height: nullable(whole('the counts cover this block; null while the node lists its packs')),
      undealt: whole("the caller's packs whose shares have not reached the future voters"),
      silent: nodes(
        'the future voters that do not answer or still check their shares, unless their risk is accepted',
      ),
      copying: nodes(
        'the nodes that still copy data for the change, unless their risk is accepted',
      ),
    }),
  ),
  asOf,
})
export type CustodyStatus = Static<typeof custodyStatus>

export const packRepairs = record({
  state: hash('changes when other holders answer, or when packs need another kind of repair'),
  items: Type.Array(
    record({
      subject: accountId,
      pack: hash('pack id'),
      number: whole('number of the present dealing'),
      ...holding,
      predatesRekey: Type.Optional(flag('a node has got new keys since this dealing')),
    }),
  ),
  hasPlan: Type.Optional(flag('a planned change of members waits')),
})
export type PackRepairs = Static<typeof packRepairs>

export const subjectPlace = record({
  member: whole('the member that enrolled the subject'),
  position: whole("position in that member's list"),
})
export type SubjectPlace = Static<typeof subjectPlace>

export const custodySubjects = record({
  total: whole('how many charts the institution keeps'),
  items: Type.Array(accountId),
  next: nullable(subjectPlace),
})
export type CustodySubjects = Static<typeof custodySubjects>

export const readableCharts = record({
  items: Type.Array(
    record({
      subject: accountId,
      records: Type.Array(
        record({
          record: hash('record id'),
          version: whole('its newest version, or one of `versions`'),
          height: whole('the block that stored or last relabelled it; 0 in format 1'),
        }),
        { description: 'empty without `changedAfter`' },
      ),
    }),
  ),
  next: nullable(subjectPlace),
  asOf,
  list: Type.Optional(
    record({
      timeMs: whole('the time of the block in `asOf`'),
      grantors: nullable(
        Type.Array(accountId, {
          description:
            'at least the patients whom the reader may read; null if they may be over 5,000',
        }),
      ),
    }),
  ),
})
export type ReadableCharts = Static<typeof readableCharts>

export const changedCharts = record({
  subjects: nullable(Type.Array(accountId)),
  height: whole('pass it as `after` next time'),
})
export type ChangedCharts = Static<typeof changedCharts>

export const chartClosings = record({
  items: Type.Array(
    record({
      subject: accountId,
      transaction: hash('an announced erasure has the same id again when it becomes final'),
      height: whole('block height'),
      timeMs: whole('block time'),
      records: nullable(Type.Array(hash('record id'), { description: 'null for the whole chart' })),
      isUndo: Type.Boolean(),
    }),
  ),
  height: whole('pass it as `after` next time'),
  next: nullable(subjectPlace),
})
export type ChartClosings = Static<typeof chartClosings>
