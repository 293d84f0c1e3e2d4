// The portal's study form, the words that stewards approve, and the survival curve.
import t from 'tap'
import { readStudyTable } from '../../main/sdk/portal.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { emptyColumn, emptyCriterion } from '../../add-ons/studies/portal/criterion-draft.ts'
import { codeSetName, draftOf, emptyDraft } from '../../add-ons/studies/portal/draft.ts'
import { studyTextOf, withFormNames } from '../../add-ons/studies/portal/draft.ts'
import { atRiskOn, axisDays, kaplanMeier } from '../../add-ons/studies/portal/kaplan-meier.ts'
import { cohortLines, columnLines, indexLines } from '../../add-ons/studies/portal/sentences.ts'
import { modelLines, privacyText } from '../../add-ons/studies/portal/sentences.ts'
import { valuesOf } from '../../add-ons/studies/datasets/columns.ts'
import { listAnalyses } from '../../add-ons/studies/datasets/models/analyses.ts'
import { chosenCovariates, listCategories } from '../../add-ons/studies/portal/model-draft.ts'
import { forestAxis } from '../../add-ons/studies/client/forest.ts'
import { missingAnswer } from '../../add-ons/studies/portal/steps.ts'
import { readStudyText } from '../../add-ons/studies/portal/study-text.ts'
import { formatCsvRecord } from '../../primitives/csv-writer.ts'

const DIABETES = 'http://snomed.info/sct|44054006'
const METFORMIN = 'http://www.nlm.nih.gov/research/umls/rxnorm|860975'
const HBA1C = 'http://loinc.org|4548-4'

const criterion = (fields) => ({ ...emptyCriterion(), ...fields })
const column = (fields) => ({ ...emptyColumn(), ...fields })
const DRAFT = {
  ...emptyDraft(),
  title: 'Stays and sugar',
  description: 'We want to learn who comes back.',
  sites: [1],
  ageMin: '18',
  codeSets: [{ name: 'metformin', codes: [METFORMIN] }],
  index: criterion({ event: 'visit', pick: 'last', since: '2020-01-01' }),
  has: [
    criterion({ codes: ` ${DIABETES},\n`, to: '0', atLeast: '2', atMost: '9' }),
    criterion({
      event: 'any',
      codes: 'left from another kind',
      members: [
        criterion({ event: 'medicine', codeSet: 'metformin', when: 'current' }),
        criterion({ event: 'none', members: [criterion({ event: 'visit', from: '−30' })] }),
      ],
    }),
  ],
  lacks: [criterion({ event: 'death', codes: DIABETES, anchor: 'end', to: '0' })],
  moreColumns: [
    column({ name: 'back', event: 'visit', anchor: 'end', from: '1', to: '30', unit: '%' }),
    column({
      ...{ name: 'sugar', kind: 'measurement', codes: HBA1C, from: '-365', atLeast: '3' },
      ...{ unit: '%', min: '4', max: '15', step: '.5' },
    }),
    column({ name: 'died', kind: 'days', event: 'death', to: '360', step: '30', when: 'current' }),
  ],
}
const STUDY = parseStudy(studyTextOf(DRAFT))

t.test('the form gives the study that a file would, without its hidden fields', async (t) => {
  const written = parseStudy(`
name: stays-and-sugar
title: Stays and sugar
description: We want to learn who comes back.
sites: [1]
codeSets: [{ name: metformin, codes: ['${METFORMIN}'] }]
cohort:
  ageMin: 18
  index: { event: visit, pick: last, since: 2020-01-01 }
  has:
    - { event: diagnosis, codes: ['${DIABETES}'], window: { to: 0 }, atLeast: 2, atMost: 9 }
    - any:
        - { event: medicine, codeSet: metformin, when: current }
        - none: [{ event: visit, window: { from: -30 } }]
  lacks: [{ event: death, window: { anchor: end, to: 0 } }]
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
  - { name: back, kind: presence, event: visit, window: { anchor: end, from: 1, to: 30 } }
  - { name: sugar, kind: measurement, event: result, codes: ['${HBA1C}'], pick: last,
      window: { from: -365 }, unit: '%', min: 4, max: 15, step: 0.5 }
  - { name: died, kind: days, event: death, window: { to: 360 }, step: 30, censor: last-contact }
`)
  t.strictSame(STUDY, written)
  t.equal(missingAnswer(DRAFT), undefined)
  t.match(missingAnswer({ ...DRAFT, columns: [] }).message, 'Choose age, sex or region')

  const series = { ...DRAFT, kind: 'series', conditions: ['influenza'], columns: [] }
  t.match(parseStudy(studyTextOf(series)), {
    codeSets: undefined,
    cohort: { index: undefined, has: { length: 1 }, lacks: { length: 0 } },
    columns: { length: 0 },
  })
})

t.test("a mistake is refused under the form's name for its place", async (t) => {
  const refusal = (change) => {
    const draft = { ...DRAFT, ...change }
    try {
      return parseStudy(studyTextOf(draft))
    } catch (error) {
      return withFormNames(error.message, draft)
    }
  }
  const wrong = criterion({ event: 'visit', atLeast: '1,000' })
  const group = criterion({ event: 'all', members: [DRAFT.has[0], wrong] })
  t.match(refusal({ lacks: [group] }), /^Exclusion 1\.2: atLeast must be/)
  t.match(refusal({ index: undefined }), /^Criterion 1: window needs Index event, from/)
  t.match(refusal({ moreColumns: [column({ name: 'flu' })] }), /^Column flu: codes is needed/)
  t.match(refusal({ has: [] }), /^Code set \(metformin\) is used by no criterion/)
})

t.test('any file name gives a valid and new name for its code set', async (t) => {
  const sets = []
  for (const file of ['2.16.840 (1).csv', '糖尿病.json', '糖尿病.json', `${'a'.repeat(99)}.csv`])
    sets.push({ name: codeSetName(file, sets), codes: [METFORMIN] })
  const has = sets.map(({ name }) => criterion({ event: 'medicine', codeSet: name }))
  t.equal(parseStudy(studyTextOf({ ...DRAFT, codeSets: sets, has })).codeSets.length, 4)
})

const NESTED = parseStudy(`
name: cohort-12
title: Nested
description: It has the rules that the form cannot edit.
purpose: PUBHLTH
waitDays: 3
sites: [1, 2]
privacy: { k: 7, confidentiality: R }
codeSets:
  - name: diabetes
    codes: ['http://hl7.org/fhir/sid/icd-10-cm|E11']
    except: ['http://hl7.org/fhir/sid/icd-10-cm|E11.9']
columns: [{ name: years, kind: age }]
cohort:
  ageMin: 18
  ageOn: 2019-12-31
  index:
    pick: first-qualifying
    any: [{ codeSet: diabetes, firstEver: true, where: [{ sex: female }] }, { event: visit }]
    where: [{ observed: { before: 365, after: 0 } }]
  has:
    - atLeast: 1
      atMost: 1
      any:
        - age: { min: 0, max: 70, by: year }
        - day: { since: 2010-01-01, until: 2020-01-01 }
    - { event: result, codes: ['${HBA1C}'], value: { min: 0, below: 9, unit: '%' } }
  lacks:
    - event: visit
      count: records
      atLeast: 2
      timing: [{ of: end, from: 0, to: 9, anchor: end }]
      where:
        - { event: result, codes: ['${HBA1C}'], sameVisit: true, answers: ['${DIABETES}'],
            value: { above: 1, max: 9, writtenIn: ['%'] } }
`)

t.test('a loaded study comes out as it went in, and the form only adds to its rules', async (t) => {
  const read = (draft) => parseStudy(studyTextOf(draft))
  const series = read({ ...DRAFT, kind: 'series', conditions: ['cough'], weeks: '3' })
  const cox = read({ ...DRAFT, kind: 'model', model: { ...DRAFT.model, outcome: 'died' } })
  t.strictSame(cox.model, { kind: 'cox', outcome: 'died' })
  for (const study of [NESTED, series, cox, { ...STUDY, reward: { coins: 5 } }]) {
    t.strictSame(read(draftOf(study)), study)
    t.equal(missingAnswer(draftOf(study)), undefined)
  }
  const { has, lacks, codeSets } = DRAFT
  const added = read({ ...draftOf(NESTED), has, lacks, codeSets })
  t.strictSame(added.codeSets, [...STUDY.codeSets, ...NESTED.codeSets])
  for (const list of ['has', 'lacks'])
    t.strictSame(added.cohort[list], [...STUDY.cohort[list], ...NESTED.cohort[list]])
})

const ANALYSES = parseStudy(
  JSON.stringify({
    ...STUDY,
    sites: [1, 2],
    columns: [
      ...STUDY.columns,
      { name: 'area', kind: 'region', values: ['North'] },
      { name: 'type', kind: 'category', categories: [{ name: 'two', codes: [DIABETES] }] },
    ],
    model: {
      kind: 'logistic',
      outcome: 'back',
      siteIntercepts: true,
      references: { sex: 'male', type: 'none' },
      sensitivity: [
        {
          name: 'men',
          where: [
            { column: 'sex', values: ['male'] },
            { column: 'sugar', min: 1e-7, max: 9.1 },
          ],
        },
        { name: 'crude', kind: 'logistic', covariates: ['type', 'age'], siteIntercepts: false },
        { name: 'death', kind: 'cox', outcome: 'died' },
      ],
    },
  }),
)

t.test('the form keeps every analysis of a file, and follows a removed column', async (t) => {
  const draft = draftOf(ANALYSES)
  t.strictSame(parseStudy(studyTextOf(draft)), ANALYSES)
  const without = (name) =>
    parseStudy(studyTextOf({ ...draft, columns: draft.columns.filter((each) => each !== name) }))
  const { references, sensitivity } = without('type').model
  t.strictSame(references, { sex: 'male' })
  t.strictSame(sensitivity[1].covariates, ['age'])
  const { message } = t.throws(() => without('sugar'), 'a subgroup never widens unnoticed')
  t.match(withFormNames(message, draft), /^Sensitivity analysis 1, subgroup rule 2: column must/)
})

t.test("the form and the words show the engine's analyses", async (t) => {
  const { columns } = ANALYSES
  const { model } = draftOf(ANALYSES)
  const lines = modelLines(ANALYSES)
  for (const [at, { study }] of listAnalyses(ANALYSES).entries()) {
    const { outcome, covariates, siteIntercepts } = study.model
    t.strictSame(chosenCovariates(columns, model, model.sensitivity[at - 1]), covariates)
    t.ok(lines[at].text.endsWith(`how ${outcome} depends on ${covariates.join(', ')}`))
    t.equal(JSON.stringify(lines[at]).includes('intercept'), siteIntercepts)
  }
  t.match(lines[1].members, [
    { text: 'whose sex is male' },
    { text: /whose sugar is at least .+ and at most 9.1/ },
  ])
  t.match(JSON.stringify(lines), 'type are compared with none')
  for (const each of columns.filter(({ kind }) => !/age|measurement|days/.test(kind)))
    t.strictSame(listCategories(columns, each.name), valuesOf(each))
})

t.test('a study file is read in UTF-16, and a wrong file gets its cause', async (t) => {
  t.equal(readStudyText(Buffer.from('\uFEFFtitle: Año', 'utf16le')).content, 'title: Año')
  t.match(readStudyText(Buffer.from('title: Año', 'latin1')).problem, 'UTF-8')
  const wrapped = JSON.stringify({ expression: JSON.stringify({ PrimaryCriteria: {} }) })
  t.match(readStudyText(Buffer.from(wrapped)).problem, 'stele study import')
})

t.test('a forest plot puts ratios on a logarithmic axis', async (t) => {
  const { ticks, place } = forestAxis([{ low: Math.log(0.5), high: Math.log(4) }], true)
  t.strictSame(ticks, [0.25, 1, 4])
  t.strictSame([0.5, 1, 2, 4].map(Math.log).map(place).map(Math.round), [25, 50, 75, 100])
})

const wordsOf = (study) =>
  JSON.stringify([indexLines(study), cohortLines(study), columnLines(study), privacyText(study)])

t.test('the words change with every field of the cohort, columns and privacy', async (t) => {
  const dated = { since: '2020-01-01', until: '2021-01-01' }
  const study = structuredClone(STUDY)
  study.sites = [1, 2]
  Object.assign(study.cohort, { ageMax: 80, sex: 'female' })
  Object.assign(study.privacy, { l: 2 })
  study.cohort.has.push({ all: [{ codes: [DIABETES], ...dated, when: 'starts' }] })
  study.columns.push(
    { name: 'where', kind: 'region', values: ['North'] },
    { name: 'gene', kind: 'variant', variant: 'GRCh38:17:43071077:T:C' },
    { name: 'type', kind: 'category', categories: [{ name: 'two', codes: [DIABETES], ...dated }] },
  )
  const { index, ageOn, has, lacks } = structuredClone(NESTED.cohort)
  index.any.push({ event: 'visit', codes: [], ...dated })
  Object.assign(study.cohort, { index, ageOn })
  study.cohort.has.push(...has, ...lacks)
  const OTHER = {
    firstEver: false,
    sameVisit: false,
    by: false,
    of: 'start',
    count: 'days',
    event: 'procedure',
    pick: 'first',
    anchor: 'start',
    when: 'overlaps',
    sex: 'male',
    censor: 'end-of-follow-up',
    confidentiality: 'R',
  }
  const before = wordsOf(study)
  const unseen = []
  let tried = 0
  const vary = (holder, path) => {
    for (const [key, value] of Object.entries(holder)) {
      // A measurement's event can only be a result.
      if (key === 'kind' || value === 'result') continue
      if (typeof value === 'object') vary(value, `${path}.${key}`)
      else {
        holder[key] = OTHER[key] ?? value + 1
        tried++
        if (wordsOf(study) === before) unseen.push(`${path}.${key}`)
        holder[key] = value
      }
    }
  }
  for (const part of ['cohort', 'columns', 'privacy']) vary(study[part], part)
  t.strictSame(unseen, [])
  t.ok(tried > 80)
  t.match(before, 'in the visit of that event')
  t.match(indexLines(STUDY)[0].text, /^The last time .+ since 2020-01-01/)
})

t.test('the words state the defaults', async (t) => {
  const said = (fields) =>
    cohortLines({ cohort: { has: [{ codes: [], event: 'medicine', ...fields }], lacks: [] } })[1]
      .text
  t.equal(said({}), 'With a medicine taken, unless stopped')
  t.equal(
    said({ window: { from: -365, to: 1, anchor: 'end' } }),
    'With a medicine taken, since 365 days before the end of the index event, until 1 day after the end of the index event, under way then, also if stopped',
  )
  t.match(columnLines(STUDY).at(-1).text, /since 1 day after the index event.+the last contact/)
})

// Weeks in remission on 6-mercaptopurine, from Freireich et al., Blood 21(6), 1963.
const REMISSION = '6 6 6 6+ 7 9+ 10 10+ 11+ 13 16 17+ 19+ 20+ 22 23 25+ 32+ 32+ 34+ 35+'.split(' ')

t.test('Kaplan-Meier gives the published estimate for the 6-MP trial', async (t) => {
  const steps = kaplanMeier(['', ...REMISSION.toReversed()])
  t.strictSame(
    steps
      .filter(({ events }) => events > 0)
      .map(({ day, atRisk, events, survival }) => [day, atRisk, events, survival.toFixed(3)]),
    [
      [6, 21, 3, '0.857'],
      [7, 17, 1, '0.807'],
      [10, 15, 1, '0.753'],
      [13, 12, 1, '0.690'],
      [16, 11, 1, '0.627'],
      [22, 7, 1, '0.538'],
      [23, 6, 1, '0.448'],
    ],
  )
  t.strictSame(
    axisDays(35, 1).map((day) => `${day}: ${atRiskOn(steps, day)}`),
    ['0: 21', '9: 16', '18: 9', '27: 4', '36: 0'],
  )
  t.strictSame([kaplanMeier(['']), axisDays(0, 30)], [[], [0, 30]])
  t.throws(() => kaplanMeier(['yes']), RangeError)
})

t.test('a released table is read back, with quotes and empty cells', async (t) => {
  const rows = [
    ['region', 'died'],
    ['North, "upper"', '30+'],
    ['South', ''],
  ]
  const file = (name, content) => ({ name, bytes: Buffer.from(content) })
  const table = readStudyTable([
    file('a-1.csv', rows.map((row) => formatCsvRecord(row)).join('')),
    file('a-1.csv.manifest.json', '{}'),
  ])
  t.strictSame(table, {
    columns: rows[0],
    rows: rows.slice(1),
    warnings: [],
    notes: [],
    matches: [],
  })
})
