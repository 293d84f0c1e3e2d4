// A site compares a model with those that it has recorded, also when two run at once.
import t from 'tap'
import { listAnalyses } from '../../../add-ons/studies/datasets/models/analyses.ts'
import { modelSession } from '../../../add-ons/studies/datasets/models/session.ts'
import { openHistory } from '../../../add-ons/studies/gateway/earlier-models.ts'
import { modelValues } from '../../../add-ons/studies/gateway/stores.ts'
import { gatewayContext, hospitals, idOf, withCells } from './hospitals.ts'
import { patientsOf, rowOf, studyOf } from './patients.ts'
import { partiesOf, relay } from './sites.ts'

const accountsOf = (count) => Array.from({ length: count }, (_, at) => `account ${at}`)
const OVERLAP = { code: 'STUDY_MODEL_OVERLAP' }

function openModel(context, request, study, patients) {
  const rows = patients.map((patient, at) => [`account ${at}`, rowOf(study.model.kind, patient)])
  return openHistory(context, {
    studyId: idOf(study.name),
    request,
    analysis: listAnalyses(study)[0],
    rows: new Map(rows),
    presentAccounts: new Map(),
    readMs: 1,
  })
}

function site(t, context = gatewayContext(t)) {
  const open = async (name, count, k = 5) => {
    const study = studyOf('linear', { name, privacy: { k } })
    return (await openModel(context, idOf(name), study, COHORT.slice(0, count))).history
  }
  /** Applies an erasure in these charts to the first model's values, and returns what is left. */
  const erase = async (accounts) => {
    const values = await modelValues(context)
    const ended = {
      erasedAtMs: (account) => (accounts.includes(account) ? 2 : 0),
      hasTime: () => false,
    }
    const left = context.lifetimes['studies-values'].without(await values.get(requestId(1)), ended)
    await values.put(requestId(1), left)
    return left
  }
  return { context, open, erase }
}

const requestId = (number) => String(number).padStart(64, '0')
const COHORT = patientsOf(2, 20)

async function sessionAt({ context }, party, number, study, patients) {
  const { rows, history } = await openModel(context, requestId(number), study, patients)
  return modelSession(party, listAnalyses(study)[0], {
    rows: [...rows.values()],
    incomplete: 0,
    history,
  })
}

async function fit(sites, number, study, patients) {
  const members = sites.map((_, at) => at + 1)
  const sessions = partiesOf(members).map((party, at) =>
    sessionAt(sites[at], party, number, { ...study, sites: members }, patients),
  )
  return relay(await Promise.all(sessions))
}

t.test('a model that one site holds off is recorded at no site', async (t) => {
  const sites = [site(t), site(t)]
  const rival = await sites[1].open('rival', COHORT.length - 1)
  await rival.reserve()
  await t.rejects(fit(sites, 1, studyOf('linear'), COHORT), {
    code: 'DATASET_NOT_COMPARED',
    retryable: true,
  })
  rival.release()
  await t.resolves(fit(sites, 2, studyOf('linear'), COHORT.slice(0, -1)))
})

t.test('a repeat does not show what a patient has erased', async (t) => {
  const { contexts, run } = hospitals(t)
  const one = site(t, contexts[1])
  const study = studyOf('linear', { sites: [1] })
  await fit([one], 1, study, COHORT)
  const changed = COHORT.with(0, { ...COHORT[0], hba1c: 9 })
  await one.erase(accountsOf(1))
  await t.rejects(fit([one], 2, study, changed), OVERLAP)
  await t.rejects(fit([one], 2, study, COHORT), OVERLAP, 'nor does the refusal')
  await one.erase(accountsOf(6))
  await t.rejects(fit([one], 2, study, changed), OVERLAP, 'other erasures do not hide hers')
  await (await modelValues(one.context)).delete(requestId(1))
  const cohort = withCells(changed).map((each) => ({ ...each, site: 1 }))
  t.match(await run(study, cohort), [{ refusal: { message: /too old to compare/ } }])
  t.match(await run({ ...study, name: 'approved-anew' }, cohort), [{ fit: { patients: 60 } }])
})

t.test('a study can be repeated once its outlier is corrected', async (t) => {
  const sites = [site(t)]
  const study = studyOf('logistic')
  await t.rejects(fit(sites, 1, study, COHORT.with(0, { ...COHORT[0], hba1c: 75 })), /one patient/)
  await t.resolves(fit(sites, 2, study, COHORT))
})

t.test('patients who are in no risk set hide no difference between Cox models', async (t) => {
  const one = site(t)
  const idle = (count, age = 50) =>
    COHORT.slice(0, count).map((each) => ({ ...each, age, days: 1, event: 0 }))
  const cox = (number, ...groups) => fit([one], number, studyOf('cox'), groups.flat())
  await cox(1, COHORT, idle(4))
  await t.rejects(cox(2, COHORT, idle(8), COHORT[0]), /patients at risk differ/)
  const changed = COHORT.with(0, { ...COHORT[0], age: 29 })
  await t.rejects(cox(2, changed, idle(4, 51)), /age may differ/)
  await t.rejects(cox(2, changed, idle(9)), /age may differ/)
  await t.resolves(cox(2, COHORT, idle(4)), 'a repeat')
  await t.resolves(fit([one], 3, studyOf('logistic'), [...COHORT, ...idle(4)]), 'another kind')
  await t.resolves(cox(4, COHORT, idle(4), COHORT.slice(0, 5)), 'k more at risk')
  t.notMatch(JSON.stringify(await one.erase(['account 60'])), /account 60/)
})

t.test('no pairs of columns are built for a model of other patients', async (t) => {
  const one = site(t)
  const use = { request: requestId(1), k: 5, variableCount: 2 ** 32, accounts: accountsOf(20) }
  await (await one.context.store('studies-models')).put('wide', [use])
  await t.resolves(fit([one], 2, studyOf('linear'), COHORT))
})

t.test('of two close models at once, only the first is recorded', async (t) => {
  const { open } = site(t)
  const [first, close, same] = await Promise.all([open('a', 20), open('b', 21), open('c', 20)])
  const values = accountsOf(20).map((_, at) => at)
  const reserved = await Promise.all([first, close, same].map((each) => each.reserve()))
  t.strictSame(reserved, [true, false, false])
  await first.record([{ values }])
  first.release()
  t.notOk(await same.reserve(), 'it has not been compared with the first')
  await t.rejects(same.record([]), { code: 'DATASET_NOT_COMPARED', retryable: true })
  await t.rejects(open('b', 21), OVERLAP)
  const retry = await open('a', 20)
  await retry.reserve()
  await retry.record([{ values }])
  const { earlier } = await open('c', 20)
  t.strictSame(
    earlier.map(({ rows }) => rows.flat()),
    [values],
    'a retry is recorded once',
  )
  await t.rejects(open('d', 16, 2), OVERLAP, 'a lower k does not undo the earlier one')
  await t.rejects(open('d', 16, 2), { message: /^[^5]*$/ }, 'whose k is not told')
  await t.resolves(open('e', 25))
})
