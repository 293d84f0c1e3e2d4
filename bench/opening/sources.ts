/** Makes the contents of the benchmark's charts: generated messages, or the longest MIMIC-IV patient. */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { bytesToText, utf8Bytes } from '../../primitives/bytes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { readMimicCharts } from '../../test/helpers/mimic-charts.ts'
import { letters, type Entry, type Resource } from '../hospital/fhir-data.ts'
import { visitsOf, type Shape } from './messages.ts'

/** The newest messages go through the feed one by one, but at most half of a chart. */
const FED_MAX = 200
const BUNDLE_MESSAGES = 400
/** Each reader opens this other patient first. It is just long enough to be read as a long chart. */
export const WARM_UP_CHART = 'warm-up'
const WARM_UP_MESSAGES = 560
/** What the resources refer to until the patient has an id. */
export const PATIENT = 'Patient/unknown'
const DAY = /\d{4}-\d\d-\d\d(?=[T"])/g

export interface ChartSource {
  readonly patient: Resource
  /** The older part of the chart, as transactions. */
  readonly bundles: readonly Entry[][]
  /** The newer part as messages, and the same as resources. */
  readonly messages: readonly string[]
  readonly ofMessages: readonly Entry[]
}

export function mimicFolder(): string | undefined {
  const root = process.env['STELE_CORPUS']
  return root && existsSync(join(root, 'mimic')) ? join(root, 'mimic') : undefined
}

/** `name` is as in `--charts`. The chart's last record is a day older than `nowMs`. */
export function chartSource(name: string, nowMs: number): ChartSource {
  const endMs = nowMs - DAY_MS
  if (name === 'mimic') return longestMimicChart(endMs)
  if (name === WARM_UP_CHART) return generatedChart('ward', WARM_UP_MESSAGES, 0, endMs)
  const [shape, count] = name.split(':')
  return generatedChart(shape as Shape, Number(count), Math.min(FED_MAX, Number(count) / 2), endMs)
}

function entryOf(fullUrl: string, { id: _id, meta: _meta, ...resource }: Resource): Entry {
  return { fullUrl, resource, request: { method: 'POST', url: resource.resourceType } }
}

function generatedChart(shape: Shape, count: number, fedMax: number, endMs: number): ChartSource {
  const visits = visitsOf({ shape, count, name: letters(), endMs })
  const visitLength = visits.at(-1)!.length
  const fedVisits = Math.floor(fedMax / visitLength)
  const messages = visits.splice(visits.length - fedVisits).flat()
  const bundles: Entry[][] = []
  const { patient } = convert(visits[0]!.slice(0, 1))
  while (visits.length > 0)
    bundles.push(convert(visits.splice(0, BUNDLE_MESSAGES / visitLength).flat()).entries)
  return { patient: patient!, bundles, messages, ofMessages: convert(messages).entries }
}

/** Converts whole visits as the feed does. A later message about a record replaces its elements. */
function convert(messages: readonly string[]): { patient?: Resource; entries: Entry[] } {
  const entries = new Map<string, Entry>()
  let patient: Resource | undefined
  for (const message of messages) {
    const text = bytesToText(convertMessage(utf8Bytes(message)).conversions[0]!.bundle)
    const own = (JSON.parse(text) as { entry: Entry[] }).entry[0]!
    patient ??= entryOf(own.fullUrl, own.resource).resource
    const { entry } = JSON.parse(text.replaceAll(own.fullUrl, PATIENT)) as { entry: Entry[] }
    for (const { fullUrl, resource } of entry.slice(1))
      entries.set(fullUrl, entryOf(fullUrl, { ...entries.get(fullUrl)?.resource, ...resource }))
  }
  return { ...(patient && { patient }), entries: [...entries.values()] }
}

/** The corpus has dates in the next century, so all of them move by the same number of days. */
function longestMimicChart(endMs: number): ChartSource {
  const charts: Resource[][] = readMimicCharts(mimicFolder()!)
  const longest = charts.reduce((a, b) => (b.length > a.length ? b : a))
  const urls = new Map(
    longest.map(({ resourceType, id }) => [
      `${resourceType}/${id}`,
      resourceType === 'Patient' ? PATIENT : `urn:uuid:${randomUUID()}`,
    ]),
  )
  const text = JSON.stringify(longest)
  const shiftMs = Date.parse(text.match(DAY)!.sort().at(-1)!) - (endMs - DAY_MS)
  const moved = text.replace(DAY, (day) =>
    new Date(Date.parse(day) - shiftMs).toISOString().slice(0, 10),
  )
  // Wards and the hospital are not part of the chart.
  const resources = JSON.parse(moved, (_key, value) => {
    if (typeof value?.reference !== 'string') return value
    const reference = urls.get(value.reference)
    return reference === undefined ? { display: value.reference } : { ...value, reference }
  }) as Resource[]
  const entries = resources.map((each) =>
    entryOf(urls.get(`${each.resourceType}/${each.id}`)!, each),
  )
  const patient = entries.find(({ fullUrl }) => fullUrl === PATIENT)!.resource
  // A load that was interrupted must not leave a patient whom the next load would add to.
  for (const each of patient.identifier!) each.value += `-${letters()}`
  patient.name![0]!.family += letters()
  const bundle = entries.filter(({ fullUrl }) => fullUrl !== PATIENT)
  return { patient, bundles: [bundle], messages: [], ofMessages: [] }
}
