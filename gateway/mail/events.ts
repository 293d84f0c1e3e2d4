/**
 * The events that people are told of, and who gets which message for each.
 *
 * A ward message goes to somebody around the patient, such as a contact, and is about her.
 */
import type { Notice } from '../../client/notices/notice.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { overseesAll } from '../../contracts/guardians/oversight.ts'
import {
  isSuspended,
  standingGuardians,
  standingRepresentatives,
} from '../../contracts/guardians/read.ts'
import { appointments, keyChanges } from '../../contracts/guardians/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { PetitionAim } from '../../primitives/calls/guardians.ts'
import { isOverruleEnding } from './overrule-timing.ts'
import type { MessageKind, WardMessageKind } from './words.ts'

/**
 * The message for each group around the patient. `former` are those whom her last change of keys
 * removed, and `named` is the representative whom the event is about.
 */
type Audience = Partial<
  Record<'contacts' | 'representatives' | 'former' | 'named', WardMessageKind>
>

const toWholeFamily = (kind: WardMessageKind): Audience => ({
  contacts: kind,
  representatives: kind,
})

/** Who else is told of each event. The patient always gets the message with the event's name. */
const AUDIENCES = {
  emergency: toWholeFamily('wardEmergency'),
  emergencyExtended: {},
  readingAsked: toWholeFamily('wardReadingAsked'),
  recoveryAsked: toWholeFamily('wardRecoveryAsked'),
  recoveryApproved: toWholeFamily('wardRecoveryApproved'),
  overruleBegan: { contacts: 'wardOverruled' },
  overruleEnding: { contacts: 'wardOverruled' },
  handoverAsked: toWholeFamily('wardHandoverAsked'),
  representativeAsked: toWholeFamily('wardRepresentativeAsked'),
  newRepresentative: { ...toWholeFamily('wardNewRepresentative'), named: 'wardAppointed' },
  representativeLimited: { named: 'wardLimited' },
  representativeEnding: { named: 'wardEnding' },
  representativeEnded: { named: 'wardEnded' },
  requestStopped: {},
  accessAsked: { representatives: 'wardAccessAsked' },
  recovered: { contacts: 'wardRecovered', former: 'wardEnded' },
  accountLocked: {},
  accountUnlocked: {},
  helperLocked: {},
  newDevice: {},
  devicesShutOut: {},
} as const satisfies Partial<Record<MessageKind, Audience>>

export type EventKind = keyof typeof AUDIENCES
export const EVENT_KINDS = Object.keys(AUDIENCES) as EventKind[]

export interface MailEvent {
  /** The patient's account, in hex. */
  readonly subject: string
  readonly kind: EventKind
  /** Tells this event from others of its kind, so that a repeated call sends no second message. */
  readonly id: string
  /** The representative whom it is about, in hex. */
  readonly representative?: string
  /** The true start of a break-glass that was declared during an outage. */
  readonly outageAtMs?: number
}

export interface Recipient {
  readonly account: string
  /** The member whose gateway has the account's address. */
  readonly member: number
  readonly kind: MessageKind
}

const PETITION_EVENTS: Record<PetitionAim['kind'], EventKind> = {
  access: 'readingAsked',
  recovery: 'recoveryAsked',
  handover: 'handoverAsked',
  takeover: 'representativeAsked',
}

/**
 * Returns the event to mail for a ledger notice, or undefined if only the portal shows it.
 * `isAnnounced` says that the request behind a recovery was already mailed.
 */
export function classifyNotice(
  { kind, event }: Notice,
  isAnnounced: boolean,
): EventKind | undefined {
  switch (kind) {
    case 'emergency.declared':
      return 'emergency'
    case 'emergency.extended':
      return 'emergencyExtended'
    case 'guardians.approved': {
      // People are told when a petition begins, and again when its last approval starts the delay.
      const isLastApproval = event.approvals === event.needed
      const isRecoveryToldOf = event.aim === 'recovery' && (isAnnounced || event.approvals > 1)
      if (isRecoveryToldOf) return isLastApproval ? 'recoveryApproved' : undefined
      const isNews = event.approvals === 1 || isLastApproval
      return isNews ? PETITION_EVENTS[event.aim] : undefined
    }
    case 'guardians.overruleApproved':
      return 'overruleBegan'
    case 'guardians.nominated': {
      const isFirstOrLastStep = event.approvals === 0 || event.approvals === event.needed
      return isFirstOrLastStep ? 'representativeAsked' : undefined
    }
    case 'guardians.stopped':
      return 'requestStopped'
    case 'guardians.limited':
      return 'representativeLimited'
    case 'guardians.ended':
      return 'representativeEnded'
    case 'guardians.installed':
    case 'guardians.appointed':
      return 'newRepresentative'
    case 'guardians.completed':
      return PETITION_EVENTS[event.aim] === 'representativeAsked' ? 'newRepresentative' : undefined
    case 'guardians.keysChanged':
      return event.cause === 'removal' ? 'devicesShutOut' : 'recovered'
    default:
      return undefined
  }
}

/** The member that serves an account now. Undefined if there is no such account. */
function servingMember(reader: Reader, account: Uint8Array): number | undefined {
  const found = reader.get(accounts, account)
  return found && custodianMember(reader, found.member)
}

/** Lists who is told of an event. The list is empty unless `reporter` is the patient's hospital. */
export function listRecipients(
  reader: Reader,
  event: MailEvent,
  { reporter, nowMs }: { readonly reporter: number; readonly nowMs: bigint },
): Recipient[] {
  const subject = fromHex(event.subject)
  if (servingMember(reader, subject) !== reporter) return []
  if (reader.get(heads, subject)?.erased) return []
  if (event.kind === 'overruleEnding' && !isOverruleEnding(reader, subject, nowMs)) return []
  const patient = { account: event.subject, member: reporter, kind: event.kind }
  // Her family is not told while she is suspended, because a thief may have chosen its members.
  if (event.kind === 'emergency' && isSuspended(reader, subject)) return [patient]

  /** Addresses a group. Without a `kind`, the event has no message for that group. */
  const toRecipients = (ids: readonly Uint8Array[] = [], kind?: MessageKind): Recipient[] =>
    ids.flatMap((id) => {
      const member = servingMember(reader, id)
      return kind === undefined || member === undefined ? [] : { account: toHex(id), member, kind }
    })
  const audience: Audience = AUDIENCES[event.kind]
  // A limited representative, or one whom a refusal names, does not see her requests in the portal either.
  const representatives = standingRepresentatives(reader, subject, nowMs).filter(
    (account) => event.kind !== 'accessAsked' || overseesAll(reader, subject, account, nowMs),
  )
  const lastKeyChange = reader.get(keyChanges, subject)
  const named = representatives.filter((id) => toHex(id) === event.representative)
  if (event.kind === 'representativeLimited' && named.length === 0) return []
  // A representative whose role has ended is no longer acting, so he is found by his appointment.
  if (event.kind === 'representativeEnded' && event.representative !== undefined) {
    const former = fromHex(event.representative)
    if (reader.get(appointments, subject, former) !== undefined) named.push(former)
  }
  const all = [
    patient,
    ...toRecipients(standingGuardians(reader, subject), audience.contacts),
    ...toRecipients(representatives, audience.representatives),
    ...toRecipients(lastKeyChange?.guardians, audience.former),
    ...toRecipients(lastKeyChange?.representatives, audience.former),
    ...toRecipients(named, audience.named),
  ]
  // A person in several groups gets one message, that of the last group.
  return [...new Map(all.map((each) => [each.account, each])).values()]
}
