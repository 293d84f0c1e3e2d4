/** Compiles the kinds of data that a rule names to conditions on the labels of an entry. */
import type { Condition } from '../../primitives/calls/directives/directives.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import type { CoarseClass, Confidentiality } from '../../primitives/calls/labels.ts'
import { SteleError } from '../../primitives/error.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { withCanonicalCodes } from '../canonical-codes.ts'
import { invalid, meaningsOf } from '../consent-choices.ts'
import { findMisspelling } from '../consent-spelling.ts'
import { clientError } from '../errors.ts'
import { canonicalCondition, readDates, topicMeaning } from '../fhir-consent/conditions.ts'
import { Element } from '../fhir-consent/element.ts'
import type { Period } from '../fhir-consent/periods.ts'
import { TAG_SYSTEMS } from '../fhir-consent/vocabulary.ts'

const LIST_MAX = 64
const FILTERS_MAX = 6

/** The HL7 sensitivity category that stands for each topic. */
export const TOPIC_CODES = {
  hiv: 'HIV',
  sti: 'STD',
  'mental-health': 'MH',
  psychiatry: 'MH',
  'substance-use': 'SUD',
  'reproductive-health': 'SEX',
  violence: 'SDV',
  genetics: 'GDIS',
} as const
export type Topic = keyof typeof TOPIC_CODES
export const TOPICS = Object.keys(TOPIC_CODES) as Topic[]

export interface Coding {
  readonly system: string
  readonly code: string
}

export interface DataChoices {
  /** FHIR resource types. */
  readonly types?: readonly string[] | undefined
  readonly codes?: readonly Coding[] | undefined
  readonly classes?: readonly CoarseClass[] | undefined
  readonly levels?: readonly Confidentiality[] | undefined
  readonly topics?: readonly Topic[] | undefined
  /** References as the records have them, such as `Practitioner/123`. */
  readonly authors?: readonly string[] | undefined
  /** The first and last clinical date, as `YYYY-MM-DD`, `YYYY-MM` or `YYYY`. Either may be left out. */
  readonly dataFrom?: string | undefined
  readonly dataUntil?: string | undefined
}

/** The items without repeats. An empty list is refused, because in a rule it would mean "all". */
export function chosen<T>(
  field: string,
  items: readonly T[] | undefined,
  max: number,
  known?: readonly T[],
): T[] {
  if (items?.length === 0) throw invalid(field, 'must not be empty; leave it out for no limit')
  const distinct = [...new Set(items)]
  if (distinct.length > max) throw invalid(field, `must be at most ${max}`)
  if (known !== undefined && !distinct.every((item) => known.includes(item)))
    throw invalid(field, `must be some of ${known.join(', ')}`)
  return distinct
}

export const NO_CONDITION: Condition = {
  levels: [],
  classes: [],
  kinds: [],
  tags: [],
  doubtful: [],
}

export const levelCondition = (levels: Confidentiality[]): Condition => ({
  ...NO_CONDITION,
  levels,
})

export const isAboutDates = ({ kinds }: Condition): boolean => kinds.includes('year')

export function dateCondition(period: Period, tags: TagDictionary): Condition {
  try {
    return readDates(new Element(period, ''), { tagOf: tags.tagOf, warn() {} })
  } catch (error) {
    if (!(error instanceof SteleError) || error.code !== 'CLIENT_CONSENT_UNSUPPORTED') throw error
    const { path, rule } = error.details
    throw invalid(path === '.start' ? 'dataFrom' : 'dataUntil', String(rule))
  }
}

export function dataConditions(choices: DataChoices, tags: TagDictionary | undefined): Condition[] {
  const [types, codes] = meaningsOf({
    types: chosen('types', choices.types, LIST_MAX),
    codes: chosen('codes', choices.codes, LIST_MAX),
  })
  // A misspelled refusal would protect nothing.
  for (const meaning of [...types, ...codes]) {
    const misspelling = findMisspelling(meaning)
    if (misspelling) throw clientError('CLIENT_CONSENT_INVALID', { details: { ...misspelling } })
  }
  const topics = chosen('topics', choices.topics, LIST_MAX, TOPICS).map((name) => TOPIC_CODES[name])
  const authors = chosen('authors', choices.authors, LIST_MAX)
  if (
    !authors.every((each) =>
      /^(?:[A-Z][A-Za-z]+(?:\/[\w.-]+$|\?identifier=.)|urn:uuid:.)/.test(each),
    )
  )
    throw invalid('authors', 'must be references such as Practitioner/123')
  const groups: TagMeaning[][] = [
    types,
    withCanonicalCodes(codes, 2 * LIST_MAX),
    [...new Set(topics)].map(topicMeaning),
    authors.map((value) => ({ kind: 'author', system: TAG_SYSTEMS.reference, value })),
  ]
  const dictionary = (): TagDictionary => {
    if (tags !== undefined) return tags
    throw invalid('tags', "a rule about a kind of data needs the patient's tag key")
  }
  // Topics are found again by trial, and release 0.1.0 cannot open a wallet that lists one.
  const tagOf = (meaning: TagMeaning): Uint8Array =>
    meaning.kind === 'topic' ? dictionary().tagOf(meaning) : dictionary().add(meaning)
  const classes = chosen('classes', choices.classes, LIST_MAX, COARSE_CLASSES)
  const levels = chosen('levels', choices.levels, LIST_MAX, CONFIDENTIALITIES)
  const { dataFrom: start, dataUntil: end } = choices
  const period = { ...(start !== undefined && { start }), ...(end !== undefined && { end }) }
  const conditions = [
    ...groups
      .filter((group) => group.length > 0)
      .map((group) => ({
        ...NO_CONDITION,
        kinds: [group[0]!.kind],
        tags: group.map(tagOf),
      })),
    ...((start ?? end) === undefined ? [] : [dateCondition(period, dictionary())]),
    ...(classes.length > 0 ? [{ ...NO_CONDITION, classes }] : []),
    ...(levels.length > 0 ? [levelCondition(levels)] : []),
  ]
  if (conditions.length > FILTERS_MAX)
    throw invalid('data', `one rule can limit data in at most ${FILTERS_MAX} ways`)
  return conditions.map(canonicalCondition)
}
