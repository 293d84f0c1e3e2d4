// Small wearable inputs, and what the reader makes of them.
import type { WearableOptions } from '../../../add-ons/devices/interop/options.ts'
import { reportWearableFile } from '../../../add-ons/devices/interop/read.ts'
import type { Measure, Point } from '../../../primitives/terminology/measures.ts'
import { fileOf, type Content } from './fhir-files.ts'

export async function readWearable(
  content: Content,
  options: WearableOptions = {},
  chunkLength = Infinity,
) {
  const points: Point[] = []
  const file = fileOf(content, 'input', chunkLength)
  const report = await reportWearableFile(file, options, (batch) => points.push(...batch))
  const of = (measure: Measure) => points.filter((point) => point.measure === measure)
  const values = (measure: Measure) => of(measure).map(({ value }) => value)
  const periods = (measure: Measure) =>
    of(measure).map(({ startMs, endMs }) =>
      [startMs, endMs].map((ms) => new Date(ms).toISOString().slice(0, 16)).join(' '),
    )
  const unmapped = report.unmapped.map(({ type, reason, count }) => `${count} ${type}: ${reason}`)
  return { points, report, values, periods, unmapped }
}

export function appleRecord(type: string, value: number | string, unit: string, more: object = {}) {
  const attributes = {
    type: type.startsWith('HK') ? type : `HKQuantityTypeIdentifier${type}`,
    sourceName: 'Watch',
    unit,
    startDate: '2025-03-03 08:00:00 -0500',
    endDate: '2025-03-03 08:10:00 -0500',
    value,
    ...more,
  }
  return `<Record ${Object.entries(attributes)
    .map(([name, text]) => `${name}="${text}"`)
    .join(' ')}/>`
}

export const appleExport = (...lines: string[]) =>
  `<HealthData>\n${lines.join('\n')}\n</HealthData>\n`

/** `schema` is written like omh:heart-rate:2.0. */
export function dataPoint(schema: string, body: unknown, header: object = {}) {
  const [namespace, name, version] = schema.split(':')
  const schema_id = { namespace, name, version }
  return {
    header: { id: 'a', creation_date_time: '2025-03-04T00:00:00Z', schema_id, ...header },
    body,
  }
}
