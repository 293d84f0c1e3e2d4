/**
 * Who a patient is, and the rules that decide whether two descriptions contradict each other.
 * The rules catch misfiled data. They do not prove that two descriptions are of one person.
 */
import { isDeepStrictEqual } from 'node:util'
import { fold, wordsOf } from '../../clinical/names.ts'
import { isPlaceholder } from '../../interop/fhir/patient-numbers.ts'
import { array, boolean, struct, text, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { identifierTerms } from '../../privacy/search/terms.ts'

/** Values of each kind that the custodian keeps for one account, and characters of one value. */
export const IDENTITY_LIMITS = { valuesMax: 256, charactersMax: 1024 } as const

const value = text({ max: IDENTITY_LIMITS.charactersMax })
const values = { max: IDENTITY_LIMITS.valuesMax }
const identifier = struct({ system: value, value })
const sourceId = struct({ source: value, id: value })

export const identitySchema = struct({
  /** The system is empty if the sender gave none. */
  identifiers: array(identifier, values),
  /** Each is a full name, such as "Ana Lima". */
  names: array(value, values),
  /** YYYY, YYYY-MM or YYYY-MM-DD. */
  birthDates: array(value, values),
  /** The resource ids of the patient in each source system. */
  sourceIds: array(sourceId, values),
  /** Ids of other Patient resources that `Patient.link` declares to be the same person. */
  linkedIds: array(sourceId, values),
  /** Recorded as dead. An older export does not undo it. */
  deceased: boolean,
})

/** In words, and empty where unknown. The index does not keep these. */
export const contactSchema = struct({ sex: value, address: value, phone: value })

export const namesSchema = array(value, values)

/** What the patient index adds to an identity. `identitySchema` is released, and cannot grow. */
export const notesSchema = struct({
  /** Those of the identifiers that do not identify. */
  shared: array(identifier, values),
  /** Those that are not the sender's record numbers. Only a claim has them. */
  secondary: array(identifier, values),
  formerBirthDates: array(value, values),
  /** When registration last changed the name, the birth date or the death, by its own clock. */
  asOfMs: u64,
  /** Registration has taken a death back, which a late message must not restore. */
  wasRevived: boolean,
  /** Digests of the doubtful details that staff have assigned to this account. */
  decided: array(value, values),
  /** The merges and unmerges that messages asked for, with the other account in hex. */
  links: array(struct({ other: value, atMs: u64, isMerge: boolean }), values),
})
export type IndexNotes = Infer<typeof notesSchema>

/** A claim has notes if it comes from a Patient resource, and none if staff have typed it. */
export type PatientIdentity = Infer<typeof identitySchema> & { readonly notes?: IndexNotes }
export type Identifier = Infer<typeof identifier>
export type SourceId = Infer<typeof sourceId>

export const IDENTITY_FIELDS = ['identifier', 'birthDate', 'name', 'id'] as const
export type IdentityField = (typeof IDENTITY_FIELDS)[number]

export const NO_IDENTITY: PatientIdentity = {
  identifiers: [],
  names: [],
  birthDates: [],
  sourceIds: [],
  linkedIds: [],
  deceased: false,
}

const NO_NOTES: IndexNotes = {
  shared: [],
  secondary: [],
  formerBirthDates: [],
  asOfMs: 0n,
  wasRevived: false,
  decided: [],
  links: [],
}

export const notesOf = ({ notes }: Pick<PatientIdentity, 'notes'>): IndexNotes => notes ?? NO_NOTES

export function withNotes(identity: PatientIdentity, added: Partial<IndexNotes>): PatientIdentity {
  const a = notesOf(identity)
  const b = { ...NO_NOTES, ...added }
  const notes = {
    shared: distinct([...a.shared, ...b.shared], identifierKey),
    secondary: distinct([...a.secondary, ...b.secondary], identifierKey),
    formerBirthDates: distinct([...a.formerBirthDates, ...b.formerBirthDates], String),
    asOfMs: a.asOfMs > b.asOfMs ? a.asOfMs : b.asOfMs,
    wasRevived: a.wasRevived || b.wasRevived,
    decided: distinct([...b.decided, ...a.decided], String),
    links: distinct(
      [...b.links, ...a.links],
      (link) => `${link.other} ${link.atMs} ${link.isMerge}`,
    ),
  }
  return { ...identity, notes }
}

/** Without notes, unless they say something that lasts. */
export function storedForm({ notes = NO_NOTES, ...identity }: PatientIdentity): PatientIdentity {
  const kept = { ...notes, secondary: [] }
  return isDeepStrictEqual(kept, NO_NOTES) ? identity : { ...identity, notes: kept }
}

/** For the codec. */
export const splitNotes = ({ notes = NO_NOTES, ...identity }: PatientIdentity) => ({
  identity,
  notes,
})

/** The identifiers without placeholders and shared numbers. */
export function identifying(
  identity: Pick<PatientIdentity, 'identifiers' | 'notes'>,
): Identifier[] {
  const shared = new Set(notesOf(identity).shared.map(identifierKey))
  return identity.identifiers.filter(
    (each) => !isPlaceholder(each) && !shared.has(identifierKey(each)),
  )
}

export interface Comparison {
  /** Fields in which the claim contradicts what is known. */
  readonly differing: IdentityField[]
  /** Fields that both sides have and that agree. */
  readonly agreeing: IdentityField[]
}

export function compareIdentities(known: PatientIdentity, claim: PatientIdentity): Comparison {
  const knownWords = known.names.map(nameWords).filter((words) => words.length > 0)
  const claimedWords = claim.names.map(nameWords).filter((words) => words.length > 0)
  const isMerge = areLinked(known, claim) || areLinked(claim, known)
  const identifiers = compareIdentifiers(known, claim)
  const ids = compareByScope(known.sourceIds.map(sourceIdKey), claim.sourceIds.map(sourceIdKey))
  const birthDate = agreeIn(known.birthDates, claim.birthDates, areCompatibleDates)
  const name = agreeIn(knownWords, claimedWords, shareWord)

  // Some exports give a patient a new resource id each time. Better evidence outweighs the id,
  // but a shared family name and birth date do not: twins have both.
  const isRecognised =
    identifiers.agrees ||
    (birthDate === true && agreeIn(knownWords, claimedWords, areSameName) === true)

  const differs: Record<IdentityField, boolean> = {
    identifier: identifiers.differs && !isMerge,
    birthDate: birthDate === false,
    name: name === false,
    id: ids.differs && !isMerge && !isRecognised,
  }
  const agrees: Record<IdentityField, boolean> = {
    identifier: identifiers.agrees,
    birthDate: birthDate === true,
    name: name === true,
    id: ids.agrees || isMerge,
  }
  return {
    differing: IDENTITY_FIELDS.filter((field) => differs[field]),
    agreeing: IDENTITY_FIELDS.filter((field) => agrees[field]),
  }
}

/** Everything that either side knows. At the limit, the older values stay. */
export function mergeIdentities(known: PatientIdentity, claim: PatientIdentity): PatientIdentity {
  const dates = distinct([...known.birthDates, ...claim.birthDates], (date) => date)
  const noted = claim.notes ? withNotes(known, claim.notes) : known
  const all = [...known.identifiers, ...claim.identifiers]
  // An account number for each visit must not crowd out a new record number.
  const first =
    all.length > IDENTITY_LIMITS.valuesMax ? identifying({ ...noted, identifiers: all }) : []
  return {
    ...noted,
    identifiers: distinct([...first, ...all], identifierKey),
    names: distinct([...known.names, ...claim.names], fold),
    // A bare year beside the full date would let every other day of that year pass.
    birthDates: dates.filter((date) => !dates.some((other) => other.startsWith(`${date}-`))),
    sourceIds: distinct([...known.sourceIds, ...claim.sourceIds], sourceIdKey),
    linkedIds: distinct([...known.linkedIds, ...claim.linkedIds], sourceIdKey),
    deceased: known.deceased || claim.deceased,
  }
}

/** The claim's name and birth date become the current ones, and the others history. */
export function correctIdentity(known: PatientIdentity, claim: PatientIdentity): PatientIdentity {
  const isFormer = (date: string): boolean =>
    agreeIn([date], claim.birthDates, areCompatibleDates) === false
  const birthDates = known.birthDates.filter((date) => !isFormer(date))
  const merged = mergeIdentities(
    { ...known, names: [...claim.names, ...known.names], birthDates },
    claim,
  )
  return withNotes(merged, { formerBirthDates: known.birthDates.filter(isFormer) })
}

type Given<T> = { readonly [Field in keyof T]?: Readonly<T[Field]> }

/** Builds an identity that fits the schema from text of any origin. Drops blank values. */
export function toIdentity(
  given: Given<Omit<PatientIdentity, 'notes'>> & {
    readonly notes?: Given<Pick<IndexNotes, 'shared' | 'secondary'>> | undefined
  },
): PatientIdentity {
  const clean = (raw: string): string =>
    raw.trim().slice(0, IDENTITY_LIMITS.charactersMax).toWellFormed()
  const cleanIds = (ids: readonly SourceId[] = []): SourceId[] =>
    ids.map(({ source, id }) => ({ source: clean(source), id: clean(id) })).filter(({ id }) => id)
  const cleanNumbers = (numbers: readonly Identifier[] = []): Identifier[] =>
    numbers
      .map((each) => ({ system: clean(each.system), value: clean(each.value) }))
      .filter((each) => each.value !== '')
  const { notes } = given
  // Record numbers come first, because an account's first number is the one it is known by.
  const lesser = new Set(cleanNumbers(notes?.secondary).map(identifierKey))
  const rank = (each: Identifier): number => Number(lesser.has(identifierKey(each)))
  return mergeIdentities(NO_IDENTITY, {
    ...(notes && {
      notes: {
        ...NO_NOTES,
        shared: cleanNumbers(notes.shared),
        secondary: cleanNumbers(notes.secondary),
      },
    }),
    identifiers: cleanNumbers(given.identifiers).sort((a, b) => rank(a) - rank(b)),
    names: (given.names ?? []).map(clean).filter((name) => name !== ''),
    birthDates: (given.birthDates ?? [])
      .map((date) => clean(date).replace(/(?<=^\d{4}-\d\d-\d\d)[T ].*/s, ''))
      .filter((date) => date !== ''),
    sourceIds: cleanIds(given.sourceIds),
    linkedIds: cleanIds(given.linkedIds),
    deceased: given.deceased === true,
  })
}

/** Whether it has nothing that could tell one person from another. */
export function isEmptyIdentity(identity: PatientIdentity): boolean {
  const { identifiers, names, birthDates, sourceIds, linkedIds } = identity
  return [identifiers, names, birthDates, sourceIds, linkedIds].every((list) => list.length === 0)
}

/** The identifying numbers as the search index spells them: distinct and ascending. */
export function identityTerms(identity: Pick<PatientIdentity, 'identifiers' | 'notes'>): string[] {
  const terms = identifying(identity).flatMap((each) => identifierTerms(each.system, each.value))
  return [...new Set(terms.map((term) => term.value))].sort()
}

/** The same text for every spelling of an identifier: its system, a line break, its value. */
export function identifierKey(each: Identifier): string {
  const system = each.system.toLowerCase().replace(/^https:/, 'http:')
  return scoped(system.replace(/\/$/, '').replace(/^urn:oid:/, ''), each.value.toLowerCase())
}

/** FHIR resource ids are case-sensitive. */
export function sourceIdKey({ source, id }: SourceId): string {
  return scoped(source, id)
}

function scoped(scope: string, member: string): string {
  return `${JSON.stringify(scope)}\n${member}`
}

function compareIdentifiers(known: PatientIdentity, claim: PatientIdentity): Agreement {
  // A reference such as `Patient?identifier=4711` means that value in any system.
  const isValueOnly = (side: PatientIdentity): boolean =>
    side.identifiers.every(({ system }) => system === '') &&
    isEmptyIdentity({ ...side, identifiers: [] })
  const inAnySystem = isValueOnly(known) || isValueOnly(claim)
  const keysOf = (side: PatientIdentity): string[] =>
    (claim.notes ? identifying(side) : side.identifiers).map((each) =>
      identifierKey(inAnySystem ? { ...each, system: '' } : each),
    )
  return compareByScope(keysOf(known), keysOf(claim))
}

interface Agreement {
  readonly agrees: boolean
  readonly differs: boolean
}

/** A system or source that both sides use differs if they have no value in common in it. */
function compareByScope(known: readonly string[], claimed: readonly string[]): Agreement {
  const scopeOf = (key: string): string => key.slice(0, key.indexOf('\n'))
  const knownScopes = new Set(known.map(scopeOf))
  const agreeing = new Set(claimed.filter((key) => known.includes(key)).map(scopeOf))
  return {
    agrees: agreeing.size > 0,
    differs: claimed.map(scopeOf).some((scope) => knownScopes.has(scope) && !agreeing.has(scope)),
  }
}

function areLinked(from: PatientIdentity, to: PatientIdentity): boolean {
  const targets = new Set(to.sourceIds.map(sourceIdKey))
  return from.linkedIds.some((link) => targets.has(sourceIdKey(link)))
}

/** Whether any pair agrees; undefined if one side has no value. */
function agreeIn<T>(
  known: readonly T[],
  claimed: readonly T[],
  agree: (a: T, b: T) => boolean,
): boolean | undefined {
  if (known.length === 0 || claimed.length === 0) return undefined
  return known.some((a) => claimed.some((b) => agree(a, b)))
}

function areCompatibleDates(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b}-`) || b.startsWith(`${a}-`)
}

/** Titles and particles, which unrelated people have in common. */
const COMMON_WORDS: ReadonlySet<string> = new Set(
  `mr mrs ms miss mx dr prof herr frau mme sr sra jr ii iii
  van von der den de del della di da dos la le al el bin ibn st mc and`.split(/\s+/),
)

export const isCommonWord = (word: string): boolean => COMMON_WORDS.has(word)

/** Whether `name` has every word of `wanted`, in any order, letter case or accents. */
export function hasName(name: string, wanted: string): boolean {
  const words = wordsOf(name)
  const asked = wordsOf(wanted)
  return asked.length > 0 && asked.every((word) => words.includes(word))
}

/** The words of a name that can identify a person. */
function nameWords(name: string): string[] {
  const words = fold(name).split(/[^\p{L}\p{N}]+/u)
  const isInitial = (word: string): boolean => /^[a-z]?$/.test(word)
  return words.filter((word) => !isInitial(word) && !COMMON_WORDS.has(word))
}

function shareWord(a: readonly string[], b: readonly string[]): boolean {
  // Chinese, Japanese and Korean names are also written without a space, family name first.
  const unspaced = (words: readonly string[]): string[] => [
    words.join(''),
    words.toReversed().join(''),
  ]
  return a.some((word) => b.includes(word)) || unspaced(a).some((one) => unspaced(b).includes(one))
}

/** One name has every word of the other, as when a middle name is added. */
function areSameName(a: readonly string[], b: readonly string[]): boolean {
  return a.every((word) => b.includes(word)) || b.every((word) => a.includes(word))
}

function distinct<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  const first = new Map<string, T>()
  for (const item of items) if (!first.has(keyOf(item))) first.set(keyOf(item), item)
  return [...first.values()].slice(0, IDENTITY_LIMITS.valuesMax)
}
