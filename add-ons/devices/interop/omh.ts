/** Reads Open mHealth and IEEE 1752 data points: one, an array, NDJSON or a data series. */
import { MEASURES, type Measure, type Point } from '../../../primitives/terminology/measures.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { readValues } from '../../../interop/fhir/import/json-values.ts'
import { asObject, asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { BUNDLE_LIMITS, parseJson } from '../../../interop/fhir/import/source.ts'
import { createDecoder, encodingOf } from '../../../interop/fhir/import/text.ts'
import { wearableError } from './errors.ts'
import { headerCheck, mappingOf } from './omh-rules.ts'
import type { SchemaId, SchemaSet } from './omh-schemas.ts'
import type { WearableOptions } from './options.ts'
import type { Tally } from './report.ts'
import { parseDay, parseInstant, type TimeZone } from './times.ts'
import { convert, MILLISECONDS } from './units.ts'
import { readWhole } from './whole-file.ts'

const VALUE_BYTES_MAX = 64 * 1024 * 1024
const BATCH_VALUES = 1024
const LONGEST_DAY_MS = DAY_MS + 3_600_000
const BLOOD = new Set<unknown>([undefined, 'capillary blood', 'whole blood', 'plasma', 'serum'])

type Period = readonly [startMs: number, endMs: number]

export async function* readOpenMHealth(
  chunks: AsyncIterable<Uint8Array>,
  tally: Tally,
  { schemas, bodySchema }: WearableOptions,
  zone: TimeZone,
): AsyncGenerator<Point[]> {
  const reader = new PointReader(tally, zone, schemas)
  if (bodySchema !== undefined) {
    const id = knownSchema(bodySchema, schemas)
    const bytes = await readWhole(chunks, VALUE_BYTES_MAX)
    reader.body(id, parseJson(createDecoder(encodingOf(bytes))(bytes, {}), { line: 1 }))
  } else {
    const limits = { ...BUNDLE_LIMITS, bundleBytesMax: VALUE_BYTES_MAX }
    for await (const { json, line = 1, index } of readValues(chunks, '', limits)) {
      reader.value(asObject(json) ?? {}, line, index)
      if ((index + 1) % BATCH_VALUES === 0) yield tally.take()
    }
  }
  yield tally.take()
}

function knownSchema(schema: string, schemas: SchemaSet | undefined): SchemaId {
  const [namespace = '', name = '', version = ''] = schema.split(':')
  const id = { namespace, name, version }
  if ((mappingOf(id) ?? schemas?.checkFor(id)) !== undefined) return id
  const message = 'the schema is unknown; write it like omh:heart-rate:2.0, or add its folder'
  throw wearableError('WEARABLE_SCHEMAS', message, { schema })
}

class PointReader {
  readonly #tally: Tally
  readonly #zone: TimeZone
  readonly #schemas: SchemaSet | undefined
  #user: unknown
  #line = 1
  /** Position of the data point in the file, from 1. Many may share a line. */
  #point = 0

  constructor(tally: Tally, zone: TimeZone, schemas: SchemaSet | undefined) {
    this.#tally = tally
    this.#zone = zone
    this.#schemas = schemas
  }

  value(json: JsonObject, line: number, index: number): void {
    this.#line = line
    if ('header' in json || index > 0) return this.#dataPoint(json)
    // Open mHealth's Shimmer server wraps its data points in a response.
    const wrapped = json['body']
    if (Array.isArray(wrapped) && 'shim' in json) {
      for (const each of wrapped) this.#dataPoint(asObject(each) ?? {})
      return
    }
    const message =
      'resourceType' in json
        ? 'the file is FHIR; read it with `stele record check`'
        : 'the JSON has no Open mHealth header; for a body alone, name its schema with --body-schema'
    throw wearableError('WEARABLE_FORMAT', message, { line })
  }

  #dataPoint(json: JsonObject): void {
    this.#point++
    const header = asObject(json['header'])
    if (header === undefined) throw this.#invalid('data-point', 'must have a header object')
    const namespace = 'uuid' in header && !('id' in header) ? 'ieee' : 'omh'
    const published = { namespace, name: 'header', version: namespace === 'omh' ? '1.x' : '1.0' }
    const rule = headerCheck(namespace)(header) ?? this.#schemas?.checkFor(published)?.(header)
    if (rule !== undefined) throw this.#invalid(`${namespace}:header`, rule)
    const user = header['user_id']
    if (user !== undefined && user !== (this.#user ??= user)) {
      const message = 'the data points have different values of user_id'
      throw wearableError('WEARABLE_SEVERAL_PEOPLE', message, {
        line: this.#line,
        point: this.#point,
      })
    }
    const source = asText(asObject(header['acquisition_provenance'])?.['source_name'])
    const { body } = json
    for (const each of namespace === 'ieee' && Array.isArray(body) ? body : [body]) {
      if (asObject(each) === undefined) throw this.#invalid('data-point', 'must have a body object')
      this.body(header['schema_id'] as SchemaId, each, source)
    }
  }

  body(id: SchemaId, json: unknown, source?: string): void {
    const schema = `${id.namespace}:${id.name}:${id.version}`
    const mapping = mappingOf(id)
    const check = this.#schemas?.checkFor(id)
    const rule = check?.(json) ?? mapping?.check(json)
    if (rule !== undefined) throw this.#invalid(schema, rule)
    const skip = (reason: string): void => this.#tally.skip(schema, reason, this.#line)
    if (mapping === undefined) return skip(check ? 'no measure' : 'no measure, not validated')
    const body = json as JsonObject
    const frame = asObject(body['effective_time_frame'])
    if (frame === undefined) return skip('no time')
    const period = this.#period(frame)
    if (period === undefined) throw this.#invalid(schema, '/effective_time_frame must be a time')
    const [startMs, endMs] = period
    for (const [field, mapped] of Object.entries(mapping.measures)) {
      const measure = mapped === 'blood-glucose' ? glucoseMeasure(body) : mapped
      const given = body[field] as number | { value: number; unit: string } | undefined
      if (given === undefined) skip('no value')
      else if (measure === undefined) skip('not measured in blood')
      else if (isStatistic(body, measure, period)) skip('a statistic, not a measurement')
      else {
        const value =
          typeof given === 'number' ? given : convert(measure, given.value, given.unit, this.#line)
        this.#tally.add({ measure, startMs, endMs, value, ...(source && { source }) }, this.#line)
      }
    }
  }

  #period(frame: JsonObject): Period | undefined {
    const instant = (value: unknown): number | undefined => parseInstant(asText(value) ?? '')
    const at = instant(frame['date_time'])
    const interval = asObject(frame['time_interval'])
    if (interval === undefined) return at === undefined ? undefined : [at, at]
    const start = instant(interval['start_date_time'])
    const end = instant(interval['end_date_time'])
    if (start !== undefined && end !== undefined) return [start, end]
    const { value, unit } = asObject(interval['duration']) ?? {}
    const length = Math.round(Number(value) * MILLISECONDS[unit as keyof typeof MILLISECONDS])
    if (start !== undefined && !Number.isNaN(length)) return [start, start + length]
    if (end !== undefined && !Number.isNaN(length)) return [end - length, end]
    const day = parseDay(asText(interval['date']) ?? '')
    if (day === undefined) return undefined
    this.#tally.note({ kind: 'part-of-day' })
    return this.#zone.day(day)
  }

  #invalid(schema: string, rule: string): Error {
    const details = {
      line: this.#line,
      point: this.#point || 1,
      schema: schema.slice(0, 100),
      rule,
    }
    return wearableError('WEARABLE_INVALID', 'a data point does not follow its schema', details)
  }
}

function glucoseMeasure({ specimen_source: specimen }: JsonObject): Measure | undefined {
  if (specimen === 'interstitial fluid') return 'interstitial-glucose'
  return BLOOD.has(specimen) ? 'blood-glucose' : undefined
}

/** A monthly maximum or a daily average would pass for a reading or a total. */
function isStatistic(body: JsonObject, measure: Measure, [startMs, endMs]: Period): boolean {
  const { descriptive_statistic: statistic, descriptive_statistic_denominator: per } = body
  if (per !== undefined && (per !== 'd' || endMs - startMs > LONGEST_DAY_MS)) return true
  return statistic !== undefined && !(statistic === 'sum' && MEASURES[measure].isCumulative)
}
