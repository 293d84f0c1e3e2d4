// Compares models with statsmodels' fits of the pooled rows. It also confirms statsmodels.json, with
// which on-network.ts compares the models of three real hospitals.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { pythonWithStatsmodels } from '../../outside/python.ts'
import { hospitals } from './hospitals.ts'
import { COHORT, PAPER } from './paper.ts'
import {
  isClose,
  isRounded,
  isRoundedFit,
  KINDS,
  numbersOf,
  PATIENTS,
  patientsOf,
  studyOf,
} from './patients.ts'
import { exactFit } from './sites.ts'
import RECORDED from './statsmodels.json' with { type: 'json' }

t.setTimeout(0)
const COHORTS = {
  'a rare and strong exposure': patientsOf(3, 500).map((each, at) => {
    const male = Number(at % 50 === 0)
    const event = Number(male ? at % 250 !== 0 : at % 97 === 0)
    return { ...each, male, event, days: event ? each.days : 360 }
  }),
  'a skewed measurement and early censoring': patientsOf(4, 200).map((each, at) => ({
    ...each,
    hba1c: Math.exp(2 * each.hba1c - 16),
    ...(at % 4 === 0 && { event: 0, days: 15 * (at % 23) }),
  })),
}

const python = join(await pythonWithStatsmodels(), 'python')
const input = JSON.stringify([PATIENTS, ...Object.values(COHORTS)])
const [ofNetwork, ...expected] = JSON.parse(
  execFileSync(python, [join(import.meta.dirname, 'pooled-fit.py')], { input }),
)

for (const kind of KINDS) {
  t.ok(isClose(RECORDED[kind], ofNetwork[kind]), `the recorded ${kind} fit`, ofNetwork)
  for (const [at, [name, patients]] of Object.entries(COHORTS).entries()) {
    const fit = await exactFit(studyOf(kind, { bounds: { min: 0, max: 1000 } }), patients)
    const tables = { found: numbersOf(fit), wanted: expected[at][kind] }
    t.ok(isClose(tables.found, tables.wanted), `${kind}, ${name}: ${fit.rounds} rounds`, tables)
  }
}

await t.test(
  'a whole analysis equals pandas and statsmodels on the rows that it used',
  async (t) => {
    const results = await hospitals(t).run(PAPER, COHORT)
    const weight = ['weight=obese', 'weight=over']
    const sites = ['(site)=2', '(site)=3']
    const main = ['age', 'sex=male', 'hba1c', ...weight]
    const analyses = [
      { kind: 'cox', terms: main },
      { kind: 'cox', terms: [...main, 'pressure'] },
      { kind: 'cox', terms: main },
      { kind: 'logistic', terms: ['(intercept)', ...main, ...sites] },
      { kind: 'linear', terms: ['(intercept)', 'age', 'sex=male', ...weight, ...sites] },
    ].map((each, at) => ({ ...each, patients: results[at].used }))
    const script = join(import.meta.dirname, 'pooled-paper.py')
    const pooled = JSON.parse(execFileSync(python, [script], { input: JSON.stringify(analyses) }))
    const summarizes = ({ mean, standardDeviation, roundedTo }, exact) =>
      isRounded(mean, exact.mean, roundedTo) && isRounded(standardDeviation, exact.std, roundedTo)

    for (const [at, { fit }] of results.entries()) {
      const { numbers, moments, counts } = pooled[at]
      t.strictSame(
        fit.terms.map(({ name }) => name),
        analyses[at].terms,
      )
      t.ok(isRoundedFit(fit, numbers), `the coefficients of analysis ${at}`, { fit, numbers })
      for (const summary of fit.table.columns) {
        const { column, levels } = summary
        if (levels === undefined) t.ok(summarizes(summary, moments[column]), column)
        else
          for (const { level, patients } of levels) t.equal(patients, counts[`${column}=${level}`])
      }
    }
    const { events, table } = results[0].fit
    t.equal(events, pooled[0].counts['ill=yes'])
    t.ok(summarizes(table.followUp, pooled[0].moments.days))
    t.ok(isRounded(table.followUp.personDays, pooled[0].moments.days.sum, 100))
  },
)
