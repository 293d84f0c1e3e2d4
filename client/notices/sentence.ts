/** Words a notice for its reader. It uses nothing that the sender typed. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { mergeSentence } from '../audit/merge-sentence.ts'
import type { RequesterAt } from '../audit/requesters.ts'
import { requesterWords } from '../audit/sentence.ts'
import type { Notice } from './notice.ts'

const LAST_DATE_MS = 253_402_300_800_000n

export const FOLLOW_UP =
  ' Your institution lists them as the messages, files or drugs of records that were erased before.'

const short = (id: Uint8Array): string => toHex(id).slice(0, 12)
const capital = (text: string): string => text[0]!.toUpperCase() + text.slice(1)
const timeWords = (ms: bigint): string =>
  ms >= LAST_DATE_MS
    ? 'further notice'
    : `${new Date(Number(ms)).toISOString().slice(0, 16).replace('T', ' ')} UTC`

const effectWords = (readyMs: bigint | null): string =>
  readyMs === null
    ? 'Nothing happens without more approvals.'
    : `Without a veto, it can take effect from ${timeWords(readyMs)}.`

/** The accounts that the sentence names, besides the patient. */
export function peopleOf({ event }: Notice): Uint8Array[] {
  const fields = [
    'clinician',
    'requester',
    'reviewer',
    'approver',
    'representative',
    'author',
    'actor',
    'invitedBy',
    'approvers',
  ]
  return Object.entries(event).flatMap(([name, id]) =>
    fields.includes(name) ? [id as Uint8Array | Uint8Array[]].flat() : [],
  )
}

type MemberNames = ReadonlyMap<number, string>

export function noticeSentence(
  notice: Notice,
  personAt: RequesterAt | undefined,
  members?: MemberNames,
): string {
  return capital(words(notice, personAt, members).replace(/,\.$/, '.'))
}

function words(notice: Notice, personAt: RequesterAt | undefined, members?: MemberNames): string {
  const { kind, event, account, subject, timeMs, outageAtMs } = notice
  const isYours = equalBytes(account, subject)
  const patient = isYours ? 'you' : `patient ${short(subject)}`
  const their = (noun: string): string => (isYours ? `your ${noun}` : `the ${noun} of ${patient}`)
  const who = (id: Uint8Array): string => {
    if (equalBytes(id, account)) return 'you'
    const person = personAt?.(id, outageAtMs ?? timeMs) ?? null
    // Family members have patients' accounts, which have no public name.
    if (person === null || person.kind === 'patient') return `account ${short(id)}`
    return requesterWords(id, person).replace(/^An unnamed/, 'an unnamed')
  }
  const institution = (member: number): string =>
    members?.get(member)?.replaceAll(/[\p{Cc}\p{Cf}]/gu, ' ') ?? `member institution ${member}`
  const aims = {
    access: `emergency access to ${their('chart')}`,
    recovery: `the recovery of ${their('account')} to a new wallet`,
    takeover: `a takeover of ${their('account')} by the guardians`,
    handover: `the hand-over of ${their('account')} to a new wallet`,
  }
  switch (kind) {
    case 'emergency.outageRead':
      return `${who(event.requester)} read ${their('records')} during a network outage. The choices that were known afterwards would have refused all or part of it.`
    case 'emergency.declared':
      if (outageAtMs !== undefined)
        return `${who(event.clinician)} used break-glass during a network outage, to ask for ${their('emergency summary')}. A review is due by ${timeWords(event.reviewDueMs)}.`
      return `${who(event.clinician)} used break-glass to ask for ${their('emergency summary')}. The access lasts until ${timeWords(event.until)}, and a review is due by ${timeWords(event.reviewDueMs)}.`
    case 'emergency.extended':
      return `${who(event.clinician)} took the second step of break-glass${outageAtMs === undefined ? '' : ' during a network outage'}, to ask for the rest of ${their('chart')}.`
    case 'emergency.reviewed':
      return `${who(event.reviewer)} reviewed a use of break-glass on ${their('chart')}, and found it ${event.outcome}. It was used by ${who(event.clinician)}.`
    case 'guardians.named':
      return `${patient} changed ${isYours ? 'your' : 'their'} guardians. Any request in progress is void.`
    case 'guardians.appointed':
      return `${patient} appointed ${who(event.representative)} as a representative until ${timeWords(event.until)}.`
    case 'guardians.dismissed':
      return `${who(event.representative)} can no longer act for ${patient}.`
    case 'guardians.attested':
      return event.attested
        ? `${their('institution')} attested death or incapacity. The guardians can now ask to take over.`
        : `${their('institution')} withdrew its attestation of death or incapacity. Any takeover has ended.`
    case 'guardians.approved': {
      const { approver, aim, approvals, needed, by, readyMs } = event
      const count =
        by === 'representative' && needed === 1
          ? 'as a representative'
          : `${approvals} of the ${needed} ${by === 'representative' ? 'representatives' : by} needed`
      return `${who(approver)} approved ${aims[aim]} (${count}). ${effectWords(readyMs)}`
    }
    case 'guardians.nominated': {
      const { approver, representative, level, approvals, needed, readyMs } = event
      const asked = `${who(representative)} to act for ${patient}, up to level ${level}`
      if (approvals === 0)
        return `${who(approver)} invited ${asked}. Nothing happens unless officers approve.`
      return `${who(approver)} approved the invitation of ${asked} (${approvals} of the ${needed} officers needed). ${effectWords(readyMs)}`
    }
    case 'guardians.installed':
      return `${who(event.representative)} can now act for ${patient}, up to level ${event.level}. The invitation came from ${who(event.invitedBy)} and was approved by ${event.approvers.map(who).join(' and ')}.`
    case 'guardians.ended':
      if (equalBytes(event.actor, event.representative))
        return `${who(event.actor)} resigned as ${their('representative')}.`
      return `${who(event.actor)} removed ${who(event.representative)} as ${their('representative')}.${event.voidsConsents ? ' The consents written under this appointment no longer permit anything.' : ''}`
    case 'guardians.endApproved':
      return `${event.approvers.map(who).join(' and ')} approved the removal of ${who(event.representative)} as ${their('representative')} (${event.approvers.length} of the 2 officers needed).`
    case 'guardians.limited':
      return `${who(event.actor)} limited ${who(event.representative)} to level ${event.level} as ${their('representative')}. That also limits the consents written under this appointment.`
    case 'guardians.stopped':
      return `${who(event.actor)} stopped the officers' request ${short(event.petition)} about ${their('account')}.`
    case 'guardians.completed':
      return `${aims[event.aim]} is complete. ${event.aim === 'takeover' ? 'They now act as representatives.' : 'The old wallet no longer works for it.'}`
    case 'guardians.vetoed':
      return `${patient} vetoed every request in progress. Guardians' access and any takeover have ended.`
    case 'guardians.overruleSigned':
      return `${their('institution')} used its governance key to overrule the veto of the locked account. Until ${timeWords(event.untilMs)}, two officers can start a recovery that this account cannot veto.`
    case 'guardians.overruleApproved':
      return `${aims.recovery} goes on despite the veto, from ${timeWords(event.readyMs)}. A guardian can stop it, and so can the institution.`
    case 'guardians.vetoOverruled':
      return `${patient} vetoed every request in progress, but the recovery ${short(event.petition)} goes on, because the governance key has approved it.`
    case 'charts.erasureAnnounced':
      return `${event.all ? 'all' : 'some'} of ${their('records')} were closed for erasure. Their keys will be destroyed from ${timeWords(event.dueMs)}. Until then, ${their('institution')} can undo this.`
    case 'charts.erasureSettled':
      return `an erasure of ${their('records')} ${event.undone ? 'was undone' : 'is now final'}.`
    case 'guardians.keysChanged': {
      if (!isYours) {
        const ended = [...event.guardians, ...event.representatives]
        const isEnded = ended.some((each) => equalBytes(each, account))
        return `${their('keys')} changed. Any request in progress is void${isEnded ? ', and your position has ended' : ''}.`
      }
      const ended = (role: string, ids: readonly Uint8Array[]): string =>
        ids.length === 0 ? '' : ` These are no longer your ${role}: ${ids.map(short).join(', ')}.`
      const consents =
        event.cause === 'theft'
          ? 'Your earlier consents are paused until you review them, and your refusals hold.'
          : 'Your consents and refusals stay, so check that you know them all.'
      return `${event.cause === 'handover' ? 'your account was handed over to you' : 'your account lost a key'}. ${consents}${ended('guardians', event.guardians)}${ended('representatives', event.representatives)}`
    }
    case 'guardians.mergeChanged':
      return mergeSentence(
        { ...event, from: toHex(event.from), into: toHex(event.into) },
        their('institution'),
      )
    case 'guardians.lockChanged':
      return `${who(event.actor)} ${event.isLocked ? 'locked' : 'unlocked'} ${their('account')}.`
    case 'guardians.trailsExported':
      return `${who(event.actor)} exported the audit trails of all patients of that institution.`
    case 'guardians.confirmed':
      return `${patient} reviewed what the account's earlier keys had set up.`
    case 'search.claimed':
      return `${institution(event.claimant)} has enrolled someone under ${their('identifier')}, and asks whether that is the same person.`
    case 'search.answered':
      return `${patient} ${event.answer} that the person whom ${institution(event.claimant)} enrolled is the same person.`
    case 'consent.directed':
      return `${who(event.author)} ${event.version === 1 ? 'wrote' : 'changed'} consent ${short(event.consent)} as your representative.`
    case 'consent.revokedFor':
      return `${who(event.author)} revoked consent ${short(event.consent)} as your representative.`
  }
}
