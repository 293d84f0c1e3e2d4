/** Turns the elements of a provision that describe data into conditions on an entry's labels. */
import { compareBytes, toHex } from '../../primitives/bytes.ts'
import { DIRECTIVE_LIMITS } from '../../primitives/calls/directives/directives.ts'
import type { Condition } from '../../primitives/calls/directives/directives.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES, TAG_BYTES } from '../../primitives/calls/labels.ts'
import type { CoarseClass, Confidentiality } from '../../primitives/calls/labels.ts'
import { LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import type { LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { withCanonicalCodes } from '../canonical-codes.ts'
import { RESOURCE_TYPE_SYSTEM } from '../consent-choices.ts'
import { findMisspelling } from '../consent-spelling.ts'
import { DATE_KINDS, readDataPeriod } from './data-period.ts'
import { quoted } from './element.ts'
import type { Coded, Element } from './element.ts'
import {
  CONSENT_URIS,
  currentSystem,
  FOLDED_TOPICS,
  isCategorySystem,
  SYSTEMS,
  TAG_SYSTEMS,
  TOPIC_SYNONYMS,
  TOPICS,
} from './vocabulary.ts'

const DOUBTFUL_MAX = 16
const LITERAL = /^(?:https?:\/\/[^?#]+\/)?([A-Z][A-Za-z]*)\/([^/?#\s]+)(\/_history\/[^/?#]+)?$/
const BY_IDENTIFIER = /^[A-Z][A-Za-z]*\?identifier=[^|]*\|./

export interface ProvisionContext {
  tagOf(meaning: TagMeaning): Uint8Array
  warn(at: Element, message: string): void
}

/** One of the things that meet a condition. */
interface Part {
  readonly level?: Confidentiality
  readonly class?: CoarseClass
  readonly kinds?: readonly LabelKind[]
  readonly tags?: readonly Uint8Array[]
  readonly doubtful?: readonly Uint8Array[]
}

const sortedTags = (tags: readonly Uint8Array[]): Uint8Array[] =>
  [...new Map(tags.map((tag) => [toHex(tag), tag])).values()].sort(compareBytes)

/** One order for equal conditions. It also keeps the order of dates off the ledger. */
export function canonicalCondition(condition: Condition): Condition {
  return {
    levels: CONFIDENTIALITIES.filter((each) => condition.levels.includes(each)),
    classes: COARSE_CLASSES.filter((each) => condition.classes.includes(each)),
    kinds: LABEL_KINDS.filter((each) => condition.kinds.includes(each)),
    tags: sortedTags(condition.tags),
    doubtful: sortedTags(condition.doubtful),
  }
}

function anyOf(at: Element, parts: readonly Part[]): Condition {
  const condition = canonicalCondition({
    levels: parts.flatMap(({ level }) => level ?? []),
    classes: parts.flatMap((part) => part.class ?? []),
    kinds: parts.flatMap(({ kinds = [] }) => kinds),
    tags: parts.flatMap(({ tags = [] }) => tags),
    doubtful: parts.flatMap(({ doubtful = [] }) => doubtful),
  })
  if (condition.tags.length > DIRECTIVE_LIMITS.tagsMax)
    throw at.refusal(`needs more than ${DIRECTIVE_LIMITS.tagsMax} tags`)
  return condition
}

const tagged = (meanings: readonly TagMeaning[], { tagOf }: ProvisionContext): Part => ({
  kinds: meanings.map(({ kind }) => kind),
  tags: meanings.map(tagOf),
})

export const topicMeaning = (value: string): TagMeaning => ({
  kind: 'topic',
  system: SYSTEMS.actCode,
  value,
})

function labelPart({ system, code, at }: Coded, reading: ProvisionContext): Part {
  if (currentSystem(system) === SYSTEMS.confidentiality)
    return { level: at.child('code').oneOf(CONFIDENTIALITIES) }
  const isActCode = currentSystem(system) === SYSTEMS.actCode
  const folded = isActCode ? FOLDED_TOPICS.get(code) : undefined
  if (folded !== undefined)
    throw at.refusal(`Stele labels such data as ${folded}, which is wider; name ${folded} instead`)
  const topic = TOPIC_SYNONYMS.get(code) ?? code
  const wider = isActCode ? TOPICS.get(topic) : undefined
  if (wider === undefined) {
    throw at.refusal(
      'must be a confidentiality level or a sensitivity category that Stele labels; obligations cannot be enforced',
    )
  }
  const doubtful = wider.map((each) => reading.tagOf(topicMeaning(each)))
  return { ...tagged([topicMeaning(topic)], reading), doubtful }
}

export function readLabels(labels: Element, reading: ProvisionContext, isDeny = false): Condition {
  const parts = labels.list().map((each) => {
    const coded = each.coding()
    const part = labelPart(coded, reading)
    const wider = TOPICS.get(TOPIC_SYNONYMS.get(coded.code) ?? coded.code) ?? []
    if (isDeny && wider.length > 0)
      reading.warn(each, `also closes all data labelled ${wider.join(' or ')}`)
    return part
  })
  return anyOf(labels, parts)
}

function spelledPart(meaning: TagMeaning, at: Element, reading: ProvisionContext): Part {
  const misspelling = findMisspelling(meaning)
  if (misspelling === undefined) return tagged(withCanonicalCodes([meaning], Infinity), reading)
  const { rule, didYouMean } = misspelling
  const reason = meaning.kind === 'type' ? 'must be a FHIR R4 resource type' : rule
  throw at.refusal(didYouMean ? `${reason}; did you mean ${quoted(didYouMean)}?` : reason)
}

function classPart({ system, code, at }: Coded, reading: ProvisionContext): Part {
  if (system === CONSENT_URIS.class) return { class: at.child('code').oneOf(COARSE_CLASSES) }
  if (system === RESOURCE_TYPE_SYSTEM)
    return spelledPart({ kind: 'type', system, value: code }, at, reading)
  if (isCategorySystem(system)) return tagged([{ kind: 'category', system, value: code }], reading)
  throw at.refusal(
    `must be a resource type, a category or a code of ${CONSENT_URIS.class}; media types and profiles are not labelled`,
  )
}

export function readClasses(classes: Element, reading: ProvisionContext): Condition {
  const parts = classes.list().map((each) => classPart(each.coding(), reading))
  return anyOf(classes, parts)
}

function codePart({ system, code, at }: Coded, reading: ProvisionContext): Part {
  if (system === CONSENT_URIS.tag)
    return { kinds: ['code'], tags: [at.child('code').hex(TAG_BYTES)] }
  if (system === RESOURCE_TYPE_SYSTEM || system === CONSENT_URIS.class)
    throw at.refusal('belongs in class, not in code')
  const isTopic = [TOPICS, TOPIC_SYNONYMS, FOLDED_TOPICS].some((table) => table.has(code))
  const current = currentSystem(system)
  if (current === SYSTEMS.confidentiality || (current === SYSTEMS.actCode && isTopic))
    throw at.refusal('belongs in securityLabel, not in code')
  const kind = isCategorySystem(system) ? 'category' : 'code'
  return spelledPart({ kind, system, value: code }, at, reading)
}

export function readCodes(codes: Element, reading: ProvisionContext): Condition {
  const codings = codes.list().flatMap((each) => each.codings())
  if (codings.length > 2 * DIRECTIVE_LIMITS.tagsMax) throw codes.refusal('has too many codings')
  const parts = codings.map((each) => codePart(each, reading))
  return anyOf(codes, parts)
}

export function readDates(period: Element, { tagOf }: ProvisionContext): Condition {
  const { tags, doubtful } = readDataPeriod(period)
  // All three kinds, so that the ledger does not show how precise the period is.
  return anyOf(period, [
    { kinds: DATE_KINDS, tags: tags.map(tagOf), doubtful: doubtful.map(tagOf) },
  ])
}

/** Spells the reference as the importer does: `Type/id`, without the server. */
function referencePart(
  at: Element,
  kinds: readonly ('author' | 'encounter' | 'instance')[],
  reading: ProvisionContext,
): Part {
  const { name, identifier, isLiteral } = at.target('Practitioner')
  if (!isLiteral && identifier?.system === CONSENT_URIS.tag)
    return { kinds, tags: [at.child('identifier').child('value').hex(TAG_BYTES)] }
  const named = (value: string): Part =>
    tagged(
      kinds.map((kind) => ({ kind, system: TAG_SYSTEMS.reference, value })),
      reading,
    )
  const isAuthor = kinds.includes('author')
  if (isAuthor && BY_IDENTIFIER.test(name)) {
    reading.warn(at, 'matches only data that names its author by this identifier')
    return named(name)
  }
  const [, type = '', id, version] = LITERAL.exec(name) ?? []
  if (!RESOURCE_TYPES.includes(type)) throw at.refusal('must be a reference of the form Type/id')
  if (version !== undefined && !isAuthor)
    throw at.refusal('must not name a version: a rule holds for all versions of a resource')
  if (kinds.includes('encounter') && type !== 'Encounter')
    throw at.refusal('must be an Encounter: other relations between resources are not labelled')
  return named(`${type}/${id}`)
}

const KINDS_BY_MEANING = {
  instance: ['instance'],
  authoredby: ['author'],
  related: ['encounter', 'instance'],
} as const

export function readData(data: Element, reading: ProvisionContext): Condition {
  const parts = data.list().map((each) => {
    const meaning = each.only(['meaning', 'reference']).child('meaning')
    const kinds = KINDS_BY_MEANING[meaning.oneOf(['instance', 'related', 'authoredby'])]
    return referencePart(each.child('reference'), kinds, reading)
  })
  return anyOf(data, parts)
}

/** `references` are those of the actors whose role is AUT. */
export function readAuthors(
  actors: Element,
  references: readonly Element[],
  reading: ProvisionContext,
): Condition {
  const parts = references.map((each) => referencePart(each, ['author'], reading))
  return anyOf(actors, parts)
}

/** Stele's modifier extension, which holds a condition as the ledger does. */
export function readConditionExtension(extension: Element): Condition {
  const items = extension.only(['url']).child('extension').list()
  const parts = items.map((item): Part => {
    const url = item.child('url').oneOf(['level', 'class', 'kind', 'tag', 'doubtful'])
    if (url === 'tag' || url === 'doubtful') {
      const { system, at } = item.only(['url', 'valueCoding']).child('valueCoding').coding()
      if (system !== CONSENT_URIS.tag) throw at.refusal(`must be a code of ${CONSENT_URIS.tag}`)
      const tags = [at.child('code').hex(TAG_BYTES)]
      return url === 'tag' ? { tags } : { doubtful: tags }
    }
    const code = item.only(['url', 'valueCode']).child('valueCode')
    if (url === 'level') return { level: code.oneOf(CONFIDENTIALITIES) }
    return url === 'class'
      ? { class: code.oneOf(COARSE_CLASSES) }
      : { kinds: [code.oneOf(LABEL_KINDS)] }
  })
  const condition = anyOf(extension, parts)
  const { levels, classes, kinds, tags, doubtful } = condition
  if (levels.length + classes.length + tags.length === 0)
    throw extension.refusal('needs a level, a class or a tag')
  if (kinds.length > 0 !== tags.length > 0)
    throw extension.refusal('must have both tags and their kinds, or neither')
  if (doubtful.length > DOUBTFUL_MAX)
    throw extension.refusal(`must have at most ${DOUBTFUL_MAX} doubtful tags`)
  return condition
}
