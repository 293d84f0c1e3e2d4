/** The implants that a patient has, from devices, diagnoses and the operations that put them in. */
import { deviceTerms, isEquipment, isImplant } from '../emergency-kind.ts'
import { ownTitle, typeWords, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, textsAt, valuesAt, type Json } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { REMOVAL, SINGLE_IMPLANTS, UPKEEP } from '../terminology/procedures.ts'
import { isAbout, extractTerms, type Terms } from '../terminology/topics.ts'
import { codeWords, conceptOrCode, foldedWords } from '../values.ts'
import { text } from '../words/words.ts'
import { isLastingDevice } from '../lasting-devices.ts'
import { deviceNamedBy, isComplication } from './complications.ts'
import { displayName } from './lines.ts'
import { disputes, buildItemLine, reconcile, type Rules, type CurrentItem } from './reconcile.ts'
import { markEnded, isMarkedEnded, isVisitDiagnosis, isType, isVoid, whenStated } from './stated.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import type { Fact } from './types.ts'

/** The words of a name that do not say which implant it is. */
const ACTION =
  /^(?:insertion|placement|(?:im|ex)plant(?:ation|ed)|remov(?:al|ed)|presence|of|in|into|from|situ)$/

function isRemoval({ json }: RecordFacts): boolean {
  const actions = textsAt(json, 'focalDevice.action.coding.code')
  if (actions.includes('implanted')) return false
  return actions.includes('explanted') || isAbout(REMOVAL, extractTerms(json!['code']))
}

export const isUpkeep = ({ concept }: RecordFacts): boolean =>
  isAbout(UPKEEP, extractTerms(concept))

/** The Device that a record is or cites. Of a procedure's devices, the implanted one comes first. */
function findDevice(record: RecordFacts, links: Links<Entry>): Json | undefined {
  if (isType(record, 'Device')) return record.json
  const focal = valuesAt(record.json, 'focalDevice')
  const implanted = focal.find((each) => textAt(each, 'action.coding.code') === 'implanted')
  const [manipulated] = valuesAt(implanted ?? focal[0], 'manipulated')
  return links.target(record, record.json!['device'] ?? manipulated)
}

/** Names an unnamed record after its Device, and marks it as ended if that Device is gone. */
function withDevice(record: RecordFacts, device: Json = {}): RecordFacts {
  const { json, type } = record
  const concept = record.concept ?? device['type']
  const name = ownTitle(device) || textAt(json, 'device.display') || codeWords(concept)
  const isUnnamed = record.title === type
  const title = isUnnamed ? name || text.unnamed(typeWords('Device')) : record.title
  // An implant whose status nobody knows counts as in place, so that status is not shown.
  const flags = record.flags.filter(({ code }) => code !== 'unknown')
  const named = { ...record, concept, title, flags }
  const isOtherRecord = device !== json
  const isGone = isOtherRecord && /^(?:inactive|entered-in-error)$/.test(textAt(device, 'status'))
  return isGone ? markEnded(named, '') : named
}

/** A Device's make, model and safety notes, which a radiologist asks for before a scan. */
const modelWords = (device: unknown): string[] => [
  joined(['manufacturer', 'deviceName.name', 'modelNumber'].map((path) => textAt(device, path))),
  ...valuesAt(device, 'safety').map(conceptOrCode),
]

/** A record about an implant, with the Device that it is or cites. */
interface ImplantRecord extends RecordFacts {
  readonly device?: Json | undefined
}

const implantTerms = ({ concept, title, device }: ImplantRecord): Terms => [
  ...extractTerms(concept, title),
  ...deviceTerms(device ?? {}),
]

/** A key that the records of one implant share: its kind if a patient has only one, else its name. */
function implantKey(record: ImplantRecord): unknown {
  const terms = implantTerms(record)
  const name = foldedWords(displayName(record)).filter((word) => !ACTION.test(word))
  return SINGLE_IMPLANTS.find((topic) => isAbout(topic, terms)) ?? name.sort().join()
}

/** Names a complication after its device. One that names none, or is over, says nothing of an implant. */
function withoutComplication(record: ImplantRecord): ImplantRecord[] {
  if (!isComplication(record)) return [record]
  const title = deviceNamedBy(record)
  if (title === '' || isVoid(record) || isMarkedEnded(record)) return []
  return [{ ...record, title, concept: { text: title } }]
}

/** Selects the records that may be about an implant of this patient, newest first. */
function selectImplantRecords(
  records: readonly RecordFacts[],
  links: Links<Entry>,
): ImplantRecord[] {
  // A statement of use speaks for its Device. A Device that names no patient may be anyone's.
  const useStatements = records.filter(
    (each) => isType(each, 'DeviceUseStatement') && !isVoid(each),
  )
  const devicesWithStatement = new Set(useStatements.map((each) => findDevice(each, links)))
  function speaksForItself(record: RecordFacts): boolean {
    if (!isType(record, 'Device')) return true
    return 'patient' in record.json! && !devicesWithStatement.has(record.json)
  }
  return records
    .filter(speaksForItself)
    .map((each) => {
      const device = findDevice(each, links)
      return { ...withDevice(each, device), device }
    })
    .flatMap(withoutComplication)
    .sort((a, b) => compare(b.ms, a.ms) || compare(a.title, b.title))
    .filter((each) => !isMereEquipment(each))
}

/** Whether a record is about equipment, such as a wheelchair, and no procedure or lasting device. */
function isMereEquipment(record: ImplantRecord): boolean {
  if (isType(record, 'Procedure')) return false
  const terms = implantTerms(record)
  return !isLastingDevice(terms) && isEquipment(terms)
}

/** Marks a record as ended if one of the removals took its implant out. */
function withRemoval(record: ImplantRecord, removals: readonly ImplantRecord[]): ImplantRecord {
  // A removal of the very Device ends any record. A later removal of the same kind of implant ends
  // only a dated event, and never a record that is kept up to date.
  const isEvent = (isType(record, 'Procedure') || isVisitDiagnosis(record)) && record.ms > -Infinity
  const removal = removals.find((each) => {
    if (each.device && record.device) return each.device === record.device
    const isLater = each.date.slice(0, 10) > record.date.slice(0, 10)
    return isEvent && isLater && implantKey(each) === implantKey(record)
  })
  return removal && !isRemoval(record) ? markEnded(record, removal.date) : record
}

/** Builds an implant's line. A check or a complication names it only if no other record does. */
function buildImplantLine(item: CurrentItem): Fact {
  const direct = item.current.filter((each) => !isUpkeep(each) && !isComplication(each))
  const current: readonly ImplantRecord[] = direct.length > 0 ? direct : item.current
  const lead = current.find(({ device }) => device) ?? current[0]!
  const models = distinct(current.flatMap(({ device }) => modelWords(device)))
  const isSurelyImplanted = current.some(
    (each) =>
      isType(each, 'Procedure') ||
      isComplication(each) ||
      isImplant(implantTerms(each)) ||
      isLastingDevice(implantTerms(each)),
  )
  const remarks = [
    ...models.filter((each) => each !== lead.title),
    isSurelyImplanted ? '' : text.lists.maybeImplanted,
    isComplication(lead) ? text.lists.fromComplication : '',
    whenStated(lead),
  ]
  return buildItemLine({ ...item, lead, current }, '', remarks)
}

const isInPlace = (record: RecordFacts): boolean =>
  !isVoid(record) && !isMarkedEnded(record) && !isRemoval(record)

const RULES: Rules = {
  group: (records) => [...Map.groupBy(records, implantKey).values()],
  standing: (each) => (isInPlace(each) ? 'current' : 'past'),
  disputes,
}

/** Lists the implants that are in place, followed by the devices that may be implants. */
export function summarizeImplants(
  records: readonly RecordFacts[],
  links: Links<Entry>,
  nowMs: number,
): SummaryPart {
  const selected = selectImplantRecords(records, links)
  const removals = selected.filter((each) => isRemoval(each) && !isVoid(each))
  const withRemovals = selected.map((each) => withRemoval(each, removals))
  const { items, rest } = reconcile(withRemovals, nowMs, RULES)
  const isDoubtful = ({ remarks }: Fact): boolean => remarks.includes(text.lists.maybeImplanted)
  const implants = items.map(buildImplantLine).sort((a, b) => compare(isDoubtful(a), isDoubtful(b)))
  return mergeParts([rest, { implants }])
}
