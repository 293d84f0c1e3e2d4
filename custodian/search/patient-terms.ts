/** Derives the terms under which a patient is found. */
import { nameTerms } from '../../client/search/name-term.ts'
import { wordsOf } from '../../clinical/names.ts'
import {
  identifying,
  identityTerms,
  isCommonWord,
} from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { Term } from '../../privacy/search/segment.ts'
import { identifierTerms, OWN_NUMBER_SYSTEM } from '../../privacy/search/terms.ts'
import type { ItemTerms } from './item-terms.ts'

const NAMES_MAX = 16
const BIRTH_DATES_MAX = 4
const WORDS_MAX = 8
/** These scripts put no space between the family name and the given name. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hangul}\p{sc=Hiragana}\p{sc=Katakana}]/u

/** The whole name, and the name as a card may give it: without titles or middle names. */
function listNameForms(name: string): string[][] {
  const words = wordsOf(name)
  const afterTitles = words.findIndex((word) => !isCommonWord(word))
  const [first, ...rest] = words.slice(Math.max(0, afterTitles))
  if (first === undefined || rest.length >= WORDS_MAX) return [words]
  const shortened = rest.map((_, at) => [first, ...rest.slice(at)])
  const pairs = rest.filter((word) => !isCommonWord(word)).map((word) => [first, word])
  const unspaced = UNSPACED.test(name) ? [[words.join('')], [words.toReversed().join('')]] : []
  return [words, ...shortened, ...pairs, ...unspaced]
}

/** Lists her identifiers as terms and, `withNames`, each form of her names with each birth date. */
export function patientTerms(identity: PatientIdentity, withNames: boolean): ItemTerms {
  const forms = withNames ? identity.names.slice(0, NAMES_MAX).flatMap(listNameForms) : []
  const terms = [
    ...identityTerms(identity).map((value): Term => ({ field: 'identifier', value })),
    ...identifying(identity).flatMap(({ value }) => identifierTerms(OWN_NUMBER_SYSTEM, value)),
    ...identity.birthDates
      .slice(0, BIRTH_DATES_MAX)
      .flatMap((birthDate) => forms.flatMap((words) => nameTerms(words, birthDate))),
  ]
  const distinct = new Map(terms.map((term) => [`${term.field} ${term.value}`, term]))
  return {
    terms: [...distinct.keys()].sort().map((key) => distinct.get(key)!),
    flagged: identity.deceased,
  }
}
