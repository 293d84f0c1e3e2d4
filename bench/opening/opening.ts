/**
 * Measures the first opening of long charts from another hospital (docs/reference/performance.md).
 *
 * Each job gets a restart of the whole network. Three hospitals then open each chart in turn, so no
 * reader has seen it, and only the first finds a keeper and nodes that have nothing of it in memory.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { getChartLog } from '../../client/actions/get-chart-log.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { VOLUME_LIMITS } from '../../primitives/calls/charts/volumes.ts'
import { Cleanup } from '../cleanup.ts'
import { FhirServer, type Endpoint } from '../hospital/fhir-server.ts'
import { peerFailure } from '../hospital/fhir.ts'
import { claimAndConsent } from '../hospital/gateway-network.ts'
import type { Row } from '../report.ts'
import type { Rules } from './answers.ts'
import { fhirRead, startReader, type Reader } from './jobs.ts'
import { StoredCharts } from './load.ts'
import { measureCosts, settle } from './meter.ts'
import { importFrom, KEEPER, READERS, startOpeningNetwork, type OpeningNetwork } from './network.ts'
import type { Condition, JobName, OpeningOptions } from './options.ts'
import { progressLine, ROUND_TRIP_MS, rowsOf, type Reading } from './rows.ts'
import { mimicFolder, WARM_UP_CHART } from './sources.ts'

/** Compaction starts after five quiet seconds, and is looked for every five. */
const AFTER_LOAD_MS = 12_000
/** A custodian looks for charts to index once a second. */
const AFTER_INDEXING_MS = 2_000

interface Reporting {
  readonly cleanup: Cleanup
  readonly say: (text: string) => void
  readonly note: (text: string) => void
}

interface Run extends OpeningOptions {
  readonly stored: StoredCharts
  readonly peer: Endpoint | undefined
  readonly say: Reporting['say']
}

export async function measureOpening(
  options: OpeningOptions,
  peer: Endpoint | undefined,
  { cleanup, say, note }: Reporting,
): Promise<Row[]> {
  const { data, checkout, profile, runs, jobs } = options
  const directory = resolve(data ?? mkdtempSync(join(tmpdir(), 'stele-')))
  if (data === undefined) cleanup.add(() => rmSync(directory, { recursive: true, maxRetries: 5 }))
  const stored = new StoredCharts(
    directory,
    say,
    await importFrom<Rules>(checkout, 'client/summary/index.ts'),
  )
  const isAbsent = (name: string): boolean => name === 'mimic' && mimicFolder() === undefined
  const charts = options.charts.filter((name) => !isAbsent(name))
  if (charts.length < options.charts.length)
    note('The MIMIC-IV chart was skipped, because $STELE_CORPUS/mimic does not exist.')
  const peerCharts = options.peerCharts.filter((name) => !isAbsent(name))
  const run: Run = { ...options, charts, stored, peer, say }

  const running = new Cleanup()
  cleanup.add(() => running.run())
  const start = (name: string): Promise<OpeningNetwork> =>
    startOpeningNetwork({ directory, checkout, profile: profile && join(profile, name) }, running)
  await stored.plan([WARM_UP_CHART, ...charts])
  await prepare(await start('load'), run)
  await running.run()
  // The generated charts are so plain that all rules agree on them.
  if (charts.includes('mimic')) await stored.revise('mimic')
  if (peer !== undefined) await stored.loadPeer(peer, [WARM_UP_CHART, ...peerCharts])

  const readings: Reading[] = []
  for (let round = 0; round < runs; round++) {
    for (const job of jobs) {
      const ownReadings = await measureJob(await start(job), job, run, running)
      await running.run()
      readings.push(...(await withPeerTimes(ownReadings, job, run)))
    }
  }
  return rowsOf(readings)
}

/** Loads the charts, and lets the keeper index them. Other code than last time may index them anew. */
async function prepare(net: OpeningNetwork, { charts, stored, say }: Run): Promise<void> {
  const names = [WARM_UP_CHART, ...charts]
  const keeper = net.institution(KEEPER)
  const consent = (account: Uint8Array): Promise<unknown> =>
    claimAndConsent(keeper, account, READERS)
  if (await stored.load(names, net.endpoint(KEEPER), consent)) await settle(net, AFTER_LOAD_MS)
  const { head } = await getChartLog(keeper.client, fromHex(stored.get(WARM_UP_CHART)!.patient))
  if (head.bytes <= VOLUME_LIMITS.undividedBytes)
    throw new Error('the chart for warming up is too short to be read as a long one')
  say('waiting for the indexes')
  const search = fhirRead(new FhirServer(net.endpoint(KEEPER)), 'latest')!
  for (const name of names) await search(stored.get(name)!)
  await settle(net, AFTER_INDEXING_MS)
}

async function measureJob(
  net: OpeningNetwork,
  job: JobName,
  run: Run,
  cleanup: Cleanup,
): Promise<Reading[]> {
  const { charts, conditions, stored, say } = run
  const { leader } = await net.institution(KEEPER).client.call('cluster_status', {})
  say(`${job}: node ${leader} leads`)
  // A reader at the leader saves round trips, so it gets the place where they cost nothing.
  const followers = READERS.filter((member) => member !== leader)
  const warm = READERS.find((member) => member === leader) ?? followers[2]!
  const members: Record<Condition, number> = { cold: followers[0]!, warm, distant: followers[1]! }
  const readers = new Map<Condition, Reader>()
  for (const condition of conditions) {
    const reader = await startReader(net, members[condition], job, stored.rules, cleanup)
    // A gateway's first two requests enrol its caller and prove its standing.
    for (let times = 0; times < 2; times++) await reader.read(stored.get(WARM_UP_CHART)!)
    readers.set(condition, reader)
  }

  const readings: Reading[] = []
  for (const chart of charts) {
    for (const [condition, { pid, read }] of readers) {
      await settle(net)
      net.setRoundTrip(condition === 'distant' ? ROUND_TRIP_MS : 0)
      const costs = await measureCosts(net, pid, () => read(stored.get(chart)!))
      readings.push({ job, chart, condition, ...costs })
      say(progressLine(readings.at(-1)!))
    }
  }
  return readings
}

/**
 * Adds the peer's time to a job's cold readings. Call it once the network has stopped. The relays run
 * in this thread, so checking a long answer would cut the members off and cause an election.
 */
async function withPeerTimes(
  readings: readonly Reading[],
  job: JobName,
  run: Run,
): Promise<Reading[]> {
  await askPeer(run, job, WARM_UP_CHART)
  const all: Reading[] = []
  for (const reading of readings) {
    const isPeerDue = reading.condition === 'cold' && run.peerCharts.includes(reading.chart)
    const peer = isPeerDue ? await askPeer(run, job, reading.chart) : undefined
    all.push({ ...reading, peer })
    if (peer !== undefined) run.say(progressLine(all.at(-1)!))
  }
  return all
}

/** Returns the peer's time, or its failure. Undefined if it lacks the job or the chart. */
async function askPeer(
  { peer, stored }: Run,
  job: JobName,
  name: string,
): Promise<Reading['peer']> {
  const chart = peer && stored.get(name, peer)
  if (peer === undefined || chart === undefined) return undefined
  return fhirRead(new FhirServer(peer), job, stored.rules)?.(chart).catch(peerFailure)
}
