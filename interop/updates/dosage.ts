/**
 * Merges the parts of a prescription's dosage. Dose, timing and route are separate fields in HL7
 * v2, so one that a change omits is unchanged.
 */
import {
  DETAIL_KINDS,
  instructionsOf,
  kindOfDetail,
  toDetails,
} from '../../clinical/dosage-details.ts'
import { objectOf } from '../../clinical/json.ts'
import { conceptWords } from '../../clinical/values.ts'
import { asList } from '../fhir/json.ts'
import { codeOf } from './elements.ts'
import type { Fields, FieldVersions } from './fields.ts'
import { differsByName } from './names.ts'
import { completeTiming, hasPattern } from './partial-timing.ts'
import type { Resource } from './view.ts'

/**
 * The elements of a Dosage that belong together. A version that has any element of a group takes
 * none of that group from the other version. `text` may state a dose or a timing, so it is in both.
 * Each detail counts as an element of its own, such as `detail:strength`.
 */
const ELEMENT_GROUPS = {
  'dosage.route': /^(?:route|site|method)$/,
  'dosage.timing':
    /^(?:timing|asNeeded\w+|text|detail:(?:schedule|no-frequency|duration|total|instruction|timing-incomplete))$/,
  'dosage.dose': /^(?:doseAndRate|text|detail:(?:total|instruction|dose-incomplete))$/,
}
/** The forms of one field, the total daily dose. A version that has one takes no other. */
const DAILY_TOTAL = /^(?:maxDosePerPeriod|detail:(?:total|maximum))$/
/** These describe one product, and do not pass to a drug of another name. */
const PRODUCT_DETAILS = /^detail:(?:strength|form|components)$/
/** The parts that a sender can clear, each with the elements of a Dosage that it removes. */
const CLEARABLE_PARTS = Object.entries({
  ...ELEMENT_GROUPS,
  'dosage.site': /^site$/,
  'dosage.text': /^text$/,
  'dosage.strength': /^detail:strength$/,
  'dosage.form': /^detail:form$/,
  'dosage.maximum': DAILY_TOTAL,
  'dosage.instruction': /^detail:instruction$/,
})
/** What belongs to a repeat pattern, and stays with it. */
const OF_PATTERN = /^(?:asNeeded\w+|detail:(?:schedule|duration|timing-incomplete))$/
const DETAIL = 'detail:'

type Elements = [name: string, value: unknown][]

/** Lists the elements of a dosage. Each detail has its own entry, apart from other instructions. */
function elementsOf(dosage: Resource): Elements {
  const { additionalInstruction: _all, ...others } = dosage
  const byKind = Map.groupBy(instructionsOf(dosage), kindOfDetail)
  return [
    ...Object.entries(others),
    ...[...byKind].map(([kind, list]): Elements[0] => [DETAIL + kind, list]),
  ]
}

/** The reverse of `elementsOf`. */
function toDosage(elements: Elements): Resource {
  const byName = new Map(elements)
  const additionalInstruction = ['', ...DETAIL_KINDS].flatMap((kind) =>
    asList(byName.get(DETAIL + kind)),
  )
  const dosage = Object.fromEntries(elements.filter(([name]) => !name.startsWith(DETAIL)))
  return additionalInstruction.length > 0 ? { ...dosage, additionalInstruction } : dosage
}

/** Lists the dosages. `fields` maps each field's name to an object with that field's elements. */
const dosagesIn = (fields: Fields): readonly Resource[] =>
  asList(fields.get('dosageInstruction')?.['dosageInstruction']) as Resource[]

function withDosages(fields: Fields, dosageInstruction: readonly Resource[]): Fields {
  const result = new Map(fields)
  if (dosageInstruction.length > 0) result.set('dosageInstruction', { dosageInstruction })
  else result.delete('dosageInstruction')
  return result
}

/** Returns the fields without the parts of each dosage that were sent as `""`. */
export function withoutClearedDosageParts(
  fields: Fields,
  isCleared: (part: string) => boolean,
): Fields {
  const cleared = CLEARABLE_PARTS.filter(([part]) => isCleared(part)).map(([, pattern]) => pattern)
  if (cleared.length === 0) return fields
  const isKept = (name: string): boolean => !cleared.some((pattern) => pattern.test(name))
  const dosages = dosagesIn(fields)
    .map((dosage) => elementsOf(dosage).filter(([name]) => isKept(name)))
    .filter((elements) => elements.length > 0)
    .map(toDosage)
  return withDosages(fields, dosages)
}

/** Whether a dosage has only what adds to a dose, such as a strength or a maximum. */
const hasOnlyDetails = (dosage: Resource): boolean =>
  elementsOf(dosage).every(([name]) => name.startsWith(DETAIL) || DAILY_TOTAL.test(name))

/**
 * Returns the stored and the incoming version, each with the parts of the dosage that only the
 * other has. They come back unchanged if their drugs differ, or if one has several steps. But details
 * that come alone apply to every step.
 */
export function fillDosageGaps(versions: FieldVersions): FieldVersions {
  const { stored, incoming } = versions
  const lists = [dosagesIn(stored), dosagesIn(incoming)]
  const areSingle = lists.every((list) => list.length === 1)
  const addsDetails = lists.some((list) => list.length === 1 && hasOnlyDetails(list[0]!))
  if (lists.some((list) => list.length === 0) || !(areSingle || addsDetails)) return versions
  const drug = stored.get('medication') ?? {}
  const otherDrug = incoming.get('medication') ?? {}
  const bothHaveCodes = codeOf(drug) !== '' && codeOf(otherDrug) !== ''
  const isRecoded = bothHaveCodes && codeOf(drug) !== codeOf(otherDrug)
  if (isRecoded || differsByName(drug, otherDrug)) return versions
  const names = [drug, otherDrug].map((each) => conceptWords(each['medicationCodeableConcept']))
  const isSameProduct = names.includes('') || names[0] === names[1]
  const complete = (fields: Fields, source: Fields): Fields => {
    const own = dosagesIn(fields)
    const others = dosagesIn(source)
    const steps = Array.from({ length: Math.max(own.length, others.length) }, (_, at) =>
      completeDosage(own[at] ?? own[0]!, others[at] ?? others[0]!, isSameProduct),
    )
    return withDosages(fields, steps)
  }
  return { stored: complete(stored, incoming), incoming: complete(incoming, stored) }
}

/**
 * Lists the elements of a dosage. If its timing has no pattern, it gets that of `other`, unless it
 * has a new text, which may state one.
 */
function elementsWithPattern(dosage: Resource, other: Resource): Elements {
  const own = new Map(elementsOf(dosage))
  const others = new Map(elementsOf(other))
  const statesPattern = (elements: Map<string, unknown>): boolean =>
    hasPattern(elements.get('timing')) || elements.has('detail:schedule')
  const hasNewText = own.has('text') && own.get('text') !== others.get('text')
  if (!own.has('timing') || hasNewText || statesPattern(own) || !statesPattern(others))
    return [...own]
  const { timing, losesLength } = completeTiming(
    objectOf(dosage['timing']),
    objectOf(other['timing']),
  )
  own.set('timing', timing)
  own.delete('detail:no-frequency')
  const isAsNeeded = [...own.keys()].some((name) => name.startsWith('asNeeded'))
  for (const [name, value] of others) {
    const isStated = own.has(name) || (isAsNeeded && name.startsWith('asNeeded'))
    if (OF_PATTERN.test(name) && !isStated) own.set(name, value)
  }
  // The earlier text may restrict the pattern, as "except on Sundays" does.
  const losesText = others.has('text') && !own.has('text')
  if (losesLength || losesText) {
    const mark = 'incomplete: only an earlier original has the rest of the schedule'
    own.set('detail:timing-incomplete', toDetails({ 'timing-incomplete': mark }))
  }
  return [...own]
}

/** Adds the elements of `other`, except those of a group that `dosage` states itself. */
function completeDosage(dosage: Resource, other: Resource, isSameProduct: boolean): Resource {
  const elements = elementsWithPattern(dosage, other)
  const names = elements.map(([name]) => name)
  // A detail adds to its group, and does not state all of it.
  const statedGroups = Object.values(ELEMENT_GROUPS).filter((group) =>
    names.some((name) => !name.startsWith(DETAIL) && group.test(name)),
  )
  if (names.some((name) => DAILY_TOTAL.test(name))) statedGroups.push(DAILY_TOTAL)
  if (!isSameProduct) statedGroups.push(PRODUCT_DETAILS)
  const missingElements = elementsOf(other).filter(
    ([name]) => !names.includes(name) && !statedGroups.some((group) => group.test(name)),
  )
  return toDosage([...elements, ...missingElements])
}
