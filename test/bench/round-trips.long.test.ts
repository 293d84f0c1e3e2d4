// Between distant hospitals, a job's time is its round trips in a row. ADR 0164 lists each wait.
import t from 'tap'
import { Cleanup } from '../../bench/cleanup.ts'
import { FhirServer } from '../../bench/hospital/fhir-server.ts'
import { openFeed } from '../../bench/hospital/gateway-network.ts'
import { fhirRead } from '../../bench/opening/jobs.ts'
import { StoredCharts } from '../../bench/opening/load.ts'
import { countersOf } from '../../bench/wide-area/counts.ts'
import { startWideNetwork } from '../../bench/wide-area/network.ts'
import { countRoundTrips } from '../../bench/wide-area/round-trips.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'

const ROUND_TRIPS_MAX = {
  'one write': 4,
  'one result': 5,
  'one queued result, until its acknowledgement': 1,
  'a new patient by a message': 11,
  'a new patient by a bundle': 11,
  'opening a chart that came in a bundle': 6,
  'opening a chart that grew by single writes': 6,
  'opening a chart that grew by messages': 6,
}
const GROWTH = 40
/** A new connection or a background transaction can add a wait, but nothing can remove one. */
const ATTEMPTS = 5

t.setTimeout(600_000)
const cleanup = new Cleanup()
t.teardown(() => cleanup.run())
const net = await startWideNetwork(cleanup)
const counters = countersOf(net, await openFeed(net.network), GROWTH)

async function leastOf(count, expected) {
  let least = Infinity
  for (let n = 0; n < ATTEMPTS && least > expected; n++) least = Math.min(least, await count())
  return least
}

t.test('the counter adds requests in a row, and not those sent together', async (t) => {
  const { node } = loadGatewayConfig(net.network.gateways[0].config).institutions[1]
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'chain_head', params: {} })
  const headers = { 'content-type': 'application/json' }
  const ask = async () => (await fetch(node, { method: 'POST', headers, body })).text()
  const together = () => Promise.all([ask(), ask(), ask()])
  const inRow = () => ask().then(ask).then(ask)
  await together()
  t.equal(await leastOf(() => countRoundTrips(net, together), 1), 1)
  t.equal(await leastOf(() => countRoundTrips(net, inRow), 3), 3)
})

for (const [job, count] of Object.entries(counters)) {
  t.test(job, { timeout: 300_000 }, async (t) => {
    const max = ROUND_TRIPS_MAX[job]
    const counted = await leastOf(count, max)
    t.ok(counted >= 1 && counted <= max, `${counted} round trips, of at most ${max}`)
  })
}

t.test("the openings' benchmark loads a chart once, and notices a wrong answer", async (t) => {
  net.setLinks({ delayMs: 0 })
  const [keeper, reader] = net.network.gateways.map(({ fhir, token }) => ({ base: fhir, token }))
  const open = () => new StoredCharts(net.network.directory, () => {})
  const first = open()
  await first.plan(['clinic:20'])
  t.equal(await first.load(['clinic:20'], keeper, net.consent), true)
  t.equal(await open().load(['clinic:20'], keeper, net.consent), false)
  const chart = open().get('clinic:20')
  const wrong = { ...chart, summary: ['allergy 1'], latest: ['1: 0'], counts: ['2 Patient'] }
  for (const job of ['summary', 'latest', 'whole']) {
    const read = fhirRead(new FhirServer(reader), job)
    await t.resolves(read(chart), job)
    await t.rejects(read(wrong), { message: /^a wrong answer lacks/ }, job)
  }
})
