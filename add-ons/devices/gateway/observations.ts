/** Writes series, alerts and markers of thefts as FHIR Observations, and labels them. */
import { DEVICE_URLS, encodeSeries } from '../client/entries.ts'
import type { DeviceFacts, ReceivedBatch } from '../client/entries.ts'
import { mergeBatches, summaryValue, type Thefts } from '../client/series.ts'
import {
  resourceEntry,
  type EntryContent,
  type Tagger,
} from '../../../institution/charts/resource-entry.ts'
import type { FhirResource } from '../../../interop/fhir/fhir-resource.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { asNoNews } from '../../../primitives/calls/charts/no-news.ts'
import { LABEL_KINDS, type LabelKind } from '../../../primitives/calls/charts/pack-labels.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import {
  MEASURES,
  type Measure,
  type MeasureInfo,
} from '../../../primitives/terminology/measures.ts'
import { batchId, type Notice } from './owners.ts'

export const DEVICE_SOURCE = { system: 'urn:stele:importer', value: 'stele device' } as const

const DATE_KINDS: readonly string[] = ['day', 'month', 'year']
/** A series spans days, so it has no date tags. A rule that denies by date then closes it. */
export const DEVICE_KINDS: readonly LabelKind[] = LABEL_KINDS.filter(
  (kind) => !DATE_KINDS.includes(kind),
)

const HL7 = 'http://terminology.hl7.org/CodeSystem'
const concept = (system: string, code: string): object => ({
  coding: [{ system: `${HL7}/${system}`, code }],
})
const iso = (ms: number): string => new Date(ms).toISOString()

function quantity(measure: Measure, value: number): object {
  const { unit: code } = MEASURES[measure]
  const unit = code.replaceAll(/[{}[\]]/g, '')
  return { value: Number(value.toFixed(4)), unit, system: 'http://unitsofmeasure.org', code }
}

/** The accounts of the patient and the device, in hex. */
export interface About {
  readonly patient: string
  readonly account: string
}

interface Parts {
  readonly facts: DeviceFacts
  /** What makes it this resource and no other. */
  readonly identity: unknown
  readonly dateMs: number
  readonly title: string
  readonly source?: string
  readonly series?: Uint8Array
  readonly fields: object
}

function observation({ patient, account }: About, parts: Parts): FhirResource {
  const { facts, identity, source, series } = parts
  const { loinc, profileLoinc, category }: MeasureInfo = MEASURES[facts.measure]
  const id = `${facts.kind}-${sha256Hex(utf8Bytes(JSON.stringify(identity))).slice(0, 32)}`
  const codes = [loinc, ...(profileLoinc ? [profileLoinc] : [])].map((code) => ({
    system: 'http://loinc.org',
    code,
  }))
  const valueBase64Binary = series && Buffer.from(series).toString('base64')
  const json = {
    resourceType: 'Observation',
    id,
    status: 'final',
    category: [concept('observation-category', category)],
    code: { coding: codes, text: parts.title },
    subject: { reference: `Patient/${patient}` },
    device: { reference: `Device/${account}`, ...(source?.trim() && { display: source }) },
    ...parts.fields,
    extension: [
      { url: DEVICE_URLS.facts, valueString: JSON.stringify(facts) },
      ...(series ? [{ url: DEVICE_URLS.series, valueBase64Binary }] : []),
    ],
  }
  return {
    entry: 0,
    resourceType: 'Observation',
    reference: `Observation/${id}`,
    id,
    codes,
    date: iso(parts.dateMs),
    class: 'device',
    confidentiality: 'N',
    sensitivities: [],
    bytes: utf8Bytes(JSON.stringify(json)),
  }
}

/** `batches` are of one device, measure and source. The same batches give the same id. */
export async function seriesObservation(
  about: About & { readonly member: number },
  batches: readonly ReceivedBatch[],
  thefts: Thefts,
): Promise<FhirResource> {
  const { key, measure, source } = batches[0]!
  const { display, isCumulative } = MEASURES[measure]
  const all = batches.flatMap(({ points }) => points)
  const startMs = all.reduce((first, [ms]) => Math.min(first, ms), Infinity)
  const endMs = all.reduce((last, [, ms]) => Math.max(last, ms), 0)
  const { points } = mergeBatches(batches, thefts)[0]!
  const statistic = (code: string, value: object): object => ({
    code: concept('observation-statistics', code),
    ...value,
  })
  const extreme = (pick: (a: number, b: number) => number): object => ({
    valueQuantity: quantity(
      measure,
      points.reduce((most, [, , value]) => pick(most, value), points[0]![2]),
    ),
  })
  const summary =
    points.length === 0
      ? { status: 'entered-in-error', dataAbsentReason: concept('data-absent-reason', 'error') }
      : {
          valueQuantity: quantity(measure, summaryValue(measure, points)),
          component: [
            statistic('count', { valueInteger: points.length }),
            statistic('minimum', extreme(Math.min)),
            statistic('maximum', extreme(Math.max)),
          ],
        }
  const resource = observation(about, {
    facts: { kind: 'series', key, measure, member: about.member },
    identity: [key, batches.map(batchId)],
    // Readers skip a series that ends before the days they want.
    dateMs: endMs,
    title: `${display} (${isCumulative ? 'total' : 'average'} from a device)`,
    source,
    series: await encodeSeries(batches),
    fields: { effectivePeriod: { start: iso(startMs), end: iso(endMs) }, ...summary },
  })
  if (source === '') return resource
  // The source is the only free text.
  const { judgeSensitivity } = await import('../../../interop/fhir/sensitivity.ts')
  const text = { code: { text: source } }
  const { confidentiality, sensitivities } = judgeSensitivity('Observation', text)
  return { ...resource, confidentiality, sensitivities }
}

/** A marker has the labels of the series that it concerns, so it opens to the same readers. */
export function noticeObservation(about: About, facts: Notice): FhirResource {
  const { measure } = facts
  const { display } = MEASURES[measure]
  if (facts.kind === 'stolen') {
    const since = iso(facts.sinceMs)
    const text = `The device was reported stolen. Disregard what it measured or sent from ${since} on.`
    const fields = {
      effectivePeriod: { start: since },
      dataAbsentReason: concept('data-absent-reason', 'error'),
      note: [{ text }],
    }
    const title = `${display} (device reported stolen)`
    return observation(about, { facts, identity: facts, dateMs: facts.sinceMs, title, fields })
  }
  const [, endMs, value] = facts.point
  const isHigh = facts.above !== undefined
  const limit = quantity(measure, facts.above ?? facts.below!)
  const fields = {
    effectiveDateTime: iso(endMs),
    issued: iso(facts.receivedMs),
    valueQuantity: quantity(measure, value),
    interpretation: [concept('v3-ObservationInterpretation', isHigh ? 'H' : 'L')],
    referenceRange: [isHigh ? { high: limit } : { low: limit }],
  }
  const title = `${display} (alert from a device)`
  return observation(about, { facts, identity: facts, dateMs: endMs, title, fields })
}

/** The entry, with the labels of `DEVICE_KINDS`. */
export function deviceEntry(resource: FhirResource, tagOf: Tagger): EntryContent {
  const dates = new Set<Uint8Array>()
  const entry = resourceEntry(resource, {
    source: DEVICE_SOURCE,
    resolve: () => undefined,
    tagOf: (meaning) => {
      if (DATE_KINDS.includes(meaning.kind)) dates.add(tagOf(meaning))
      return tagOf(meaning)
    },
  })
  // Readings stream in all day, and have a screen of their own.
  return { ...entry, tags: asNoNews(entry.tags.filter((tag) => !dates.has(tag))) }
}
