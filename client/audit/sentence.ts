/** Words an audit entry or an alert. It uses nothing that the requester typed. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { copyKindOf } from '../../primitives/calls/copies.ts'
import type { Action } from '../../primitives/calls/labels.ts'
import { isOversight } from '../../primitives/calls/oversight.ts'
import type { RpcAlert } from '../../primitives/rpc-types.ts'
import { printable } from '../../primitives/staff-directory/staff-directory.ts'
import { capacityOf, FAMILY_WORDS } from './capacity.ts'
import type { AuditCapacity } from './capacity.ts'
import type { AuditRecord } from './opened-records.ts'
import type { OutageMark } from './outage-mark.ts'
import type { Requester } from './requesters.ts'
import { PURPOSE_WORDS, regular, typeNoun } from './words.ts'
import type { Noun } from './words.ts'
import type { CapacityFacts } from './capacity.ts'

export interface SentenceFacts extends CapacityFacts {
  readonly decision: DecisionEvent
  readonly search?: Uint8Array
  readonly outage?: Pick<OutageMark, 'isFlagged'>
  readonly requester: Requester | null
  readonly count: number | null
  readonly records: readonly AuditRecord[]
  /** Of a visit: the further records that it only listed. */
  readonly listed?: { readonly count: number }
}

/** Further kinds of record are counted together. */
const KINDS_MAX = 5

const VERBS: Readonly<Record<Action, { readonly ask: string; readonly did: string }>> = {
  query: { ask: 'list', did: 'listed' },
  read: { ask: 'read', did: 'read' },
  reshare: { ask: 'pass on', did: 'was allowed to pass on' },
  decrypt: { ask: 'decrypt', did: 'decrypted' },
  write: { ask: 'change', did: 'was allowed to change' },
  append: { ask: 'add to', did: 'was allowed to add to' },
  export: { ask: 'export', did: 'was allowed to export' },
}

const COPY = { ask: 'copy', did: 'made a copy of' }
const PRINTED = { trail: 'audit trail', card: 'emergency card' }

/** Whether a decision is about descriptors only. */
export const isListing = ({ action, sections }: DecisionEvent): boolean =>
  action === 'query' ||
  (['read', 'decrypt'].includes(action) && sections.every((each) => each === 0))

/** `viewer` is the account that reads the trail. The subject is addressed as "you". */
export function auditSentence(facts: SentenceFacts, viewer: Uint8Array): string {
  const sentence = decisionSentence(facts, viewer) + outageRemark(facts)
  const newKeyMs = facts.requester?.newKeyMs
  if (newKeyMs === undefined) return sentence
  return `${sentence} This system got a new key on ${new Date(newKeyMs).toISOString().slice(0, 10)}.`
}

function outageRemark({ outage }: SentenceFacts): string {
  if (outage === undefined) return ''
  const flag = ' The choices that were known afterwards would have refused all or part of it.'
  return ` This happened during a network outage.${outage.isFlagged ? flag : ''}`
}

function decisionSentence(facts: SentenceFacts, viewer: Uint8Array): string {
  const { decision, count } = facts
  const isYours = equalBytes(viewer, decision.subject)
  const isOwn = equalBytes(decision.requester, decision.subject)
  const patient = isYours ? 'You' : 'The patient'
  const conjugate = (text: string): string =>
    isOwn && isYours ? text.replace(/^was /, 'were ') : text
  const whose = isYours ? 'your' : "the patient's"
  const capacity = capacityOf(facts)
  const name = isOwn ? patient : requesterWords(decision.requester, facts.requester)
  const aside = capacityWords(capacity, whose, decision.decision === 'deny')
  const who = aside === undefined ? name : `${name.replace(/,$/, '')}, ${aside},`
  const isChart = equalBytes(decision.record, WHOLE_CHART)
  const asked = isChart ? `${whose} chart` : 'a record'
  const copied = copyKindOf(facts.opened?.localPurpose)
  const verb = copied === 'records' ? COPY : VERBS[isListing(decision) ? 'query' : decision.action]
  const isRecovery = capacity === 'recovery'
  const needsNoPurpose =
    isRecovery ||
    (isOwn && decision.purpose === 'PATRQT') ||
    (aside !== undefined && decision.decision === 'permit')
  const purpose = needsNoPurpose ? '' : ` for ${PURPOSE_WORDS[decision.purpose]}`
  const wish = `${isRecovery ? 'recover the keys of' : verb.ask} ${asked}${purpose}`

  if (decision.decision === 'deny')
    return `${who} asked to ${wish}, and ${conjugate('was refused')}.`
  if (facts.search !== undefined && count !== null) {
    // A search of the kind `emergency` needs no declared emergency, and opens nothing.
    const why = `for ${PURPOSE_WORDS[decision.purpose]}`
    if (count > 0) return `${name} found ${recordWords(count, facts.records)} in a search ${why}.`
    return `${name} found ${whose} account in a search by identifier ${why}.`
  }
  if (count === 0 && isOversight(facts.opened?.localPurpose))
    return `${who} opened ${whose} audit trail.`
  if (count === 0 && copied !== undefined && copied !== 'records')
    return `${who} printed or saved ${whose} ${PRINTED[copied]}.`
  if (count === null) return `${who} ${conjugate('was allowed')} to ${wish}.`
  if (count === 0) return `${who} ${conjugate('was allowed')} to ${wish}, but no record matched.`
  const records = recordWords(count, facts.records)
  if (isRecovery) return `${who}, as ${whose} custodian, recovered the keys of ${records}.`
  const more = facts.listed?.count
    ? `, and listed ${facts.listed.count.toLocaleString('en')} more`
    : ''
  const done = `${who} ${conjugate(verb.did)} ${records}${purpose}${more}.`
  return capacity === 'custodian' ? `${done} That institution keeps these records.` : done
}

/** Anyone can name a capacity in a request, so a denial shows it as a claim. */
function capacityWords(
  capacity: AuditCapacity,
  whose: string,
  isDenial: boolean,
): string | undefined {
  if (capacity === 'emergency')
    return isDenial ? 'claiming an emergency' : 'in a declared emergency (break-glass)'
  const family = FAMILY_WORDS[capacity]
  return family && `${isDenial ? 'claiming to be' : 'as'} ${whose} ${family}`
}

/** What follows a name that is not simply the one that the account had at the time. */
export function nameRemarks({ accountName, nameChange }: Requester): string {
  const alias = accountName ? ` (signed in as ${printable(accountName)})` : ''
  return nameChange ? `${alias} (name ${nameChange} later)` : alias
}

export const institutionWords = (
  of: Pick<Requester, 'institution' | 'isInstitutionRenamed'>,
): string => printable(of.institution) + (of.isInstitutionRenamed ? ' (renamed later)' : '')

/** The subject of a sentence. It ends with a comma if it ends with a role. */
export function requesterWords(account: Uint8Array, requester: Requester | null): string {
  if (requester === null) return `Account ${toHex(account).slice(0, 12)}`
  const { kind } = requester
  const remarks = nameRemarks(requester)
  const name = requester.name && printable(requester.name) + remarks
  const institution = institutionWords(requester)
  const role = requester.role?.replaceAll('-', ' ')
  if (kind === 'institution') return institution
  if (kind === 'patient') return `A patient of ${institution}`
  if (kind === 'anonymous') return `An anonymous ${role ?? 'member of staff'} at ${institution}`
  if (name === null) return `An unnamed ${role ?? `${kind} account`}${remarks} at ${institution}`
  return role === undefined ? `${name} at ${institution}` : `${name}, ${role} at ${institution},`
}

/** By its type where that is known, and otherwise by what the ledger shows in clear. */
function nounOf({ type, class: coarse, confidentiality, internal }: AuditRecord): Noun {
  if (internal) return regular('internal note')
  if (type !== null) return typeNoun(type)
  return [
    `${coarse} record at level ${confidentiality}`,
    `${coarse} records at level ${confidentiality}`,
  ]
}

export const counted = (count: number, [one, many]: Noun): string =>
  `${count.toLocaleString('en')} ${count === 1 ? one : many}`

function recordWords(count: number, records: readonly AuditRecord[]): string {
  const keyOf = (record: AuditRecord): string =>
    record.internal ? '' : (record.type ?? `${record.class} ${record.confidentiality}`)
  // Several types share a noun, so the groups are joined again.
  const groups = [...Map.groupBy(records, keyOf).values()].map((each) => ({
    noun: nounOf(each[0]!),
    size: each.length,
  }))
  const kinds = [...Map.groupBy(groups, ({ noun }) => noun[0]).values()]
    .map((each) => ({ noun: each[0]!.noun, size: sizeOf(each) }))
    .sort((a, b) => b.size - a.size || (a.noun[0] < b.noun[0] ? -1 : 1))
    .slice(0, KINDS_MAX)
  const parts = kinds.map(({ noun, size }) => counted(size, noun))
  const others = count - sizeOf(kinds)
  const total = counted(count, regular('record'))
  if (parts.length === 0) return total
  if (others > 0) parts.push(counted(others, regular('other')))
  return parts.length === 1 ? parts[0]! : `${total} (${parts.join(', ')})`
}

const sizeOf = (groups: readonly { size: number }[]): number =>
  groups.reduce((sum, { size }) => sum + size, 0)

export function alertSentence(
  { kind, count, patients, sinceMs, timeMs, outageAtMs }: RpcAlert,
  account: Uint8Array,
  requester: Requester | null,
): string {
  if (kind === 'new-client-key')
    return `${requesterWords(account, requester)} got a new key, whose holder can use its consents.`
  const whom = counted(patients.length, regular('patient'))
  const deed = {
    'bulk-reading': `was given access to the records of ${whom}`,
    'repeated-denials': `was refused ${count} times, for ${whom},`,
    'repeated-break-glass': `declared ${count} emergencies, for ${whom},`,
  }[kind]
  const minutes = Math.max(1, Math.ceil(((outageAtMs ?? timeMs) - sinceMs) / 60_000))
  const span =
    minutes < 120 ? counted(minutes, regular('minute')) : `${Math.ceil(minutes / 60)} hours`
  const during = outageAtMs === undefined ? '' : ', during a network outage'
  return `${requesterWords(account, requester)} ${deed} within ${span}${during}.`
}
