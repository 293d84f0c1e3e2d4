/** Scores, for `Patient/$match`, how well a stored Patient fits the person described. */
import { wordsOf } from '../../../clinical/names.ts'
import { asList, asText, valuesAt } from '../../../interop/fhir/json.ts'
import { comparePersons, contradictions, personOf } from '../../../interop/fhir/person.ts'
import type { FhirJson } from '../json.ts'

/** The score for each kind of evidence. The numbers rank matches, and are not probabilities. */
export const SCORES = {
  identifier: 1,
  withContact: 0.95,
  nameAndBirthDate: 0.85,
  bareIdentifier: 0.8,
  partly: 0.6,
  contradictedIdentifier: 0.5,
  contradicted: 0.3,
} as const

/** Turns a score into FHIR's `match-grade`. */
export function gradeOf(score: number): 'certain' | 'probable' | 'possible' {
  if (score >= SCORES.withContact) return 'certain'
  return score >= SCORES.bareIdentifier ? 'probable' : 'possible'
}

const normalize = (text: unknown): string => wordsOf(asText(text) ?? '').join('')

/**
 * Lists a Patient's phone numbers, e-mail addresses and street lines. A value without a digit from
 * 1 to 9 that is no longer than "unknown" counts as a placeholder, and is left out.
 */
const listContacts = (patient: FhirJson): string[] =>
  asList(patient['address'])
    .map((address) => valuesAt(address, 'line').join(' '))
    .concat(valuesAt(patient, 'telecom.value').map(String))
    .map(normalize)
    .filter((each) => /[1-9]/.test(each) || each.length > 'unknown'.length)

/**
 * Scores a stored Patient. A shared identifier decides first. Without one, a good score needs the
 * same day of birth, family name and first given name, and no contradiction.
 */
export function scoreMatch(wanted: FhirJson, stored: FhirJson): number {
  const sought = personOf(wanted)
  const candidate = personOf(stored)
  const isContradicted = contradictions(comparePersons(sought, candidate)).length > 0
  // An identifier is shared if the values are equal, and the sought one has the same system or
  // none.
  const shared = sought.identifiers.filter(({ system, value }) =>
    candidate.identifiers.some((own) => own.value === value && ['', own.system].includes(system)),
  )
  if (shared.length > 0) {
    if (isContradicted) return SCORES.contradictedIdentifier
    // A value without a system may be another institution's number, so it scores lower.
    return shared.some(({ system }) => system) ? SCORES.identifier : SCORES.bareIdentifier
  }
  // An element differs only if both Patients state it, with different values other than `unknown`.
  const differs = (name: string): boolean =>
    new Set([wanted[name], stored[name]].filter((each) => each && each !== 'unknown')).size > 1
  if (isContradicted || ['gender', 'multipleBirthInteger'].some(differs)) return SCORES.contradicted

  // Whether a name of each has the same family name, and the same `partOf` the given names. A bare
  // initial is not enough.
  const sharesName = (partOf: (given: string) => string | undefined): boolean =>
    sought.names.some(
      ({ given, family }) =>
        normalize(given).length > 1 &&
        normalize(family) !== '' &&
        candidate.names.some(
          (own) =>
            normalize(own.family) === normalize(family) && partOf(own.given) === partOf(given),
        ),
    )
  // Only a full date, `YYYY-MM-DD`, counts.
  const sharesDay = sought.birthDates.some(
    (date) => date.length === 10 && candidate.birthDates.includes(date),
  )
  if (!sharesDay || !sharesName((given) => wordsOf(given)[0])) return SCORES.partly
  // Twins share an address, and may differ only in a middle name. So certainty needs all given
  // names to agree, as well as a contact.
  const contacts = new Set(listContacts(stored))
  const isCertain = sharesName(normalize) && listContacts(wanted).some((each) => contacts.has(each))
  return isCertain ? SCORES.withContact : SCORES.nameAndBirthDate
}
