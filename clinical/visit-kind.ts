/** Says what kind of visit an Encounter was. */
import { lookUp, textAt, valuesAt, type Json } from './json.ts'
import { conceptWords, DAY_MS, instantOf } from './values.ts'
import { text } from './words/words.ts'

/** Names that any visit could have. */
const ANY_VISIT = /^(?:patient )?(?:encounter|visit)(?: procedure)?(?: \(procedure\))?$/i

/** The kind of a visit by its class, or ''. A stay is named by how the patient was admitted. */
export function visitKind(visit: Json): string {
  const code = textAt(visit, 'class.code')
  const lengthMs = instantOf(textAt(visit, 'period.end')) - instantOf(textAt(visit, 'period.start'))
  // Some senders class a stay of weeks by the door through which the patient came.
  const isLong = Number.isFinite(lengthMs) && lengthMs >= DAY_MS && 'hospitalization' in visit
  const isStay = code === 'IMP' || (isLong && /^(?:AMB|EMER)$/.test(code))
  const admission = lookUp(text.lists.admissions, textAt(visit, 'priority.coding.code'))
  return (isStay ? admission : undefined) ?? lookUp(text.lists.visitKinds, code) ?? ''
}

/** The kind of an Encounter whose own types say nothing, as its name. It is '' for any other resource. */
export function nameOfUnnamedVisit(json: Json): string {
  if (json['resourceType'] !== 'Encounter') return ''
  const names = valuesAt(json, 'type').map(conceptWords)
  return names.every((name) => name === '' || ANY_VISIT.test(name)) ? visitKind(json) : ''
}
