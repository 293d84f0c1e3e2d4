/** Reads an NDJSON stream into encrypted scratch space, and sorts its lines by patient. */
import { createHash } from 'node:crypto'
import type { ScratchStore } from '../../../host/scratch-store.ts'
import { hashText } from '../../../interop/fhir/hash-index.ts'
import { gunzipped } from '../../../interop/fhir/input.ts'
import { asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { linksOf } from '../../../interop/fhir/links.ts'
import { localName, saysPatient } from '../../../interop/fhir/references.ts'
import { DIRECTORY_TYPES } from '../../../interop/labels/elements.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { Refusal, tooLarge } from '../../core/refusal.ts'
import { parseFhirJson } from '../json.ts'
import { subjectsOf } from './homes.ts'
import type { Labeller } from '../../../interop/labels/labeller.ts'

export interface ImportLimits {
  /** After unpacking. */
  readonly bytesMax: number
  readonly lineBytesMax: number
  readonly linesMax: number
}

export interface Line {
  /** From 1. */
  readonly number: number
  readonly position: number
  readonly length: number
  /** `Type/id`, if it has an id. */
  readonly name: string | undefined
  /** How it names its patient. */
  readonly patient: string | undefined
  readonly isForDirectory: boolean
  /** Hashed, because a million lines must fit in memory. */
  readonly cites: readonly number[]
}

export async function readLines(
  body: AsyncIterable<Uint8Array>,
  scratch: Pick<ScratchStore, 'append'>,
  { labeller, ...limits }: ImportLimits & { readonly labeller: Labeller },
  onRefused: (line: number, refusal: Refusal) => void,
): Promise<Line[]> {
  const lines: Line[] = []
  let number = 0
  for await (const bytes of split(gunzipped(body, 'the body'), limits)) {
    if (++number > limits.linesMax) throw tooLarge(`an import has at most ${limits.linesMax} lines`)
    if (bytes.every((byte) => byte <= 0x20)) continue
    try {
      const json = parseFhirJson(bytes)
      lines.push({
        number,
        length: bytes.length,
        ...describe(json, labeller),
        position: scratch.append(bytes),
      })
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      onRefused(number, error)
    }
  }
  return lines
}

async function* split(
  chunks: AsyncIterable<Uint8Array>,
  { bytesMax, lineBytesMax }: ImportLimits,
): AsyncGenerator<Uint8Array> {
  let [parts, length, total] = [[] as Uint8Array[], 0, 0]
  const add = (part: Uint8Array): void => {
    parts.push(part)
    if ((length += part.length) > lineBytesMax)
      throw tooLarge(`a line may have at most ${lineBytesMax} bytes`)
  }
  for await (const chunk of chunks) {
    if ((total += chunk.length) > bytesMax)
      throw tooLarge(`an import may have at most ${bytesMax} bytes after unpacking`)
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
): Omit<Line, 'number' | 'position' | 'length'> {
  const [type = '', id] = [asText(json['resourceType']), asText(json['id'])]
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
  return { name, patient, isForDirectory, cites: [...new Set(references.map(hashOf))] }
}

/** Exporters write a reference as `Type/id` or as `urn:uuid:id`, so a UUID counts alone. */
export const hashOf = (reference: string): number =>
  hashText(
    /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.exec(reference)?.[0] ?? localName(reference),
  )

export interface LineGroups {
  readonly directory: readonly Line[]
  /** Each patient's lines, with those that name nobody but are linked with them. */
  readonly patients: readonly (readonly Line[])[]
  readonly rest: readonly Line[]
}

export function groupLines(lines: readonly Line[]): LineGroups {
  const loose = lines.filter(({ patient, isForDirectory }) => !patient && !isForDirectory)
  const byName = groupBy(loose, ({ name }) => hashOf(name ?? ''))
  const citations = loose.flatMap((line) => line.cites.map((cited) => ({ cited, line })))
  const citers = groupBy(citations, ({ cited }) => cited)
  const placed = new Set<Line>()
  const own = lines.filter(({ patient }) => patient)
  const patients = [...groupBy(own, ({ patient }) => patient).values()].map((list) => {
    const group = new Set(list)
    // The iteration also visits what it adds, so it follows chains of references.
    for (const line of loose.length > 0 ? group : []) {
      placed.add(line)
      for (const cited of line.cites) byName.get(cited)?.forEach((each) => group.add(each))
      if (line.patient && line.name)
        citers.get(hashOf(line.name))?.forEach((each) => group.add(each.line))
    }
    return [...group]
  })
  const directory = lines.filter(({ isForDirectory }) => isForDirectory)
  return { directory, patients, rest: loose.filter((line) => !placed.has(line)) }
}
