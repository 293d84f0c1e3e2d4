// Compares models with statsmodels' fits of the pooled rows. It also confirms statsmodels.json, with
// which on-network.ts compares the models of three real hospitals.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { pythonWithStatsmodels } from '../../outside/python.ts'
import { isClose, KINDS, numbersOf, PATIENTS, patientsOf, studyOf } from './patients.ts'
import { fitAtSites } from './sites.ts'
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
    const fit = await fitAtSites(studyOf(kind, { bounds: { min: 0, max: 1000 } }), patients)
    const tables = { found: numbersOf(fit), wanted: expected[at][kind] }
    t.ok(isClose(tables.found, tables.wanted), `${kind}, ${name}: ${fit.rounds} rounds`, tables)
  }
}
