// A record without an exact day decides nothing that depends on that day.
import * as fc from 'fast-check'
import t from 'tap'
import { dataWarnings, siteFindings } from '../../../add-ons/studies/datasets/findings.ts'
import { flagsOfOutcome, tally } from '../../../add-ons/studies/datasets/tallies.ts'
import { diagnosis, ONSET, outcomes, presence, STROKE, studyOf } from './one-patient.ts'

const STROKES = { event: 'diagnosis', codes: [STROKE] }
const RECENT = { ...STROKES, window: { from: -365, to: 0 } }
const INDEX = diagnosis('2020-06-01')

t.test('a patient who may have an excluding event is left out, with a warning', async (t) => {
  for (const [step, criteria] of [
    ['cohort.lacks.0', { lacks: [RECENT] }],
    ['cohort.has.0', { has: [{ none: [RECENT] }] }],
    ['cohort.has.0', { has: [{ ...RECENT, atMost: 0 }] }],
  ]) {
    const cohort = { ...ONSET, ...criteria }
    const outcomeOf = await outcomes({ kind: 'sex' }, cohort)
    const after = (day, more) => outcomeOf(INDEX, diagnosis(day, STROKE, more))
    for (const day of [undefined, '2019', '2020-06'])
      t.has(after(day), { removedBy: step, isUndecided: true })
    t.has(after('2020-01'), { removedBy: step, isUndecided: false })
    t.ok(after('2018').row)
    t.ok(after(undefined, { abatementDateTime: '2015-01-01' }).row, 'it had ended before')

    const each = { removedBy: step, matched: [], flags: flagsOfOutcome(after('2019')) }
    const flagsOf = (...names) =>
      tally(
        names.map((patient) => ({ patient, ...each })),
        2,
      ).flags
    t.strictSame(dataWarnings(studyOf({ kind: 'sex' }, cohort), flagsOf('ana', 'ben')), [
      `Patients were left out at ${step} where a record lacks the exact day that is needed.`,
    ])
    t.strictSame(flagsOf('ana'), [], 'it tells of no single patient')
    t.strictSame(siteFindings({ flags: [] }, flagsOf('ana', 'ben')).flags, [], 'nor of a change')
  }
})

t.test('a column warns where a vague date may hide a match', async (t) => {
  const column = { kind: 'presence', ...RECENT }
  const outcome = (await outcomes(column, ONSET))(INDEX, diagnosis('2019', STROKE))
  t.equal(outcome.row[1], 'no')
  t.match(dataWarnings(studyOf(column, ONSET), flagsOfOutcome(outcome)), [/cell may miss a match/])
  const twice = await presence({ ...STROKES, atLeast: 2 })
  t.equal(twice(diagnosis('2018', STROKE), diagnosis('2019', STROKE)), 'yes', 'two years differ')
})

t.test('cutting dates short changes no cell without a warning', async (t) => {
  const day = fc
    .integer({ min: 0, max: 60 })
    .map((at) => new Date(Date.UTC(2018, 5, at * 20)).toISOString().slice(0, 10))
  const events = fc.array(fc.tuple(day, fc.constantFrom(0, 4, 7, 10, 10)), { maxLength: 4 })
  const later = { ...STROKES, since: '2021-02-15' }
  for (const criterion of [
    RECENT,
    { ...RECENT, when: 'overlaps' },
    { ...RECENT, atLeast: 2 },
    { ...STROKES, atLeast: 1, atMost: 2 },
    { all: [RECENT, { none: [later] }] },
    { any: [{ ...RECENT, atMost: 0 }, later] },
  ]) {
    const outcomeOf = await outcomes({ kind: 'presence', ...criterion }, ONSET)
    const after = (days) => outcomeOf(INDEX, ...days.map((each) => diagnosis(each, STROKE)))
    const holds = fc.property(events, (all) => {
      const exact = after(all.map(([each]) => each))
      const vague = after(all.map(([each, length]) => each.slice(0, length) || undefined))
      const expected = vague.warnings.length > 0 ? 'no' : exact.row[1]
      return exact.warnings.length === 0 && vague.row[1] === expected
    })
    await t.resolves(fc.assert(holds, { seed: 1, numRuns: 100 }))
  }
})
