/** The `features` contract: members switch optional contracts on and off, and set their terms. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  changeId,
  FEATURE_VOTE_MS,
  featuresCalls,
  featuresEvents,
} from '../../primitives/calls/features.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import { readRoster } from '../membership/members.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import { ballotOf, isBallot } from './ballot.ts'
import { FEATURES_CODES, refuse } from './codes.ts'
import { features as table, votes } from './tables.ts'

/** There is no proposal: a change passes once enough members have voted for the very same one. */
const voteOnSwitch = call({
  args: featuresCalls.voteOnSwitch,
  proofs: (reader, from, { change, signature }) => [
    ballotOf(reader, from, changeId(change), signature),
  ],
  check(context, { change, signature }) {
    const id = changeId(change)
    if (!isBallot(context, id, signature)) return refuse('FEATURE_VOTER_INVALID')
    const before = context.get(table, change.settings.kind)?.revision ?? 0
    return change.revision === before + 1 ? pass(id) : refuse('FEATURE_CHANGED')
  },
  apply(context, { change }, id) {
    const { revision, on } = change
    const feature = change.settings.kind
    const { member } = context.caller
    const { timeMs } = context.block
    const untilMs = timeMs + FEATURE_VOTE_MS
    context.put(votes, [feature, member], { change: id, revision, untilMs })
    const active = readRoster(context).members
    const count = active.filter((each) => {
      const row = context.get(votes, feature, each)
      return row !== undefined && equalBytes(row.change, id) && timeMs < row.untilMs
    }).length
    const needed = certificateQuorum(active.length)
    const voted = { feature, change: id, member, votes: count, needed }
    context.emit('voted', featuresEvents.voted, voted)
    if (count < needed) return
    context.put(table, [feature], change)
    context.emit('changed', featuresEvents.changed, { feature, revision, on })
  },
})

export const features = defineContract({
  name: 'features',
  version: 1,
  codes: FEATURES_CODES,
  calls: { vote: { ...voteOnSwitch, args: featuresCalls.vote as typeof voteOnSwitch.args } },
  proofRights: [
    { table, allows: 'anyAccount' },
    { table: votes, allows: 'anyAccount' },
  ],
})

/** Version 2 adds the vote on deleting old audit entries. */
export const featuresV2 = defineContract({
  ...features,
  version: 2,
  calls: { ...features.calls, voteOnSwitch },
})

/** Version 3 adds the vote on the default for emergencies. */
export const featuresV3 = defineContract({
  ...featuresV2,
  version: 3,
  calls: { ...featuresV2.calls, voteOnRule: { ...voteOnSwitch, args: featuresCalls.voteOnRule } },
})
