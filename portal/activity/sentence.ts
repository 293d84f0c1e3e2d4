/** Words an audit entry for the patient. It uses nothing that the requester typed. */
import type { AuditRecord } from 'stele'
import { capacityOf, copyKindOf, isOversight } from 'stele/portal'
import { text } from '../text/activity.ts'
import { PURPOSE_WORDS, typeNoun } from '../text/audit-words.ts'
import { roleName } from '../text/common.ts'
import { formatDate, joinWords } from '../ui/format.ts'
import { isOwn } from './feed.ts'
import type { Entry } from './trail.ts'

/** With more kinds than this, a sentence gives only the total. */
const KINDS_MAX = 2

export interface RecordKind {
  /** Such as "52 test results". */
  readonly label: string
  readonly records: readonly AuditRecord[]
}

/** The largest first. */
export function kindsOf(records: readonly AuditRecord[]): RecordKind[] {
  // A privacy officer lacks the key that tells the kinds apart.
  if (records.length > 0 && records.every(({ type }) => type === null))
    return [{ label: text.records(records.length), records }]
  const nounOf = ({ type }: AuditRecord): readonly [string, string] =>
    type === null ? text.otherRecords : typeNoun(type)
  const kinds = new Map<string, AuditRecord[]>()
  for (const record of records) {
    const [noun] = nounOf(record)
    if (!kinds.has(noun)) kinds.set(noun, [])
    kinds.get(noun)!.push(record)
  }
  return [...kinds.values()]
    .sort((a, b) => b.length - a.length)
    .map((same) => ({
      label: text.counted(same.length, nounOf(same[0]!)[same.length === 1 ? 0 : 1]),
      records: same,
    }))
}

function whoOf(entry: Entry): string {
  if (isOwn(entry)) return text.you
  if (entry.requester === null) return text.someone
  const { kind, name, role, institution } = entry.requester
  if (kind === 'institution') return institution
  if (kind === 'patient') return name ?? text.patient
  if (name !== null) return text.named(name, institution)
  if (kind === 'service' || kind === 'device') return text.unnamed(text.system, institution)
  if (kind === 'anonymous')
    return text.anonymous(role ? roleName(role).toLowerCase() : text.staff, institution)
  return text.unnamed(role ? text.staffAs(roleName(role).toLowerCase()) : text.staff, institution)
}

function whatOf({ count, records }: Entry): string {
  const kinds = kindsOf(records)
  const isNamed = records.length === count && records.every(({ type }) => type !== null)
  if (isNamed && kinds.length <= KINDS_MAX) return joinWords(kinds.map(({ label }) => label))
  return text.records(count ?? 0)
}

/** The sentences that say where the names are not simply those of the time. */
export function nameRemarks(requester: Entry['requester']): string[] {
  const { accountName, nameChange, isInstitutionRenamed } = requester ?? {}
  const remarks = []
  if (accountName) remarks.push(text.signedInAs(accountName))
  if (nameChange) remarks.push(text.nameChanges[nameChange])
  if (isInstitutionRenamed) remarks.push(text.hospitalRenamed)
  return remarks
}

export function entrySentence(entry: Entry): string {
  const remarks = isOwn(entry) ? [] : nameRemarks(entry.requester)
  if (entry.outage) remarks.push(text.duringOutage)
  if (entry.outage?.isFlagged) remarks.push(text.outageFlagged)
  const sentence = [decisionSentence(entry), ...remarks].join(' ')
  const newKeyMs = entry.requester?.newKeyMs
  return newKeyMs === undefined ? sentence : `${sentence} ${text.newKey(formatDate(newKeyMs))}`
}

function decisionSentence(entry: Entry): string {
  const { decision, count, search } = entry
  const capacity = capacityOf(entry)
  const copied = copyKindOf(entry.opened?.localPurpose)
  const who = whoOf(entry)
  const isListing =
    ['read', 'decrypt'].includes(decision.action) && decision.sections.every((each) => each === 0)
  const [wish, did] =
    copied === 'records' ? text.verbs.copy : text.verbs[isListing ? 'query' : decision.action]
  const isForHer = isOwn(entry) || (copied !== undefined && decision.purpose === 'PATRQT')
  const purpose = isForHer ? '' : text.forPurpose(PURPOSE_WORDS[decision.purpose])
  // Anyone can name a capacity in a request, so a refusal shows it as a claim.
  if (decision.decision === 'deny') return text.denied(who, wish, text.claims[capacity] ?? purpose)
  if (search !== undefined && count !== null)
    return count > 0 ? text.foundRecords(who, whatOf(entry), purpose) : text.foundYou(who, purpose)
  if (count === 0 && isOversight(entry.opened?.localPurpose)) return text.openedTrail(who)
  if (count === 0 && copied !== undefined && copied !== 'records') return text.printed[copied](who)
  const why = text.capacities[capacity] ?? purpose
  if (count === null) return text.allowed(who, wish, why)
  if (count === 0) return `${text.allowed(who, wish, why)} ${text.noMatch}`
  if (capacity === 'recovery') return text.recovered(who, whatOf(entry))
  const more = entry.listed.count > 0 ? ` ${text.alsoListed(entry.listed.count)}` : ''
  const sentence = text.did(who, did, whatOf(entry), why) + more
  return capacity === 'custodian' ? `${sentence} ${text.keeper}` : sentence
}

/** Break-glass, or a lookup of the patient for it. */
export const isEmergency = (entry: Entry): boolean =>
  capacityOf(entry) === 'emergency' || entry.decision.purpose === 'BTG'
