/**
 * Merges the parts of a prescription's dosage. Dose, timing and route are separate fields in HL7
 * v2, so one that a change omits is unchanged.
 */
import { DETAIL_KINDS, instructionsOf, kindOfDetail } from '../../clinical/dosage-details.ts'
import { asList } from '../fhir/json.ts'
import { codeOf } from './elements.ts'
import type { Fields, FieldVersions } from './fields.ts'
import { differsByName } from './names.ts'
import type { Resource } from './view.ts'

/**
 * The elements of a Dosage that belong together. A version that has any element of a group takes
 * none of that group from the other version. `text` may state a dose or a timing, so it is in both.
 * Each detail counts as an element of its own, such as `detail:strength`.
 */
const ELEMENT_GROUPS = {
  'dosage.route': /^(?:route|site|method)$/,
  'dosage.timing':
    /^(?:timing|asNeeded\w+|text|detail:(?:schedule|duration|instruction|timing-incomplete))$/,
  'dosage.dose': /^(?:doseAndRate|text|detail:(?:instruction|dose-incomplete))$/,
}
/** The parts that a sender can clear, each with the elements of a Dosage that it removes. */
const CLEARABLE_PARTS = Object.entries({
  ...ELEMENT_GROUPS,
  'dosage.site': /^site$/,
  'dosage.text': /^text$/,
  'dosage.strength': /^detail:strength$/,
  'dosage.form': /^detail:form$/,
  'dosage.maximum': /^maxDosePerPeriod$/,
})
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

/**
 * Returns the stored and the incoming version, each with the parts of the dosage that only the
 * other has. They come back unchanged unless each has exactly one dosage, and their drugs do not
 * differ.
 */
export function fillDosageGaps(versions: FieldVersions): FieldVersions {
  const { stored, incoming } = versions
  if (dosagesIn(stored).length !== 1 || dosagesIn(incoming).length !== 1) return versions
  const drug = stored.get('medication') ?? {}
  const otherDrug = incoming.get('medication') ?? {}
  const bothHaveCodes = codeOf(drug) !== '' && codeOf(otherDrug) !== ''
  const isRecoded = bothHaveCodes && codeOf(drug) !== codeOf(otherDrug)
  if (isRecoded || differsByName(drug, otherDrug)) return versions
  return { stored: completeDosage(stored, incoming), incoming: completeDosage(incoming, stored) }
}

/**
 * Adds the elements of the source's dosage, except those of a group that `fields` states itself.
 */
function completeDosage(fields: Fields, source: Fields): Fields {
  const incomplete = elementsOf(dosagesIn(fields)[0]!)
  const other = elementsOf(dosagesIn(source)[0]!)
  const ownNames = incomplete.map(([name]) => name)
  // A detail adds to its group, and does not state all of it.
  const statedGroups = Object.values(ELEMENT_GROUPS).filter((group) =>
    ownNames.some((name) => !name.startsWith(DETAIL) && group.test(name)),
  )
  const missingElements = other.filter(
    ([name]) => !ownNames.includes(name) && !statedGroups.some((group) => group.test(name)),
  )
  return withDosages(fields, [toDosage([...incomplete, ...missingElements])])
}
