/** Reduces FHIR resources to the events that a study can ask about, as the chart summary reads them. */
import type { StudyEvent } from '../client/study-types.ts'
import { hasFlag, read, type RecordFacts } from '../../../clinical/facts.ts'
import { objectOf, textAt, textsAt, valuesAt, type Json } from '../../../clinical/json.ts'
import { isCited, Links, type Entry } from '../../../clinical/links.ts'
import { citedDrug } from '../../../clinical/medication.ts'
import { isFromPatientsApplication } from '../../../clinical/origin.ts'
import { patientOf } from '../../../clinical/patient.ts'
import { deathOf } from '../../../clinical/death.ts'
import { hasValidValue, rankOf } from '../../../clinical/summary/results.ts'
import { quantityOf } from '../../../clinical/units/quantities.ts'
import { withContained } from '../../../clinical/summary/summarize.ts'
import { conceptOrCode, conceptWords } from '../../../clinical/values.ts'
import { readCoding, SYSTEM, type Coding } from '../../../interop/fhir/codings.ts'
import { drugOf } from '../../../clinical/terminology/drugs.ts'
import {
  INGREDIENT_SYSTEM,
  ingredientCode,
} from '../../../clinical/terminology/ingredient-codes.ts'
import { dayNumber, spanOf } from './days.ts'
import { daysOf, type EventDays } from './event-days.ts'
import { denialDay, replacements } from './later-records.ts'
import { recordTerms as termsOf } from './terms.ts'
import { containedDiagnoses, deathAtDischarge, Visits, type Visit } from './visits.ts'

const EVENTS: ReadonlyMap<unknown, StudyEvent> = new Map([
  ['AllergyIntolerance', 'allergy'],
  ['Condition', 'diagnosis'],
  ['DiagnosticReport', 'result'],
  ['Encounter', 'visit'],
  ['Immunization', 'vaccination'],
  ['MedicationAdministration', 'medicine'],
  ['MedicationDispense', 'medicine'],
  ['MedicationRequest', 'medicine'],
  ['MedicationStatement', 'medicine'],
  ['Observation', 'result'],
  ['Procedure', 'procedure'],
])

/** Plans and family history do not say what happened to the patient, and are not read. */
export const isRead = (type: string): boolean =>
  EVENTS.has(type) || type === 'Patient' || type === 'Medication'

const NOT_YET = ['draft', 'planned', 'proposal', 'intended', 'preparation', 'registered']
const UNCERTAIN = ['differential', 'provisional', 'unconfirmed']
/** In SNOMED CT: suspected, possible, probably present, probably not, absent and definitely not. */
const DOUBTS = new Set([
  ...UNCERTAIN,
  ...['415684004', '410590009', '410592001', '410593006', '410516002', '410594000'],
])
const FAMILY_CODES = new Set([
  ...['family-history', 'FAMMEMB', '10157-6', '8670-2', '54114-4', '54116-9', '54117-7', '65947-4'],
  ...['57177007', '416471007', '281666001', '422432008'],
])
const FAMILY_WORDS = /\bfamil(?:y|ial) (?:\w+ )?(?:history|member)|^FH\b|\bin (?:mother|father)\b/i
/** As the answer to a question or as an allergen, such a code is no diagnosis and no medicine taken. */
const NEEDS_OWN_RECORD = /icd-|rxnorm|\/(?:atc|ndc|cvx)\|/

/** "No" and "absent" in HL7, LOINC and SNOMED CT. */
const DENIAL = /v2-0(?:136|532)\|N$|\|(?:LA32-8|LA9634-2|373067005|2667000|410516002)$/

export interface StoredResource {
  readonly json: Json
  /** From the record's descriptor: its main codes, with the drug of a prescription, and its date. */
  readonly codes: readonly Coding[]
  readonly date: string | undefined
  readonly fullUrl?: string | undefined
}

export interface Fact extends EventDays {
  readonly event: StudyEvent
  /** What the record is about, as `recordTerms` spells it: an ICD code also by its category. */
  readonly terms: readonly string[]
  /** What a criterion that names the kind of event matches: also a coded result or a visit's diagnosis. */
  readonly namedTerms: readonly string[]
  /** What a criterion without a kind of event matches. */
  readonly looseTerms: readonly string[]
  /** The hospital stay of which a visit says that it is a part, such as the time on one ward. */
  readonly stay?: Fact | undefined
  /** The visits to which it belongs. A visit belongs to itself. */
  readonly visits?: readonly Visit[]
  /** Of a result, unless it only groups others. `isMissing`: it says that there is no value. */
  readonly value?: {
    readonly quantity: Json
    readonly rank: number
    readonly isMissing: boolean
    /** The terms of its coded value. */
    readonly answers: readonly string[]
    /** Its value in words, or a code without a system. Empty if it has neither. */
    readonly words: string
  }
}

/** A record that refutes a diagnosis or an allergy, or says that a medicine is not taken. */
export type Denial = Pick<Fact, 'event' | 'terms' | 'recorded'>

export interface PatientFacts {
  readonly patient: Json
  readonly facts: readonly Fact[]
  readonly denials: readonly Denial[]
}

type Stored = Entry & Pick<StoredResource, 'codes'> & { readonly recorded: string | undefined }

/** `resources` are oldest first. Of several Patient resources, later fields win. */
export function factsOf(resources: readonly StoredResource[], today: string): PatientFacts {
  const nowMs = Date.parse(`${today}T23:59:59Z`)
  const day = dayNumber(today)
  const entries = resources.flatMap(({ json, codes, date, fullUrl }, at) => {
    const whole = { json, fullUrl, source: '', record: String(at) }
    return [...withContained(whole), ...containedDiagnoses(whole)].map((entry): Stored => {
      const isOwn = entry.json === json
      return { ...entry, codes: isOwn ? codes : [], recorded: isOwn ? date : undefined }
    })
  })
  const links = new Links<Stored>(entries, isCited)
  const visits = new Visits(entries)
  const people = peopleIn(entries)
  const patient: Json = Object.assign({}, ...people)
  const shared = { birth: spanOf(textAt(patient, 'birthDate')), today: day, nowMs }
  const replaced = replacements(entries)
  const codesOf = (entry: Stored): Coding[] => {
    const drug = links.target(entry, entry.json!['medicationReference'])
    const cited = valuesAt(drug, 'ingredient.itemReference').map((to) => links.target(entry, to))
    const paths = ['code.coding', 'ingredient.itemCodeableConcept.coding']
    return [
      ...entry.codes,
      ...codingsAt([drug, ...cited], ...paths),
      ...ingredientCodings(entry, links),
    ]
  }
  // Many visits may cite one diagnosis, and many wards one stay.
  const known = new Map<Stored, Fact[]>()
  const factsIn = (entry: Stored): Fact[] => {
    if (!known.has(entry)) known.set(entry, readFacts(entry))
    return known.get(entry)!
  }
  const readFacts = (entry: Stored): Fact[] => {
    const event = EVENTS.get(entry.json!['resourceType'])
    if (event === undefined) return []
    const reading = read(entry, links, { nowMs })
    if (!hasHappened(event, reading)) return []
    const own = {
      recorded: entry.recorded,
      visit: visits.visitOf(entry),
      replaced: replaced.get(entry),
    }
    const found = eventsOf(
      event,
      codesOf(entry),
      reading,
      daysOf(event, reading, { ...shared, ...own }),
    ).map((fact): Fact => ({ ...fact, visits: visits.visitsOf(entry) }))
    if (event !== 'visit') return found
    const diagnoses = visits.diagnosesOf(entry).flatMap(factsIn)
    return found.map((fact) => ({
      ...fact,
      namedTerms: [...fact.namedTerms, ...diagnoses.flatMap(({ terms }) => terms)],
      isCurrent: fact.isCurrent && visits.mayGoOn(entry, day),
    }))
  }
  const facts = entries.flatMap((entry) => {
    const whole = visits.stayOf(entry)
    if (whole === undefined) return factsIn(entry)
    const [stay] = factsIn(whole)
    return factsIn(entry).map((fact): Fact => ({ ...fact, stay }))
  })
  const denials = entries.flatMap((entry): Denial[] => {
    const event = EVENTS.get(entry.json!['resourceType'])
    const recorded = denialDay(entry.json!)
    return event && recorded ? [{ event, terms: termsOf(codesOf(entry)), recorded }] : []
  })
  const { deathDate } = patientOf(people, nowMs)
  if (deathDate !== null) {
    const start = spanOf(deathDate)
    const noCodes = { terms: [], namedTerms: [], looseTerms: [] }
    facts.push({ event: 'death', ...noCodes, start, recorded: start, end: start, isCurrent: false })
  }
  return { patient, facts, denials }
}

/** The Patient resources. If none has a day of death, a discharge may give it. */
function peopleIn(entries: readonly Entry[]): Json[] {
  const people = entries
    .map(({ json }) => json!)
    .filter((each) => each['resourceType'] === 'Patient')
    .map((each): Json => ({ ...each, deceasedDateTime: deathOf(each) || undefined }))
  const deceasedDateTime = textAt(people, 'deceasedDateTime') ? '' : deathAtDischarge(entries)
  return deceasedDateTime ? [...people, { deceasedDateTime }] : people
}

const isFamilyHistory = (concept: unknown): boolean =>
  textsAt(concept, 'coding.code').some((code) => FAMILY_CODES.has(code)) ||
  FAMILY_WORDS.test(conceptWords(concept))

/** German diagnoses carry their certainty in an extension of the code, where V means suspected. */
const isSuspected = (json: Json): boolean =>
  textsAt(json, 'verificationStatus.coding.code').some((code) => DOUBTS.has(code)) ||
  valuesAt(json, 'code.coding.extension').some(
    (each) =>
      textAt(each, 'url').endsWith('diagnosesicherheit') &&
      textAt(each, 'valueCoding.code') === 'V',
  )

function hasHappened(event: StudyEvent, reading: RecordFacts): boolean {
  const json = reading.json!
  if (reading.flags.some(({ negates }) => negates) || isFromPatientsApplication(json)) return false
  if (hasFlag(reading, ...NOT_YET, 'other-subject') || json['intent'] === 'option') return false
  // US Core gives this intent to a medicine that the patient reports taking.
  const isReported = json['reportedBoolean'] === true || 'reportedReference' in json
  if (hasFlag(reading, 'plan') && !isReported) return false
  if (event === 'diagnosis')
    return (
      !hasFlag(reading, ...UNCERTAIN) && !isSuspected(json) && !isFamilyHistory(json['category'])
    )
  const isDispense = json['resourceType'] === 'MedicationDispense'
  return !isDispense || !hasFlag(reading, 'in-progress', 'on-hold', 'stopped')
}

const codingsAt = (json: unknown, ...paths: readonly string[]): Coding[] =>
  paths.flatMap((path) => valuesAt(json, path)).flatMap((each) => readCoding(each) ?? [])

/** Some exporters leave out the system of a visit's class, which FHIR fixes. */
const visitCodings = (json: Json): Coding[] =>
  codingsAt(
    { ...json, class: { system: SYSTEM.actCode, ...objectOf(json['class']) } },
    'class',
    'type.coding',
  )

/** The ingredients that the terminology recognises in a medicine, or in the parts of a mixture. */
function ingredientCodings(entry: Stored, links: Links<Stored>): Coding[] {
  const { name, concept = entry.json!['medicationCodeableConcept'] } = citedDrug(entry, links)
  if (name === '' && concept === undefined) return []
  return name
    .split(' + ')
    .flatMap((part) => drugOf(concept, part)?.ingredients ?? [])
    .map((each) => ({ system: INGREDIENT_SYSTEM, code: ingredientCode(each) }))
}

const isLoose = (term: string): boolean => !NEEDS_OWN_RECORD.test(term)

/** The code of any other allergy may be that of a medicine. */
const namesAllergy = ({ json }: RecordFacts): boolean =>
  /allerg|intoleran/i.test(conceptWords(json!['code'])) ||
  textsAt(json, 'category').some((each) => each === 'food' || each === 'environment')

function eventsOf(
  event: StudyEvent,
  codes: Coding[],
  reading: RecordFacts,
  days: EventDays,
): Fact[] {
  const json = reading.json!
  const own = event === 'visit' ? visitCodings(json) : []
  const terms = termsOf([...codes, ...own, ...codingsAt(reading.concept, 'coding')])
  const reasons = termsOf(codingsAt(json, 'reasonCode.coding'))
  const fact: Fact = {
    event,
    terms,
    namedTerms: event === 'visit' ? [...terms, ...reasons] : terms,
    looseTerms: event === 'visit' || event === 'medicine' ? [...terms, ...reasons] : terms,
    ...days,
  }
  if (event === 'allergy')
    return [{ ...fact, looseTerms: namesAllergy(reading) ? terms.filter(isLoose) : [] }]
  return json['resourceType'] === 'Observation' ? resultsOf(fact, reading) : [fact]
}

const answerWords = (part: Json): string =>
  typeof part['valueBoolean'] === 'boolean'
    ? String(part['valueBoolean'])
    : textAt(part, 'valueString') || conceptOrCode(part['valueCodeableConcept'])

/** An observation and each of its components. */
function resultsOf(fact: Fact, reading: RecordFacts): Fact[] {
  const json = reading.json!
  const isFamily = isFamilyHistory(json['code']) || isFamilyHistory(json['category'])
  return [json, ...valuesAt(json, 'component').map(objectOf)].map((part) => {
    const terms = part === json ? fact.terms : termsOf(codingsAt(part, 'code.coding'))
    const isOwn = !isFamily && !isFamilyHistory(part['code'])
    const answers = isOwn ? termsOf(codingsAt(part, 'valueCodeableConcept.coding')) : []
    const hasValue = Object.keys(part).some((key) => /^(?:value[A-Z]|dataAbsentReason)/.test(key))
    const isMissing = part === json ? !hasValidValue(reading) : 'dataAbsentReason' in part
    // A code alone may be a finding, but it is no result, and no older value may take its place.
    const isBare = !hasValue && !('component' in part || 'hasMember' in part)
    // A finding that is denied is not the patient's. A LOINC code names only the question.
    const isDenied = part['valueBoolean'] === false || answers.some((each) => DENIAL.test(each))
    const stated = terms.filter((term) => !isDenied || term.startsWith(SYSTEM.loinc))
    return {
      ...fact,
      terms,
      namedTerms: isBare ? [] : [...terms, ...answers],
      looseTerms: [...stated, ...answers.filter(isLoose)],
      ...((hasValue || isBare) && {
        value: {
          quantity: quantityOf(part),
          rank: rankOf(reading),
          isMissing: hasValue && isMissing,
          answers,
          words: isOwn ? answerWords(part) : '',
        },
      }),
    }
  })
}
