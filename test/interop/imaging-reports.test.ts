// Goal: the sections of a C-CDA imaging report are one line of the summary, under their study's name.
import t from 'tap'
import { bundleEntries, ipsOf, summarize } from '../../client/summary/index.ts'
import type { Entry } from '../../clinical/links.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { ccda, convert, section, SNOMED } from '../helpers/inputs/ccda.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

const OPTIONS = { nowMs: Date.UTC(2024, 2, 5) }

const finding = (name: string, words: string): string =>
  `<observation moodCode="EVN"><templateId root="2.16.840.1.113883.10.20.6.2.12"/>
  <code><originalText>${name}</originalText></code><statusCode code="completed"/>
  <value xsi:type="ED">${words}</value></observation>`

function imagingReport(title: string, day: string, findings: string[], impression: string): string {
  const sections =
    section(
      '18782-3',
      findings.map((each) => finding('Finding', each)),
    ) + section('19005-8', [finding('Impression', impression)])
  const header = `<templateId root="2.16.840.1.113883.10.20.22.1.5"/><title>${title}</title>
    <documentationOf><serviceEvent><code code="60027007" displayName="X-ray wrist" ${SNOMED}/>
    <effectiveTime value="${day}"/></serviceEvent></documentationOf>`
  return ccda(sections).replace('<title>Summary</title>', header)
}

const HEAD = imagingReport('CT head', '20200301', ['Midline shift.'], 'Subdural haematoma.')
const WRIST = imagingReport('Radiology Report', '20200302', ['A.', 'B.', 'C.'], 'Normal.')
const HEAD_LINE = 'CT head (1 Mar 2020): Impression: Subdural haematoma.; Finding: Midline shift.'

const entriesIn = (chart: MemoryChart): Entry[] =>
  resourcesIn(chart).map((json, at) => ({ json, source: 'North', record: `r${at}` }))
const linesOf = (entries: Entry[]): string[] =>
  summarize(entries, OPTIONS).reports.map(({ text }) => text)

/** Stores the findings of a document as release 0.5.0 did. */
async function storedByRelease(document: string): Promise<MemoryChart> {
  const chart = new MemoryChart()
  await chart.send(document)
  chart.store(chart.list('Observation').map((each) => releasedForms(each).get('0.5.0')!))
  return chart
}

t.test('each report is one line, in the summary and in its IPS', async (t) => {
  const chart = new MemoryChart()
  await chart.send(HEAD, WRIST)
  const lines = [
    'X-ray wrist (2 Mar 2020): Finding: A.; Finding: B.; Finding: C.; Impression: Normal.',
    HEAD_LINE,
  ]
  t.same(linesOf(entriesIn(chart)), lines)
  t.same(linesOf(entriesIn(chart).toReversed()), lines)
  t.same(linesOf(bundleEntries(ipsOf(entriesIn(chart), OPTIONS), 'North')), lines)
  t.equal(
    summarize(entriesIn(chart), OPTIONS).reports[1]!.conclusion,
    'Impression: Subdural haematoma.',
  )
  t.same((await chart.send(HEAD)).resources, [], 'a resend changes nothing')
})

t.test('a reader gets only the findings that she has opened', async (t) => {
  const chart = new MemoryChart()
  await chart.send(HEAD)
  const opened = entriesIn(chart).filter(({ json }) => json!['valueString'] === 'Midline shift.')
  t.same(linesOf(opened), ['CT head (1 Mar 2020): Finding: Midline shift.'])
})

t.test('the title of another kind of document names no study', async (t) => {
  const { of } = convert(HEAD.replace('22.1.5', '22.1.2'))
  t.notOk(of('Observation').some((each) => 'extension' in each))
})

t.test('stored findings get their study by a rereading or a resend', async (t) => {
  for (const repair of [rereadInMemory, (chart: MemoryChart) => chart.send(HEAD)]) {
    const chart = await storedByRelease(HEAD)
    t.equal(linesOf(entriesIn(chart)).length, 2)
    await repair(chart)
    t.same(linesOf(entriesIn(chart)), [HEAD_LINE])
    t.equal(chart.list('Observation').length, 2)
  }
})

t.test("an erased original's title does not return inside its findings", async (t) => {
  const chart = await storedByRelease(HEAD)
  const [{ id }] = chart.list('DocumentReference')
  Object.assign(chart, { isRetired: (name: string) => name === `DocumentReference/${id}` })
  await chart.send(HEAD)
  t.notMatch(JSON.stringify(chart.list('Observation')), 'CT head')
})
