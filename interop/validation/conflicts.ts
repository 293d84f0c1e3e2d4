// Finds where the sources of one person's records contradict or repeat each other. It reports and
// never chooses: a clinician decides which source is right. A source is not compared with itself.
import { mainCodings, recordDate } from '../fhir/fields.ts'
import { asObject, asText, type JsonObject } from '../fhir/json.ts'
import {
  allergyStance,
  bloodGroup,
  codesAt,
  CODINGS_MAX,
  isVoid,
  momentOf,
  resultsOf,
} from './statements.ts'
import { objectsOf } from './values.ts'

export interface SourcedResource {
  readonly reference: string
  readonly source: string
  readonly json: unknown
}

export type ConflictKind =
  | 'birth-date'
  | 'gender'
  | 'deceased'
  | 'blood-group'
  | 'allergy'
  | 'observation-value'
  | 'duplicate'

export interface Conflict {
  readonly kind: ConflictKind
  /** The resources involved, in the order given. */
  readonly references: readonly string[]
  /** One sentence. It quotes the records, so show it only to their reader and never log it. */
  readonly message: string
}

/** One thing that a resource says. Claims of the same kind and topic are compared. */
interface Claim {
  readonly kind: ConflictKind
  readonly topic: string
  /** The start of the sentence. */
  readonly lead: string
  readonly value: string
  /** How the sentence shows the value, if not as it is. */
  readonly shown?: string
}

type Group = { readonly claim: Claim; readonly from: SourcedResource }[]

const STATEMENTS_SHOWN_MAX = 6
const TEXT_SHOWN_MAX = 80
/** The lengths of YYYY-MM-DD, YYYY-MM and YYYY. */
const PRECISIONS = [10, 7, 4]

export function findConflicts(resources: readonly SourcedResource[]): Conflict[] {
  const groups = new Map<string, Group>()
  for (const from of resources) {
    const json = asObject(from.json)
    if (json === undefined || isVoid(json)) continue
    for (const claim of claimsOf(json)) {
      const key = `${claim.kind} ${claim.topic}`
      if (!groups.has(key)) groups.set(key, [])
      groups.get(key)!.push({ claim, from })
    }
  }
  // Several topics can set the same resources against each other, such as year and month.
  const conflicts = new Map<string, Conflict>()
  for (const group of groups.values()) {
    if (!isConflict(group)) continue
    const { kind } = group[0]!.claim
    const resourcesInvolved = [...new Set(group.map(({ from }) => from))]
    const references = resourcesInvolved.map(({ reference }) => reference)
    const isPersonal = kind === 'birth-date' || kind === 'deceased'
    const key = JSON.stringify([kind, isPersonal || resourcesInvolved.map(identityOf)])
    if (references.length <= (conflicts.get(key)?.references.length ?? 0)) continue
    conflicts.set(key, { kind, references, message: sentenceOf(group) })
  }
  return [...conflicts.values()]
}

const identityOf = ({ source, reference }: SourcedResource): string[] => [source, reference]

/** With two sources and two values in a group, some pair of claims differs in both. */
function isConflict(group: Group): boolean {
  const { claim: first, from: firstFrom } = group[0]!
  if (group.every(({ from }) => from.source === firstFrom.source)) return false
  return first.kind === 'duplicate' || group.some(({ claim }) => claim.value !== first.value)
}

function sentenceOf(group: Group): string {
  const statements = new Set(
    group.map(({ claim, from }) => {
      const shown = claim.kind === 'duplicate' ? from.reference : (claim.shown ?? claim.value)
      return `${shown.slice(0, TEXT_SHOWN_MAX)} at ${from.source}`
    }),
  )
  const listed = [...statements].slice(0, STATEMENTS_SHOWN_MAX).join('; ')
  const more = statements.size - STATEMENTS_SHOWN_MAX
  return `${group[0]!.claim.lead}: ${listed}${more > 0 ? `; and ${more} more` : ''}.`
}

function claimsOf(json: JsonObject): Claim[] {
  const type = asText(json['resourceType'])
  if (type === undefined) return []
  // Each source has its own Patient for the person, which is no duplicate.
  if (type === 'Patient') return patientClaims(json)
  return [
    ...(type === 'Observation' ? [...bloodClaims(json), ...observationClaims(json)] : []),
    ...(type === 'AllergyIntolerance' ? allergyClaims(json) : []),
    ...duplicateClaims(type, json),
  ]
}

function patientClaims(patient: JsonObject): Claim[] {
  const gender = asText(patient['gender'])
  const died = asText(patient['deceasedDateTime'])
  const isDead = died !== undefined || patient['deceasedBoolean']
  const claims = [
    ...dateClaims('birth-date', 'The birth date differs', asText(patient['birthDate'])),
    ...dateClaims('deceased', 'The date of death differs', died),
  ]
  if (gender !== undefined && gender !== 'unknown') {
    claims.push({ kind: 'gender', topic: '', lead: 'The gender differs', value: gender })
  }
  if (typeof isDead === 'boolean') {
    const lead = 'The sources differ on whether the person has died'
    claims.push({ kind: 'deceased', topic: '', lead, value: isDead ? 'deceased' : 'alive' })
  }
  return claims
}

/** A claim for each precision that the date has, so that `1980` agrees with `1980-05-17`. */
function dateClaims(kind: ConflictKind, lead: string, date = ''): Claim[] {
  return PRECISIONS.filter((length) => date.length >= length).map((length) => {
    return { kind, topic: String(length), lead, value: date.slice(0, length), shown: date }
  })
}

function bloodClaims(observation: JsonObject): Claim[] {
  const { abo, rh } = bloodGroup(observation)
  const shown = [abo, rh && `Rh ${rh}`].filter(Boolean).join(' ')
  return Object.entries({ abo, rh }).flatMap(([topic, value]): Claim[] =>
    value ? [{ kind: 'blood-group', topic, lead: 'The blood group differs', value, shown }] : [],
  )
}

function observationClaims(observation: JsonObject): Claim[] {
  const { abo, rh } = bloodGroup(observation)
  // Not `issued`: a laboratory issues the results of several samples at once.
  const time = recordDate('Observation', { ...observation, issued: undefined })
  if (time === undefined || abo || rh) return []
  const results = resultsOf(observation)
  return codesAt(observation, 'code').flatMap((code) =>
    results.map(({ slot, value, shown }): Claim => ({
      kind: 'observation-value',
      topic: JSON.stringify([code, momentOf(time), slot]),
      lead: `The observation ${code} of ${time} has different values`,
      value,
      shown,
    })),
  )
}

function allergyClaims(allergy: JsonObject): Claim[] {
  const stance = allergyStance(allergy)
  if (stance === undefined) return []
  const { topics, isPresent, shown } = stance
  const lead = 'An allergy is recorded at one source and denied at another'
  return topics.map((topic) => ({ kind: 'allergy', topic, lead, value: String(isPresent), shown }))
}

function duplicateClaims(type: string, json: JsonObject): Claim[] {
  const claim = (same: string, key: unknown[]): Claim => ({
    kind: 'duplicate',
    topic: JSON.stringify([type, same, ...key]),
    lead: `These ${type} resources have the same ${same}`,
    value: '',
  })
  // An identifier without a system is unique only within its source.
  const claims = objectsOf([json['identifier'], json['masterIdentifier']].flat()).flatMap(
    ({ system, value }) =>
      asText(system) && asText(value) ? [claim('identifier', [system, value])] : [],
  )
  const date = recordDate(type, json)
  if (date === undefined) return claims
  const results = resultsOf(json).map(({ slot, value }) => `${slot}=${value}`)
  const isDenial = codesAt(json, 'verificationStatus').some((code) => code.endsWith('|refuted'))
  const content = JSON.stringify([momentOf(date), results.sort(), isDenial])
  for (const { system, code } of mainCodings(type, json).slice(0, CODINGS_MAX)) {
    claims.push(claim('code, date and value', [system, code, content]))
  }
  return claims
}
