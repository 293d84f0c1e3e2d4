/** What files say about a person, and whether two such descriptions can be of one person. */
import { deathOf } from '../../clinical/death.ts'
import { wordsOf } from '../../clinical/names.ts'
import { asList, asObject, asText, type JsonObject } from './json.ts'
import { fhirRoles, type NumberRoles } from './patient-numbers.ts'
import { identifiersOf, systemKey, type Identifier } from './search.ts'

export interface HumanName {
  readonly text: string
  readonly given: string
  readonly family: string
}

export interface Person {
  readonly identifiers: readonly Identifier[]
  readonly names: readonly HumanName[]
  readonly birthDates: readonly string[]
  readonly deceased?: boolean
  /**
   * The identifiers that are not medical record numbers: `shared` ones such as an insurance number,
   * and `secondary` ones such as a national number. Absent if there are none.
   */
  readonly roles?: NumberRoles
}

export const EMPTY_PERSON: Person = { identifiers: [], names: [], birthDates: [] }

/** Values of each kind that are kept for one person. */
const VALUES_MAX = 256
/** A shorter identifier does not count when it appears in a display. */
const SHOWN_IDENTIFIER_LENGTH_MIN = 4

/** Reads a Patient's identifiers, names, birth date and death. */
export function personOf(patient: JsonObject): Person {
  const names = asList(patient['name']).flatMap((name) => readName(name) ?? [])
  // A time of day after the birth date is dropped.
  const birthDate = asText(patient['birthDate'])
    ?.trim()
    .replace(/(?<=^\d{4}-\d\d-\d\d)[T ].*/s, '')
  const birthDates = birthDate === undefined ? [] : [birthDate]
  return joinPersons(EMPTY_PERSON, {
    identifiers: identifiersOf(patient['identifier']),
    roles: fhirRoles(patient['identifier']),
    names,
    birthDates,
    deceased: deathOf(patient) !== undefined,
  })
}

/** Reads a HumanName, or a bare string. Its text is its given and family names, if it has any. */
function readName(value: unknown): HumanName | undefined {
  const name = asObject(value) ?? {}
  const joinWords = (parts: unknown): string =>
    asList(parts)
      .flatMap((part) => asText(part) ?? [])
      .join(' ')
  const given = joinWords(name['given'])
  const family = joinWords(name['family'])
  const fullName = `${given} ${family}`.replace(/\s+/g, ' ').trim()
  if (fullName !== '') return { text: fullName, given, family }
  const text = asText(name['text'] ?? value)
  return text === undefined ? undefined : { text, given, family }
}

/** Writes an identifier as `system|value`, for comparison. */
export function identifierKey({ system, value }: Identifier): string {
  return `${systemKey(system)}|${value}`
}

/** Combines two descriptions of one person, without repeats. */
export function joinPersons(a: Person, b: Person): Person {
  const distinct = <T>(values: T[], key: (value: T) => string): T[] =>
    [...new Map(values.map((value) => [key(value), value])).values()].slice(0, VALUES_MAX)
  const identifiersInRole = (role: keyof NumberRoles): Identifier[] =>
    distinct(
      [a, b].flatMap(({ roles }) => roles?.[role] ?? []),
      identifierKey,
    )
  const roles = { shared: identifiersInRole('shared'), secondary: identifiersInRole('secondary') }
  return {
    ...(roles.shared.length + roles.secondary.length > 0 && { roles }),
    identifiers: distinct([...a.identifiers, ...b.identifiers], identifierKey),
    names: distinct([...a.names, ...b.names], ({ text }) => text),
    birthDates: distinct([...a.birthDates, ...b.birthDates], (date) => date),
    deceased: a.deceased === true || b.deceased === true,
  }
}

/** For each field: true if it agrees, false if it differs, undefined if a side does not have it. */
export interface Likeness {
  readonly identifier: boolean | undefined
  readonly birthDate: boolean | undefined
  readonly name: boolean | undefined
}

/**
 * Compares two descriptions field by field. A partial birth date agrees with any that it begins.
 */
export function comparePersons(a: Person, b: Person): Likeness {
  const birthDate = anyPairAgrees(
    a.birthDates,
    b.birthDates,
    (x, y) => x.startsWith(y) || y.startsWith(x),
  )
  const identifier = compareIdentifiers(a.identifiers, b.identifiers)
  const isCorroborated = birthDate === true || identifier === true
  const name = anyPairAgrees(a.names, b.names, (x, y) => canBeSamePersonsName(x, y, isCorroborated))
  return { identifier, birthDate, name }
}

/**
 * Whether two names can be one person's. Twins differ in their given names alone, so those must
 * agree. A family name changes with marriage, so it may differ if a birth date or identifier agrees.
 */
function canBeSamePersonsName(a: HumanName, b: HumanName, isCorroborated: boolean): boolean {
  // Each is undefined if one of the names lacks that part.
  const givenAgrees = haveCommonWord(a.given, b.given)
  const familyAgrees = haveCommonWord(a.family, b.family)
  if (givenAgrees === false) return false
  // With agreeing given names, only different family names need the other evidence.
  if (givenAgrees === true) return familyAgrees !== false || isCorroborated
  // One side has no given name. The family names decide, and without those the whole texts.
  if (familyAgrees !== undefined) return familyAgrees
  return fitsName(a.text, b) || fitsName(b.text, a)
}

/** Lists the fields that differ. A field that one side lacks contradicts nothing. */
export function contradictions(likeness: Likeness): (keyof Likeness)[] {
  return (['identifier', 'birthDate', 'name'] as const).filter((field) => likeness[field] === false)
}

/** Whether the `display` of a reference, such as "Mrs. LIMA, Ana", can be of this person. */
export function fitsDisplay(display: string, { names, identifiers }: Person): boolean {
  const tokens = display.split(/[\s,;:()[\]]+/)
  return (
    names.some((name) => fitsName(display, name)) ||
    identifiers.some(
      ({ value }) => value.length >= SHOWN_IDENTIFIER_LENGTH_MIN && tokens.includes(value),
    )
  )
}

const TITLES_AND_FILLERS: ReadonlySet<string> = new Set(
  'mr mrs ms miss mx dr prof herr frau mme sr sra jr the this patient self unknown'.split(' '),
)

/** The words that can identify somebody: lower case, without accents, titles or initials. */
export function nameWords(text: string): string[] {
  return wordsOf(text).filter((word) => !/^[a-z]?$/.test(word) && !TITLES_AND_FILLERS.has(word))
}

/**
 * Whether a display can mean this name: all its words are in the name, or it has the first given
 * name and the family name, or it spells the family name and then the given names.
 */
function fitsName(display: string, { text, given, family }: HumanName): boolean {
  const displayWords = nameWords(display)
  const recordedWords = nameWords(text)
  const isPartOfName = displayWords.every((word) => recordedWords.includes(word))
  if (isPartOfName) return true
  const mainWords = [...nameWords(given).slice(0, 1), ...nameWords(family)]
  const hasMainWords =
    mainWords.length > 1 && mainWords.every((word) => displayWords.includes(word))
  if (hasMainWords) return true
  // The same letters with the family name first, wherever the spaces stand.
  return displayWords.join('') === nameWords(`${family} ${given}`).join('')
}

/** Whether two texts have a word in common. Undefined if one has no word. */
function haveCommonWord(a: string, b: string): boolean | undefined {
  return anyPairAgrees(nameWords(a), nameWords(b), (x, y) => x === y)
}

/** Whether two lists agree in every system that both use. Undefined if they share no system. */
function compareIdentifiers(
  a: readonly Identifier[],
  b: readonly Identifier[],
): boolean | undefined {
  const keys = new Set(a.map(identifierKey))
  const systemsOf = (list: readonly Identifier[]): string[] =>
    list.map(({ system }) => systemKey(system))
  const agreeingSystems = systemsOf(b.filter((each) => keys.has(identifierKey(each))))
  const commonSystems = systemsOf(b).filter((system) => systemsOf(a).includes(system))
  return commonSystems.length === 0
    ? undefined
    : commonSystems.every((system) => agreeingSystems.includes(system))
}

/** Whether any value of `a` agrees with any of `b`. Undefined if either list is empty. */
function anyPairAgrees<T>(
  a: readonly T[],
  b: readonly T[],
  agree: (x: T, y: T) => boolean,
): boolean | undefined {
  if (a.length === 0 || b.length === 0) return undefined
  return a.some((x) => b.some((y) => agree(x, y)))
}
