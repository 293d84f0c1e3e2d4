/** A chart's summary as an International Patient Summary (IPS 2.0), and the records of such a bundle. */
import { groupBy } from '../../primitives/group-by.ts'
import type { ReadOptions } from '../flags.ts'
import { ipsPatient, ipsResource, SOURCE } from './ips-resources.ts'
import { read, type RecordFacts } from '../facts.ts'
import { compare, objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { codeKeys, firstOfEach, nameOf, sameThings, sourceOf } from './lines.ts'
import { isCited, Links, type Entry } from '../links.ts'
import { holds } from './results.ts'
import { standingOf } from '../standing.ts'
import { isSummarized, summarize, withContained } from './summarize.ts'
import type { Source, Summary } from './types.ts'
import { instantOf } from '../values.ts'
import { text as chartWords } from '../words/words.ts'

export interface IpsOptions extends ReadOptions {
  /** For the section Alerts, such as that a hospital's records could not be read. */
  readonly cautions?: readonly string[]
}

const SECTIONS = [
  ['allergies', '48765-2'],
  ['medicines', '10160-0'],
  ['conditions', '11450-4'],
  ['results', '30954-2'],
  ['vitals', '8716-3'],
] as const
const UNAVAILABLE = {
  coding: [
    { system: 'http://terminology.hl7.org/CodeSystem/list-empty-reason', code: 'unavailable' },
  ],
}

const loinc = (code: string): Json => ({ coding: [{ system: 'http://loinc.org', code }] })

function narrative(lines: readonly string[]): Json {
  const escaped = (line: string): string =>
    line
      .replaceAll(/[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu, ' ')
      .replaceAll('&', '&amp;')
      .replaceAll('<', '&lt;')
      .replaceAll('>', '&gt;')
  const body = lines.map((line) => `<p>${escaped(line)}</p>`).join('')
  return { status: 'generated', div: `<div xmlns="http://www.w3.org/1999/xhtml">${body}</div>` }
}

/** The records that the current lines and the conflicts rest on. */
function evidenceOf(
  summary: Summary,
  readings: readonly RecordFacts[],
  nowMs: number,
): Set<RecordFacts> {
  const keyOf = ({ source, record, date, text }: Source): string =>
    JSON.stringify([source, record, date, text])
  const bySource = groupBy(readings, (each) => keyOf(sourceOf(each)))
  const behind = (records: readonly Source[]): RecordFacts[] =>
    records.flatMap((each) => bySource.get(keyOf(each)) ?? [])
  const spelling = (each: RecordFacts): string => `${nameOf(each)} ${codeKeys(each)}`
  const { allergies, medicines, problems, notes, results, conflicts } = summary
  const disputed = new Set(conflicts.flatMap(({ records }) => behind(records)))
  const renewal = (one: RecordFacts): string =>
    [one.source, one.type, spelling(one), sourceOf(one).text].join()
  const listed = [...allergies, ...medicines, ...problems, ...notes].flatMap((fact) => {
    const all = behind(fact.records)
    const live = all.filter((each) => disputed.has(each) || standingOf(each, nowMs) !== 'past')
    // An old record may be all that shows two names to mean one thing.
    const bridges = sameThings(live).length > 1 ? firstOfEach([...live, ...all], spelling) : []
    return [...(fact.kind === 'medicines' ? firstOfEach(live, renewal) : live), ...bridges]
  })
  const latest = results.flatMap(({ records, earlier }) => {
    const sinceMs = instantOf(earlier[0]?.date ?? '')
    return behind(records).filter(
      (one) => holds(one) && (one.ms >= sinceMs || one.ms === -Infinity),
    )
  })
  return new Set([...listed, ...latest, ...disputed])
}

/** A document Bundle with new ids, in which every reference resolves. It takes what `summarize` takes. */
export function ipsOf(records: readonly Entry[], options: IpsOptions): Json {
  const summary = summarize(records, options)
  const words = chartWords.ips
  const entries = records
    .filter(isSummarized)
    .sort((a, b) => compare(a.source, b.source) || compare(a.record, b.record))
    .flatMap(withContained)
  const links = new Links(entries, isCited)
  const readings = entries.map((each) => read(each, links, options))
  const evidence = evidenceOf(summary, readings, options.nowMs)

  const uuid = crypto.randomUUID()
  const date = new Date(options.nowMs).toISOString()
  const entry: Json[] = []
  function add(resource: Json): Json {
    // Ascending, because a summary orders the records of one instant by their ids.
    const id = uuid.slice(0, -6) + String(entry.length).padStart(6, '0')
    entry.push({ fullUrl: `urn:uuid:${id}`, resource: { ...resource, id } })
    return { reference: `urn:uuid:${id}` }
  }
  const people = valuesAt(entries, 'json').filter(
    (one) => textAt(one, 'resourceType') === 'Patient',
  )
  const patient = add(ipsPatient(summary.patient, people))
  const chosen = readings.filter((each) => each.kind !== 'other' && evidence.has(each))
  const references = chosen.map((each) => add(ipsResource(each, { links, patient, add })))
  const { allergies, medicines, problems, results, notes, conflicts } = summary
  const sections = SECTIONS.flatMap(([kind, code]): Json[] => {
    const facts = [...allergies, ...medicines, ...problems, ...results, ...notes]
    const lines = facts.filter((each) => each.kind === kind).map(({ text }) => text)
    const cited = references.filter((_, at) => chosen[at]!.kind === kind)
    const section = {
      title: words[kind],
      code: loinc(code),
      text: narrative(lines[0] ? lines : [words.empty]),
    }
    if (cited.length > 0) return [{ ...section, entry: cited }]
    return kind === 'results' || kind === 'vitals' ? [] : [{ ...section, emptyReason: UNAVAILABLE }]
  })
  const alerts = [...(options.cautions ?? []), ...conflicts.map(({ text }) => text), words.caution]
  add({
    resourceType: 'Composition',
    text: narrative([words.title, summary.patient.text]),
    status: 'final',
    type: loinc('60591-5'),
    subject: patient,
    date,
    author: [add({ resourceType: 'Device', deviceName: [{ name: 'Stele', type: 'model-name' }] })],
    title: words.title,
    section: [
      { title: words.alerts, code: loinc('104605-1'), text: narrative(alerts) },
      ...sections,
    ],
  })
  return {
    resourceType: 'Bundle',
    meta: { profile: ['http://hl7.org/fhir/uv/ips/StructureDefinition/Bundle-uv-ips'] },
    identifier: { system: 'urn:ietf:rfc:3986', value: `urn:uuid:${uuid}` },
    type: 'document',
    timestamp: date,
    entry: [entry.pop(), ...entry],
  }
}

/** The records of any Bundle, for `summarize`. Those of `ipsOf` keep their own sources. */
export function bundleEntries(bundle: Json, source: string): Entry[] {
  return valuesAt(bundle, 'entry').map((each, at) => {
    const own = textAt(each, 'resource.meta.source')
    // Unlike `decodeURIComponent`, this does not throw on a broken escape.
    const name = own.startsWith(SOURCE) && new URLSearchParams(`s=${own}`).get('s')
    return {
      json: objectOf(objectOf(each)['resource']),
      source: name ? name.slice(SOURCE.length) : source,
      account: source,
      record: String(at).padStart(6, '0'),
      fullUrl: textAt(each, 'fullUrl'),
    }
  })
}
