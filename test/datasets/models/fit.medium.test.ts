// Models across sites: their numbers, and what they refuse.
import * as fc from 'fast-check'
import t from 'tap'
import {
  difference,
  matchAccounts,
} from '../../../add-ons/studies/datasets/models/guard/released.ts'
import { modelFiles } from '../../../add-ons/studies/datasets/models/model-files.ts'
import { maximize, ROUNDS_MAX } from '../../../add-ons/studies/datasets/models/newton.ts'
import { incompleteText, modelRisk } from '../../../add-ons/studies/datasets/models/risk.ts'
import { modelWarnings } from '../../../add-ons/studies/datasets/models/warnings.ts'
import { cohortOnly } from '../../../add-ons/studies/datasets/count.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { bySize } from '../../helpers/runner/size.ts'
import {
  flag,
  isClose,
  isRoundedFit,
  KINDS,
  measurement,
  numbersOf,
  PATIENTS,
  patientsOf,
  studyOf,
} from './patients.ts'
import { exactFit, fitAtSites } from './sites.ts'
import EXPECTED from './statsmodels.json' with { type: 'json' }

t.setTimeout(300_000)

const MANY = patientsOf(2, 60)
const yes = (holds) => (holds ? 'yes' : 'no')
const withCells = (cellsOf) => MANY.map((each, at) => ({ ...each, more: cellsOf(each, at) }))

t.test('each kind equals statsmodels, even with bounds that are far too wide', async (t) => {
  for (const kind of KINDS) {
    const study = studyOf(kind, { bounds: { min: 0, max: 1e9, step: 1 } })
    t.ok(isClose(numbersOf(await exactFit(study, PATIENTS)), EXPECTED[kind]), kind)
    t.ok(isRoundedFit(await fitAtSites(study, PATIENTS), EXPECTED[kind]), 'and is released rounded')
  }
})

t.test("a slope depends neither on the patients' sites nor on a number's origin", async (t) => {
  const cases = [fc.nat(), fc.constantFrom(...KINDS), fc.nat(1e6)]
  const holds = fc.property(...cases, async (seed, kind, shift) => {
    const patients = patientsOf(seed, 40)
    const sites = kind === 'cox' ? [1, 2, 3] : [1]
    const moved = patients.map((each) => ({
      ...each,
      site: sites[each.site % sites.length],
      hba1c: each.hba1c + shift,
    }))
    const before = await exactFit(studyOf(kind), patients)
    const after = await exactFit(studyOf(kind, { sites, bounds: { max: 2e6 } }), moved)
    return isClose(numbersOf(after).slice(1), numbersOf(before).slice(1))
  })
  await t.resolves(fc.assert(holds, { seed: 1, numRuns: bySize({ usual: 3, full: 30 }) }))
})

t.test('small counts are refused before any sum of values leaves', async (t) => {
  const refuses = async (study, patients, message) => {
    const recorded = new Map()
    await t.rejects(fitAtSites(study, patients, { recorded }), {
      code: 'STUDY_MODEL_SMALL',
      message,
    })
    t.equal(recorded.size, 0)
  }
  await refuses(studyOf('logistic'), patientsOf(1, 13), /4 parameters need 40 patients/)
  const sensitive = studyOf('logistic', { privacy: { confidentiality: 'R' } })
  await refuses(sensitive, patientsOf(1, 13), /needs a consent to sensitive records/)
  const withEvents = (count) => MANY.map((each, at) => ({ ...each, event: at < count }))
  await refuses(sensitive, withEvents(14), /15 events.*needs a consent to sensitive records/)
  t.match(incompleteText(sensitive, []), /needs a consent to sensitive records/)
  await refuses(studyOf('cox'), withEvents(14), /needs 15 events/)
  await refuses(studyOf('cox'), withEvents(179), /are censored/)
  await refuses(studyOf('logistic'), withEvents(170), /15 patients without/)
  const region = { name: 'a', kind: 'region', values: ['N', 'S'] }
  for (const [more, cellsOf, message] of [
    [[flag('a')], () => ['no'], /another value than a=no/],
    [[flag('a')], (_, at) => [yes(at < 4)], /another value than a=no/],
    [[region], (_, at) => [at < 4 ? 'other' : 'NS'[at % 2]], /have a=other/],
    [[measurement('a')], (_, at) => [at < 4 ? 9 : 5], /a varies for fewer/],
    [[flag('a')], ({ event }, at) => [yes(event && at % 2)], /both a=yes and infarction=no/],
    [[flag('a')], ({ male }, at) => [yes(at < 2 ? !male : male)], /sex=female and a=no differ/],
  ])
    await refuses(studyOf('logistic', { more }), withCells(cellsOf), message)
})

t.test('a number with two values is checked as a flag, wherever its bounds are', async (t) => {
  const man = MANY.findIndex(({ male, event }) => male && event)
  const outcomes = (isHigh) =>
    MANY.map((each, at) => ({ ...each, hba1c: at === 0 ? 6.3 : isHigh(each, at) ? 6.5 : 6.4 }))
  const oneMan = outcomes(({ male }, at) => at === man || (!male && at % 2))
  await t.rejects(fitAtSites(studyOf('linear'), oneMan), /both sex=male and hba1c=high/)
  const oneEvent = outcomes(({ event }, at) => at === man || (!event && at % 2))
  for (const kind of ['logistic', 'cox'])
    await t.rejects(fitAtSites(studyOf(kind), oneEvent), /both hba1c=high and infarction=yes/)
  await t.resolves(
    fitAtSites(
      studyOf('linear'),
      outcomes((_, at) => at % 2),
    ),
  )
})

t.test('no combination of columns may describe fewer than k patients', async (t) => {
  const study = studyOf('linear', { more: ['a', 'b', 'c'].map(flag) })
  const unionWith = (...extra) =>
    withCells((_, at) => [at % 4 < 2 || extra.includes(at), at % 4 === 0, at % 4 === 1].map(yes))
  for (const extra of [
    [2, 62],
    [2, 3, 62, 122],
  ])
    await t.rejects(
      fitAtSites(study, unionWith(...extra)),
      /patients would decide the coefficient of a=yes/,
    )
  await t.resolves(fitAtSites(study, unionWith(2, 3, 62, 63, 122)))
  const copied = withCells(({ hba1c }, at) => [hba1c + Number(at % 90 === 0)])
  await t.rejects(
    fitAtSites(studyOf('logistic', { more: [measurement('a')] }), copied),
    /hba1c and a differ for fewer/,
  )
})

t.test('a fitted model does not warn of a column that is rare only at each site', async (t) => {
  for (const kind of KINDS) {
    const text = modelWarnings(studyOf(kind), [{ counts: [], flags: [] }], [], true).join()
    t.notMatch(text, /record for the column/)
    t.match(text, /record for cohort.*lack a value were left out/)
  }
})

t.test('a steward is told that a large k blocks later models', async (t) => {
  const warningsAt = (k) => modelRisk(studyOf('linear', { privacy: { k } }), 0, []).warnings.join()
  t.match(warningsAt(1000), /blocks all later models.*1 to 999/)
  t.notMatch(warningsAt(11), /blocks/)
})

t.test('a model without a sound estimate ends with its cause', async (t) => {
  for (const [kind, cellOf, message] of [
    ['linear', ({ age, male }) => age / 10 + male, /^a follows from.*collinearity/],
    ['linear', ({ hba1c }) => hba1c, /outcome follows exactly/],
    ['linear', ({ age }, at) => age / 10 + Number(at === 7), /one patient would decide/],
    ['logistic', ({ event }, at) => 5 + 2 * event + (at % 7) / 7, /separation/],
    ['logistic', ({ event }, at) => 5 + event * (at % 3), /^a predicts.*separation/],
    ['cox', ({ days }) => days / 30, /separation/],
  ]) {
    const patients = withCells((each, at) => [cellOf(each, at)]).map((each) => ({
      ...each,
      site: 1,
    }))
    await t.rejects(fitAtSites(studyOf(kind, { sites: [1], more: [measurement('a')] }), patients), {
      message,
    })
  }
  const bySite = withCells(({ site }) => [yes(site === 1)])
  await t.rejects(fitAtSites(studyOf('cox', { more: [flag('a')] }), bySite), /a=yes follows.*site/)
})

t.test('totals that never converge get a fixed number of rounds', async (t) => {
  let rounds = 0
  function* sum() {
    yield rounds++
    return [-100, 1, 1]
  }
  const problem = { kind: 'cox', parameters: [{ name: 'a' }], observations: [], patients: 50 }
  t.throws(() => [...maximize({ sum }, problem)], /did not converge/)
  t.equal(rounds, ROUNDS_MAX)
})

t.test(
  'a result shows no exact count of incomplete rows, and no small one of an unknown sex',
  async (t) => {
    const woman = PATIENTS.findIndex(({ male }) => !male)
    const patients = PATIENTS.with(woman, { ...PATIENTS[woman], sex: 'other' })
    const fit = await fitAtSites(studyOf('linear'), patients, { incomplete: 1 })
    t.equal(fit.hasIncomplete, false)
    t.ok(isClose(numbersOf(await exactFit(studyOf('linear'), patients)), EXPECTED.linear))
    const others = MANY.map((each, at) => (at % 36 === 0 ? { ...each, sex: 'other' } : each))
    const fitWith = (incomplete) => fitAtSites(studyOf('linear'), others, { incomplete })
    const { terms, ...rest } = await fitWith(2)
    t.equal(rest.hasIncomplete, true)
    t.strictSame(await fitWith(3), { terms, ...rest })
    t.has(terms.at(-1), { name: 'sex=other', reference: 'female', patients: 5 })
  },
)

t.test(
  "a column must equal an earlier model's, or differ for k patients of all sites",
  async (t) => {
    const recorded = new Map()
    const study = studyOf('linear', { more: [flag('a')] })
    const flagged = (...extra) => withCells((_, at) => [yes(at % 3 === 0 || extra.includes(at))])
    await fitAtSites(studyOf('linear'), MANY, { recorded })
    await t.resolves(fitAtSites(study, flagged(), { recorded }), 'a further covariate')
    const refused = { code: 'STUDY_MODEL_OVERLAP' }
    await t.rejects(fitAtSites(study, flagged(1, 2, 61, 121), { recorded }), refused)
    const corrected = MANY.with(0, { ...MANY[0], hba1c: 14 })
    await t.rejects(fitAtSites(studyOf('linear', { sites: [1] }), corrected, { recorded }), refused)
    await t.resolves(fitAtSites(study, flagged(), { recorded }), 'a retry')
    await t.resolves(fitAtSites(study, flagged(1, 2, 61, 62, 121), { recorded }))
  },
)

t.test('a model that is refused for an outlier can be fitted with narrower bounds', async (t) => {
  const recorded = new Map()
  const study = studyOf('logistic', { sites: [1] })
  const fitWith = (hba1c) => fitAtSites(study, MANY.with(0, { ...MANY[0], hba1c }), { recorded })
  await t.rejects(fitWith(75), /narrow the bounds/)
  await t.resolves(fitWith(12))
})

t.test('patients are compared as sets, under any of their merged accounts', async (t) => {
  const patientDifference = (groups, before) => {
    const present = new Map(groups.flatMap((group) => group.map((account) => [account, group[0]])))
    const earlier = matchAccounts(before, present)
    return difference(new Set(present.values()), new Set(earlier.values())).length
  }
  const set = fc.uniqueArray(fc.nat(20).map(String))
  const holds = fc.property(set, set, (now, before) => {
    const groups = now.map((account) => [`merged ${account}`, account])
    return (
      patientDifference(groups, before) === new Set(now).symmetricDifference(new Set(before)).size
    )
  })
  await t.resolves(fc.assert(holds, { seed: 1 }))
  t.equal(patientDifference([['a', 'b']], ['a', 'b']), 1)
})

t.test('a model needs no quasi-identifier, and has no limit on combinations', async (t) => {
  const numbers = ['pressure', 'bmi', 'hba1c'].map((name) => measurement(name, { max: 300 }))
  const study = studyOf('linear', { columns: [...numbers, flag('a'), flag('b')] })
  t.strictSame(parseStudy(JSON.stringify(study)), study)
  t.doesNotThrow(() => parseStudy(JSON.stringify(cohortOnly(study))), 'its cohort can be counted')
  const values = Array.from({ length: 40 }, (_, at) => `r${at}`)
  for (const [fields, message] of [
    [
      { model: { kind: 'cox', outcome: 'age' } },
      /model.outcome must name a column of the kind days/,
    ],
    [{ model: { kind: 'linear', outcome: 'age' } }, /cannot be a covariate/],
    [{ model: { kind: 'cox', outcome: 'infarction', start: [1] } }, /not a known field/],
    [{ reward: { coins: 1 } }, /reward cannot be combined/],
    [{ privacy: { l: 2 } }, /privacy.l cannot be combined/],
    [{ more: [{ name: 'region', kind: 'region', values }] }, /44 parameters/],
  ])
    t.throws(() => studyOf('cox', fields), { code: 'STUDY_INVALID', message })
})

t.test('negative and tiny coefficients stay numbers in the CSV', async (t) => {
  const term = { name: 'a', estimate: -1.5e-9, standardError: 2e-7, low: -0.5, high: 1e21 }
  const [{ bytes }] = modelFiles(
    { study: { name: 's' }, models: [{ patients: 50, terms: [term] }] },
    'csv',
  )
  t.equal(Buffer.from(bytes).toString().split('\r\n')[1], 'a,,-1.5e-9,2e-7,-0.5,1e+21,,,,,50,')
})
