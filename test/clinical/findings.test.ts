// Goal: a finding stays under its own study, site or drug, and no other study's takes its place.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { summaryPage } from '../../cli/support/text/summary-page.ts'
import { bundleEntries, ipsOf, summarize } from '../../client/summary/index.ts'
import { subIdExtension } from '../../clinical/sub-id.ts'
import { foldReports } from '../../portal/chart/fold-reports.ts'
import { ccda, convert, section, template } from '../helpers/inputs/ccda.ts'
import { at, order, oru } from '../helpers/inputs/feed-messages.ts'
import { segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { resourcesIn } from '../helpers/worlds/reread.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const OPTIONS = { nowMs: Date.UTC(2024, 2, 5) }
const IMPRESSION = '19005-8^Impression^LN'
const ORGANISM = ['11475-1^Microorganism identified^LN', 'Klebsiella pneumoniae', '1']

const entriesOf = (all) => all.map((json, n) => ({ json, source: 'North', record: `r${n}` }))
const summaryOf = (all) => summarize(entriesOf(all), OPTIONS)
const textsOf = (lines) => lines.map(({ text }) => text.replaceAll(/ \(1 Mar[^)]*\)/g, ''))

/** Each line is a code, a value and an OBX-4. A status other than F comes in a later message. */
const message = (hour, name, lines, { department = '', status = 'F' } = {}) =>
  oru(
    hour + (status === 'F' ? 1 : 10),
    order(status, {
      3: `A${hour}`,
      4: `${name.replaceAll(' ', '')}^${name}^L`,
      7: at(hour),
      24: department,
    }),
    ...lines.map(([code, value, subId], n) =>
      segment('OBX', {
        1: `${n + 1}`,
        2: /^\d+$/.test(value) ? 'NM' : 'ST',
        3: code,
        4: subId,
        5: value,
        11: status,
      }),
    ),
  )

async function charted(...messages) {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return resourcesIn(chart)
}

const observation = (name, value, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: name },
  effectiveDateTime: '2024-03-01T08:00:00Z',
  ...(value && { valueString: value }),
  ...more,
})
const report = (name, results, more = {}) =>
  observation(name, '', {
    resourceType: 'DiagnosticReport',
    result: results.map(({ id }) => ({ reference: `Observation/${id}` })),
    ...more,
  })

const STUDIES = ['CT head', 'X-ray wrist', 'Breast biopsy', 'CSF culture', 'Kopf nativ', 'Flow']
const CODES = [
  IMPRESSION,
  '22637-3^Final diagnosis^LN',
  '664-3^Gram stain^LN',
  '51969-4^Genetic analysis report^LN',
  'CR^Compte rendu^L',
  'Z9^Read^L',
  'C^Comment^L',
]

/** Each writer charts studies. A study that is not final says `old` first, and then `words` or nothing. */
const WRITERS = {
  'HL7 v2': (studies) =>
    charted(
      ...studies.flatMap(({ name, code, fate, words, old, hour }) => {
        const first = message(hour, name, [[code, fate === 'final' ? words : old]])
        if (fate === 'corrected')
          return [first, message(hour, name, [[code, words]], { status: 'C' })]
        return fate === 'final' ? [first] : [first, message(hour, name, [], { status: 'X' })]
      }),
    ),
  FHIR: (studies) =>
    studies.flatMap(({ name, code, fate, words, old, hour }) => {
      const [id, display, system] = code.split('^')
      const coding = [{ system: system === 'LN' ? 'http://loinc.org' : 'urn:x', code: id, display }]
      const effectiveDateTime = `2024-03-01T0${hour}:00:00Z`
      const value = fate === 'entered-in-error' ? old : words
      const line = observation('', value, { id: `o${hour}`, code: { coding }, effectiveDateTime })
      return [line, report(name, [line], { status: fate, effectiveDateTime })]
    }),
  'C-CDA': (studies) => {
    const organizers = studies.map(({ name, code, fate, words, old, hour }) => {
      const [id, display, system] = code.split('^')
      const oid = system === 'LN' ? '2.16.840.1.113883.6.1' : '1.2.3'
      const isVoid = fate === 'entered-in-error'
      const state = `<statusCode code="${isVoid ? 'nullified' : 'completed'}"/><effectiveTime value="${at(hour)}"/>`
      return `<organizer classCode="CLUSTER" moodCode="EVN">${template(1)}
        <code code="S${STUDIES.indexOf(name)}" codeSystem="1.2.3" displayName="${name}"/>${state}
        <component><observation moodCode="EVN">${template(2)}
        <code code="${id}" codeSystem="${oid}" displayName="${display}"/>${state}
        <value xsi:type="ST">${isVoid ? old : words}</value></observation></component></organizer>`
    })
    const { entry } = JSON.parse(convert(ccda(section('30954-2', organizers))).text)
    return entry.map(({ resource }) => resource)
  },
}

const study = fc.record({
  name: fc.constantFrom(...STUDIES),
  code: fc.constantFrom(...CODES),
  fate: fc.constantFrom('final', 'final', 'corrected', 'entered-in-error'),
})

for (const [format, write] of Object.entries(WRITERS))
  t.test(`every valid finding of ${format} is under its own study`, async (t) => {
    const property = fc.property(fc.array(study, { minLength: 2, maxLength: 6 }), async (drawn) => {
      const studies = drawn.map((each, n) => ({
        ...each,
        hour: n + 1,
        words: `Lesion q${n}`,
        old: `Wrong z${n}`,
      }))
      const entries = entriesOf(await write(studies)).map((each) => ({
        ...each,
        fullUrl: `urn:uuid:${each.json.id}`,
      }))
      const summary = summarize(entries, OPTIONS)
      const ips = ipsOf(entries, OPTIONS)
      const views = [
        summaryPage({ ...summary, past: [] }).split('\n'),
        ips.entry[0].resource.section.flatMap(({ text }) => text.div.split('</p>')),
        textsOf(summarize(bundleEntries(ips, 'Copy'), OPTIONS).results),
      ]
      for (const lines of views)
        for (const { name, fate, words, old } of studies) {
          const own = lines.filter((line) => line.includes(words))
          assert.equal(own.length, fate === 'entered-in-error' ? 0 : 1, `${words} in ${lines}`)
          for (const line of own) assert.ok(line.includes(name), line)
          assert.ok(!lines.some((line) => line.includes(old)), `${old} in ${lines}`)
        }
    })
    await t.resolves(fc.assert(property, { seed: SEED, numRuns: 20 }))
  })

t.test('a report has its name, date and conclusion, and its other lines as remarks', async (t) => {
  const lines = [
    ['H^Clinical history^L', 'Fall'],
    [IMPRESSION, 'Subdural hematoma'],
  ]
  const { reports, results } = summaryOf(
    await charted(
      message(1, 'CT head', lines),
      message(2, 'Poignet', [['CR^Compte rendu^L', 'Normal']]),
    ),
  )
  t.match(reports, [
    { name: 'Poignet', conclusion: 'Compte rendu: Normal' },
    {
      name: 'CT head',
      date: '2024-03-01T01:00:00+01:00',
      conclusion: 'Impression: Subdural hematoma',
      remarks: ['Clinical history: Fall'],
    },
  ])
  t.match(results, { length: 2, 0: { isReport: true }, 1: { isReport: true } })
})

t.test('the lines of a group stay together, however they are ordered', async (t) => {
  for (const [name, subject, finding, left, right] of [
    ['Surgical pathology', '22633-2^Site^LN', '22637-3^Final diagnosis^LN', 'Carcinoma', 'Benign'],
    ['Colon polyps', 'A^Part^L', 'B^Histo^L', 'Carcinoma', 'Benign'],
    ['Twins', 'A^Fetus^L', 'B^Beats^L', '90', '140'],
  ]) {
    const lines = [
      [subject, 'Left', '1'],
      [finding, right, '2'],
      [subject, 'Right', '2'],
      [finding, left, '1'],
    ]
    const [a, b] = [subject, finding].map((code) => code.split('^')[1])
    const expected = [`${name}: [${a}: Left; ${b}: ${left}]; [${b}: ${right}; ${a}: Right]`]
    const { results, conflicts } = summaryOf(await charted(message(1, name, lines)))
    t.same([textsOf(results), conflicts], [expected, []], name)
    const members = lines.map(([code, value, subId], n) =>
      observation(code.split('^')[1], value, { id: `o${n}`, extension: [subIdExtension(subId)] }),
    )
    const entries = entriesOf([report(name, members), ...members])
    for (const each of [entries, bundleEntries(ipsOf(entries, OPTIONS), 'Copy')])
      t.same(textsOf(summarize(each, OPTIONS).results), expected, 'in FHIR, and in its IPS')
  }
})

t.test('an interpretation stays with its drug', async (t) => {
  for (const [drug, verdict] of [
    ['ABX^Antibiotic^L', 'INT^Interpretation^L'],
    ['A^Medication tested^L', 'B^Reading^L'],
  ]) {
    const lines = [
      ORGANISM,
      [drug, 'Meropenem', '1.1'],
      [verdict, 'S', '1.2'],
      [drug, 'Zorbex', '1.2'],
      [verdict, 'R', '1.1'],
    ]
    const { cultures, reports } = summaryOf(await charted(message(1, 'Blood culture', lines)))
    const expected = [
      { drug: 'Meropenem', value: 'Resistant', isResistant: true },
      { drug: 'Zorbex', value: 'Susceptible', isResistant: false },
    ]
    t.same([cultures.map((each) => each.susceptibilities), reports], [[expected], []], drug)
  }
})

t.test(
  'a test keeps its trend across reports, and a shared local name names its report',
  async (t) => {
    const lines = (ferritin, words) => [
      ['F^Zorbitin^L', ferritin],
      ['M^Morphology^L', words],
    ]
    const { results, reports } = summaryOf(
      await charted(
        message(1, 'Panel one', lines('9', 'Blasts')),
        message(2, 'Panel two', lines('20', 'Usual')),
      ),
    )
    t.same(reports, [])
    t.same(results.map(({ name, earlier }) => `${name} ${earlier.length}`).sort(), [
      'Morphology (Panel one) 0',
      'Morphology (Panel two) 0',
      'Zorbitin 1',
    ])
  },
)

t.test(
  'the reports do not repeat the cultures, or list lone results that show nothing',
  async (t) => {
    const culture = async (line) =>
      summaryOf(await charted(message(1, 'Blood culture', [line, ORGANISM]))).reports.length
    t.equal(await culture(['S^Report status^L', 'Complete']), 0)
    t.equal(await culture(['664-3^Gram stain^LN', 'Many rods']), 1)
    for (const [value, count] of [
      ['No growth.', 0],
      ['Many leukocytes. No microorganisms seen.', 0],
      ['Commensal flora.', 0],
      ['Gram negative rods', 1],
      ['No leukocytes. Budding yeast.', 1],
      ['Septate hyphae', 1],
    ]) {
      const { reports, results } = summaryOf([observation('Gram stain', value)])
      t.same([reports.length, results.length], [count, 1], value)
    }
  },
)

t.test('a report that no longer holds says so', async (t) => {
  const line = observation('Impression', 'Bleed', { id: 'o' })
  for (const status of ['cancelled', 'entered-in-error']) {
    const { reports, results, past } = summaryOf([line, report('CT head', [line], { status })])
    t.same([reports, results], [[], []], status)
    t.match(past, [{ text: /withdrawn.*CT head.*Bleed/ }])
  }
  for (const [number, isMarked] of [
    ['1', true],
    ['2', false],
  ]) {
    const { reports } = summaryOf([
      report('CT head', [], { conclusion: 'Bleed', identifier: [{ value: '1' }] }),
      report('CT head', [], {
        conclusion: 'Clear',
        identifier: [{ value: number }],
        status: 'corrected',
      }),
    ])
    t.equal(/A corrected report exists.*Bleed/.test(reports[0].text), isMarked, `number ${number}`)
  }
})

t.test('a finding without a report takes its name from what it cites', async (t) => {
  const of = (display, value) => observation('Impression', value, { partOf: [{ display }] })
  t.same(textsOf(summaryOf([of('CT head', 'Bleed'), of('X-ray wrist', 'Clear')]).reports), [
    'Impression (CT head): Bleed',
    'Impression (X-ray wrist): Clear',
  ])
})

t.test('an entry without a value is shown only while it says something', async (t) => {
  const absent = (code) => ({ dataAbsentReason: { coding: [{ code }] } })
  const old = { effectiveDateTime: '2022-03-01' }
  for (const [label, more, count] of [
    ['unknown', absent('unknown'), 0],
    ['failed', absent('error'), 1],
    ['failed long ago', { ...absent('error'), ...old }, 0],
    ['pending', { valueString: 'Pending' }, 1],
    ['pending long ago', { valueString: 'Pending', ...old }, 0],
    [
      'abnormal',
      { ...absent('unknown'), ...old, interpretation: [{ coding: [{ code: 'A' }] }] },
      1,
    ],
  ]) {
    const { notes, results } = summaryOf([observation('Troponin', '', more)])
    t.equal(notes.length + results.length, count, label)
  }
})

t.test('repeats of one study fold neither another study nor an abnormal report away', async (t) => {
  const daily = Array.from({ length: 12 }, () => ({ name: 'Chest X-ray', flags: [] }))
  const abnormal = { name: 'Chest X-ray', flags: [{ code: 'abnormal' }] }
  const head = { name: 'CT head', flags: [] }
  t.same(foldReports([...daily, abnormal, head]), {
    shown: [...daily.slice(0, 7), abnormal, head],
    folded: daily.slice(7),
  })
})

t.test('a test of another specimen replaces nothing, if only its order names that', async (t) => {
  for (const [code, ...orders] of [
    ['16952-4^HSV1 DNA^LN', ['HSV PCR CSF', 'Detected'], ['HSV PCR skin', 'Not detected']],
    ['35492-8^MRSA DNA^LN', ['MRSA PCR blood', 'Detected'], ['MRSA PCR nares', 'Not detected']],
    ['16952-4^HSV1 DNA^LN', ['HSV Hirn', 'Detected'], ['HSV Lippe', 'Not detected']],
    ['33716-2^Non-gyn cytology^LN', ['Pleural fluid', 'Malignant'], ['Urine', 'Negative']],
    ['26464-8^Leukocytes^LN', ['Cell count CSF', '2500'], ['Cell count pleural', '7']],
    [
      '16112-5^Estrogen receptor^LN',
      ['IHC left breast', 'Positive'],
      ['IHC right breast', 'Negative'],
    ],
    ['ER^Receptor percent^L', ['IHC left breast', '90'], ['IHC right breast', '0']],
  ]) {
    const messages = orders.map(([name, value], n) => message(n + 1, name, [[code, value]]))
    const { results } = summaryOf(await charted(...messages))
    t.equal(results.length, 2, code)
    for (const [name, value] of orders) {
      const line = results.find((each) => each.name.includes(name))
      t.ok(line?.value.includes(value) && !line.trend && !line.panel, name)
    }
  }
})

t.test('a test of one specimen keeps its trend under any order', async (t) => {
  for (const [code, ...names] of [
    ['2823-3^Potassium^LN', 'Renal panel', 'Arterial blood gas', 'Fluid balance', 'Left arm draw'],
    ['2160-0^Creatinine^LN', 'Basic panel', 'Urine creatinine clearance'],
    ['26464-8^Leukocytes^LN', 'Cell count CSF', 'Spinal fluid panel'],
    ['X^Zinc^L', 'Blood metals', 'Liver panel'],
  ]) {
    const messages = names.map((name, n) => message(n + 1, name, [[code, `${n + 3}`]]))
    t.match(
      summaryOf(await charted(...messages)).results,
      { length: 1, 0: { trend: 'rising' } },
      code,
    )
  }
})

t.test("a culture tells of the results for its organism's former name", async (t) => {
  const isolate = (name, subId, ...drugs) => [
    [ORGANISM[0], name, subId],
    ...drugs.map(([drug, value]) => [`${drug}^${drug}^L`, value, subId]),
  ]
  const drugs = [
    ['Meropenem', 'R'],
    ['Amikacin', 'S'],
  ]
  async function culturesAfter(...lines) {
    const all = await charted(
      message(1, 'Blood culture', isolate('Gram negative rods', '1', ...drugs)),
      message(1, 'Blood culture', lines, { status: 'C' }),
    )
    // A gateway serves each record under another id.
    const served = all
      .map((each) => each.id)
      .reduce(
        (json, id) => json.replaceAll(new RegExp(`(?<!parent\\W+)${id}`, 'g'), `x${id}`),
        JSON.stringify(all),
      )
    return summaryOf(JSON.parse(served)).cultures.map(({ susceptibilities, remarks }) => [
      susceptibilities.length,
      ...remarks,
    ])
  }
  t.same(await culturesAfter(ORGANISM), [
    [
      0,
      'earlier results, with resistance (Meropenem), were reported for “Gram negative rods” and are not confirmed',
    ],
  ])
  t.same(await culturesAfter(ORGANISM, ...isolate('Gram negative rods', '2', ...drugs)), [[2], [0]])
})

t.test('no culture is said to have found an organism that is not stated', async (t) => {
  const lines = [
    ['RES^Result^L', 'Enterococcus faecium', '1'],
    ['X1^Ampicillin^L', 'Susceptible', '1'],
  ]
  const { results } = summaryOf(await charted(message(1, 'Blood culture', lines)))
  t.notMatch(textsOf(results).join(), /found: Organism not stated/)
})

t.test('a report that is one text concludes with its impression', async (t) => {
  const line = observation('CT abdomen', 'HISTORY: pain\nIMPRESSION:\n1. Aneurysm.', { id: 'o' })
  t.match(summaryOf([line, report('CT abdomen', [line])]).reports, [
    { conclusion: 'IMPRESSION: 1. Aneurysm.', remarks: ['HISTORY: pain'] },
  ])
})
