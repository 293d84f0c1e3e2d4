/** Reads what one record says: its kind, name, value, date and flags. */
import { appointmentNotes, appointmentTitle, isAppointment } from './appointments.ts'
import { codeName } from './code-names.ts'
import { dosageWords } from './dosage.ts'
import { collectFlags, type Flag, type ReadOptions } from './flags.ts'
import { distinct, joined, listOf, lookUp, objectOf, textAt } from './json.ts'
import { textOf, textsAt, valuesAt, type Json } from './json.ts'
import { containedIn, Links, type Entry } from './links.ts'
import { citedDrug, ingredientWords } from './medication.ts'
import { inferEnding } from './medicine-end.ts'
import { isMessage, messageDate, messageText, messageTitle } from './messages.ts'
import { observationWords } from './observation.ts'
import { codeWords, conceptOrCode, conceptWords, humanize } from './values.ts'
import { folded, instantOf, personName } from './values.ts'
import { nameOfUnnamedVisit } from './visit-kind.ts'
import { text } from './words/words.ts'

export type Kind = (typeof KINDS)[number][1] | 'vitals' | 'other'

/** What one record says. */
export interface RecordFacts extends Entry {
  readonly kind: Kind
  /** What sort of record it is, such as "Prescription". */
  readonly type: string
  readonly title: string
  /** Its result, dose or reaction. */
  readonly value: string
  /** As written, or ''. */
  readonly date: string
  /** The date as an instant, or -Infinity. */
  readonly ms: number
  /** Its code, or that of its Medication. */
  readonly concept: unknown
  /** What its Medication holds, if the name gives no strength. */
  readonly strength?: string
  readonly flags: readonly Flag[]
  /** The Medication that it cites. */
  readonly drug?: Json | undefined
  /** The Encounter that it belongs to, if the reader has it. */
  readonly visit?: Json | undefined
  /** The day on which its stay or its course ended a medicine that states no last day. */
  readonly ended?: string | undefined
}

const KINDS = [
  [/^AllergyIntolerance$/, 'allergies'],
  [/^Condition$/, 'conditions'],
  [/^Medication(?:Request|Statement|Administration|Dispense)$/, 'medicines'],
  [/^(?:Observation|DiagnosticReport|ImagingStudy)$/, 'results'],
  [/^Immunization$/, 'vaccinations'],
  [/^(?:Encounter|Appointment)$/, 'visits'],
  [/^Procedure$/, 'procedures'],
  [/^(?:DocumentReference|Composition|Binary|Media)$/, 'documents'],
  [/^Communication$/, 'messages'],
] as const
const SNOMED = 'http://snomed.info/sct'
const PEOPLE = /^(?:Patient|Practitioner|RelatedPerson|Person)$/
/** Their codes alone would read like a diagnosis, or like care that was given. */
const NAMED_BY_TYPE = /^(?:Claim|ExplanationOfBenefit|Coverage)$/
const TITLES = ['code', 'medicationCodeableConcept', 'vaccineCode', 'title', 'description', 'type']
const CONCEPTS = ['code', 'medicationCodeableConcept', 'vaccineCode', 'reaction.substance']
const DATES = `effectiveDateTime effectivePeriod.start effectiveInstant onsetDateTime
  occurrenceDateTime performedDateTime performedPeriod.start period.start authoredOn recordedDate
  date effectivePeriod.end issued created start onsetPeriod.start dateAsserted whenHandedOver
  dateTime provision.period.start occurrencePeriod.start timingDateTime timingPeriod.start
  recordedOn`.split(/\s+/)

/** A resource's date as it is written, or ''. */
export const writtenDate = (json: unknown): string => textAt(json, ...DATES)

/**
 * When an appointment begins or a message was sent, and '' for other records. A descriptor has at
 * most the day on which the appointment was made.
 */
export function eventDate(json: Json | undefined): string {
  if (isAppointment(json)) return textAt(json, 'start')
  return isMessage(json) ? messageDate(json!) : ''
}

export const typeWords = (type: string): string => lookUp(text.types, type) ?? humanize(type)

/** Names a record's type. A dose that was not given is not called "Medicine given". */
function typeUnderFlags(type: string, flags: readonly Flag[]): string {
  const isNotGiven = type === 'MedicationAdministration' && flags.some(({ negates }) => negates)
  return isNotGiven ? text.dosage.doseEntry : typeWords(type)
}

/** Readings from watches and the like, which the Devices screen shows. An implant is not one. */
export const isDeviceData = ({ json }: Pick<Entry, 'json'>): boolean =>
  textsAt(json, 'extension.url').includes('urn:stele:device:facts')

/** The name that a resource has by itself, or ''. */
export function ownTitle(json: Json): string {
  const type = textOf(json['resourceType'])
  if (PEOPLE.test(type)) return personName(json)
  if (NAMED_BY_TYPE.test(type)) return typeWords(type)
  if (type === 'FamilyMemberHistory') return text.relative(conceptOrCode(json['relationship']))
  if (isAppointment(json)) return appointmentTitle(json)
  const key = TITLES.find((each) => each in json && conceptWords(json[each]))
  // The `type` of an allergy is only "allergy" or "intolerance".
  const isAllergyType = key === 'type' && type === 'AllergyIntolerance'
  if (key && !isAllergyType) return conceptWords(json[key])
  const names = [
    ingredientWords(json),
    textOf(json['name']),
    ...textsAt(json, 'deviceName.name'),
    ...textsAt(json, 'content.attachment.title'),
    ...valuesAt(json, 'reaction.substance').map(conceptWords),
    type === 'Consent' ? conceptWords(json['category']) : '',
    type === 'CarePlan' ? conceptWords(listOf(json['category']).at(-1)) : '',
  ]
  return names.find(Boolean) ?? ''
}

/** Lists the manifestations and descriptions of an allergy's reactions. */
export const describeReactions = (json: unknown): string[] =>
  valuesAt(json, 'reaction').flatMap((each) => {
    const description = textAt(each, 'description')
    const manifestations = valuesAt(each, 'manifestation')
    // A code without words is shown, unless the description may be those words.
    const isDescribed = manifestations.length === 1 && /^[\p{L} ]+$/u.test(description)
    const signs = manifestations.map((one) => {
      const name = codeName(SNOMED, textAt(one, 'coding.code')) ?? ''
      const ownWords = conceptWords(one)
      if (ownWords !== '') return ownWords
      return isDescribed ? name : codeWords(one)
    })
    const isRepeat = signs.some((sign) => folded(sign) === folded(description))
    return distinct([...signs, isRepeat ? '' : description])
  })

/** Puts a resource's result, dosage, conclusion or reactions into words. */
export function describeValue(json: Json): string {
  if (json['resourceType'] === 'Observation') return observationWords(json)
  if (isAppointment(json)) return appointmentNotes(json)
  if (isMessage(json)) return messageText(json)
  const lines = [
    dosageWords(json),
    // The components of an infusion, as the feed stores them.
    ...listOf(json['supportingInformation']).map((to) => ingredientWords(containedIn(json, to))),
    textAt(json, 'conclusion') || conceptWords(json['conclusionCode']),
    ...describeReactions(json),
    ...valuesAt(json, 'condition.code').map(conceptWords),
  ]
  return joined(lines, '; ')
}

function kindOf(type: string, json: Json | undefined): Kind {
  if (json === undefined) return 'documents'
  const isVital = textsAt(json, 'category.coding.code').includes('vital-signs')
  if (type === 'Observation' && isVital) return 'vitals'
  return KINDS.find(([pattern]) => pattern.test(type))?.[1] ?? 'other'
}

/** Flags a result that is not about the patient, such as the heart rate of her unborn child. */
function focusFlags(entry: Entry, links: Links<Entry>): Flag[] {
  const { subject, focus } = objectOf(entry.json)
  const subjectUrl = textAt(subject, 'reference')
  const flag = (reference: unknown): Flag => {
    const target = links.target(entry, reference)
    const name = textAt(reference, 'display') || ownTitle(target ?? {})
    const words = text.about(name || textAt(reference, 'reference'))
    return { code: 'other-subject', words, tone: 'warning' }
  }
  if (/^(?:Device|Location|RelatedPerson)\//.test(subjectUrl)) return [flag(subject)]

  const isThePatient = (reference: unknown): boolean => {
    if (subjectUrl !== '' && textAt(reference, 'reference') === subjectUrl) return true
    const target = links.target(entry, reference)
    return target !== undefined && target === links.target(entry, subject)
  }
  return listOf(focus)
    .filter((each) => !isThePatient(each))
    .map(flag)
}

/** Extracts the facts of one record. `links` resolves its Medication, Encounter and report. */
export function read(entry: Entry, links: Links<Entry>, options: ReadOptions): RecordFacts {
  const { json } = entry
  const resource = json ?? {}
  const resourceType = textOf(resource['resourceType'])
  const isResult = resourceType === 'Observation'
  const isWithdrawn = isResult && links.isWithdrawn(entry)
  const flags = collectFlags(resource, isWithdrawn, options)
  const type = json ? typeUnderFlags(resourceType, flags) : text.file
  const cited = citedDrug(entry, links)
  const { drug, strength } = cited
  const concept = cited.concept ?? CONCEPTS.flatMap((path) => valuesAt(resource, path))[0]
  // The title is the first that there is: an unnamed visit's kind, its own name, its drug's, its code, or its type.
  const title = isMessage(resource)
    ? messageTitle(resource, (reference) => links.target(entry, reference))
    : nameOfUnnamedVisit(resource) || ownTitle(resource) || cited.name || codeWords(concept) || type
  const date = eventDate(resource) || writtenDate(resource)
  if (isResult) flags.push(...focusFlags(entry, links))
  const kind = kindOf(resourceType, json)
  const value = describeValue(resource)
  const ms = instantOf(date)
  const encounter = resource['encounter'] ?? resource['context']
  const visit = encounter === undefined ? undefined : links.target(entry, encounter)
  const ending =
    kind === 'medicines' ? inferEnding(resource, title, visit, flags, options.nowMs) : { flags }
  return { kind, type, title, value, date, ms, concept, strength, drug, visit, ...ending, ...entry }
}

export const hasFlag = ({ flags }: RecordFacts, ...codes: readonly string[]): boolean =>
  flags.some(({ code }) => codes.includes(code))
