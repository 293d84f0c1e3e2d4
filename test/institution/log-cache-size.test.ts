// The size of the cache of charts' logs, and how often a hospital of 500 beds misses it.
import t from 'tap'
import { estimateBytes } from '../../client/charts/log-cache.ts'
import { SizedCache } from '../../client/charts/sized-cache.ts'
import { logCacheBytes } from '../../institution/charts/log-cache-size.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30
const machine = (gib, limits = {}) => ({
  machineBytes: gib * GIB,
  containerBytes: Infinity,
  heapBytes: Math.min(gib / 2, 4) * GIB,
  ...limits,
})

t.test('the size follows the machine, the container and the heap', async (t) => {
  const sizes = (memory) => ['custodian', 'gateway'].map((it) => logCacheBytes(it, memory) / MIB)
  t.strictSame(sizes(machine(4)), [256, 256])
  t.strictSame(sizes(machine(16)), [2304, 640])
  t.strictSame(sizes(machine(256)), [3072, 1024])
  t.strictSame(sizes(machine(256, { containerBytes: GIB })), [256, 256])
  t.strictSame(sizes(machine(256, { heapBytes: GIB / 2 })), [384, 128])
  t.ok(logCacheBytes('custodian') > 0, 'this machine has a size')
})

/** The log of a chart of so many messages, each as large as those of bench/hospital/long-chart.ts. */
const bytesOfLog = (messages) =>
  estimateBytes({
    head: { bytes: 1775 * messages },
    rows: { length: messages },
    chart: { entries: { length: 5 * messages } },
  })

/**
 * Plays ten days of 30,000 messages, and returns the share of the last five days' that miss.
 *
 * Charts end up as long as those of the MIMIC-IV demo, with a median of 635 messages and a 90th
 * percentile of 3,111. A stay begins at a random point of its chart, and has 300 messages on
 * average. A patient's messages come in bursts of one to five.
 */
function missShare(cacheBytes) {
  let state = 20_270_104
  const random = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
  const normal = () => Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random())
  const admit = () => ({
    messages: Math.floor(635 * Math.exp(1.24 * normal()) * random()),
    messagesLeft: -300 * Math.log(random()),
  })
  const beds = Array.from({ length: 500 }, admit)
  const cache = new SizedCache(cacheBytes)
  let misses = 0
  for (let sent = 0; sent < 300_000;) {
    const bed = Math.floor(500 * random())
    if (beds[bed].messagesLeft <= 0) beds[bed] = admit()
    const patient = beds[bed]
    if (cache.get(patient) === undefined && sent >= 150_000) misses++
    const burst = Math.ceil(5 * random())
    patient.messages += burst
    patient.messagesLeft -= burst
    sent += burst
    cache.set(patient, true, Math.min(bytesOfLog(patient.messages), cacheBytes / 4))
  }
  return misses / 150_000
}

t.test('a hospital of 500 beds seldom misses the cache of a machine that suits it', async (t) => {
  const shares = [4, 16, 32].map((gib) => missShare(logCacheBytes('custodian', machine(gib))))
  t.comment(`misses with 4, 16 and 32 GiB: ${shares.map((it) => (100 * it).toFixed(1))} %`)
  t.ok(shares[0] > 0.25, 'the load overflows the cache of a small machine')
  t.ok(shares[1] < 0.12)
  t.ok(shares[2] < 0.03)
})
