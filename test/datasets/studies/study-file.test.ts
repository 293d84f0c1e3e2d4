// Reading a study file, and the data set that follows from it.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { measurementText, valuesOf } from '../../../add-ons/studies/datasets/columns.ts'
import { definitionOf, studyId, studyTerms } from '../../../add-ons/studies/datasets/definition.ts'
import { demandLevelFits } from '../../../add-ons/studies/datasets/level.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { EXAMPLES } from './sources.ts'

const example = (name) =>
  readFileSync(new URL(`../../../examples/study/${name}.yaml`, import.meta.url), 'utf8')
const TABLE = parseStudy(example('blood-sugar'))
const SERIES = parseStudy(example('respiratory'))
const [AGE, , HBA1C] = TABLE.columns
const changed = (study, change) => parseStudy(JSON.stringify({ ...study, ...change }))

t.test('defaults are filled in, and the result reads as itself', async (t) => {
  t.strictSame(TABLE.privacy, { k: 5, confidentiality: 'N', siteFloor: 2, overlaps: 3 })
  for (const study of [TABLE, SERIES, ...EXAMPLES])
    t.equal(JSON.stringify(changed(study, {})), JSON.stringify(study))
  t.strictSame(parseStudy(`\uFEFF${example('blood-sugar').replaceAll('\n', '\r\n')}`), TABLE)
})

t.test('a mistake is refused with its field', async (t) => {
  const column = (change) => ({ columns: [AGE, { ...HBA1C, ...change }] })
  const gene = (variant) => ({ columns: [AGE, { name: 'gene', kind: 'variant', variant }] })
  const cases = [
    [TABLE, { colums: [] }, /colums is not a known field.*did you mean columns/],
    [TABLE, { sites: [1, 1] }, /sites must name each member once/],
    [TABLE, { title: 'a\u001b[2Jb' }, /title must be plain text/],
    [TABLE, { privacy: { k: 1 } }, /privacy.k must be >= 2/],
    [TABLE, { columns: [HBA1C] }, /need one of the kinds age, sex and region/],
    [TABLE, { columns: [AGE, AGE] }, /different names/],
    [TABLE, gene('GRCh38:17:43071077:T:C'), /confidentiality must be R/],
    [TABLE, gene('rs80357906'), /ASSEMBLY:CHROM:POS:REF:ALT/],
    [TABLE, gene('GRCh38:17:43071077:T:T'), /ASSEMBLY:CHROM:POS:REF:ALT/],
    [TABLE, column({ unit: undefined }), /columns.1.unit is needed/],
    [TABLE, column({ values: ['a'] }), /columns.1.values has no meaning/],
    [TABLE, column({ step: 0 }), /step above 0/],
    [TABLE, column({ step: 0.7 }), /whole steps/],
    [TABLE, column({ step: 0.001 }), /at most 2000 steps/],
    [TABLE, column({ codes: ['4548-4'] }), /system\|code/],
    [TABLE, column({ since: '2025-02-30' }), /since is not a day/],
    [
      TABLE,
      { columns: [AGE, ...'abc'.split('').map((name) => ({ ...HBA1C, name }))] },
      /combinations/,
    ],
    [TABLE, { columns: [{ name: 'r', kind: 'region', values: ['Other'] }] }, /must differ/],
    [SERIES, { series: { ...SERIES.series, start: '05.01.2026' } }, /series.start .* YYYY-MM-DD/],
    [SERIES, { cohort: {} }, /which records make a case/],
    [SERIES, { columns: [HBA1C] }, /cannot be measurements/],
    [SERIES, { series: { ...SERIES.series, budget: 1 } }, /at least epsilon/],
  ]
  for (const [study, change, message] of cases)
    t.throws(() => changed(study, change), { code: 'STUDY_INVALID', message }, String(message))
  t.throws(() => parseStudy('a: [1'), { code: 'STUDY_INVALID', message: /not valid YAML/ })
  t.throws(() => parseStudy(' '.repeat(3_500_001)), { message: /at most 3500000 characters/ })
})

t.test('the text of a stored study, and so its id, stays as it is', async (t) => {
  const stored =
    '{"name":"s","title":"s","description":"s","sites":[1],"cohort":{"has":[{"since":"2020-01-01","codes":["a|b"]}],"lacks":[]},' +
    '"columns":[{"name":"age","kind":"age"},{"name":"c","kind":"category","categories":[{"name":"x","codes":["a|c"]}]},' +
    '{"name":"m","kind":"measurement","codes":["a|d"],"unit":"per cent","min":0,"max":9,"step":1}],' +
    '"purpose":"HRESCH","privacy":{"k":5,"confidentiality":"N","siteFloor":2,"overlaps":3},"waitDays":14}'
  t.equal(JSON.stringify(parseStudy(stored)), stored)
})

t.test('a criterion that cannot be answered is refused by its place', async (t) => {
  const visit = { event: 'visit' }
  const has = (each, index) => ({ cohort: { index, has: [visit, { any: [each] }] } })
  const days = (change) => ({
    cohort: { index: visit },
    columns: [
      AGE,
      { name: 'd', kind: 'days', event: 'death', window: { to: 90 }, step: 30, ...change },
    ],
  })
  for (const [change, message] of [
    [has({ event: 'diagnosis' }), /cohort.has.1.any.0.codes is needed/],
    [has({ event: 'drug' }), /any.0.event must be one of diagnosis, medicine/],
    [
      has({ event: 'diagnosis', codes: ['RxNorm|6809'] }),
      /any.0.event is diagnosis, but no such record/,
    ],
    [has({ event: 'death', codes: ['SCT|419620001'] }), /any.0 can have no codes/],
    [has({ event: 'result', codes: ['LOINC|45484'] }), /any.0 can match no record.*45484/],
    [has({ codeSet: 'lost' }), /any.0.codeSet names lost/],
    [has({ ...visit, window: { to: 0 } }), /any.0.window needs cohort.index/],
    [has({ ...visit, window: { from: 365, to: 0 } }, visit), /any.0.window.from is after to/],
    [has({ ...visit, window: { from: 1 } }, { event: 'death' }), /any.0.window lies after/],
    [has({ ...visit, window: { from: 0, to: 1 }, atLeast: 3 }, visit), /only 2/],
    [has({ ...visit, atLeast: 3, atMost: 2 }), /any.0.atLeast is above atMost/],
    [has({ ...visit, when: 'current' }), /any.0.when needs event: diagnosis/],
    [has({ all: [visit], since: '2020-01-01' }), /any.0.since cannot stand beside all/],
    [
      { codeSets: [{ name: 'idle', codes: ['a|b'] }] },
      /codeSets.0 \(idle\) is used by no criterion/,
    ],
    [{ ...days({}), cohort: {} }, /columns.1.window needs cohort.index/],
    [days({ window: { from: 1 } }), /columns.1.window.to must be the last day/],
    [days({ step: 7 }), /columns.1.step must be a number of days that divides/],
    [{ columns: [AGE, { ...HBA1C, event: 'medicine' }] }, /columns.1.event must be result/],
    [{ ...SERIES, cohort: { has: [{ none: [visit] }] } }, /which records make a case/],
    [{ ...SERIES, cohort: { index: visit, has: [visit] } }, /cohort.index is only for a table/],
  ])
    t.throws(() => changed(TABLE, change), { code: 'STUDY_INVALID', message }, String(message))
})

t.test('a damaged file is read or refused, and never breaks the definition', async (t) => {
  const text = example('blood-sugar')
  const damage = fc.tuple(fc.nat(text.length), fc.nat(12), fc.string({ maxLength: 3 }))
  const property = fc.property(damage, ([at, length, put]) => {
    try {
      studyTerms(parseStudy(text.slice(0, at) + put + text.slice(at + length)), 4)
    } catch (error) {
      if (error.code !== 'STUDY_INVALID') throw error
    }
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 200 }))
})

t.test('a measurement becomes the nearest listed value', async (t) => {
  const property = fc.property(
    fc.integer({ min: -50, max: 50 }),
    fc.constantFrom(0.01, 0.1, 0.25, 1, 5),
    fc.integer({ min: 1, max: 60 }),
    fc.double({ min: -400, max: 400, noNaN: true }),
    (min, step, steps, value) => {
      const column = { ...HBA1C, min, step, max: Number((min + steps * step).toFixed(2)) }
      const text = measurementText(column, value)
      const clamped = Math.min(Math.max(value, min), column.max)
      return valuesOf(column).includes(text) && Math.abs(text - clamped) <= step / 2 + 1e-6
    },
  )
  await t.resolves(fc.assert(property, { seed: 2, numRuns: 500 }))
  t.equal(measurementText(HBA1C, 6.85), '6.9')
})

t.test('the id binds the cohort, which the definition does not hold', async (t) => {
  const other = changed(TABLE, { cohort: { ageMin: 60 } })
  const offer = { salt: '11'.repeat(32), owner: 4, requester: '22'.repeat(32) }
  const [a, b] = [TABLE, other].map((study) => studyId({ ...offer, text: JSON.stringify(study) }))
  t.not(a, b)
  t.match(studyTerms(TABLE, 4), {
    mode: /^joint$/,
    contributorsMin: 3,
    recipients: [4],
    budget: 3e6,
  })
  t.equal(definitionOf(changed(TABLE, { sites: [2] })).algorithm.name, 'mondrian')
})

t.test('a sensitive code needs its confidentiality level', async (t) => {
  const cohort = { has: [{ codes: ['http://snomed.info/sct|86406008'] }] }
  const labeller = createLabeller()
  t.doesNotThrow(() => demandLevelFits(TABLE, labeller))
  t.throws(() => demandLevelFits(changed(TABLE, { cohort }), labeller), {
    message: /privacy.confidentiality must be [RV], because .*86406008/,
  })
  const taking = (name) => () => {
    const has = [{ event: 'medicine', codes: [`urn:stele:ingredient|${name}`] }]
    demandLevelFits(changed(TABLE, { cohort: { has } }), labeller)
  }
  t.doesNotThrow(taking('insulin-glargine'))
  t.throws(taking('dolutegravir'), { message: /must be [RV]/ })
  t.throws(taking('warfrin'), { message: /not an ingredient/ })
  const [hiv] = cohort.has
  const index = { event: 'visit' }
  const columns = (column) => ({ cohort: { index }, columns: [AGE, { name: 'c', ...column }] })
  for (const change of [
    { cohort: { index: hiv } },
    { cohort: { lacks: [{ all: [{ none: [hiv] }] }] } },
    { codeSets: [{ name: 'set', ...hiv }], cohort: { has: [{ codeSet: 'set' }] } },
    columns({ kind: 'presence', any: [hiv] }),
    columns({ kind: 'category', categories: [{ name: 'x', any: [hiv] }] }),
    columns({ kind: 'days', ...hiv, window: { to: 9 }, step: 1 }),
  ])
    t.throws(() => demandLevelFits(changed(TABLE, change), labeller), { message: /86406008/ })
  const declared = changed(TABLE, { cohort, privacy: { confidentiality: 'V' } })
  t.doesNotThrow(() => demandLevelFits(declared, labeller))
})
