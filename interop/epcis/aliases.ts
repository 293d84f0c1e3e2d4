/** The other hashes that an event has, when another system writes the same content. */
import { equalBytes } from '../../primitives/bytes.ts'
import { asList, asObject, type JsonObject } from '../fhir/json.ts'
import { parseDocument, type RawEvent } from './document.ts'
import { hashEvent, TYPED_LISTS } from './hash.ts'
import type { TraceEvent } from './model.ts'

/** XML, and the standard's JSON-LD context. A document may also rely on that context unexpanded. */
const MASTER_DATA = ['urn:epcglobal:cbv:mda', 'urn:epcglobal:cbv:mda:']

/**
 * The hash depends on whether `type` is the first key of a source, destination or transaction, and
 * on how the namespace of the lot and expiry date is declared. This returns the event's own hash
 * and then those of the other spellings. The spelling with `type` first has the hash under which
 * release 0.2.0 recorded every event.
 */
export function hashesOf({ hash, source }: Pick<TraceEvent, 'hash' | 'source'>): Uint8Array[] {
  const event = parseDocument(source).events[0]!
  const hasTypes = TYPED_LISTS.some((name) => name in event.fields)
  const hasMasterData = /cbvmda:|urn:epcglobal:cbv:mda/.test(source)
  if (!hasTypes && !hasMasterData) return [hash]
  const hashes = [hash]
  for (const declared of hasMasterData ? declarationsOf(event) : [event]) {
    for (const isFirst of hasTypes ? [true, false] : [true]) {
      const other = hashEvent({ ...declared, fields: withTypes(event.fields, isFirst) })
      if (!hashes.some((each) => equalBytes(each, other))) hashes.push(other)
    }
  }
  return hashes
}

function declarationsOf(event: RawEvent): RawEvent[] {
  const declared = [...event.namespaces].find(([, uri]) => MASTER_DATA.includes(uri))
  const prefix = declared?.[0] ?? 'cbvmda'
  const others = [...event.namespaces].filter(([each]) => each !== prefix)
  const spellings = [others, ...MASTER_DATA.map((uri) => [...others, [prefix, uri] as const])]
  return [...spellings.map((each) => ({ ...event, namespaces: new Map(each) })), event]
}

function withTypes(fields: JsonObject, isFirst: boolean): JsonObject {
  const moved = (entry: unknown): unknown => {
    const { type, ...rest } = asObject(entry) ?? {}
    if (type === undefined) return entry
    return isFirst ? { type, ...rest } : { ...rest, type }
  }
  const lists = TYPED_LISTS.map((name) => [name, asList(fields[name]).map(moved)])
  return { ...fields, ...Object.fromEntries(lists) }
}
