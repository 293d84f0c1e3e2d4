/** Reads an NDJSON stream into encrypted scratch space, and sorts its lines by patient. */
import type { IndexedPart } from '../../../institution/load/sort-thread.ts'
import type { SortedExport } from '../../../institution/load/sorted-export.ts'
import { tiesOf, type Ties } from '../../../interop/fhir/import/export-ties.ts'
import { hashText } from '../../../interop/fhir/import/hash-index.ts'
import { typeOf } from '../../../interop/fhir/import/imperfect.ts'
import { gunzipped } from '../../../interop/fhir/import/input.ts'
import { asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { isResource, type RawResource } from '../../../interop/fhir/import/source.ts'
import type { Labeller } from '../../../interop/labels/labeller.ts'
import { Refusal, tooLarge } from '../../core/refusal.ts'
import { requireJsonWithinLimits, parseFhirJson } from '../json.ts'

const NEWLINE = 0x0a
const SPACE = 0x20
const USELESS_LINES_MAX = 1_000_000

/** What is remembered of a line while its content is on disk. */
export interface LineNote {
  /** The line's number, from 1. */
  readonly number: number
  /** `Type/id`, if it has an id. */
  readonly name: string | undefined
  readonly kind: Ties['kind']
  /** How it names its patient. */
  readonly patient: string | undefined
  /**
   * The names by which it can be cited, and in `needs` those that it cites. They are hashed,
   * because all lines of a chart must fit in memory.
   */
  readonly offers: readonly number[]
  readonly needs: readonly number[]
}

export type Line = LineNote & IndexedPart['lines'][number]

/**
 * Adds each line of a body to `sorted`, or reports its refusal. Returns the number of added lines.
 */
export async function readLines(
  body: AsyncIterable<Uint8Array>,
  sorted: SortedExport<LineNote>,
  { labeller, lineBytesMax }: { readonly labeller: Labeller; readonly lineBytesMax: number },
  onRefused: (line: number, refusal: Refusal) => void,
): Promise<number> {
  let number = 0
  let added = 0
  for await (const bytes of splitLines(gunzipped(body, 'the body'), lineBytesMax)) {
    number++
    // Lines without a resource may outnumber the others only by so many. Otherwise a small gzip
    // file could keep the gateway busy for days, and never fill its disk.
    const uselessCount = number - added
    if (uselessCount - added > USELESS_LINES_MAX) throw tooLarge('too many lines hold no resource')
    const isBlank = bytes.every((byte) => byte <= SPACE)
    if (isBlank) continue
    try {
      requireJsonWithinLimits(bytes)
      const raw = rawResourceOf(parseFhirJson(bytes), bytes, number)
      let ties = tiesOf(raw)
      // The institution chart would refuse a provider with a confidentiality label. So she becomes
      // a shared line, and each chart that cites her stores a copy.
      if (
        ties.kind === 'directory' &&
        labeller.judge(raw.resourceType, raw.json).confidentiality !== 'U'
      )
        ties = { ...ties, kind: 'shared' }
      await sorted.add(bytes, describeLine(raw, ties), ties)
      added++
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      onRefused(number, error)
    }
  }
  return added
}

async function* splitLines(
  chunks: AsyncIterable<Uint8Array>,
  lineBytesMax: number,
): AsyncGenerator<Uint8Array> {
  let parts = [] as Uint8Array[]
  let length = 0
  const add = (part: Uint8Array): void => {
    parts.push(part)
    length += part.length
    if (length > lineBytesMax) throw tooLarge(`a line may have at most ${lineBytesMax} bytes`)
  }
  for await (const chunk of chunks) {
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      add(chunk.subarray(start, end))
      yield Buffer.concat(parts)
      parts = []
      length = 0
      start = end + 1
    }
    add(chunk.subarray(start))
  }
  if (length > 0) yield Buffer.concat(parts)
}

/**
 * Wraps a line for the planner. A line of an unreadable type is sorted as the type that it seems to
 * mean.
 */
export function rawResourceOf(json: JsonObject, bytes: Uint8Array, number: number): RawResource {
  const resourceType = isResource(json) ? String(json['resourceType']) : (typeOf(json) ?? 'Basic')
  return { resourceType, json, bytes, entry: number }
}

function describeLine({ json, entry: number }: RawResource, ties: Ties): LineNote {
  const { kind, people, offers, needs } = ties
  const id = asText(json['id'])
  const type = asText(json['resourceType']) ?? ''
  return {
    number,
    name: id && `${type}/${id}`,
    kind,
    // A Patient without an id would go by a number that a relative may have too, so she goes by her
    // line.
    patient: kind === 'patient' && id === undefined ? `line ${number}` : people[0],
    // A name that starts with `including ` ties a result to its report. The result takes only its
    // confidentiality from there, so the two need not be written together, and the name is dropped.
    offers: offers.filter((name) => !name.startsWith('including ')).map(hashText),
    needs: needs.map(hashText),
  }
}

/** Returns a function that finds the lines which offer, or need, any of some names. */
export function indexLines<T extends Line>(
  lines: readonly T[],
  side: 'offers' | 'needs',
): (names: readonly number[]) => T[] {
  const pairs = lines.flatMap((line) => line[side].map((name) => ({ name, line })))
  const byName = Map.groupBy(pairs, ({ name }) => name)
  return (names) => names.flatMap((name) => byName.get(name) ?? []).map(({ line }) => line)
}

/**
 * Reads the notes of a part's lines. Throws if the part is so long that it lacks some of its own
 * lines.
 */
export function linesOf(sorted: SortedExport<LineNote>, part: IndexedPart): Line[] {
  if (part.isCutShort && part.lines.every(({ role }) => role === 'own'))
    throw tooLarge('one patient may have at most a million lines in an import')
  return part.lines.map((line) => ({ ...sorted.read(line).note, ...line }))
}
