/** Whom to call and the blood group, for the patient's heading. */
import { bloodGroup } from '../blood-group.ts'
import { isPersonalContact, rankContact } from '../contacts.ts'
import type { RecordFacts } from '../facts.ts'
import {
  compare,
  distinct,
  joined,
  lookUp,
  objectOf,
  textAt,
  textsAt,
  valuesAt,
  type Json,
} from '../json.ts'
import { codesOf, conceptWords, dateWords, hasPassed, personName } from '../values.ts'
import { text } from '../words/words.ts'
import { flagWords, toSource } from './lines.ts'
import { disputedGroups, ownBloodGroups } from './results.ts'
import { isType } from './stated.ts'
import type { Line } from './types.ts'

const isInUse = (json: Json, nowMs: number): boolean =>
  json['active'] !== false && json['use'] !== 'old' && !hasPassed(textAt(json, 'period.end'), nowMs)

function roleWords(relationship: unknown): string {
  const [code = ''] = codesOf(relationship)
  return conceptWords(relationship) || (lookUp(text.lists.relations, code) ?? '')
}

/** A phone number's rank, where the lowest is preferred. One without a rank comes last. */
const preferenceOf = ({ rank }: Json): number => Number(rank ?? Infinity)

/** Writes a contact as "Luis Vale (Spouse) 555 0100", or '' if it has neither a name nor a number. */
function contactWords(contact: Json, nowMs: number): string {
  const phones = valuesAt(contact, 'telecom')
    .map(objectOf)
    .filter((each) => isInUse(each, nowMs) && !/email|fax|url/.test(textAt(each, 'system')))
    .sort((a, b) => compare(preferenceOf(a), preferenceOf(b)))
  const phoneNumbers = distinct(textsAt(phones, 'value')).join(' / ')
  const name = personName(contact, nowMs) || textAt(contact, 'organization.display')
  if (name === '' && phoneNumbers === '') return ''
  const roles = valuesAt(contact, 'relationship').map(roleWords)
  const remarks = distinct([...roles, phoneNumbers ? '' : text.lists.noPhone]).join(', ')
  return joined([name, remarks === '' ? '' : `(${remarks})`, phoneNumbers])
}

/** The patient's contacts and related persons, with emergency contacts and next of kin first. */
export function contactLines(readings: readonly RecordFacts[], nowMs: number): Line[] {
  const contacts = readings
    .flatMap((record) => {
      if (isType(record, 'Patient'))
        return valuesAt(record.json, 'contact').map((each) => ({ record, json: objectOf(each) }))
      // A related person without a number may only be the subject of a result, such as a donor.
      const isReachable = isType(record, 'RelatedPerson') && 'telecom' in record.json!
      return isReachable ? [{ record, json: record.json! }] : []
    })
    .filter(({ json }) => isInUse(json, nowMs))
    .filter(({ json }) => isPersonalContact(json))
    .sort((a, b) => rankContact(a.json) - rankContact(b.json))
  return [...Map.groupBy(contacts, ({ json }) => contactWords(json, nowMs))]
    .filter(([words]) => words !== '')
    .map(([words, group]) => ({
      text: words,
      records: group.map(({ record }) => toSource(record)),
    }))
}

/** The latest ABO and Rh with their dates. If records disagree, no group is named. `readings` are newest first. */
export function bloodGroupLine(readings: readonly RecordFacts[]): Line | undefined {
  const tests = ownBloodGroups(readings)
  if (tests.length === 0) return undefined
  const records = tests.map(toSource)
  if (disputedGroups(tests).length > 0)
    return { text: `${text.summary.conflicts.status}, ${text.summary.disputed}`, records }
  const parts = (['abo', 'rh'] as const).flatMap((part) => {
    const test = tests.find(({ json }) => bloodGroup(json!)[part])
    if (test === undefined) return []
    const value = bloodGroup(test.json!)[part]!
    const doubts = flagWords(test.flags.filter(({ tone }) => tone !== 'info'))
    const when = joined([dateWords(test.date) || text.summary.undated, doubts], ', ')
    return [{ value: lookUp(text.lists.rhesus, value) ?? value, when }]
  })
  const dated = [...Map.groupBy(parts, ({ when }) => when)].map(
    ([when, group]) => `${textsAt(group, 'value').join(' ')} (${when})`,
  )
  return { text: dated.join(', '), records }
}
