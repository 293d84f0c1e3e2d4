// The Beacon's noise and budget, and how it reads a question. No ledger is needed.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { BeaconBudget, thresholdOf } from '../../add-ons/genomics/gateway/budget.ts'
import {
  questionOf,
  requestOfBody,
  requestOfQuery,
} from '../../add-ons/genomics/gateway/question.ts'
import { serveBeacon } from '../../add-ons/genomics/gateway/routes.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { testDirectory } from '../helpers/directory.ts'

const ANA = new Uint8Array(32).fill(1)

function contextIn(folder, beacon) {
  const path = join(folder, 'gateway.yaml')
  const fhir = { port: 8600, url: 'http://127.0.0.1:8600' }
  writeFileSync(path, JSON.stringify({ version: 1, custodian: 'c.yaml', fhir, beacon }))
  const institution = { client: { chain: { genesis: { kind: 'production' } } } }
  const parts = { institution, masterKey: new Uint8Array(32), logger: silentLogger }
  return new GatewayContext(loadGatewayConfig(path), parts)
}

const asking =
  (budget) =>
  (client, identity, value = 100, sensitivity = 1) =>
    budget.release(client, { value, sensitivity, people: [ANA], identity })

t.test('budgets hold under parallel questions, and across a restart', async (t) => {
  const folder = testDirectory(t)
  const settings = { epsilon: 0.1, clientBudget: 0.3, totalBudget: 0.4 }
  let ask = asking(new BeaconBudget(contextIn(folder, settings)))
  const results = await Promise.allSettled([...'abcde'].map((question) => ask('one', question)))
  t.strictSame(
    results.map(({ value }) => value?.privacy.budgetLeft),
    [0.2, 0.1, 0, undefined, undefined],
  )
  t.match(results[3].reason, { code: 'BEACON_BUDGET_SPENT', message: /client's .* ε = 0.3/ })

  const budget = new BeaconBudget(contextIn(folder, settings))
  ask = asking(budget)
  await t.rejects(ask('one', 'f'), /client's privacy budget/)
  t.equal((await ask('one', 'a')).value, results[0].value.value, 'a repeat is free and the same')
  t.match(await ask('two', 'a'), { value: results[0].value.value, privacy: { budgetLeft: 0.2 } })
  await ask('two', 'f')
  await t.rejects(ask('two', 'g'), /total privacy budget/)
  t.equal(await budget.questionsAbout(ANA), 4)
})

t.test('the noise has the scale that ε and the sensitivity ask for', async (t) => {
  const ask = asking(
    new BeaconBudget(contextIn(testDirectory(t), { clientBudget: 999, totalBudget: 999 })),
  )
  // The mean of |noise| is 1 / sinh(ε / sensitivity). The fixed key makes the draws the same in each run.
  for (const sensitivity of [1, 2]) {
    let sum = 0
    for (let i = 0; i < 60; i++)
      sum += Math.abs((await ask('one', `${sensitivity} ${i}`, 100, sensitivity)).value - 100)
    const ratio = (sum / 60) * Math.sinh(0.5 / sensitivity)
    t.ok(ratio > 0.7 && ratio < 1.4, `${ratio} of the expected size`)
  }
  t.strictSame([thresholdOf(0.5, 1), thresholdOf(0.5, 2), thresholdOf(10, 1)], [6, 10, 1])
  for (let i = 0; i < 10; i++) {
    const { value } = await ask('one', `rare ${i}`, 2)
    t.ok(value === 0 || value >= 6, 'nothing below the threshold is shown')
  }
})

t.test('a production network refuses to switch the noise off', async (t) => {
  const context = contextIn(testDirectory(t), { noise: false })
  await t.rejects(serveBeacon(undefined, context), { details: { key: 'beacon.noise' } })
})

t.test('spellings of one question are the same question', async (t) => {
  const base = {
    referenceName: '1',
    start: '9',
    referenceBases: 'AT',
    alternateBases: 'A',
    filters: 'HMB',
  }
  const ask = (changes) =>
    questionOf(requestOfQuery(JSON.parse(JSON.stringify({ ...base, ...changes }))))
  const text = JSON.stringify(ask({}))
  for (const changes of [
    { referenceName: 'chr1', assemblyId: 'hg38', filters: 'DUO:0000006' },
    { start: '010', referenceBases: 't', alternateBases: '', requestedGranularity: 'count' },
    { referenceBases: 'ATG', alternateBases: 'AG', limit: '5' },
  ])
    t.equal(JSON.stringify(ask(changes)), text)
  const g_variant = { referenceName: '1', start: [9], referenceBases: 'AT', alternateBases: 'A' }
  const query = { requestParameters: { g_variant }, filters: [{ id: 'DUO:0000006' }] }
  t.equal(JSON.stringify(questionOf(requestOfBody(JSON.stringify({ query })))), text)

  for (const [changes, message] of [
    [{ filters: undefined }, /state your use/],
    [{ filters: 'HMB,NCU' }, /registration/],
    [{ filters: 'DS' }, /needs one disease/],
    [{ filters: 'HMB,NCIT:C20197' }, /no other filter/],
    [{ geneId: 'BRCA1' }, /"geneId" is not supported/],
    [{ start: '-1' }, /whole number/],
    [{ start: ['1', '2'] }, /bracket/],
    [{ end: '2000000' }, /end must be/],
    [{ end: '20', count: 'alleles' }, /only carriers/],
    [{ alternateBases: 'AN' }, /A, C, G and T/],
    [{ alternateBases: undefined }, /give referenceBases and alternateBases/],
    [{ assemblyId: 'mm10' }, /GRCh38 or GRCh37/],
  ])
    t.throws(() => ask(changes), { status: 400, message })
  for (const body of ['{', '[]', '{"query":{"filters":{}}}', '{"query":{"filters":[null]}}'])
    t.throws(() => requestOfBody(body), { status: 400 }, body)
})
