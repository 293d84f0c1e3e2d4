/** The sponsor's calls: register and amend a protocol, lock the data, and report results. */
import { TRIAL_LIMITS, trialId, trialsCalls, trialsEvents } from '../../primitives/calls/trials.ts'
import type { TrialRow } from '../../primitives/calls/trials.ts'
import { members } from '../membership/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext, Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import * as tables from './tables.ts'

function sponsored(context: CheckContext, trial: Uint8Array): Checked<TrialRow> {
  const row = context.get(tables.trials, trial)
  if (row === undefined) return refuse('TRIAL_UNKNOWN')
  const { kind, member } = context.caller
  const isSponsor = kind === 'institution' && member === row.sponsor
  return isSponsor ? pass(row) : refuse('TRIAL_CALLER_INVALID')
}

const areMembers = (context: CheckContext, sites: readonly number[]): boolean =>
  new Set(sites).size === sites.length &&
  sites.every((site) => context.get(members, site) !== undefined)

function listFor(context: ApplyContext, trial: Uint8Array, parties: readonly number[]): void {
  for (const member of new Set(parties)) {
    const number = (context.get(tables.memberCounts, member) ?? 0) + 1
    context.put(tables.memberCounts, [member], number)
    context.put(tables.memberTrials, [member, number], trial)
  }
}

export const register = call({
  args: trialsCalls.register,
  check(context, { seed, sites, windowDays }) {
    if (context.caller.kind !== 'institution') return refuse('TRIAL_CALLER_INVALID')
    const trial = trialId(context.caller.member, seed)
    if (context.get(tables.trials, trial) !== undefined) return refuse('TRIAL_EXISTS')
    const isWindow = windowDays >= 1 && windowDays <= TRIAL_LIMITS.windowDaysMax
    return isWindow && areMembers(context, sites) ? pass(trial) : refuse('TRIAL_TERMS_INVALID')
  },
  apply(context, { protocol, primary, secondary, sites, windowDays }, trial) {
    const sponsor = context.caller.member
    const timeMs = context.block.timeMs
    const counts = { version: 1, participants: 0, withdrawn: 0, entries: 0, results: 0 }
    context.put(tables.trials, [trial], { sponsor, sites, windowDays, lockedMs: null, ...counts })
    const first = { protocol, primary, secondary, participants: 0, timeMs }
    context.put(tables.versions, [trial, 1], first)
    listFor(context, trial, [sponsor, ...sites])
    context.emit('registered', trialsEvents.registered, { trial })
  },
})

/** It cannot drop a site or change the window, because either would hide findings. */
export const amend = call({
  args: trialsCalls.amend,
  check(context, { trial, version, sites }) {
    const found = sponsored(context, trial)
    if ('code' in found) return found
    const row = found.prepared
    if (row.lockedMs !== null) return refuse('TRIAL_LOCKED')
    if (version !== row.version + 1) return refuse('TRIAL_OUT_OF_TURN')
    if (version > TRIAL_LIMITS.versionsMax) return refuse('TRIAL_FULL')
    const keepsSites = row.sites.every((site) => sites.includes(site))
    return keepsSites && areMembers(context, sites) ? found : refuse('TRIAL_TERMS_INVALID')
  },
  apply(context, { trial, version, sites, ...hashes }, row) {
    const { timeMs } = context.block
    const { participants } = row
    context.put(tables.trials, [trial], { ...row, version, sites })
    context.put(tables.versions, [trial, version], { ...hashes, participants, timeMs })
    const added = sites.filter((site) => site !== row.sponsor && !row.sites.includes(site))
    listFor(context, trial, added)
    context.emit('amended', trialsEvents.amended, { trial, version })
  },
})

export const lock = call({
  args: trialsCalls.lock,
  check(context, { trial }) {
    const found = sponsored(context, trial)
    return 'code' in found || found.prepared.lockedMs === null ? found : refuse('TRIAL_LOCKED')
  },
  apply(context, { trial }, row) {
    context.put(tables.trials, [trial], { ...row, lockedMs: context.block.timeMs })
    context.emit('locked', trialsEvents.locked, { trial })
  },
})

export const results = call({
  args: trialsCalls.results,
  check(context, { trial, number }) {
    const found = sponsored(context, trial)
    if ('code' in found) return found
    if (found.prepared.lockedMs === null) return refuse('TRIAL_NOT_LOCKED')
    if (number !== found.prepared.results + 1) return refuse('TRIAL_OUT_OF_TURN')
    return number > TRIAL_LIMITS.versionsMax ? refuse('TRIAL_FULL') : found
  },
  apply(context, { trial, number, results: hash }, row) {
    context.put(tables.trials, [trial], { ...row, results: number })
    context.put(tables.results, [trial, number], { results: hash, timeMs: context.block.timeMs })
    context.emit('reported', trialsEvents.reported, { trial, number })
  },
})
