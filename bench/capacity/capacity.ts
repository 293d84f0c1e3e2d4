// Whether ten times the patients slow anything down, and what a patient, a resource and a read cost
// (docs/reference/performance.md#capacity).
import type { Cleanup } from '../cleanup.ts'
import { median, timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Goal, Row, Unit } from '../report.ts'
import { chartOf, loincOf } from './export.ts'
import { Population } from './population.ts'
import { openSite, type Site } from './site.ts'
import { cpuOf, minus, ownMiB, storedBytes, untilQuiet, type Usage } from './usage.ts'

/** Resources in a chart. */
const SMALL = 3
const FULL = 155
/** The first code is only in the first load, so its hits stay the same. The second is in every load. */
const STEADY = '4548-4'
const RARE = '2951-2'
/** Only the sampled patients consent, so they alone are its hits. */
const COMMON = loincOf(chartOf(0, SMALL)[2]!)!
const STEADY_HITS = 10
/** The first load shows the rate, from which the others are sized. */
const LOAD = { firstPatients: 200, msMax: 600_000 }
const SAME: Goal = { ratioAtMost: 1.3 }
const LEVEL: Goal = { ratioAtMost: 1.5 }

type Say = (text: string) => void

const per = (what: string, count: number, usage: Usage): Row[] =>
  Object.entries(usage).map(([part, value]) => ({
    figure: `${part} per ${what}`,
    unit: part.endsWith('CPU') ? 'ms' : 'bytes',
    values: [value / count],
  }))

const textOf = ({ figure, values, unit }: Row): string =>
  `${figure}: ${median(values).toFixed(1)} ${unit}`

export async function measureCapacity(sizes: Sizes, cleanup: Cleanup, say: Say): Promise<Row[]> {
  const { patients, minutes, resources, samples } = sizes.capacity
  const units = await measureUnits(2 * samples, cleanup)
  for (const row of units) say(textOf(row))
  await cleanup.run()

  const site = await openSite(cleanup)
  const people = new Population(resources, site, cleanup)
  let loadMs = 0
  async function measureAt(wanted: number, budgetMs: number): Promise<Row[]> {
    const bytes = await storedBytes(site)
    const before = people.count
    const cpu = cpuOf(site)
    const ms = await timeMs(() => grow(people, wanted, budgetMs, say))
    loadMs += ms
    const rows: Row[] = []
    const add = (row: Row): void => {
      rows.push(row)
      say(`${people.count} patients: ${textOf(row)}`)
    }
    const added = people.count - before
    add({ figure: 'first load, patients', unit: '/s', values: [(1000 * added) / ms] })
    per('patient', added, minus(cpuOf(site), cpu)).forEach(add)
    add({ figure: 'importer memory, peak', unit: 'MiB', values: [people.importerMiB] })
    const running = { node: site.network.nodes[0]!.process, custodian: site.custodian }
    for (const [name, { pid }] of Object.entries(running))
      add({
        figure: `${name} memory after the load`,
        unit: 'MiB',
        values: [ownMiB(pid)],
        goal: LEVEL,
      })
    const stored = await storedBytes(site)
    const total = Object.values(stored).reduce((a, b) => a + b)
    add({ figure: 'disk in all', unit: 'MiB', values: [total / 2 ** 20] })
    per('patient', added, minus(stored, bytes)).forEach(add)
    for await (const row of measureWork(site, people, sizes, say)) add(row)
    return rows
  }
  // Less than a tenth of the time, because the load may slow down as it grows.
  const smaller = await measureAt(Math.ceil(patients / 10), (minutes * 60_000) / 11)
  const name = `${people.count} patients`
  const larger = await measureAt(10 * people.count, minutes * 60_000 - loadMs)
  const compared = larger.map((row, at) => ({
    ...row,
    figure: `${people.count} patients: ${row.figure}`,
    ...(median(smaller[at]!.values) > 0 && { reference: { name, values: smaller[at]!.values } }),
  }))
  return [...compared, ...units]
}

/** Loads until there are `wanted` patients, or the time is nearly up. */
async function grow(people: Population, wanted: number, budgetMs: number, say: Say): Promise<void> {
  const endMs = performance.now() + budgetMs
  people.importerMiB = 0
  for (let next = LOAD.firstPatients; people.count < wanted && next >= LOAD.firstPatients;) {
    const first = people.count
    const added = Math.min(next, wanted - people.count)
    people.planted.set(first, RARE).set(first + added - 1, RARE)
    const steady = first === 0 ? Math.min(STEADY_HITS, added / 3) : 0
    for (let at = 0; at < steady; at++) people.planted.set(at, STEADY)
    const ms = await timeMs(() => people.load(added))
    say(`${people.count} of ${wanted} patients, ${((1000 * added) / ms).toFixed(1)} a second`)
    next = Math.floor((added / ms) * Math.min(endMs - performance.now(), LOAD.msMax))
  }
}

/** Throws if a chart differs from its source, or a search misses a record. */
async function* measureWork(
  site: Site,
  people: Population,
  { runs, capacity }: Sizes,
  say: Say,
): AsyncGenerator<Row> {
  const { network, custodian } = site
  const row = (figure: string, unit: Unit, values: number[], goal?: Goal): Row => ({
    figure,
    unit,
    values,
    ...(goal && { goal }),
  })
  const each = async (items: number[], measure: (item: number) => Promise<number>) => {
    const values: number[] = []
    for (const item of items) values.push(await measure(item))
    return values
  }
  const processes = {
    node: {
      pid: () => network.nodes[0]!.process.pid,
      stop: () => network.end(0, 'SIGTERM'),
      start: () => network.restart(0).then(() => network.leader()),
    },
    custodian: { ...custodian, pid: () => custodian.pid },
  }
  for (const { pid } of Object.values(processes)) await untilQuiet(pid(), capacity.quietMs, say)

  await people.search(RARE)
  const sample = people.sample(capacity.samples)
  const turns = [...Array(capacity.samples).keys()]
  yield row('chart', 'ms', await each(sample, (patient) => people.readChart(patient)), SAME)
  say(`${sample.length} charts equal their source, and the search found every planted record`)
  yield row('search with the same hits', 'ms', await each(turns, () => people.search(STEADY)), SAME)

  const leaving = people.sample(runs, (patient) => !people.planted.has(patient))
  for (const patient of leaving) await people.clientOf(patient)
  const common = await each(turns.slice(0, runs), () => people.search(COMMON))
  yield row('search for a code that nearly all patients have', 'ms', common)

  const write = async (turn: number): Promise<number> =>
    site.write((await people.clientOf(leaving[turn % leaving.length]!)).signer().id)
  yield row('write of one resource', 'ms', await each(turns, write), SAME)
  await site.flush()
  const erasures = await each(leaving, (patient) => people.erase(patient))
  yield row('erasure, due to confirmed', 'ms', erasures, SAME)
  yield row('slowest erasure', 'ms', [Math.max(...erasures)], { atMost: 60_000 })

  for (const [name, { pid, stop, start }] of Object.entries(processes)) {
    const ready: number[] = []
    const cpu: number[] = []
    const memory: number[] = []
    while (ready.length < Math.min(runs, 3)) {
      await stop()
      ready.push(await timeMs(start))
      cpu.push(await untilQuiet(pid(), capacity.quietMs, say))
      memory.push(ownMiB(pid()))
    }
    yield row(`${name} restart, until ready`, 'ms', ready, SAME)
    yield row(`${name} restart, CPU until quiet`, 'ms', cpu, SAME)
    yield row(`${name} memory after a restart`, 'MiB', memory, LEVEL)
  }
}

/** On a network of its own, where the differences are not lost among many patients. */
async function measureUnits(patients: number, cleanup: Cleanup): Promise<Row[]> {
  const site = await openSite(cleanup)
  const people = new Population(SMALL, site, cleanup)
  // The first use of each store makes files that later patients do not need.
  await people.load(patients + 1)
  await people.readChart(patients)
  let bytes = await storedBytes(site)
  async function costOf(work: () => Promise<unknown>): Promise<Usage> {
    const before = { ...cpuOf(site), ...bytes }
    await work()
    return minus({ ...cpuOf(site), ...(bytes = await storedBytes(site)) }, before)
  }
  const forEach = (work: (patient: number) => Promise<unknown>) => async () => {
    for (let patient = 0; patient < patients; patient++) await work(patient)
  }
  const small = await costOf(() => people.load(patients))
  const full = await costOf(() => people.load(patients, FULL))
  const consents = await costOf(forEach((patient) => people.clientOf(patient)))
  const reads = await costOf(forEach((patient) => people.readChart(patient)))
  const only = (parts: RegExp, rows: Row[]): Row[] =>
    rows.filter(({ figure }) => parts.test(figure))
  return [
    ...only(
      /^(?!mailbox|snapshots)/,
      per('further resource', patients * (FULL - SMALL), minus(full, small)),
    ),
    ...only(/^(ledger|state)/, per('wallet and consent', patients, consents)),
    ...only(/^(ledger|state|mailbox|node)/, per('chart read', patients, reads)),
  ]
}
