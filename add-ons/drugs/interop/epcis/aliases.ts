/** The other hashes that an event has, when another system writes the same content. */
import { toHex } from '../../../../primitives/bytes.ts'
import { asList, asObject, type JsonObject } from '../../../../interop/fhir/json.ts'
import { parseDocument, resolve, type RawEvent } from './document.ts'
import { hashEvent, preHash } from './hash.ts'
import type { TraceEvent } from './model.ts'
import { bareWord, VOCABULARIES } from './vocabulary.ts'
import { VALUE_PREFIXES } from './xml.ts'

/** XML, and the standard's JSON-LD context. A document may also rely on that context unexpanded. */
const MASTER_DATA = ['urn:epcglobal:cbv:mda', 'urn:epcglobal:cbv:mda:']
/** The choices multiply, and each spelling costs a hash of the whole event. */
const SPELLINGS_MAX = { usual: 48, ofLongEvent: 12 }
const LONG_EVENT_CHARACTERS = 100_000

/** The ways to write one thing that the hash's reference implementation tells apart. */
type Choice = (event: RawEvent) => RawEvent[]

/**
 * The event's own hash, and then those of its other spellings. The spelling with `type` first has
 * the hash under which release 0.2.0 recorded every event, so the key order is tried first.
 */
export function hashesOf(
  { hash, source }: Pick<TraceEvent, 'hash' | 'source'>,
  limit = Infinity,
): Uint8Array[] {
  const event = parseDocument(source).events[0]!
  const choices = [
    /"(?:bizTransaction|source|destination)List"/.test(source) && keyOrders,
    'ilmd' in event.fields && lotNamespaces,
    /"(?:gs1:|cbv:|sensorReport")/.test(source) && standardPrefixes,
    /true|false/.test(source) && booleans,
    ...extensionPrefixes(event).map(namespaceEnds),
  ].filter((each) => each !== false)
  if (choices.length === 0) return [hash]
  const max = SPELLINGS_MAX[preHash(event).length > LONG_EVENT_CHARACTERS ? 'ofLongEvent' : 'usual']
  const hashes = [
    hash,
    ...spellingsOf(event, choices, Math.min(max, limit)).slice(1).map(hashEvent),
  ]
  return [...new Map(hashes.map((each) => [toHex(each), each])).values()]
}

/** Every combination of the choices, up to `max`. The event itself is the first. */
function spellingsOf(event: RawEvent, choices: readonly Choice[], max: number): RawEvent[] {
  const textOf = ({ fields, namespaces }: RawEvent): string =>
    JSON.stringify([fields, [...namespaces].sort()])
  const spellings = new Map([[textOf(event), event]])
  for (const choice of choices) {
    for (const other of [...spellings.values()].flatMap(choice)) {
      if (spellings.size === max) return [...spellings.values()]
      spellings.set(textOf(other), other)
    }
  }
  return [...spellings.values()]
}

/** Without `uri`, the prefix is not declared. */
function withPrefix(event: RawEvent, prefix: string, uri?: string): RawEvent {
  const namespaces = new Map(event.namespaces)
  if (uri === undefined) namespaces.delete(prefix)
  else namespaces.set(prefix, uri)
  return { ...event, namespaces }
}

function withValues(event: RawEvent, change: (key: string, value: unknown) => unknown): RawEvent {
  return { ...event, fields: JSON.parse(JSON.stringify(event.fields, change)) as JsonObject }
}

function keyOrders(event: RawEvent): RawEvent[] {
  const ordered = (fields: JsonObject, lists: readonly string[]): JsonObject[] =>
    [true, false].map((isTypeFirst) => {
      const moved = (entry: unknown): unknown => {
        const { type, ...rest } = asObject(entry) ?? {}
        if (type === undefined) return entry
        return isTypeFirst ? { type, ...rest } : { ...rest, type }
      }
      const given = lists.filter((name) => name in fields)
      const entries = given.map((name) => [name, asList(fields[name]).map(moved)])
      return { ...fields, ...Object.fromEntries(entries) }
    })
  return ordered(event.fields, ['bizTransactionList'])
    .flatMap((fields) => ordered(fields, ['sourceList', 'destinationList']))
    .map((fields) => ({ ...event, fields }))
}

function lotNamespaces(event: RawEvent): RawEvent[] {
  const entries = Object.entries(asObject(event.fields['ilmd']) ?? {}).map(([key, value]) => {
    const [uri = '', local] = resolve(event, key) ?? []
    return [MASTER_DATA.includes(uri) ? `cbvmda:${local}` : key, value]
  })
  // Two keys with one name would let a changed lot hide behind the recorded one.
  const isForeign = !MASTER_DATA.includes(event.namespaces.get('cbvmda') ?? MASTER_DATA[0]!)
  if (isForeign || new Set(entries.map(([key]) => key)).size < entries.length) return []
  const renamed = { ...event, fields: { ...event.fields, ilmd: Object.fromEntries(entries) } }
  return [undefined, ...MASTER_DATA].map((uri) => withPrefix(renamed, 'cbvmda', uri))
}

/** XML expands `gs1:` and `cbv:`, but JSON-LD does so only if the document declares them. */
function standardPrefixes(event: RawEvent): RawEvent[] {
  const { measurement } = VOCABULARIES
  let expanded = event
  let compact = withValues(event, (key, value) => {
    const word = key === 'type' && typeof value === 'string' ? bareWord(measurement, value) : ''
    return measurement.words.has(word) ? `gs1:${word}` : value
  })
  for (const [prefix, uri] of Object.entries(VALUE_PREFIXES)) {
    if ((event.namespaces.get(prefix) ?? uri) !== uri) return []
    if (JSON.stringify(event.fields).includes(`"${prefix}:`))
      expanded = withPrefix(expanded, prefix, uri)
    compact = withPrefix(compact, prefix)
  }
  return [expanded, compact]
}

const booleans: Choice = (event) => [
  withValues(event, (_, value) => (typeof value === 'boolean' ? String(value) : value)),
  withValues(event, (_, value) =>
    value === 'true' || value === 'false' ? value === 'true' : value,
  ),
]

/** Those that only names use. In a value, another namespace would make another identifier. */
function extensionPrefixes({ fields, namespaces }: RawEvent): string[] {
  const prefixes = new Map([...namespaces].filter(([, uri]) => /^https?:/.test(uri)))
  const visit = (value: unknown): void => {
    if (typeof value === 'string') prefixes.delete(value.split(':', 1)[0]!)
    else if (typeof value === 'object' && value !== null) Object.values(value).forEach(visit)
  }
  visit(fields)
  return [...prefixes.keys()]
}

/** A prefix of JSON-LD ends in a delimiter, which a namespace of XML often lacks. */
const namespaceEnds =
  (prefix: string): Choice =>
  (event) => {
    const stem = event.namespaces.get(prefix)?.replace(/[/#]$/, '')
    return stem ? ['', '/', '#'].map((end) => withPrefix(event, prefix, stem + end)) : []
  }
