import { memoize } from '../../primitives/collections/memoize.ts'
import type { IdentifierKind } from './identifier-kinds.ts'

/** What a member or column of exactly that name holds; within a longer name such a word says little: a `drug_given` is no given name. */
const BY_NAME: Readonly<Record<string, IdentifierKind>> = {
  family: 'name', given: 'name', prefix: 'name', suffix: 'name', alias: 'name', contact: 'name', first: 'name', middle: 'name', last: 'name',
  line: 'geography', district: 'geography', coordinates: 'geography', position: 'geography', geolocation: 'geography', birthplace: 'geography',
  telecom: 'phone', mobile: 'phone', socialsecuritynumber: 'ssn', medicalrecordnumber: 'record', subscriberid: 'plan', beneficiary: 'plan', memberid: 'plan', accountnumber: 'account',
  drivers: 'licence', vin: 'vehicle', licenseplate: 'vehicle',
  udi: 'device', udicarrier: 'device', deviceidentifier: 'device', distinctidentifier: 'device', serialnumber: 'device', lotnumber: 'device', ipaddress: 'ip', ip: 'ip', photo: 'photo',
  reference: 'other', uid: 'other', accession: 'other', accessionnumber: 'other', preauthref: 'other', url: 'url', valueuri: 'url', valueurl: 'url', valueoid: 'other',
  div: 'text', conclusion: 'text', summary: 'text', title: 'text', rationale: 'text', instruction: 'text', patientinstruction: 'text', data: 'text',
}

const PERSON = '(?:patient|person|subject|pat|pt)'
const NUMBER = '(?:id|identifier|number|num|nbr|no)'

/** Words that say what a member or column holds wherever they stand in its name: `PAT_FIRST_NAME`, `homePhone2`, `name of mother`. The first that fits counts. */
const BY_WORD = ([
  ['email', 'e?mail'], ['geography', '[a-z]*(?:address|addr|street|zip|zipcode|postcode)|add_line|postal(?:code)?|city|county|town|fips|lat|latitude|lon|lng|longitude|(?:hospital|clinic|facility|department|ward|site|practice|employer|school)_?name'],
  ['name', '[a-z]*names?|maiden|next_of_kin'], ['phone', '[a-z]*phone|tel|(?:mobile|contact)_n(?:umber|um|br|o)'], ['fax', 'fax'], ['ssn', 'ssn|social_security'],
  ['record', `mrn|(?:nhs|hospital|health|record|chart|case)_${NUMBER}`], ['plan', `(?:member|subscriber|policy|insurance|medicare|medicaid)_${NUMBER}`], ['account', 'account|acct'], ['licence', 'licen[cs]e|passport'],
  ['device', `(?:serial|lot)_${NUMBER}`], ['text', '(?:free)?text|string|markdown|notes?|comments?|remarks?|narratives?|descriptions?'], ['other', `${PERSON}_(?:${NUMBER}|code|key)|ids?|identifiers?|uuid|guid`],
] as const).map(([kind, words]) => [kind, new RegExp(`(?:^|_)(?:${words})(?:_|$)`)] as const)

/** Names of things, which are words of a vocabulary, and of places that may leave. */
const THING_NAME = /(?:^|_)(?:drug|medication|medicine|generic|brand|trade|product|substance|ingredient|vaccine|allergen|diagnosis|dx|disease|condition|procedure|proc|test|lab|component|organism|gene|payer|plan|state|country)_?names?(?=_|$)/

/** Numbers of persons, visits and studies where no letter or sign parts the words: `subjectid`, `StudyInstanceUID`. */
const NUMBERED = /identifier$|(?:instance|series|study)uid$|^(?:patient|person|subject|encounter|visit)id$/

// Each row of a table asks about the same headings again, so the answers are remembered.
const keyOf = memoize((name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, ''))

/** The words of a name in lower case, joined by `_`, without digits. */
const wordsOf = memoize((name: string): string => name.replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/g, '_').toLowerCase().replace(/[^a-z]+/g, '_').replace(/^_|_$/g, ''))

/** The kind that a member or column of that name holds; case, `_`, `-` and blanks do not count. */
export const kindOfMember = memoize((name: string): IdentifierKind | undefined => {
  const key = keyOf(name)
  if (Object.hasOwn(BY_NAME, key)) return BY_NAME[key]
  const words = wordsOf(name).replace(THING_NAME, '')
  const kind = BY_WORD.find(([, pattern]) => pattern.test(words))?.[0] ?? (NUMBERED.test(key) ? 'other' : undefined)
  // The number of a concept is a code.
  return kind === 'other' && isCodeMember(name) && !isPersonReference(name) ? undefined : kind
})

/** Words that say whose name it is, or which of their names. Those of relatives are identifiers as well. */
const WHOSE_NAME = `(?:${PERSON}|client|member|insured|subscriber|beneficiary|participant|resident|child|mother|father|parent|spouse|husband|wife|partner|relative|guardian|contact|kin|first|middle|last|given|family|maiden|full|sur|fore|nick|birth|former|previous|legal|preferred|alias)s?`
const OWN_NAME = new RegExp(`^${WHOSE_NAME}$|(?:^|_)(?:maiden|next_of_kin|(?:${WHOSE_NAME}_?)+names?)(?:_|$)|^names?(?:_(?:of_)?${WHOSE_NAME})*$`)
/** Names of those who care for many, and what stands before and behind a name: Dr. White, Mrs, MD. */
const SHARED_NAME = /(?:^|_)(?:dr|gp|pcp|(?:doctor|physician|provider|practitioner|clinician|attending|referring|ordering|prescriber|surgeon|nurse|staff)[a-z]*)(?:_|$)|(?:pre|suf)fix$/

/** Whether a column of that name names the person of its row, or a relative: `PAT_FIRST_NAME`, `surname`, `name of mother`; a `race_name` does not. */
export function isOwnNameMember(name: string): boolean {
  const words = wordsOf(name)
  return kindOfMember(name) === 'name' && OWN_NAME.test(words) && !SHARED_NAME.test(words)
}

/** Whether a column of that name holds postal codes: `patient_zip`, `zip5`, `homePostalCode`. */
export function isPostalMember(name: string): boolean {
  return /(?:^|_)(?:[a-z]*zip(?:code)?|post(?:al)?_?code)(?:_|$)/.test(wordsOf(name))
}

/** Whether a column of that name tells a state or a country, which may leave whatever place it is a part of. */
export function isWideMember(name: string): boolean {
  return /(?:^|_)(?:state|country)$/.test(wordsOf(name))
}

const OWN_NUMBER = new RegExp(`^(?:id(?:entifier)?|reference|uuid|guid|${PERSON}?(?:(?:ssn|socialsecurity|mrn|medicalrecord)${NUMBER}?|(?:nhs|hospital)${NUMBER}))$`)
const PERSON_REFERENCE = new RegExp(`^(?:patient|${PERSON}(?:${NUMBER}|code|key))$`)

/** Whether a column of that name marks the person of its row; the number of a visit, of a sample or of the mother does not. */
export function isPersonNumber(name: string): boolean {
  return OWN_NUMBER.test(keyOf(name)) || isPersonReference(name)
}

/** Whether a column of that name says that it names the person: `person_id`, `PATIENT`. An `id` beside it is the row's own. */
export function isPersonReference(name: string): boolean {
  return PERSON_REFERENCE.test(keyOf(name))
}

/** Whether a member of that name holds codes of a vocabulary, whose digits are no number of a person. */
export function isCodeMember(name: string): boolean {
  return /codes?$|snomed|sctid|rxnorm|^ndc|conceptid$/.test(keyOf(name))
}

const WHEN = '(?:date|datetime|day|dt|month|time|year|yr)'
const BIRTH = `(?:birth${WHEN}|${WHEN}ofbirth|dob|yob)`
// The bare word counts alone: a `country_of_birth` is no date.
const OWN_BIRTH = new RegExp(`^${PERSON}?(?:${BIRTH}|birth)$|^born(?:date|on|year)?$`)
const SOMEBODYS_BIRTH = new RegExp(`${BIRTH}$|^born(?:period|string)$|${OWN_BIRTH.source}`)
const DEATH = new RegExp(`^${PERSON}?(?:death${WHEN}?|${WHEN}ofdeath|dod|deceased(?:${WHEN}|on)?|died(?:on)?)$`)

/** Whether a member of that name tells when somebody was born, be it the year alone: `birthDate`, `year_of_birth`, `motherDob`, `bornPeriod`. */
export function isBirthMember(name: string): boolean {
  return SOMEBODYS_BIRTH.test(keyOf(name))
}

/** Whether a column of that name tells when the person of its row was born; `motherDob` does not. */
export function isOwnBirthMember(name: string): boolean {
  return OWN_BIRTH.test(keyOf(name))
}

/** Whether a column of that name tells when the person of its row died: `deathDate`, `date_of_death`, `deceased`. */
export function isDeathMember(name: string): boolean {
  return DEATH.test(keyOf(name))
}

/** Whether a member of that name holds ages: `ageAtDeath`, `AGE_GROUP`, FHIR's `onsetAge` and `onsetRange`. A `stage` is none, and nobody is 90 weeks in the womb. */
export function isAgeMember(name: string): boolean {
  const words = wordsOf(name).split('_')
  if (words.some((word) => word.startsWith('gest'))) return false
  return words.some((word) => /^age(?:s|group|range|years?|at[a-z]*)?$/.test(word)) || /^(?:onset|abatement|deceased|performed)(?:Range|String)$/.test(name)
}
