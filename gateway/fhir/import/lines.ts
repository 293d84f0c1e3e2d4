/** Reads an NDJSON stream into encrypted scratch space, and sorts its lines by patient. */
import { createHash } from 'node:crypto'
import type { IndexedPart } from '../../../institution/load/sort-thread.ts'
import type { SortedExport } from '../../../institution/load/sorted-export.ts'
import type { Ties } from '../../../interop/fhir/export-ties.ts'
import { hashText } from '../../../interop/fhir/hash-index.ts'
import { gunzipped } from '../../../interop/fhir/input.ts'
import { asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { linksOf } from '../../../interop/fhir/links.ts'
import { localName, saysPatient } from '../../../interop/fhir/references.ts'
import { DIRECTORY_TYPES } from '../../../interop/labels/elements.ts'
import { Refusal, tooLarge } from '../../core/refusal.ts'
import { parseFhirJson } from '../json.ts'
import { subjectsOf } from '../write/homes.ts'
import type { Labeller } from '../../../interop/labels/labeller.ts'

const USELESS_LINES_MAX = 1_000_000

export interface LineNote {
  /** From 1. */
  readonly number: number
  /** `Type/id`, if it has an id. */
  readonly name: string | undefined
  /** How it names its patient. */
  readonly patient: string | undefined
  /** Hashed, because all lines of a chart must fit in memory. */
  readonly cites: readonly number[]
}

export type Line = LineNote & IndexedPart['lines'][number]

/** Returns the number of lines that it has added to `sorted`. */
export async function readLines(
  body: AsyncIterable<Uint8Array>,
  sorted: SortedExport<LineNote>,
  { labeller, lineBytesMax }: { readonly labeller: Labeller; readonly lineBytesMax: number },
  onRefused: (line: number, refusal: Refusal) => void,
): Promise<number> {
  let number = 0
  let added = 0
  for await (const bytes of split(gunzipped(body, 'the body'), lineBytesMax)) {
    // Otherwise a small gzip file could keep the gateway busy for days, and never fill its disk.
    if (++number - 2 * added > USELESS_LINES_MAX) throw tooLarge('too many lines hold no resource')
    if (bytes.every((byte) => byte <= 0x20)) continue
    try {
      const { ties, ...note } = describe(parseFhirJson(bytes), labeller)
      await sorted.add(bytes, { number, ...note }, ties)
      added++
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      onRefused(number, error)
    }
  }
  return added
}

async function* split(
  chunks: AsyncIterable<Uint8Array>,
  lineBytesMax: number,
): AsyncGenerator<Uint8Array> {
  let parts = [] as Uint8Array[]
  let length = 0
  const add = (part: Uint8Array): void => {
    parts.push(part)
    if ((length += part.length) > lineBytesMax)
      throw tooLarge(`a line may have at most ${lineBytesMax} bytes`)
  }
  for await (const chunk of chunks) {
    let start = 0
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, (start = end + 1))) {
      add(chunk.subarray(start, end))
      yield Buffer.concat(parts)
      parts = []
      length = 0
    }
    add(chunk.subarray(start))
  }
  if (length > 0) yield Buffer.concat(parts)
}

function describe(
  json: JsonObject,
  labeller: Labeller,
): Omit<LineNote, 'number'> & { readonly ties: Ties } {
  const type = asText(json['resourceType']) ?? ''
  const id = asText(json['id'])
  const name = id && `${type}/${id}`
  const references = linksOf(json).flatMap(({ target }) => asText(target['reference']) ?? [])
  const [subject] = subjectsOf(json)
  const named =
    asText(subject?.['reference']) ??
    (subject && JSON.stringify(subject['identifier'])) ??
    asText(json['subject'] ?? json['patient']) ??
    references.find(saysPatient)
  const patient =
    type === 'Patient'
      ? (name ?? createHash('sha256').update(JSON.stringify(json)).digest('hex'))
      : named && localName(named.replace(/^urn:uuid:/, 'Patient/'))
  const isForDirectory =
    patient === undefined &&
    DIRECTORY_TYPES.has(type) &&
    labeller.judge(type, json).confidentiality === 'U'
  const own = name ? [plainName(name)] : []
  const cited = [...new Set(references.map(plainName))]
  const note = { name, patient, cites: cited.map(hashText) }
  if (isForDirectory) {
    // Its page of the directory brings what it refers to there. No chart does.
    const listed = (each: string): string => `listed ${each}`
    return {
      ...note,
      ties: { kind: 'directory', people: [], offers: own.map(listed), needs: cited.map(listed) },
    }
  }
  // A line that names nobody goes to each patient who cites it, or whose line it cites.
  const citing = (each: string): string => `citing ${each}`
  const ties: Ties = patient
    ? {
        kind: name === patient ? 'patient' : 'clinical',
        people: [patient],
        offers: [],
        needs: [...cited, ...own.map(citing)],
      }
    : { kind: 'shared', people: [], offers: [...own, ...cited.map(citing)], needs: cited }
  return { ...note, ties }
}

/** Exporters write a reference as `Type/id` or as `urn:uuid:id`, so a UUID counts alone. */
const plainName = (reference: string): string =>
  /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.exec(reference)?.[0] ?? localName(reference)

export const hashOf = (reference: string): number => hashText(plainName(reference))

export function linesOf(sorted: SortedExport<LineNote>, part: IndexedPart): Line[] {
  if (part.isCutShort) throw tooLarge('one patient may have at most a million lines in an import')
  return part.lines
    .map((line) => ({ ...sorted.read(line).note, ...line }))
    .sort((a, b) => Number(b.role === 'own') - Number(a.role === 'own'))
}
