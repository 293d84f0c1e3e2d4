// A study with sensitivity analyses, from the stewards' review to its results and their repeat.
import t from 'tap'
import { listAnalyses } from '../../../add-ons/studies/datasets/models/analyses.ts'
import { rehearseTable } from '../../../add-ons/studies/datasets/models/rehearse.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { hospitals } from './hospitals.ts'
import { COHORT, PAPER, PRESSURE } from './paper.ts'
import { flag, studyOf } from './patients.ts'

t.setTimeout(300_000)

const OVERLAP = { refusal: { code: 'STUDY_MODEL_OVERLAP' } }
const FIRST_SITE = COHORT.filter(({ site, hba1c }) => site === 1 && hba1c)
const ALONE = studyOf('linear', { sites: [1] })
const coxWith = (fields) =>
  studyOf('cox', { model: { kind: 'cox', outcome: 'infarction', ...fields } })

t.test('what a review refuses as a second study, one study gives', async (t) => {
  const { run, review } = hospitals(t)
  await run(studyOf('cox'), COHORT)
  for (const [study, cohort] of [
    [studyOf('cox', { more: [PRESSURE] }), COHORT],
    [studyOf('cox'), COHORT.filter(({ age }) => age >= 30)],
  ]) {
    const [check] = await review(study, cohort)
    t.match(check, OVERLAP)
    t.strictSame((await run(study, cohort))[0].refusal, check.refusal)
  }

  const checks = await review(PAPER, COHORT)
  const results = await run(PAPER, COHORT)
  t.strictSame(
    results.flatMap(({ refusal }) => refusal ?? []),
    [],
  )
  t.strictSame(
    checks.map(({ patients }) => patients),
    results.map(({ used }) => used.filter(({ site }) => site === 1).length),
    'the review foresaw how many patients each analysis uses',
  )
  const [main, withPressure, older] = results.map(({ fit }) => fit)
  t.equal(main.patients, 127, 'the main model keeps every complete row')
  t.strictSame(main.flow, {
    roundedTo: 5,
    consenting: 300,
    cohort: 135,
    incomplete: 5,
    missing: [
      { column: 'hba1c', patients: 5 },
      { column: 'infarction', patients: 0 },
    ],
    withheld: 0,
  })
  t.hasStrict(main.terms.at(-1), { name: 'weight=over', reference: 'none' })
  const described = ({ table }) => table.columns.map(({ column }) => column)
  t.strictSame([main, withPressure].map(described), [
    ['age', 'sex', 'hba1c', 'weight'],
    ['pressure'],
  ])
  t.ok(results[2].used.every(({ age }) => age >= 30))
  t.hasStrict(older.flow, {
    outsideSubgroup: 0,
    withheld: 5 * Math.floor((123 - older.patients) / 5),
  })
  t.comment(`patients: ${results.map(({ fit }) => fit.patients).join(', ')}`)
  t.strictSame(await run(PAPER, COHORT), results, 'a repeat tells nothing new')
})

t.test(
  'a refused sensitivity analysis leaves the others, and large subgroups stay whole',
  async (t) => {
    const study = coxWith({
      sensitivity: [
        { name: 'young', where: [{ column: 'age', max: 25 }] },
        { name: 'men', where: [{ column: 'sex', values: ['male'] }] },
      ],
    })
    const [main, young, men] = await hospitals(t).run(study, COHORT)
    t.equal(young.refusal.code, 'STUDY_COHORT_SMALL')
    t.strictSame(
      men.used,
      main.used.filter(({ male }) => male),
    )
    t.strictSame(listAnalyses(study)[2].study.model.covariates, ['age', 'hba1c'])
  },
)

t.test('a review foresees every refusal that its own patients decide', async (t) => {
  const { run, review } = hospitals(t)
  t.match(await review(ALONE, FIRST_SITE.slice(0, 20)), [{ refusal: { message: /need 30/ } }])
  t.strictSame(await review(ALONE, FIRST_SITE.slice(1)), [{ patients: 41, withheld: 0 }])
  t.ok((await run(studyOf('linear'), COHORT))[0].fit, 'and records nothing')

  const corrected = COHORT.map((each, at) => ([1, 2].includes(at) ? { ...each, hba1c: 12 } : each))
  t.match(await review(studyOf('linear'), corrected), [{ possibleRefusal: OVERLAP.refusal }])
  t.match(await run(studyOf('linear'), corrected), [OVERLAP])

  const model = { kind: 'logistic', outcome: 'ill', siteIntercepts: true }
  const healthy = COHORT.map((each) => (each.site === 1 ? { ...each, ill: 'no' } : each))
  const [check] = await review(studyOf('linear', { more: [flag('ill')], model }), healthy)
  t.match(check.refusal.message, /siteIntercepts needs k = 5 patients with ill/)
})

t.test('a model and a table do not isolate a patient, whichever comes first', async (t) => {
  const { run, contexts, siteStudy } = hospitals(t)
  const inTable = FIRST_SITE.slice(1)
  const places = Object.fromEntries(inTable.map(({ account }) => [account, 0]))
  await (await contexts[1].store('studies-placed')).put('release', places)
  const strict = studyOf('linear', { sites: [1], privacy: { overlaps: 0 } })
  t.match(await run(strict, FIRST_SITE), [{ refusal: { code: 'STUDY_BUDGET_SPENT' } }])
  t.strictSame((await run(ALONE, FIRST_SITE))[0].used, inTable)
  t.strictSame((await run(ALONE, FIRST_SITE))[0].used, inTable, 'also when it is repeated')
  t.strictSame((await run(strict, inTable))[0].used, inTable)

  const table = async (cohort) =>
    rehearseTable(await siteStudy({ ...ALONE, model: undefined }, cohort))
  const unmeasured = COHORT.filter(({ hba1c }) => !hba1c).map((each) => ({ ...each, site: 1 }))
  t.match(await table(FIRST_SITE), OVERLAP)
  t.match(await table([...FIRST_SITE, ...unmeasured]), OVERLAP, 'empty cells hide nobody')
  t.notOk((await table(inTable)).refusal)
})

t.test('a faulty analysis is refused with its field', async (t) => {
  t.strictSame(parseStudy(JSON.stringify(PAPER)), PAPER)
  const varied = (fields) => ({ sensitivity: [{ name: 'a', ...fields }] })
  for (const [fields, message] of [
    [{ covariates: ['age', 'bmi'] }, /model.covariates.1 must name one of the columns age, sex/],
    [{ covariates: ['age', 'sex'] }, /\(hba1c\) is used by no model/],
    [{ siteIntercepts: true }, /always has a stratum for each site/],
    [{ references: { sex: 'man' } }, /references.sex must be among female, male, other/],
    [{ references: { age: '50' } }, /references.age is a number/],
    [{ references: { infarction: 'yes' } }, /must have covariates as its keys/],
    [{ sensitivity: [{ name: 'a' }, { name: 'a' }] }, /different names/],
    [
      varied({ kind: 'linear' }),
      /sensitivity.0.outcome must name a column of the kind measurement/,
    ],
    [varied({ where: [{ column: 'age', values: ['50'] }] }), /where.0 needs min or max/],
    [varied({ where: [{ column: 'sex', min: 1 }] }), /where.0 needs values/],
  ])
    t.throws(() => coxWith(fields), { code: 'STUDY_INVALID', message })
})
