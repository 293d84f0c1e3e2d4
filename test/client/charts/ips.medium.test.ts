// A chart as an International Patient Summary. test/outside/validator.interop.ts gives it to HAPI.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import {
  bundleEntries,
  ipsOf,
  ipsOfChart,
  partOfChart,
  summarize,
} from '../../../client/summary/index.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { CHART, EMERGENCY_CHART } from './ips-chart.ts'

const options = { nowMs: Date.UTC(2025, 5, 15) }
const CURRENT = ['allergies', 'medicines', 'problems']

/** The lines of the chart, and those of its IPS. */
function linesOf(entries, lists) {
  const bundle = JSON.parse(JSON.stringify(ipsOf(entries, options)))
  const summaries = [entries, bundleEntries(bundle, 'file')].map((each) => summarize(each, options))
  return summaries.map((one) => lists.map((list) => [one[list]].flat().map(({ text }) => text)))
}

t.test('it holds the summary and nothing else', async (t) => {
  const [ours, theirs] = linesOf(CHART, [...CURRENT, 'patient', 'results', 'notes', 'conflicts'])
  t.strictSame(
    ours.map(({ length }) => length),
    [1, 1, 1, 1, 2, 1, 1],
  )
  t.strictSame(theirs, ours)
  const { entry } = ipsOf(CHART, { ...options, cautions: ['South did not answer.'] })
  const text = JSON.stringify(entry)
  t.notMatch(text, 'SECRET')
  t.strictSame(
    [...new Set(text.match(/(?<="reference":")[^"]+/g))].sort(),
    entry
      .slice(1)
      .map(({ fullUrl }) => fullUrl)
      .sort(),
    'every reference resolves, and every entry has an id of its own and is cited',
  )
  const [alerts, allergies] = entry[0].resource.section
  t.match(alerts.text.div, /South did not answer.*Records disagree/)
  t.match(allergies.text.div, '&lt;b&gt;Latex&lt;/b&gt; &amp; nuts')
})

t.test('an empty section says that nothing is available, and denies nothing', async (t) => {
  const [, ...sections] = ipsOf([], options).entry[0].resource.section
  const reasons = sections.map(({ emptyReason }) => emptyReason.coding[0].code)
  t.strictSame(reasons, Array(3).fill('unavailable'))
})

const resourcesOf = (entries) =>
  entries.map(({ json, source }, at) => ({
    bytes: new TextEncoder().encode(JSON.stringify(json)),
    source: { name: source },
    subject: Uint8Array.of(source.length),
    record: Uint8Array.of(at),
    descriptor: json,
  }))

t.test('it holds what an emergency needs, as valid resources in their sections', async (t) => {
  const summary = summarize(EMERGENCY_CHART, options)
  const lists = Object.keys(summary).filter((list) => !/^(?:notes|past|noLongerListed)$/.test(list))
  const [ours, theirs] = linesOf(EMERGENCY_CHART, lists)
  t.ok(ours.every(({ length }) => length > 0))
  t.strictSame(theirs, ours)
  const bundle = JSON.parse(JSON.stringify(ipsOf(EMERGENCY_CHART, options)))
  t.notMatch(JSON.stringify(bundle), 'SECRET')
  const issues = (await loadValidator()).validate(bundle)
  t.strictSame(
    issues.filter(({ severity }) => severity === 'error'),
    [],
  )
  const typeOf = ({ reference }) =>
    bundle.entry.find(({ fullUrl }) => fullUrl === reference).resource.resourceType
  const cited = bundle.entry[0].resource.section.map(({ code, entry = [] }) => [
    code.coding[0].code,
    entry.map(typeOf).join(),
  ])
  t.has(Object.fromEntries(cited), {
    '104605-1': 'Flag',
    '48765-2': 'AllergyIntolerance',
    '42348-3': 'Consent',
    '46264-8': 'DeviceUseStatement',
    '10162-6': 'Observation',
    '11369-6': 'Immunization',
    '47519-4': 'Procedure',
    '11450-4': 'Condition',
    '11348-0': 'Condition,Condition',
  })
})

t.test('a part of a chart states nothing that a withheld record has ended', async (t) => {
  const json = {
    resourceType: 'Condition',
    code: { text: 'Miscarriage' },
    onsetDateTime: '2025-03-01',
  }
  const all = resourcesOf([...EMERGENCY_CHART, { json, source: 'North' }])
  const chosen = all.filter(
    ({ descriptor }) => !/Miscarriage|Full code/.test(descriptor.code?.text),
  )
  const given = JSON.stringify(ipsOfChart(partOfChart(all, chosen, options.nowMs), options))
  t.notMatch(given, /pregnan|miscarriage|resuscitate/i)
  t.match(given, /Pacemaker/)
})

t.test('a part of a chart', async (t) => {
  const all = resourcesOf(CHART)
  const given = (isChosen) =>
    JSON.stringify(ipsOfChart(partOfChart(all, all.filter(isChosen)), options))
  const withoutReport = given(({ descriptor }) => descriptor.status !== 'entered-in-error')
  t.match(withoutReport, /Pulse/)
  t.notMatch(withoutReport, /SECRET/, 'a result stays withdrawn without its report')
  const ofOne = given(({ descriptor }) => descriptor.resourceType === 'AllergyIntolerance')
  t.match(ofOne, /A-1/)
  t.notMatch(ofOne, /B-2|South/, 'nothing tells of a hospital that is left out')
  const empty = given(() => false)
  t.match(empty, /Eva Lind/)
})

t.test('any chart keeps its current lists', async (t) => {
  const one = fc.constantFrom
  const record = fc.record({
    resourceType: one(
      'AllergyIntolerance',
      'Condition',
      'MedicationRequest',
      'MedicationStatement',
    ),
    source: one('North', 'South'),
    text: one('Alpha', 'Beta', 'Gamma', 'None known'),
    code: one(undefined, '11', '22'),
    status: one('active', 'active', 'stopped', 'on-hold', 'completed', 'entered-in-error'),
    recordedDate: one(undefined, '2020', '2024-03-04', '2025-01-01'),
    dosage: one(undefined, [{ text: '1 mg' }], [{ text: '2 mg' }]),
  })
  const keeps = (list) => {
    const entries = list.map(({ source, text, code, ...json }, at) => {
      const key = json.resourceType.startsWith('Med') ? 'medicationCodeableConcept' : 'code'
      const concept = { text, coding: code && [{ system: 'http://snomed.info/sct', code }] }
      return { source, record: `r${at}`, json: { ...json, [key]: concept } }
    })
    const [ours, theirs] = linesOf(entries, CURRENT).map((lists) => lists.flat().sort().join('\n'))
    if (ours !== theirs) throw new Error(`${ours}\nbecame\n${theirs}`)
  }
  const property = fc.property(fc.array(record, { maxLength: 20, size: 'max' }), keeps)
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
})

const folder = corpusPath('ips')
t.test('published summaries keep theirs', { skip: !folder && CORPUS_ABSENT }, async (t) => {
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.json'))) {
    const entries = bundleEntries(JSON.parse(readFileSync(join(folder, name), 'utf8').trim()), name)
    t.strictSame(...linesOf(entries, [...CURRENT, 'results']), name)
  }
})
