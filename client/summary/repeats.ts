/** Finds the records whose own text may repeat a record that is about to be erased. */
import { ownTitle } from '../../clinical/facts.ts'
import { isObject, textAt, textOf, textsAt, utf8Of, valuesAt } from '../../clinical/json.ts'
import type { Json } from '../../clinical/json.ts'
import type { Item } from './items.ts'

const TECHNICAL = /^(?:id|meta|system|url|reference|resourceType|status|identifier)$/
/** The displays of these references are stored with the record. Any other closes with its target. */
const OWN_REFERENCES = /^(?:medicationReference|codeReference|device|specimen)$/
const NOTES = ['note.text', 'conclusion', 'description', 'comment', 'payload.contentString']
const CONCEPTS = ['code', 'medicationCodeableConcept', 'vaccineCode']
const BASE64 = /^[A-Za-z\d+/]*={0,2}$/

/** Whole words in lower case and without accents, each between spaces. */
function asWords(text: string): string {
  const plain = text
    .normalize('NFD')
    .replace(/\p{M}|<\/?[a-z][^<>]*>|&#?\w+;/giu, (found) => (found.length > 2 ? ' ' : ''))
  return ` ${(plain.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []).join(' ')} `
}

/** The record's names, without an ending such as "(disorder)". */
function namesOf({ json = {}, title, type }: Item): string[] {
  const coded = CONCEPTS.flatMap((name) => textsAt(json, `${name}.coding.display`))
  return [title, ownTitle(json), ...coded]
    .filter((name) => name !== type)
    .map((name) => asWords(name.replace(/\([^()]*\)$/, '')))
    .filter((words) => words.trim().length > 1)
}

function attachedText({ data, contentType }: Json): string {
  const base64 = textOf(data).replace(/\s/g, '')
  const isText = /^text\/|xml|json|rtf|hl7/.test(textOf(contentType))
  if (!isText || base64.length % 4 !== 0 || !BASE64.test(base64)) return ''
  return new TextDecoder().decode(Uint8Array.from(atob(base64), (sign) => sign.charCodeAt(0)))
}

function mayRepeat(item: Item, erased: ReadonlySet<Item>, names: readonly string[]): boolean {
  const texts: string[] = []
  const narratives: string[] = []
  const closingNames: string[] = []
  let isCiting = false
  const pending: [member: string, value: unknown][] = [['', item.json]]
  // The iteration also visits what it adds.
  for (const [member, value] of pending) {
    if (TECHNICAL.test(member) && !isObject(value)) continue
    if (typeof value === 'string') (member === 'div' ? narratives : texts).push(value)
    else if (Array.isArray(value)) for (const each of value) pending.push([member, each])
    if (!isObject(value)) continue
    const target = 'resourceType' in value ? undefined : item.resolve(value)
    const isErased = target !== undefined && erased.has(target)
    isCiting ||= isErased
    if (isErased && item.resource.format === 2 && !OWN_REFERENCES.test(member)) {
      closingNames.push(asWords(textAt(value, 'display')))
      continue
    }
    texts.push(attachedText(value))
    for (const entry of Object.entries(value)) if (entry[0] !== 'data') pending.push(entry)
  }
  const { bytes } = item.resource
  if (item.json === undefined && bytes) texts.push(item.title, utf8Of(bytes) ?? '')

  // A note beside a reference to the record may say the same in other words.
  const hasNote =
    NOTES.some((path) => valuesAt(item.json, path).length > 0) ||
    textAt(item.json, 'text.status') === 'additional'
  if (isCiting && hasNote) return true
  const narrative = closingNames.reduce(
    (words, name) => words.replaceAll(name, ' '),
    asWords(narratives.join(' ')),
  )
  return [narrative, ...texts.map(asWords)].some((words) => names.some((it) => words.includes(it)))
}

/** Takes the items of a whole chart, and the ids in hex of the records that are to be erased. */
export function findRepeating(items: readonly Item[], records: readonly string[]): Item[] {
  const erased = new Set(items.filter(({ record }) => records.includes(record)))
  const names = [...new Set([...erased].flatMap(namesOf))]
  // Another result of the same test, or another visit of the same kind, is another fact.
  const isAnotherEvent = ({ kind, title }: Item): boolean =>
    ['results', 'vitals', 'visits'].includes(kind) &&
    [...erased].some((each) => each.kind === kind && each.title === title)
  return items.filter(
    (item) => !erased.has(item) && !isAnotherEvent(item) && mayRepeat(item, erased, names),
  )
}
