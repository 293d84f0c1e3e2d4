/** A site's calls: a participant's consent and withdrawal, and case report entries. */
import { TRIAL_LIMITS, trialsCalls, trialsEvents } from '../../primitives/calls/trials.ts'
import type { ParticipantRow, TrialRow } from '../../primitives/calls/trials.ts'
import type { Infer } from '../../primitives/codec.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext, Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { entries, participants, slots, trials } from './tables.ts'

/** The trial of which the caller is a site, and its active participant if that has enrolled. */
function atSite(
  context: CheckContext,
  { trial, participant }: { readonly trial: Uint8Array; readonly participant: Uint8Array },
): Checked<{ readonly row: TrialRow; readonly person: ParticipantRow | undefined }> {
  const row = context.get(trials, trial)
  if (row === undefined) return refuse('TRIAL_UNKNOWN')
  const { kind, member } = context.caller
  if (kind !== 'institution' || !row.sites.includes(member)) return refuse('TRIAL_CALLER_INVALID')
  const person = context.get(participants, trial, participant)
  if (person !== undefined && person.site !== member) return refuse('PARTICIPANT_UNKNOWN')
  if (person !== undefined && person.withdrawnMs !== null) return refuse('PARTICIPANT_WITHDRAWN')
  return pass({ row, person })
}

/** The first consent enrols the participant. */
export const consent = call({
  args: trialsCalls.consent,
  check(context, args) {
    const found = atSite(context, args)
    if ('code' in found) return found
    const { row, person } = found.prepared
    if (row.lockedMs !== null) return refuse('TRIAL_LOCKED')
    const isDue = args.version === row.version && person?.version !== row.version
    return isDue ? found : refuse('TRIAL_OUT_OF_TURN')
  },
  apply(context, { trial, participant, version, consent: commitment }, { row, person }) {
    const number = person?.number ?? row.participants + 1
    if (person === undefined) context.put(trials, [trial], { ...row, participants: number })
    context.put(participants, [trial, participant], {
      site: context.caller.member,
      number,
      version,
      consent: commitment,
      enrolledMs: person?.enrolledMs ?? context.block.timeMs,
      withdrawnMs: null,
    })
    context.emit('consented', trialsEvents.consented, { trial, participant, version })
  },
})

/** It stays possible after the lock. */
export const withdraw = call({
  args: trialsCalls.withdraw,
  check(context, args) {
    const found = atSite(context, args)
    if ('code' in found) return found
    const { row, person } = found.prepared
    return person === undefined ? refuse('PARTICIPANT_UNKNOWN') : pass({ row, person })
  },
  apply(context, { trial, participant }, { row, person }) {
    const withdrawnMs = context.block.timeMs
    context.put(trials, [trial], { ...row, withdrawn: row.withdrawn + 1 })
    context.put(participants, [trial, participant], { ...person, withdrawnMs })
    context.emit('withdrew', trialsEvents.withdrew, { trial, participant })
  },
})

/** Checks everything about an entry but the trial's size. */
export function nextEntry(
  context: CheckContext,
  args: Infer<typeof trialsCalls.entry>,
): Checked<{ readonly row: TrialRow; readonly person: ParticipantRow }> {
  const found = atSite(context, args)
  if ('code' in found) return found
  const { row, person } = found.prepared
  if (row.lockedMs !== null) return refuse('TRIAL_LOCKED')
  if (person === undefined) return refuse('PARTICIPANT_UNKNOWN')
  if (person.version !== row.version) return refuse('PARTICIPANT_CONSENT_OUTDATED')
  const before = context.get(slots, args.trial, args.participant, args.slot)?.revision ?? 0
  return args.revision === before + 1 ? pass({ row, person }) : refuse('TRIAL_OUT_OF_TURN')
}

export const entry = call({
  args: trialsCalls.entry,
  check(context, args) {
    const found = nextEntry(context, args)
    const isFull = 'prepared' in found && found.prepared.row.entries >= TRIAL_LIMITS.entriesMax
    return isFull ? refuse('TRIAL_FULL') : found
  },
  apply(context, { trial, participant, slot, revision, commitment }, { row, person }) {
    const number = row.entries + 1
    context.put(trials, [trial], { ...row, entries: number })
    context.put(slots, [trial, participant, slot], { revision, commitment })
    context.put(entries, [trial, number], {
      site: person.site,
      participant: person.number,
      slot,
      revision,
      commitment,
      timeMs: context.block.timeMs,
    })
    context.emit('entered', trialsEvents.entered, { trial, number })
  },
})
