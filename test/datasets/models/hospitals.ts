// Hospitals in one process, each with a gateway's stores, that review, plan and fit whole studies.
import { createHash } from 'node:crypto'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { hashPatients } from '../../../add-ons/studies/datasets/models/guard/guard-analysis.ts'
import {
  analysisId,
  planAnalyses,
  toRefusal,
} from '../../../add-ons/studies/datasets/models/plan.ts'
import { rehearseModels } from '../../../add-ons/studies/datasets/models/rehearse.ts'
import { modelSession } from '../../../add-ons/studies/datasets/models/session.ts'
import { openHistory } from '../../../add-ons/studies/gateway/earlier-models.ts'
import { readReleased } from '../../../add-ons/studies/gateway/released-results.ts'
import { Store } from '../../../gateway/core/store.ts'
import { systemRandom } from '../../../host/system.ts'
import { KeyedLock } from '../../../storage/keyed-lock.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { partiesOf, relay } from './sites.ts'

export const idOf = (text) => createHash('sha256').update(String(text)).digest('hex')

/** A test has one directory, which its gateways must not share. */
const folders = new WeakMap()

/** As much of a gateway's context as the history of models needs. */
export function gatewayContext(t) {
  if (!folders.has(t)) folders.set(t, testDirectory(t))
  const folder = mkdtempSync(join(folders.get(t), 'gateway-'))
  const stores = {}
  const lifetimes = {}
  const store = (name, lifetime) => {
    lifetimes[name] = lifetime
    return (stores[name] ??= Store.open({ directory: join(folder, name) }, new Uint8Array(32)))
  }
  const services = {}
  const service = (Service) => (services[Service.name] ??= new Service())
  return { store, service, locks: new KeyedLock(), lifetimes }
}

/** Gives each made-up patient an account, and cells under the names of the usual columns. */
export const withCells = (patients) =>
  patients.map((each, at) => ({
    ...each,
    account: `account ${at}`,
    sex: each.male ? 'male' : 'female',
    infarction: each.event ? each.days : `${each.days}+`,
    ill: each.event ? 'yes' : 'no',
  }))

/** A cohort is a list of patients, each with `site`, `account` and a field for each column. */
export function hospitals(t) {
  const contexts = { 1: gatewayContext(t), 2: gatewayContext(t), 3: gatewayContext(t) }
  let requests = 0

  async function siteStudy(study, cohort, member = 1) {
    const own = cohort.filter(({ site }) => site === member)
    const rowOf = (patient) => study.columns.map(({ name }) => String(patient[name] ?? ''))
    const rows = new Map(own.map((patient) => [patient.account, rowOf(patient)]))
    const released = await readReleased(contexts[member], new Map())
    return { studyId: idOf(study.name), study, cohort: { consenting: 100, rows }, released }
  }

  /** Fits one analysis from each site's plan of it. */
  async function fit(study, request, plans) {
    const refused = plans.find(({ refusal }) => refusal)
    if (refused) return { refusal: refused.refusal }
    const accounts = []
    const sessions = []
    for (const [at, party] of partiesOf(study.sites).entries()) {
      const { analysis, eligible, flow } = plans[at]
      const { rows, history } = await openHistory(contexts[party.member], {
        studyId: idOf(study.name),
        request,
        analysis,
        rows: plans[at].rows,
        eligibleHash: hashPatients(eligible),
        presentAccounts: new Map(),
        readMs: 1,
      })
      accounts.push(...rows.keys())
      const data = { rows: [...rows.values()], incomplete: flow.incomplete, flow, history }
      sessions.push(modelSession(party, analysis, data))
    }
    return { fit: (await relay(sessions))[0], accounts }
  }

  /** Returns each analysis's `refusal`, or its `fit` with the patients that it `used`. */
  async function run(study, cohort) {
    const request = idOf(++requests)
    const plans = []
    for (const member of study.sites)
      plans.push(await planAnalyses(await siteStudy(study, cohort, member)))
    const results = []
    for (const position of plans[0].keys()) {
      const fitting = fit(
        study,
        analysisId(request, position),
        plans.map((own) => own[position]),
      )
      const { accounts = [], ...end } = await fitting.catch((error) => ({
        refusal: toRefusal(error),
      }))
      results.push({ ...end, used: cohort.filter(({ account }) => accounts.includes(account)) })
      if (results[0].refusal) break
    }
    return results
  }

  const review = async (...asked) => rehearseModels(await siteStudy(...asked), systemRandom)
  return { contexts, siteStudy, review, run }
}
