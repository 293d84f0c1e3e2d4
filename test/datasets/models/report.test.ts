// What researchers and stewards read of a model: its page, its files and the terminal's text.
import { parse } from 'csv-parse/sync'
import t from 'tap'
import { checkLines } from '../../../add-ons/studies/cli/checks-text.ts'
import { modelText } from '../../../add-ons/studies/cli/model-text.ts'
import { studyText } from '../../../add-ons/studies/cli/text.ts'
import { describeFit } from '../../../add-ons/studies/client/describe-fit.ts'
import { modelFiles } from '../../../add-ons/studies/datasets/models/model-files.ts'
import { methodParagraphs } from '../../../add-ons/studies/datasets/models/report/method.ts'
import { modelReport } from '../../../add-ons/studies/datasets/models/report/page.ts'
import { studyOf } from './patients.ts'

const STUDY = studyOf('cox', {
  model: {
    kind: 'cox',
    outcome: 'infarction',
    covariates: ['hba1c', 'sex'],
    references: { sex: 'male' },
    sensitivity: [
      {
        name: 'sugar',
        kind: 'linear',
        outcome: 'hba1c',
        covariates: ['age'],
        siteIntercepts: true,
        where: [{ column: 'age', min: 0, max: 80 }],
      },
      { name: 'men', where: [{ column: 'sex', values: ['male'] }] },
    ],
  },
})
const interval = (estimate, low, high) => ({ estimate, low, high })
const NUMBERS = { ...interval(0.3, -0, 0.59), standardError: 0.1, roundedTo: 0.01 }
const RATIO = { ...NUMBERS, ratio: interval(1.35, 1, 1.81) }
const REFUSAL = { code: 'STUDY_MODEL_SMALL', message: 'there are too few events' }
const FLOW = {
  roundedTo: 5,
  consenting: 135,
  cohort: 95,
  incomplete: 5,
  missing: [{ column: 'hba1c', patients: 5 }],
  withheld: 0,
}
const LINEAR = {
  kind: 'linear',
  outcome: 'hba1c',
  patients: 70,
  terms: [
    { name: '(intercept)', ...interval(1200, 960, 1440), standardError: 120, roundedTo: 10 },
    { name: 'age', column: 'age', ...NUMBERS },
    { name: '(site)=2', column: '(site)', level: '2', reference: '1', ...NUMBERS },
  ],
  table: { columns: [{ column: 'age', mean: 55.1, standardDeviation: 14, roundedTo: 0.1 }] },
  flow: { ...FLOW, outsideSubgroup: 20 },
}
const MODEL = {
  number: 1,
  timeMs: 0,
  kind: 'cox',
  outcome: 'infarction',
  patients: 90,
  events: 30,
  terms: [
    {
      name: 'sex=female',
      column: 'sex',
      level: 'female',
      reference: 'male',
      patients: 40,
      ...RATIO,
    },
    { name: 'hba1c', column: 'hba1c', ...RATIO },
  ],
  table: {
    columns: [
      {
        column: 'sex',
        levels: [
          { level: 'female', patients: 40 },
          { level: 'male', patients: 50 },
        ],
      },
      { column: 'hba1c', mean: 7.9, standardDeviation: 1, roundedTo: 0.01 },
    ],
    followUp: {
      column: 'infarction',
      mean: 280,
      standardDeviation: 110,
      roundedTo: 1,
      personDays: 25200,
    },
  },
  flow: FLOW,
  sensitivity: [
    { name: 'sugar', fit: LINEAR },
    { name: 'men', refusal: REFUSAL },
  ],
  warnings: ['Hardly any patient has a code.'],
}

const siteNames = { 1: 'City Hospital', 2: 'Lakeside Clinic', 3: 'St Brigid Hospital' }
const statusOf = (study, model) => ({ id: 'ab'.repeat(32), study, siteNames, models: [model] })
const pageOf = (study, model) =>
  Buffer.from(modelReport(statusOf(study, model), model).bytes).toString()

t.test('the page and the terminal show every analysis, with the released digits', async (t) => {
  const page = pageOf(STUDY, MODEL).replaceAll(/<[^>]+>/g, ' ')
  t.match(page, MODEL.warnings[0])
  for (const text of [page, modelText(STUDY, MODEL, siteNames)]) {
    const missing = [
      'Consenting patients 135–139 In the cohort 95–99 Left out for missing values 5–9',
      'isolate nobody fewer than 5 Analysed 90',
      'not in the subgroup 20–24',
      'hba1c 5–9',
      'sex: female, n (%) 40 (44.4 %)',
      'hba1c in %, mean (SD) 7.90 (1.00)',
      'Events of infarction, n (%) 30 (33.3 %) Follow-up in days, mean (SD) 280 (110)',
      'sex=female against male 40 0.30 (0.00 to 0.59) 0.10 1.35 (1.00 to 1.81)',
      '(intercept) 70 1200 (960 to 1440) 120',
      'Lakeside Clinic against City Hospital – 0.30',
      REFUSAL.message,
    ].filter((words) => !text.replaceAll(/\s+/g, ' ').includes(words))
    t.strictSame(missing, [])
  }
  t.match(describeFit(STUDY, LINEAR).forest.bars, { length: 1, 0: { label: 'age, per year' } })
  t.match(
    page,
    /Main model\. \w.*Sensitivity analysis: [\w-]+\. \w/s,
    'each plot names its analysis',
  )
})

t.test('the request and the method name each analysis, and only what applies', async (t) => {
  const method = methodParagraphs(STUDY, MODEL).join(' ')
  for (const text of [method, studyText(STUDY)]) {
    t.match(text, 'Cox regression of infarction on hba1c, sex, stratified by site')
    t.match(text, 'each site, in the patients whose age is at least 0 and at most 80 years')
    t.match(text, 'on hba1c, stratified by site, in the patients whose sex is male')
  }
  t.match(
    method,
    /counts twice.+set to that bound.+"male" for sex.+"men" was planned.+Breslow.+Student.+ranges of 5/,
  )
  t.match(studyText(STUDY), 'sex are compared with male')
  t.notMatch(method, 'Logistic')
})

t.test('people read the names of hospitals, and programs their numbers', async (t) => {
  const all = 'City Hospital, Lakeside Clinic and St Brigid Hospital'
  t.match(pageOf(STUDY, MODEL), `at 3 sites (${all})`)
  t.match(studyText(STUDY, siteNames), all)
  t.match(modelText(STUDY, MODEL), 'Member 2 against Member 1', 'from an earlier gateway')
  const status = statusOf(STUDY, MODEL)
  const [, manifest, sensitivity] = modelFiles(status, 'csv').map(({ bytes }) =>
    Buffer.from(bytes).toString(),
  )
  t.strictSame(JSON.parse(manifest).siteNames, siteNames)
  t.match(sensitivity, '(site)=2,(site)=1')
  const marked = { ...status, siteNames: { 1: '<script>', 2: '\u001b[2J' } }
  t.notMatch(Buffer.from(modelReport(marked, MODEL).bytes).toString(), '<script')
  t.notMatch(
    modelText(STUDY, MODEL, marked.siteNames) + studyText(STUDY, marked.siteNames),
    '\u001b[2J',
  )
})

t.test('the further tables follow the CSV and the manifest', async (t) => {
  const files = modelFiles(statusOf(STUDY, MODEL), 'csv')
  const endings = ['csv', 'csv.manifest.json', 'sensitivity.csv', 'patients.csv', 'flow.csv']
  t.strictSame(
    files.map(({ name }) => name),
    endings.map((ending) => `cox-1.${ending}`),
  )
  const rows = (at) => parse(Buffer.from(files[at].bytes), { columns: true, cast: true })
  t.hasStrict(rows(2)[1], { analysis: 'sugar', kind: 'linear', term: 'age', estimate: 0.3 })
  t.hasStrict(rows(2)[3], { analysis: 'men', estimate: '', refusal: REFUSAL.message })
  t.hasStrict(rows(3)[0], { analysis: 'main', level: 'female', level_patients: 40, patients: 90 })
  t.hasStrict(rows(3)[3], { unit: 'days', mean: 280, person_days: 25200, events: 30 })
  t.hasStrict(rows(4)[3], { step: 'missing', column: 'hba1c', at_least: 5, at_most: 9 })
  t.hasStrict(rows(4)[5], { step: 'analysed', at_least: 90, at_most: 90 })
})

t.test('a result of release 0.4 is shown, and no rounding is claimed for it', async (t) => {
  const study = studyOf('linear', { sites: [1] })
  const terms = [{ name: 'age', column: 'age', ...interval(1 / 3, 0, 2 / 3), standardError: 1 / 6 }]
  const old = { ...study.model, number: 1, timeMs: 0, patients: 48, hasIncomplete: true, terms }
  for (const text of [pageOf(study, old), modelText(study, old)]) {
    t.match(text, /at least 5.+0\.3333 \(0 to 0\.6667\).+0\.1667/s)
    t.notMatch(text, /undefined|NaN|power of ten|Flow of|isolate|twice|Breslow/)
  }
  t.equal(modelFiles(statusOf(study, old), 'csv').length, 2)
})

t.test("users' text stays text, and the page loads nothing", async (t) => {
  const markup = '</title><script>\\u001b[2J'
  const spoil = (value) =>
    JSON.parse(
      JSON.stringify(value).replaceAll(/male|hba1c|%|Infarction|A model|Hardly|few/g, markup),
    )
  const page = pageOf(spoil(STUDY), spoil(MODEL))
  t.match(page, '&#60;script&#62;')
  t.notMatch(page, /<script|src=|href=|url\(|@import/)
  t.notMatch(modelText(spoil(STUDY), spoil(MODEL)), '\u001b[2J')
})

t.test('a steward reads each verdict, and is asked to keep it to herself', async (t) => {
  const earlier = [
    {
      id: 'ab'.repeat(32),
      name: 'first',
      kind: 'model',
      analysis: 'old',
      patients: 31,
      shared: 29,
    },
  ]
  const checks = [
    { patients: 30, withheld: 2 },
    { analysis: 'sugar', patients: 20, withheld: 0, possibleRefusal: REFUSAL },
    { analysis: 'men', patients: 0, withheld: 0, refusal: REFUSAL },
  ]
  t.match(checkLines({ model: {}, earlier, checks }).filter(Boolean), [
    /first \(abababab\) +sensitivity analysis old +31 +29/,
    /use 30 of its patients for the main model.+leave out 2 more/,
    /^warning: .+sugar today. The result is refused unless.+too few events\.$/,
    /REFUSAL: .+analysis men today: there are too few events\. That does not stop/,
    /Only you.+Do not pass/,
  ])
  const table = checkLines({ earlier: [], checks: [{ ...checks[0], refusal: REFUSAL }] })
  t.match(table.join(' '), /No earlier result.+refuse the table.+The study would fail/)
  t.strictSame(checkLines({}), [])
})
