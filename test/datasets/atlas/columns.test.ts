// An ATLAS definition as the outcome or a covariate of a study.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { importColumn } from '../../../add-ons/studies/datasets/atlas/import-column.ts'
import { dayNumber } from '../../../add-ons/studies/datasets/days.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { expandConceptSets } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { columnText } from '../../../add-ons/studies/datasets/words.ts'
import { draftOf, studyTextOf } from '../../../add-ons/studies/portal/draft.ts'
import { columnLines } from '../../../add-ons/studies/portal/sentences.ts'
import { bundleOf, DIABETES, diagnosis, HBA1C, ONSET } from '../studies/one-patient.ts'
import { stay, STROKE, studyOf } from '../studies/one-patient.ts'
import { factsOfBundle, TODAY } from '../studies/sources.ts'

const TEXT = readFileSync(
  join(import.meta.dirname, '../../../examples/study/atlas/stroke.json'),
  'utf8',
)
const BASE = `# My study
name: s
title: s
description: s
sites: [1]
cohort: ${JSON.stringify(ONSET)}
columns: [{ name: sex, kind: sex }]
`
const OUTCOME = { name: 'stroke', role: 'outcome' }
const COVARIATE = { name: 'earlier', role: 'covariate' }
const added = (column, into = BASE, text = TEXT) =>
  importColumn(text, { into, column, expand: expandConceptSets })

async function cellsOf(column, changes = {}) {
  const { study } = await added(column, BASE, JSON.stringify({ ...JSON.parse(TEXT), ...changes }))
  const engine = await loadEngine(study)
  return (...days) => {
    const strokes = days.map((day) => diagnosis(day, 'http://hl7.org/fhir/sid/icd-10-cm|I63.9'))
    const chart = bundleOf([diagnosis('2020-01-01'), stay('2025-01-01'), ...strokes])
    return engine(factsOfBundle(chart), { until: TODAY }).row[1]
  }
}

t.test('an outcome is a new episode, and a covariate is one that is under way', async (t) => {
  const days = await cellsOf(OUTCOME)
  t.equal(days('2015', '2020-01-31'), '30', 'a second stroke counts')
  t.equal(days('2019-12-01', '2020-01-31'), '365+', 'a further record of the first does not')
  t.equal(days('2019', '2020-01-31'), '', 'it may be either')
  const happens = await cellsOf({ ...OUTCOME, kind: 'presence' })
  t.strictSame([happens('2020-03'), happens('2020-01-01'), happens()], ['yes', 'no', 'no'])
  const recent = await cellsOf({ ...COVARIATE, from: -1 })
  t.strictSame(
    [recent('2019-12-24'), recent('2019-12-23'), recent('2020-01-02')],
    ['yes', 'no', 'no'],
  )
  const once = { ExpressionLimit: { Type: 'First' }, EndStrategy: null }
  t.equal((await cellsOf(OUTCOME, once))('2015', '2020-01-31'), '365+')
  t.equal((await cellsOf({ ...COVARIATE, from: -1 }, once))('2015', '2015-03'), 'yes')
})

t.test('the file keeps its format, and the portal loads it', async (t) => {
  const first = await added(OUTCOME, `${BASE}model: { kind: cox, outcome: stroke }`)
  const { study, text } = await added(COVARIATE, first.text)
  t.match(text, /^# My study/)
  t.strictSame(parseStudy(text), study)
  t.strictSame(
    study.codeSets.map(({ name }) => name),
    ['stroke', 'stroke_1'],
  )
  const json = await added(COVARIATE, JSON.stringify(first.study))
  t.strictSame(parseStudy(JSON.stringify(JSON.parse(json.text))), study)
  t.strictSame(parseStudy(studyTextOf(draftOf(study))), study)
  t.strictSame(
    parseStudy(studyTextOf({ ...draftOf(study), columns: ['sex', 'stroke'] })),
    first.study,
  )
  await t.rejects(added(OUTCOME, text), /has a column stroke already/)
  await t.rejects(added(OUTCOME, BASE.replace(/cohort.*/, '')), /cohort.index is needed/)
})

t.test("a sensitive definition raises the study's level, and a note says so", async (t) => {
  const { text, notes } = await added(COVARIATE, BASE, TEXT.replace('I63', 'B20'))
  t.equal(parseStudy(text).privacy.confidentiality, 'V')
  t.match(notes.at(-1), /B20 .*ordinary research consent are left out/)
})

const events = { event: 'diagnosis', codes: [STROKE] }
const PICKS = ['every', 'first', 'last', 'first-qualifying', 'last-qualifying']

t.test('stewards and patients read every field of the entries', async (t) => {
  const changes = [
    ...PICKS.map((pick) => ({ pick })),
    ...[{ days: 1 }, { gap: 1 }, { anchor: 'end' }, { days: 0 }].map((exit) => ({ exit })),
    { has: [events] },
    { lacks: [events] },
    { events: { any: [events] } },
    { events: { any: [events], where: [events] } },
  ]
  const kinds = [
    { kind: 'presence' },
    { kind: 'presence', when: 'overlaps' },
    { kind: 'days', step: 1 },
  ]
  const studies = changes.flatMap((change) => {
    const entries = { events, has: [{ sex: 'male' }], ...change }
    return kinds.map((kind) => studyOf({ ...kind, window: { to: 9 }, entries }, ONSET))
  })
  t.equal(new Set(studies.map((each) => columnText(each.columns[1], each))).size, studies.length)
  t.equal(new Set(studies.map((each) => JSON.stringify(columnLines(each)))).size, studies.length)
  t.throws(() => studyOf({ kind: 'presence', entries: { pick: 'last' } }), /events is needed/)
  t.throws(() => studyOf({ kind: 'presence', ...events, entries: { events } }), /beside entries/)
})

/** The three cells by brute force, for exact days. */
function expectedCells({ pick, exit }, chart) {
  const daysOf = (code) => chart.flatMap((each) => (each.code === code ? [each.day] : []))
  const all = daysOf(STROKE).toSorted((a, b) => a - b)
  const kept = (days) =>
    days.filter((day) => !daysOf(HBA1C).some((own) => Math.abs(own - day) <= 1))
  const picked = (days) => (pick.startsWith('first') ? days.slice(0, 1) : days.slice(-1))
  const one = pick.includes('-') ? picked(kept(all)) : kept(picked(all))
  const entries = pick === 'every' ? kept(all) : one
  const { days = Infinity, gap = 0 } = exit ?? {}
  const starts = entries.filter((day, at) => at === 0 || day > entries[at - 1] + days + gap)
  const first = starts.find((day) => day >= 1 && day <= 10)
  const isUnderWay = entries.some((day) => day <= 10 && day + days >= 1)
  return [String(first ?? '10+'), first ? 'yes' : 'no', isUnderWay ? 'yes' : 'no']
}

t.test(
  'the cells equal brute force, and a vague date gives no wrong cell in silence',
  async (t) => {
    const event = fc.record({
      code: fc.constantFrom(STROKE, STROKE, HBA1C),
      day: fc.integer({ min: -8, max: 14 }),
      blur: fc.constantFrom(0, 0, 0, 2),
    })
    const definitions = fc.record({
      pick: fc.constantFrom('every', ...PICKS),
      exit: fc.option(fc.record({ days: fc.nat(3), gap: fc.nat(3) }), { nil: undefined }),
      lacks: fc.constantFrom(undefined, [{ codes: [HBA1C], window: { from: -1, to: 1 } }]),
    })
    const factOf = ({ code, day, blur = 0 }) => {
      const middle = dayNumber('2020-01-01') + day
      const start = { first: middle - blur, last: middle + blur }
      return { event: 'diagnosis', terms: [code], namedTerms: [code], looseTerms: [code], start }
    }
    const charts = fc.array(fc.array(event, { maxLength: 6 }), { minLength: 20, maxLength: 20 })
    const property = fc.property(definitions, charts, async (definition, patients) => {
      const shared = { window: { from: 1, to: 10 }, entries: { events, ...definition } }
      const columns = [
        { name: 'a', kind: 'days', step: 1, censor: 'end-of-follow-up', ...shared },
        { name: 'b', kind: 'presence', ...shared },
        { name: 'c', kind: 'presence', when: 'overlaps', ...shared },
        { name: 'sex', kind: 'sex' },
      ]
      const engine = await loadEngine(parseStudy(JSON.stringify({ ...parseStudy(BASE), columns })))
      const run = (chart) => {
        const facts = [{ code: DIABETES, day: 0 }, ...chart].map(factOf)
        return engine({ patient: {}, facts, denials: [] }, { until: TODAY })
      }
      return patients.every((chart) => {
        const exact = run(chart.map((each) => ({ ...each, blur: 0 })))
        const { row, warnings } = run(chart)
        const isWarned = (at) => warnings.some(({ column }) => column === columns[at].name)
        const read = chart.filter(({ code }) => definition.lacks || code === STROKE)
        return expectedCells(definition, read).every(
          (cell, at) => exact.row[at] === cell && (row[at] === cell || isWarned(at)),
        )
      })
    })
    await t.resolves(fc.assert(property, { seed: 84, numRuns: 60 }))
  },
)
