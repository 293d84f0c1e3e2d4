// The budget, the stored noise and the policy of cohort counts. No network is needed.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readerOf } from '../../contracts/runtime/table.ts'
import { stepsOf } from '../../add-ons/studies/datasets/criteria.ts'
import { factsOf } from '../../add-ons/studies/datasets/facts.ts'
import { loadEngine } from '../../add-ons/studies/datasets/row.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { CheckBudget } from '../../add-ons/studies/gateway/check-budget.ts'
import { checkFile } from '../../add-ons/studies/gateway/requests.ts'
import { parseSentStudy } from '../../add-ons/studies/gateway/sent-study.ts'
import { mayRequest, releaseCount } from '../../add-ons/studies/gateway/site-count.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ROLES } from '../../primitives/calls/index.ts'
import { DEFAULT_PARAMETERS } from '../../primitives/genesis.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { ContractWorld } from '../helpers/contract-world.ts'
import { testDirectory } from '../helpers/directory.ts'

function contextIn(folder, cohortCounts) {
  const path = join(folder, 'gateway.yaml')
  const fhir = { port: 8600, url: 'http://127.0.0.1:8600' }
  writeFileSync(path, JSON.stringify({ version: 1, custodian: 'c.yaml', fhir, cohortCounts }))
  const institution = { client: { chain: { genesis: { kind: 'production' } } } }
  const parts = { institution, masterKey: new Uint8Array(32), logger: silentLogger }
  return new GatewayContext(loadGatewayConfig(path), parts)
}

const studyOf = (ageMin, name = 'adults') =>
  parseStudy(`{ name: ${name}, title: A title, description: Some words about it., sites: [1],
    cohort: { ageMin: ${ageMin} }, columns: [{ name: sex, kind: sex }] }`)

const ON = { totalBudget: 20 }
const EXACT = Array(40).fill(100)
const ask = (context, { member = 4, ageMin = 18, name, until = '2026-01-01', cells } = {}) =>
  releaseCount(
    context,
    { member, study: studyOf(ageMin, name), period: { until } },
    cells ?? (async () => EXACT),
  )

t.test('parallel counts cannot overspend, and a restart refills nothing', async (t) => {
  const folder = testDirectory(t)
  const settings = { epsilon: 0.1, memberBudget: 0.3, totalBudget: 0.4 }
  const first = contextIn(folder, settings)
  let reads = 0
  const cells = async () => (reads++, EXACT)
  const results = await Promise.allSettled(
    [1, 2, 3, 4, 5].map((ageMin) => ask(first, { ageMin, cells })),
  )
  t.equal(results.filter(({ status }) => status === 'fulfilled').length, 3)
  t.equal(reads, 3, 'a refused count reads no chart')

  const restarted = contextIn(folder, settings)
  await t.rejects(ask(restarted), { code: 'STUDY_BUDGET_SPENT', message: /memberBudget/ })
  t.match(await ask(restarted, { member: 3 }), { countsLeft: 0 })
  await t.rejects(ask(restarted, { member: 2 }), { message: /totalBudget/ })
  await t.rejects(ask(contextIn(testDirectory(t), {})), { message: /counts are off.*totalBudget/ })
})

t.test('a repeat gives the same answer for free, whatever has changed', async (t) => {
  const folder = testDirectory(t)
  const context = contextIn(folder, ON)
  const [first, ...others] = await Promise.all([1, 2, 3].map(() => ask(context)))
  t.notSame(first.cells, EXACT)
  t.equal(first.countsLeft, 19)
  t.strictSame(others, [first, first])
  const changed = { name: 'renamed', cells: async () => EXACT.map((cell) => cell + 1) }
  t.strictSame(await ask(contextIn(folder, ON), changed), first)
  t.match(await ask(context, { until: '2026-01-02' }), { countsLeft: 18 }, 'a new day costs')
})

t.test('a count that failed is paid once', async (t) => {
  const context = contextIn(testDirectory(t), ON)
  await t.rejects(ask(context, { cells: () => Promise.reject(new Error('no custodian')) }))
  t.match(await ask(context), { countsLeft: 19 })
})

t.test("a count has the study's cohort, and computes none of its columns", async (t) => {
  const context = contextIn(testDirectory(t), ON)
  const period = { until: '2026-01-01' }
  const countedOf = async (...columns) => {
    const written = {
      ...studyOf(0),
      ...(columns.some(({ codeSet }) => codeSet) && { codeSets: [{ name: 'x', codes: ['a|b'] }] }),
      cohort: { index: { event: 'visit' } },
      columns: [{ name: 'sex', kind: 'sex' }, ...columns],
    }
    const study = parseStudy(JSON.stringify(written))
    let counted
    await releaseCount(context, { member: 4, study, period }, async (each) => {
      counted = parseStudy(JSON.stringify(each))
      return EXACT
    })
    t.strictSame(stepsOf(counted), stepsOf(study))
    return counted
  }
  // The custodian cannot send this cell. It would fail only if somebody is in the cohort.
  const categories = [
    { name: '\uFEFFtell', codeSet: 'x' },
    { name: 'seen', event: 'visit' },
  ]
  const telling = { name: 'telling', kind: 'category', categories }
  const plain = await countedOf(telling, { name: 'x', kind: 'presence', codeSet: 'x' })
  const window = { from: 1, anchor: 'end' }
  const fromEnd = await countedOf({ name: 'back', kind: 'presence', event: 'visit', window })
  await countedOf({ name: 'age', kind: 'age' })

  const json = { resourceType: 'Encounter', status: 'finished', period: { start: '2025-01-01' } }
  const chart = factsOf([{ json, codes: [], date: '2025-01-01' }], period.until)
  t.strictSame((await loadEngine(plain))(chart, period).row, ['other'])
  t.equal((await loadEngine(fromEnd))(chart, period).removedBy, 'cohort.index')
})

t.test('only codes can make a study that is sent to a gateway large', async (t) => {
  const codes = Array.from({ length: 2000 }, (_, at) => `urn:example:${'long'.repeat(10)}|${at}`)
  const large = { ...studyOf(18), codeSets: [{ name: 'many', codes }] }
  large.cohort.has = [{ codeSet: 'many' }]
  t.equal(parseSentStudy(JSON.stringify(large)).codeSets[0].codes.length, 2000)
  const keys = Object.fromEntries(codes.map((code) => [code, 1]))
  for (const value of [keys, { codes: [keys] }, { codes: Array(60_001).fill('a') }])
    t.throws(() => parseSentStudy(JSON.stringify(value)), { message: /only by its codes/ })
  for (const text of ['a: 1\n'.repeat(30_000), '['.repeat(60_000) + ']'.repeat(60_000)])
    t.throws(() => parseSentStudy(text), { code: 'STUDY_INVALID' })
})

for (const protocol of [1, 3]) {
  t.test(`under protocol ${protocol}, the policy decides who may count`, async (t) => {
    const world = new ContractWorld(4, DEFAULT_PARAMETERS, protocol)
    const [researcher, physician] = ['researcher', 'physician'].map((role) => {
      const { account } = world.enroll(2, 'clinician', role)
      world.certify(2, account, 'role', ROLES[role])
      return toHex(account)
    })
    const may = (requester, member = 2, timeMs = world.timeMs) =>
      mayRequest(readerOf(world.state), timeMs, { member, requester }, 'HRESCH')
    t.ok(may(researcher))
    t.notOk(may(physician))
    t.notOk(may(researcher, 3), 'another institution cannot ask in her name')
    t.notOk(may(researcher, 2, world.timeMs + 2n * 86_400_000n), 'her role has expired')
    t.notOk(may('00'.repeat(32)))
  })
}

t.test('checks without a credential share one budget of time', async (t) => {
  const context = contextIn(testDirectory(t), ON)
  let nowMs = performance.now()
  const run = (check) => context.service(CheckBudget).run(check, () => nowMs)
  const slowFailure = () => {
    nowMs += 600_000
    throw new Error('invalid')
  }
  t.throws(() => run(slowFailure), /invalid/)
  t.throws(() => checkFile(context, '{}', true), { code: 'GATEWAY_RATE_LIMITED', status: 429 })
  nowMs += 6_000_000
  t.ok(
    run(() => true),
    'the budget refills',
  )
})
