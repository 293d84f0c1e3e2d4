// Reading trial files, and comparing outcomes.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { parseTrialFile, protocolOf, reportedOf } from '../../../add-ons/trials/cli/file.ts'
import { outcomeChanges } from '../../../add-ons/trials/interop/outcome-changes.ts'
import { OUTCOME_RANKS } from '../../../primitives/trial-protocol.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const parse = (value, study) =>
  parseTrialFile(Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)), study)
const record = (nctId, modules = {}, more = {}) => ({
  protocolSection: { identificationModule: { nctId, briefTitle: 'Café' }, ...modules },
  ...more,
})
const LEAST = { nct: 'NCT00000001', title: 'Café', conditions: [], interventions: [], outcomes: [] }
const YAML = 'name: A\ntitle: T\noutcomes:\n  primary:\n    - measure: Pain\n'
const outcome = (rank, measure, timeFrame = 'Week 1') => ({ rank, measure, timeFrame })
const kindsOf = (before, after) =>
  outcomeChanges(before, after).map((each) => `${each.kind} ${(each.before ?? each.after).measure}`)

t.test('a record needs only its number and title, however it was saved', async (t) => {
  const study = record('NCT00000001', { statusModule: null, outcomesModule: {} })
  const text = JSON.stringify(study, null, 2)
  const forms = [
    Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
    Buffer.from(`\ufeff${text}`, 'utf16le'),
    Buffer.from(text.normalize('NFD')),
    Buffer.from(`{"studies": [${text}], "nextPageToken": "x"}`),
    Buffer.from(`[${text}]`),
  ]
  for (const bytes of forms) t.strictSame(protocolOf(parseTrialFile(bytes)), LEAST)
  const two = { studies: [record('NCT00000002'), study] }
  t.throws(() => parse(two), /2 studies; choose one with --study/)
  t.strictSame(protocolOf(parse(two, 'nct00000001')), LEAST)
})

t.test('outcomes keep their rank, and unposted results are not reported', async (t) => {
  const outcomesModule = {
    otherOutcomes: [{ measure: 'C' }],
    primaryOutcomes: [{ measure: 'Score \\>= 2', timeFrame: ' Week 1 ', description: '' }],
  }
  const outcomeMeasures = [
    { type: 'PRIMARY', title: 'A', reportingStatus: 'NOT_POSTED' },
    { type: 'SECONDARY', title: 'B', timeFrame: 'Week 1' },
    { type: 'POST_HOC', title: 'C' },
  ]
  const statusModule = { startDateStruct: { date: '2006-11' } }
  const results = { resultsSection: { outcomeMeasuresModule: { outcomeMeasures } } }
  const draft = parse(record('NCT00000001', { outcomesModule, statusModule }, results))
  const other = { rank: 'other', measure: 'C' }
  const outcomes = [outcome('primary', 'Score >= 2'), other]
  t.strictSame(protocolOf(draft), { ...LEAST, start: '2006-11', outcomes })
  t.strictSame(reportedOf(draft), [outcome('secondary', 'B'), other])
  t.throws(() => reportedOf(parse(record('NCT00000001'))), /no resultsSection/)
})

t.test('our own file gives the protocol, its sites and its window', async (t) => {
  const draft = parse(`${YAML}start: 2026\nsites: [1, lab-c]\nwindowDays: 3\n`)
  t.match(draft, { sites: ['1', 'lab-c'], windowDays: 3 })
  t.match(protocolOf(draft), { name: 'A', start: '2026', outcomes: [{ rank: 'primary' }] })
})

t.test('a bad file is refused with its cause', async (t) => {
  const withOutcomes = (primaryOutcomes) =>
    record('NCT00000001', { outcomesModule: { primaryOutcomes } })
  const cases = [
    ['{"protocolSection": {', /well-formed JSON/],
    ['<clinical_study/>', /XML/],
    ['NCT Number,Study Title\r\nNCT00000001,"Sleep: a trial"\r\n', /CSV; download .* as JSON/],
    ['\ufeff"Rank";"Title"\n1;Sleep\n', /CSV/],
    ['My search\n\nNCT Number\tStudy Title\n', /CSV/],
    ['PK\x03\x04', /ZIP/],
    ['TY  - DBASE\n', /RIS/],
    [{ resourceType: 'ResearchStudy' }, /FHIR/],
    [{ FullStudiesResponse: {} }, /classic API/],
    [{ studies: [] }, /no study/],
    [record('12'), /NCT and eight digits/],
    [withOutcomes('Pain'), /primaryOutcomes must be a list/],
    [withOutcomes([{ measure: 1 }]), /measure must be text/],
    [withOutcomes([{ timeFrame: 'Week 1' }]), /outcomes\/0 .*measure/],
    [
      withOutcomes(
        Array.from({ length: 30 }, () => ({ measure: 'a', description: 'a'.repeat(40_000) })),
      ),
      /900 KiB/,
    ],
    [YAML.replace('name: A\n', ''), /NCT number .* or a short `name`/],
    [YAML.replace('title: T\n', ''), /title/],
    [`${YAML}start: 2026-02-30`, /start must be a date/],
    [`${YAML}start: 01/02/2026`, /start must be a date/],
  ]
  for (const [value, message] of cases)
    t.throws(() => protocolOf(parse(value)), { code: 'TRIAL_FILE_INVALID', message })
  t.throws(() => parse(`${YAML}windowDay: 3`), { details: { line: 6, didYouMean: 'windowDays' } })
  t.throws(() => parseTrialFile(Buffer.from('title: Café', 'latin1')), /UTF-8/)
})

t.test('any JSON in any module gives a protocol or a clear error', async (t) => {
  const module = fc.constantFrom('identification', 'outcomes', 'status', 'conditions')
  const field = fc.constantFrom('nctId', 'primaryOutcomes', 'startDateStruct', 'conditions')
  const faults = new Set()
  const property = fc.property(module, field, fc.jsonValue(), (name, key, value) => {
    try {
      protocolOf(parse(record('NCT00000001', { [`${name}Module`]: { [key]: value } })))
    } catch (error) {
      faults.add(error.code)
    }
  })
  await fc.assert(property, { seed: 27, numRuns: 300 })
  t.strictSame([...faults], ['TRIAL_FILE_INVALID'])
})

t.test('each kind of outcome switching is named', async (t) => {
  const registered = [
    outcome('primary', 'Pain'),
    outcome('secondary', 'Pain', 'Week 9'),
    outcome('secondary', 'Sleep'),
    outcome('secondary', 'Mood'),
    outcome('secondary', 'Falls'),
    { ...outcome('other', 'Response'), description: '50% less pain' },
  ]
  const reported = [
    outcome('secondary', ' pain.', 'WEEK  9'),
    outcome('secondary', 'Pain'),
    outcome('primary', 'Sleep'),
    outcome('secondary', 'Mood', 'Week 2'),
    outcome('secondary', 'Weight'),
    { ...outcome('other', 'Response'), description: '30% less pain' },
  ]
  t.strictSame(kindsOf(registered, reported), [
    'redefined Response',
    'demoted Pain',
    'promoted Sleep',
    'time-frame Mood',
    'dropped Falls',
    'added Weight',
  ])
})

t.test('two lists have no changes exactly if they hold the same outcomes', async (t) => {
  const one = fc.record({
    rank: fc.constantFrom(...OUTCOME_RANKS),
    measure: fc.constantFrom('a', 'b'),
    timeFrame: fc.constantFrom('x', 'y'),
  })
  const list = fc.array(one, { maxLength: 5 })
  const sorted = (items) => String(items.map((each) => JSON.stringify(each)).sort())
  const property = fc.property(list, list, (a, b) => {
    const isQuiet = outcomeChanges(a, b).length === 0
    return isQuiet === (sorted(a) === sorted(b)) && outcomeChanges(a, a.toReversed()).length === 0
  })
  await t.resolves(fc.assert(property, { seed: 27, numRuns: 500 }))
})

const real = corpusPath('trials/NCT02552212.json')
t.test(
  "a real record's results equal its outcomes",
  { skip: !real && CORPUS_ABSENT },
  async (t) => {
    const draft = parseTrialFile(readFileSync(real))
    const { name, outcomes } = protocolOf(draft)
    t.strictSame([name, outcomes.length, reportedOf(draft).length], ['C-AXSPAND', 31, 31])
    t.strictSame(outcomeChanges(outcomes, reportedOf(draft)), [])
  },
)
