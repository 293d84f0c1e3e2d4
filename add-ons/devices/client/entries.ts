/** What the Observations of a device carry in their extensions, and the encoding of a series. */
import { concatBytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { isMeasure, type Measure } from '../../../primitives/terminology/measures.ts'
import { isReading, type Batch, type Reading } from './batch.ts'
import { deviceError } from './errors.ts'

export const DEVICE_URLS = {
  /** `valueString`: the JSON of a `DeviceFacts`. */
  facts: 'urn:stele:device:facts',
  /** `valueBase64Binary`: the batches. */
  series: 'urn:stele:device:series',
} as const

export interface ReceivedBatch extends Batch {
  readonly receivedMs: number
}

/** Exactly one of the two is set. */
export interface Threshold {
  readonly above?: number
  readonly below?: number
}

interface OfDevice {
  /** The device's public key, in hex. */
  readonly key: string
  readonly measure: Measure
}

export interface AlertFacts extends OfDevice, Threshold {
  readonly kind: 'alert'
  /** The account, in hex, that the patient wants to be told. */
  readonly carer: string
  readonly point: Reading
  readonly receivedMs: number
}

export interface StolenFacts extends OfDevice {
  readonly kind: 'stolen'
  readonly sinceMs: number
}

export interface SeriesFacts extends OfDevice {
  readonly kind: 'series'
  /** The institution for which the batches were signed. */
  readonly member: number
}

/** The id of the Observation starts with `kind` and a hyphen. */
export type DeviceFacts = AlertFacts | StolenFacts | SeriesFacts

export interface DeviceEntry {
  readonly facts: DeviceFacts
  /** Empty unless it is a series. */
  readonly batches: readonly ReceivedBatch[]
}

/** Columns compress far better than rows. */
interface PackedBatch extends Pick<ReceivedBatch, 'source' | 'seed' | 'signature' | 'receivedMs'> {
  /** Each start, less the one before. */
  readonly starts: readonly number[]
  readonly durations: readonly number[]
  readonly values: readonly number[]
}

const SERIES_BYTES_MAX = 32 * 1024 * 1024

async function through(
  bytes: Uint8Array,
  stream: CompressionStream | DecompressionStream,
): Promise<Uint8Array> {
  const reader = new Blob([bytes.slice()]).stream().pipeThrough<Uint8Array>(stream).getReader()
  const chunks: Uint8Array[] = []
  for (let size = 0; size <= SERIES_BYTES_MAX;) {
    const { done, value } = await reader.read()
    if (done) return concatBytes(...chunks)
    chunks.push(value)
    size += value.length
  }
  await reader.cancel()
  throw deviceError('DEVICE_SERIES_INVALID', `a series has more than ${SERIES_BYTES_MAX} bytes`)
}

/** JSON, compressed with zlib. */
export function encodeSeries(batches: readonly ReceivedBatch[]): Promise<Uint8Array> {
  const packed = batches.map(({ source, seed, signature, receivedMs, points }): PackedBatch => {
    const starts = points.map(([startMs], at) => startMs - (points[at - 1]?.[0] ?? 0))
    const durations = points.map(([startMs, endMs]) => endMs - startMs)
    const values = points.map(([, , value]) => value)
    return { source, seed, signature, receivedMs, starts, durations, values }
  })
  return through(utf8Bytes(JSON.stringify(packed)), new CompressionStream('deflate'))
}

const parse = <T>(bytes: Uint8Array): T => JSON.parse(new TextDecoder().decode(bytes)) as T

async function decodeSeries(base64: string, { key, measure }: OfDevice): Promise<ReceivedBatch[]> {
  const text = atob(base64)
  const bytes = new Uint8Array(text.length).map((_, at) => text.charCodeAt(at))
  const packed = parse<PackedBatch[]>(await through(bytes, new DecompressionStream('deflate')))
  return packed.map(({ starts, durations, values, ...rest }) => {
    let startMs = 0
    const points = starts.map((step, at) => {
      startMs += step
      return [startMs, startMs + durations[at]!, values[at]]
    })
    if (!points.every((point) => isReading(point))) throw new TypeError('not a point')
    return { ...rest, key, measure, points: points as unknown as Reading[] }
  })
}

/** Undefined for a resource that no device gateway wrote. Throws `DEVICE_SERIES_INVALID`. */
export async function parseDeviceEntry(bytes: Uint8Array): Promise<DeviceEntry | undefined> {
  try {
    const { extension = [] } = parse<{ extension?: Record<string, string>[] }>(bytes)
    const find = (url: string): Record<string, string> | undefined =>
      extension.find((each) => each['url'] === url)
    const json = find(DEVICE_URLS.facts)?.['valueString']
    if (json === undefined) return undefined
    const facts = JSON.parse(json) as DeviceFacts
    if (!isMeasure(facts.measure) || (facts.kind === 'alert' && !isReading(facts.point)))
      throw new TypeError('not the facts of a device')
    if (facts.kind !== 'series') return { facts, batches: [] }
    const series = find(DEVICE_URLS.series)?.['valueBase64Binary'] ?? ''
    return { facts, batches: await decodeSeries(series, facts) }
  } catch (cause) {
    throw deviceError('DEVICE_SERIES_INVALID', 'an entry of a device cannot be decoded', cause)
  }
}
