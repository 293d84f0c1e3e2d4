/** Reads an institution's own codes, words and labels from a JSON list file. */
import { SteleError } from '../../primitives/error.ts'
import { asObject, type JsonObject } from '../fhir/json.ts'
import {
  CONFIDENTIALITY_LEVELS,
  compareConfidentiality,
  isConfidentiality,
  ruleOf,
  SENSITIVITY_BY_TOPIC,
  TOPICS,
  type Rule,
  type Topic,
} from './verdict.ts'

export interface CodeList extends Rule {
  readonly system: string
  readonly codes: readonly string[]
  readonly prefixes: readonly string[]
}

export interface WordList extends Rule {
  readonly words: readonly string[]
}

/** The meaning of a local security label. Without a system it holds for the code in any system. */
export interface LabelMapping extends Rule {
  readonly system?: string
  readonly code: string
}

/** An institution's additions to the built-in tables. They never lower a level that those give. */
export interface LabelLists {
  readonly codes: readonly CodeList[]
  readonly words: readonly WordList[]
  readonly labels: readonly LabelMapping[]
}

export const LIST_FILE_CHARACTERS_MAX = 16 * 1024 * 1024
const TEXT_CHARACTERS_MAX = 200

/**
 * Parses a list file (see docs/staff/labelling.md) into an item of the labeller's `lists` option.
 * Throws `LABEL_LIST_INVALID`, with the field and the rule, for anything it does not understand.
 */
export function parseLabelLists(text: string): LabelLists {
  if (text.length > LIST_FILE_CHARACTERS_MAX)
    refuse('the file', `must have at most ${LIST_FILE_CHARACTERS_MAX} characters`)
  const file = readObject(parseJson(text.replace(/^\uFEFF/, '')), 'the file', [
    'codes',
    'words',
    'labels',
  ])
  const lists = {
    codes: readList(file['codes'], 'codes', readCodeList),
    words: readList(file['words'], 'words', readWordList),
    labels: readList(file['labels'], 'labels', readLabelMapping),
  }
  if (Object.values(lists).every((list) => list.length === 0))
    refuse('the file', 'must list codes, words or labels')
  return lists
}

function parseJson(text: string): unknown {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (cause) {
    refuse('the file', `must be well-formed JSON (${(cause as SyntaxError).message})`)
  }
  refuseRepeatedKeys(text)
  return parsed
}

/** A JSON string, with the colon that makes it a key, or else a brace. */
const STRING_OR_BRACE = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|[{}]/g

/** Refuses a key that an object has twice. JSON.parse would silently keep only the last list. */
function refuseRepeatedKeys(text: string): void {
  const keysOfOpenObjects: Set<string>[] = []
  for (const [token, key, colon] of text.matchAll(STRING_OR_BRACE)) {
    if (token === '{') keysOfOpenObjects.push(new Set())
    else if (token === '}') keysOfOpenObjects.pop()
    else if (colon !== undefined) {
      const name = JSON.parse(key!) as string
      const keys = keysOfOpenObjects.at(-1)!
      if (keys.has(name)) refuse(`the key ${key}`, 'must appear only once in an object')
      keys.add(name)
    }
  }
}

function readCodeList(value: unknown, field: string): CodeList {
  const entry = readObject(value, field, [
    'system',
    'codes',
    'prefixes',
    'topic',
    'level',
    'comment',
  ])
  const codes = readList(entry['codes'], `${field}.codes`, readCode)
  const prefixes = readList(entry['prefixes'], `${field}.prefixes`, readCode)
  if (codes.length + prefixes.length === 0) refuse(field, 'must list codes or prefixes')
  return {
    system: readText(entry['system'], `${field}.system`),
    codes,
    prefixes,
    ...readRestrictingRule(entry, field),
  }
}

function readWordList(value: unknown, field: string): WordList {
  const entry = readObject(value, field, ['words', 'topic', 'level', 'comment'])
  const words = readList(entry['words'], `${field}.words`, readWord)
  if (words.length === 0) refuse(field, 'must list words')
  return { words, ...readRestrictingRule(entry, field) }
}

function readLabelMapping(value: unknown, field: string): LabelMapping {
  const entry = readObject(value, field, ['system', 'code', 'topic', 'level', 'comment'])
  return {
    ...(entry['system'] !== undefined && { system: readText(entry['system'], `${field}.system`) }),
    code: readText(entry['code'], `${field}.code`),
    ...readRule(entry, field),
  }
}

/** Reads an entry's rule, and refuses one that is not above N. */
function readRestrictingRule(entry: JsonObject, field: string): Rule {
  const rule = readRule(entry, field)
  if (compareConfidentiality(rule.level, 'N') <= 0)
    refuse(`${field}.level`, 'must be R or V: a list cannot open anything')
  return rule
}

/**
 * Reads an entry's topic, its level, or both. A level may raise that of the topic, but not lower
 * it.
 */
function readRule({ topic, level }: JsonObject, field: string): Rule {
  if (level !== undefined && !isConfidentiality(level))
    refuse(`${field}.level`, `must be one of ${CONFIDENTIALITY_LEVELS.join(', ')}`)
  if (topic === undefined) {
    if (level === undefined) refuse(field, 'must have a topic or a level')
    return { level }
  }
  if (!TOPICS.includes(topic as Topic))
    refuse(`${field}.topic`, `must be one of ${TOPICS.join(', ')}`)
  const rule = ruleOf(SENSITIVITY_BY_TOPIC[topic as Topic])
  if (level !== undefined && compareConfidentiality(level, rule.level) < 0)
    refuse(`${field}.level`, `must be at least ${rule.level} for this topic`)
  return { ...rule, level: level ?? rule.level }
}

function readCode(value: unknown, field: string): string {
  const code = readText(value, field)
  if (/[*|,]/.test(code))
    refuse(
      field,
      'must be one code, without "*", "|" or ","; put the start of several codes under "prefixes"',
    )
  return code
}

function readWord(value: unknown, field: string): string {
  const word = readText(value, field)
  if (!/^[^*]*$|^[^*]*[\p{L}\p{N}]{4}\*$/u.test(word))
    refuse(field, 'may have "*" only at its end, after at least four letters')
  return word
}

function readText(value: unknown, field: string): string {
  if (
    typeof value !== 'string' ||
    value.length > TEXT_CHARACTERS_MAX ||
    !/[\p{L}\p{N}]/u.test(value)
  )
    refuse(
      field,
      `must be text in quotes, with a letter or digit and at most ${TEXT_CHARACTERS_MAX} characters`,
    )
  return value.trim()
}

function readList<T>(
  value: unknown,
  field: string,
  read: (item: unknown, field: string) => T,
): T[] {
  if (value === undefined) return []
  if (!Array.isArray(value)) refuse(field, 'must be a list')
  return value.map((item, index) => read(item, `${field}[${index}]`))
}

function readObject(value: unknown, field: string, keys: readonly string[]): JsonObject {
  const object = asObject(value) ?? refuse(field, 'must be an object')
  const unknownKey = Object.keys(object).find((key) => !keys.includes(key))
  if (unknownKey !== undefined)
    refuse(
      field,
      `must have only the keys ${keys.join(', ')}, not ${JSON.stringify(unknownKey.slice(0, 64))}`,
    )
  return object
}

function refuse(field: string, rule: string): never {
  throw new SteleError({
    code: 'LABEL_LIST_INVALID',
    message: 'the label list is invalid',
    details: { field, rule },
  })
}
