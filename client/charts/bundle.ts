/** Writes a chart as a FHIR R4 Bundle. The resources are spliced in, so their bytes do not change. */
import { joinBytes, toHex, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import { invalidCall } from '../invalid.ts'
import { documentOf } from './document.ts'
import type { ChartResource, UnappliedMessages } from './types.ts'
import { unappliedText } from './unapplied.ts'

/** The extensions of a bundle entry, and the system of the tag that marks an incomplete chart. */
export const CHART_URLS = {
  source: 'urn:stele:source',
  record: 'urn:stele:record',
  member: 'urn:stele:member',
  tag: 'urn:stele:chart',
  /** On an identifier or link that the FHIR API adds to a merged Patient. */
  joined: 'urn:stele:merged',
} as const

const FHIR_ID = /^[A-Za-z0-9.-]{1,255}$/
const RESOURCE_TYPE = /^[A-Z][A-Za-z]+$/
/** The bytes of space, tab, line feed and carriage return. */
const JSON_WHITE_SPACE = [0x20, 0x09, 0x0a, 0x0d]
/** A URL that may be a `fullUrl`. */
const ABSOLUTE = /^(?:urn:(?:uuid|oid):|https?:\/\/)\S+$/
/** An absolute reference in JSON text. Group 1 is its URL. */
const REFERENCE = /"reference"\s*:\s*"((?:urn:uuid:|https?:)[^"\s]{1,2048})"/g

export interface ParsedResource {
  readonly text: string
  readonly json: { readonly resourceType: string } & Readonly<Record<string, unknown>>
}

/**
 * Parses stored bytes as one FHIR resource in JSON. Returns undefined for any other content, which
 * cannot be spliced into a Bundle.
 */
export function parseResource(bytes: Uint8Array): ParsedResource | undefined {
  const first = bytes.find((byte) => !JSON_WHITE_SPACE.includes(byte))
  if (first !== '{'.charCodeAt(0)) return undefined
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    const json = JSON.parse(text) as ParsedResource['json']
    const type: unknown = json.resourceType
    return typeof type === 'string' && RESOURCE_TYPE.test(type) ? { text, json } : undefined
  } catch (error) {
    // The decoder throws a TypeError for bytes that are not UTF-8.
    if (error instanceof SyntaxError || error instanceof TypeError) return undefined
    throw error
  }
}

/**
 * The Bundle as UTF-8 JSON. Content that is not FHIR is wrapped in a DocumentReference. Throws
 * `CLIENT_CALL_INVALID` if the chart was read without its bodies.
 */
export function chartBundle(chart: {
  readonly resources: readonly ChartResource[]
  readonly missing?: readonly unknown[]
  readonly failed?: readonly unknown[]
  readonly unapplied?: readonly UnappliedMessages[] | undefined
  /** The warning that comes with a break-glass reading. It becomes the text of a tag. */
  readonly caution?: string
}): Uint8Array {
  return joinBytes([...bundlePieces(chart)])
}

/**
 * Yields the output of `chartBundle` piece by piece. It reads each resource's `bytes` twice and
 * keeps none, so the chart need not fit in memory.
 */
export function* bundlePieces(chart: Parameters<typeof chartBundle>[0]): Generator<Uint8Array> {
  const { resources, missing = [], failed = [], unapplied = [], caution } = chart
  // The first pass collects the absolute URLs by which the resources cite each other. The second
  // writes each resource under a `fullUrl` that those references find.
  const cited = new Map<string, string>()
  const items = resources.map((resource) => {
    const { bytes } = resource
    if (bytes === undefined) {
      throw invalidCall('resources', 'must have been read with their bodies')
    }
    const parsed = parseResource(bytes)
    if (parsed === undefined) return { resource, isFhir: false }
    for (const { key, url } of findAbsoluteReferences(resource, parsed.text)) {
      // A substring would keep the resource's whole text in memory, so both are copied.
      if (cited.get(key) !== url) cited.set(structuredClone(key), structuredClone(url))
    }
    const { resourceType: type, id } = parsed.json
    const name = typeof id === 'string' && FHIR_ID.test(id) ? { type, id } : undefined
    return { resource, isFhir: true, name }
  })

  const system = CHART_URLS.tag
  const tag: object[] = []
  const display = unapplied.map(unappliedText).join('; ')
  if (missing.length + failed.length + unapplied.length > 0)
    tag.push({ system, code: 'incomplete', ...(display && { display }) })
  if (caution !== undefined) tag.push({ system, code: 'break-glass', display: caution })
  const head = JSON.stringify({
    resourceType: 'Bundle',
    ...(tag.length > 0 && { meta: { tag } }),
    type: 'collection',
  })
  // FHIR allows no empty list, so an empty chart has no `entry`.
  if (items.length === 0) return yield utf8Bytes(`${head}\n`)
  yield utf8Bytes(`${head.slice(0, -1)},"entry":[`)
  const usedUrls = new Set<string>()
  for (const [i, { resource, isFhir, name }] of items.entries()) {
    // No two entries may share a `fullUrl`, so one is derived if all candidates are in use.
    const unusedUrl = candidateFullUrls(resource, name, cited).find((url) => !usedUrls.has(url))
    const fullUrl = unusedUrl ?? deriveFullUrl(resource)
    usedUrls.add(fullUrl)
    const fields = JSON.stringify({ extension: sourceExtensions(resource), fullUrl }).slice(0, -1)
    const endOfPrevious = i === 0 ? '' : '},'
    yield utf8Bytes(`${endOfPrevious}\n${fields},"resource":`)
    yield* isFhir ? [resource.bytes!] : documentOf(resource.descriptor, resource.bytes!)
  }
  yield utf8Bytes('}\n]}\n')
}

/** Yields a resource's absolute references, keyed by its account and the id or `Type/id` they end in. */
function* findAbsoluteReferences(
  { subject }: ChartResource,
  text: string,
): Generator<{ key: string; url: string }> {
  const account = toHex(subject)
  for (const [, written] of text.matchAll(REFERENCE)) {
    const url = written!.replaceAll('\\/', '/').replace(/\/_history\/[^/]*$/, '')
    const name = url.startsWith('urn:')
      ? url.slice('urn:uuid:'.length)
      : url.split('/').slice(-2).join('/')
    yield { key: `${account} ${name}`, url }
  }
}

/**
 * The URLs by which other resources may refer to this one, best first: the one it was imported
 * under, one that is cited, and one under which relative references resolve within its hospital.
 */
function candidateFullUrls(
  { subject, descriptor, source }: ChartResource,
  name: { readonly type: string; readonly id: string } | undefined,
  cited: ReadonlyMap<string, string>,
): string[] {
  const urls = [descriptor.fullUrl]
  if (name !== undefined) {
    const account = toHex(subject)
    const path = `${name.type}/${name.id}`
    urls.push(cited.get(`${account} ${name.id}`), cited.get(`${account} ${path}`))
    urls.push(`https://member-${source.member}.stele.invalid/fhir/${path}`)
  }
  return urls.filter((url): url is string => url !== undefined && ABSOLUTE.test(url))
}

/** Derives a `fullUrl` from the record id: a version 8 UUID (RFC 9562), the same in every reading. */
function deriveFullUrl({ record, section }: ChartResource): string {
  const hex = toHex(sha256(joinBytes([record, u32Bytes(section)])))
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*$/, 'urn:uuid:$1-$2-8$3-8$4-$5')
}

/** Builds the extensions that name an entry's hospital, record and version. */
function sourceExtensions({ source, record, version }: ChartResource): object[] {
  const identifier = { system: CHART_URLS.member, value: String(source.member) }
  return [
    {
      url: CHART_URLS.source,
      valueReference: { type: 'Organization', identifier, display: source.name },
    },
    { url: CHART_URLS.record, valueString: `${toHex(record)}/${version}` },
  ]
}
