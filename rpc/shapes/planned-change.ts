/** The parts of `cluster_membership` about planned changes and successions. */
import { Type, type Static } from 'typebox'
import {
  hash,
  height,
  memberNumber,
  nodeNumber,
  nullable,
  oneOf,
  record,
  timeMs,
  transactionId,
} from '../schema.ts'

const members = (description: string) => Type.Array(memberNumber, { description })

export const changeTerms = record({
  isPlanned: Type.Boolean({ description: 'the change waits until the key shares are dealt' }),
  successor: nullable(memberNumber),
})

export const plannedChange = record({
  proposal: transactionId,
  member: memberNumber,
  node: nodeNumber,
  incoming: nullable(nodeNumber),
  successor: nullable(memberNumber),
  stage: oneOf(['dealing', 'succession', 'leaving']),
  since: height,
  cancelling: members('the members that have asked to cancel the change'),
  waived: members('the members whose risk the voters have accepted'),
  awaited: members('the members whose custodians have yet to confirm'),
  keepers: Type.Array(
    record({
      member: memberNumber,
      percentDealt: nullable(Type.Integer({ minimum: 0, maximum: 100 })),
    }),
    { description: 'the members that keep charts' },
  ),
  riskVotes: Type.Array(
    record({ member: memberNumber, voters: members('the members that accept its risk') }),
  ),
})
export type PlannedChange = Static<typeof plannedChange>

export const openSuccession = record({
  departed: memberNumber,
  successor: nullable(memberNumber),
  key: nullable(hash("the successor's recovery key")),
})
export type OpenSuccession = Static<typeof openSuccession>

export const waitingSuccession = record({
  departed: memberNumber,
  successor: nullable(memberNumber),
  /** `recovery` is for a successor from before protocol 5, which runs the recovery by hand. */
  waitsFor: oneOf(['successor', 'key', 'custodian', 'recovery']),
  /** When the delay of that recovery ends, if it is announced. */
  delayEnds: nullable(timeMs),
})
export type WaitingSuccession = Static<typeof waitingSuccession>

export const waitingSuccessions = Type.Array(waitingSuccession, {
  description: 'the departed members whose packs no custodian has taken over and repaired yet',
})

export const networkShares = record({
  needingEveryHolder: Type.Integer({
    minimum: 0,
    description: 'packs that need every remaining holder; if any, no node may be stopped',
  }),
  successions: waitingSuccessions,
})
export type NetworkShares = Static<typeof networkShares>
