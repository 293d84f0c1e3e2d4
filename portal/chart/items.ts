/** Turns the records of a chart into the lines of a list, and resolves references among them. */
import type { ChartResource } from 'stele'
import { text } from '../text/chart.ts'
import { flagsOf, type Flag } from './flags.ts'
import { joined, listOf, lookUp, objectOf, resourceOf, textOf, textsAt, valuesAt } from './json.ts'
import type { Json } from './json.ts'
import { codesOf, conceptOrCode, conceptWords, humanize, numberWords } from './values.ts'
import { personName, quantityWords, resultWords, unitWords } from './values.ts'

export type Kind = keyof typeof text.kinds

export interface Item {
  /** Tells the patient's accounts apart. */
  readonly account: string
  /** The same after the chart is read again. */
  readonly key: string
  readonly resource: ChartResource
  /** Undefined for a file that is not FHIR. */
  readonly json: Json | undefined
  readonly kind: Kind
  /** What sort of record it is, such as "Prescription". */
  readonly type: string
  readonly title: string
  /** Its result, dose or reaction. */
  readonly value: string
  /** As written, or ''. */
  readonly date: string
  readonly flags: readonly Flag[]
  /** What a reference in this record points to. It never leaves the record's account. */
  resolve(reference: unknown): Item | undefined
}

const KINDS: readonly (readonly [RegExp, Kind])[] = [
  [/^AllergyIntolerance$/, 'allergies'],
  [/^Condition$/, 'conditions'],
  [/^Medication(?:Request|Statement|Administration|Dispense)$/, 'medicines'],
  [/^(?:Observation|DiagnosticReport|ImagingStudy)$/, 'results'],
  [/^Immunization$/, 'vaccinations'],
  [/^(?:Encounter|Appointment)$/, 'visits'],
  [/^Procedure$/, 'procedures'],
  [/^(?:DocumentReference|Composition|Binary|Media)$/, 'documents'],
]
const PEOPLE = /^(?:Patient|Practitioner|RelatedPerson|Person)$/
/** Their codes alone would read like a diagnosis, or like care that was given. */
const NAMED_BY_TYPE = /^(?:Claim|ExplanationOfBenefit|Coverage)$/
const TITLES = ['code', 'medicationCodeableConcept', 'vaccineCode', 'title', 'description', 'type']
const DATES = `effectiveDateTime effectivePeriod.start effectiveInstant onsetDateTime
  occurrenceDateTime performedDateTime performedPeriod.start period.start authoredOn recordedDate
  date issued created start`.split(/\s+/)
const [SYSTOLIC, DIASTOLIC] = ['8480-6', '8462-4']

export const keyOf = (id: Uint8Array): string => id.join()
export const typeWords = (type: string): string => lookUp(text.types, type) ?? humanize(type)

/** Readings from watches and the like, which the Devices screen shows. An implant is not one. */
export const isDeviceData = ({ json }: Item): boolean =>
  textsAt(json, 'extension.url').includes('urn:stele:device:facts')

/** The name that a resource has by itself, or ''. */
export function ownTitle(json: Json): string {
  const type = textOf(json['resourceType'])
  if (PEOPLE.test(type)) return personName(json)
  if (NAMED_BY_TYPE.test(type)) return typeWords(type)
  if (type === 'FamilyMemberHistory') return text.relative(conceptOrCode(json['relationship']))
  const names = [
    ...TITLES.map((key) => conceptWords(json[key])),
    textOf(json['name']),
    ...textsAt(json, 'deviceName.name'),
    ...textsAt(json, 'content.attachment.title'),
    ...valuesAt(json, 'reaction.substance').map(conceptWords),
    type === 'CarePlan' ? conceptWords(listOf(json['category']).at(-1)) : '',
  ]
  return names.find(Boolean) ?? ''
}

/** The name of what a reference points to: a contained resource, a record, or its own display. */
export function referenceWords(from: Pick<Item, 'json' | 'resolve'>, reference: unknown): string {
  const { reference: url, display } = objectOf(reference)
  const inner = listOf(from.json?.['contained']).find(
    (each) => `#${textOf(objectOf(each)['id'])}` === url,
  )
  const target = inner === undefined ? from.resolve(reference)?.json : objectOf(inner)
  if (target === undefined) return textOf(display)
  return ownTitle(target) || textOf(display) || typeWords(textOf(target['resourceType']))
}

function componentWords(json: Json): string {
  const parts = listOf(json['component']).map(objectOf)
  const [upper, lower] = [SYSTOLIC, DIASTOLIC].map((code) =>
    objectOf(parts.find((part) => codesOf(part['code']).includes(code))?.['valueQuantity']),
  ) as [Json, Json]
  const isPlain = (each: Json): boolean => typeof each['value'] === 'number' && !each['comparator']
  if (isPlain(upper) && isPlain(lower) && unitWords(upper) === unitWords(lower))
    return `${numberWords(upper['value'])}/${quantityWords(lower)}`
  const lines = parts.map((part) => joined([conceptOrCode(part['code']), resultWords(part)], ': '))
  return joined(lines, '; ')
}

function valueOf(json: Json): string {
  if (json['resourceType'] === 'Observation') return resultWords(json) || componentWords(json)
  const lines = [
    ...['dosageInstruction.text', 'dosage.text', 'conclusion'].flatMap((at) => textsAt(json, at)),
    ...valuesAt(json, 'reaction.manifestation').map(conceptWords),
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

/** The keys under which a reference may find its target, best first. */
function keysOf(reference: unknown): string[] {
  const { reference: written, identifier } = objectOf(reference)
  const url = textOf(written).replace(/\/_history\/[^/]*$/, '')
  const { system, value } = objectOf(identifier)
  const token = /\?identifier=([^&]+)$/.exec(url)?.[1]
  return [url, token ?? (textOf(value) && `${textOf(system)}|${textOf(value)}`)].filter(Boolean)
}

function namesOf({ descriptor }: ChartResource, json: Json | undefined): string[] {
  const id = textOf(json?.['id'])
  return [
    descriptor.fullUrl ?? '',
    ...(id ? [`${textOf(json?.['resourceType'])}/${id}`, `urn:uuid:${id}`] : []),
    ...valuesAt(json, 'identifier').flatMap((identifier) => keysOf({ identifier })),
  ].filter(Boolean)
}

/** In the order given, which for a chart is newest first. */
export function itemsOf(resources: readonly ChartResource[]): Item[] {
  const index = new Map<string, Item>()
  const items = resources.map((resource) => {
    const { descriptor, subject, record, section, bytes } = resource
    const [account, json] = [keyOf(subject), resourceOf(bytes)]
    const type = textOf(json?.['resourceType'])
    const isClosed = descriptor.confidentiality === 'R' || descriptor.confidentiality === 'V'
    const flags: Flag[] = json ? flagsOf(json) : []
    if (isClosed) flags.push({ words: text.sensitive, tone: 'info' })
    const item = {
      account,
      key: `${keyOf(record)} ${section}`,
      resource,
      json,
      kind: kindOf(type, json),
      type: json ? typeWords(type) : text.file,
      title: json ? ownTitle(json) : descriptor.title || conceptWords({ coding: descriptor.codes }),
      value: json ? valueOf(json) : '',
      date: descriptor.date ?? DATES.flatMap((path) => textsAt(json, path))[0] ?? '',
      flags,
      resolve: (reference: unknown) =>
        keysOf(reference)
          .map((key) => index.get(`${account} ${key}`))
          .find(Boolean),
    }
    for (const name of namesOf(resource, json))
      if (!index.has(`${account} ${name}`)) index.set(`${account} ${name}`, item)
    return item
  })
  for (const item of items) {
    const code = TITLES.flatMap((key) => codesOf(item.json?.[key]))[0]
    item.title ||=
      referenceWords(item, item.json?.['medicationReference']) || joined([item.type, code ?? ''])
  }
  return items
}
