/**
 * Opens one anonymous request to its holder. Members vote first, and give their parts only once the
 * vote has passed. Otherwise the last one could finish the opening in secret.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  credentialsCalls,
  credentialsEvents,
  openingId,
} from '../../primitives/calls/credentials.ts'
import type { OpeningRow } from '../../primitives/calls/credentials.ts'
import { ballotOf, isBallot } from '../features/ballot.ts'
import { features } from '../features/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext, Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { openingCount, openingList, openings, requests } from './tables.ts'

const UNOPENED = { votes: [], passedMs: null, parts: [] }

/** It stays possible while the feature is off. */
function asOpener(
  context: CheckContext,
  account: Uint8Array,
): Checked<{ readonly row: OpeningRow; readonly key: Uint8Array }> {
  const request = context.get(requests, account)
  if (request === undefined) return refuse('ANONYMOUS_REQUEST_UNKNOWN')
  const { settings } = context.get(features, 'credentials')!
  const { kind, member } = context.caller
  if (kind !== 'institution' || settings.kind !== 'credentials') return refuse('OPENER_INVALID')
  const { openingKey, openers, threshold } = settings.value
  const key = openers.find((each) => each.member === member)?.key
  if (key === undefined || !equalBytes(openingKey, request.openingKey))
    return refuse('OPENER_INVALID')
  return pass({ row: { ...(context.get(openings, account) ?? UNOPENED), needed: threshold }, key })
}

const withoutOwn = <T extends { readonly member: number }>(
  { caller }: CheckContext,
  list: readonly T[],
): T[] => list.filter(({ member }) => member !== caller.member).slice(-63)

export const voteToOpen = call({
  args: credentialsCalls.voteToOpen,
  proofs: (reader, from, { account, signature }) => [
    ballotOf(reader, from, openingId(account), signature),
  ],
  check: (context, { account, signature }) =>
    isBallot(context, openingId(account), signature)
      ? asOpener(context, account)
      : refuse('OPENER_INVALID'),
  apply(context, { account, reason }, { row }) {
    const { needed } = row
    const { member } = context.caller
    const { timeMs } = context.block
    if (row.votes.length === 0) {
      const number = (context.get(openingCount) ?? 0) + 1
      context.put(openingCount, [], number)
      context.put(openingList, [number], account)
    }
    const votes = [...withoutOwn(context, row.votes), { member, reason, timeMs }]
    const passedMs = row.passedMs ?? (votes.length >= needed ? timeMs : null)
    context.put(openings, [account], { ...row, votes, passedMs })
    const event = { account, member, reason, votes: votes.length, needed }
    context.emit('votedToOpen', credentialsEvents.votedToOpen, event)
  },
})

/** Readers check each part against the member's key, and skip a wrong one. */
export const open = call({
  args: credentialsCalls.open,
  check(context, { account }) {
    const found = asOpener(context, account)
    const isEarly = 'prepared' in found && found.prepared.row.passedMs === null
    return isEarly ? refuse('OPENING_NOT_PASSED') : found
  },
  apply(context, { account, point, proof }, { row, key }) {
    const { member } = context.caller
    const parts = [...withoutOwn(context, row.parts), { member, key, point, proof }]
    context.put(openings, [account], { ...row, parts })
    context.emit('partGiven', credentialsEvents.partGiven, { account, member })
  },
})
