/** A hospital's FHIR traffic on the network of `stele up`, in turns with another server if one is named. */
import { forEachBounded } from '../../primitives/bounded.ts'
import type { Cleanup } from '../cleanup.ts'
import { Corpus } from './fhir-data.ts'
import { FhirJobs, type Job } from './fhir-jobs.ts'
import { FhirServer, type Timed } from './fhir-server.ts'
import { startSampleNetwork } from './gateway-network.ts'
import { cpuSeconds, median, residentMiB, sleep, timeMs } from '../measure.ts'
import type { Options, Sizes } from '../options.ts'
import type { Row } from '../report.ts'

/** After a turn, so that less of one server's deferred work falls into the other's time. */
const SETTLE_MS = 500

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

export async function measureFhir(
  { sizes, fhir: { groups, peer } }: Pick<Options, 'sizes' | 'fhir'>,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const corpus = new Corpus()
  const { nodes, custodians, gateways } = await startSampleNetwork(cleanup)
  const { fhir: base, token } = gateways[0]!
  const sides = [{ base, token }, ...(peer ? [peer] : [])].map(
    (endpoint) => new FhirJobs(new FhirServer(endpoint), corpus, sizes.fhir),
  )
  const pids = [...nodes, ...custodians, ...gateways.map(({ child }) => child)].map(
    ({ pid }) => pid,
  )
  const rows: Row[] = []
  for (const group of ['import', ...groups] as const) {
    const [own, other] = sides.map((side) => side[group]())
    for (const [at, job] of own!.entries()) {
      const row = await inTurns(job, other?.[at], sizes.runs)
      const medians = [row, ...(row.reference ? [row.reference] : [])].map(({ values }) =>
        median(values).toFixed(1),
      )
      say(`${row.figure}: ${medians.join(' against ')} ${row.unit}`)
      rows.push(row)
    }
  }
  return [...rows, ...(await idle(pids, sizes))]
}

/** What a table shows in place of the peer's figure. */
export const peerFailure = (error: unknown): string =>
  `peer failed: ${String(error)
    .replaceAll(/[\s|]+/g, ' ')
    .slice(0, 200)}`

/** A wrong answer of ours ends the benchmark. One of the peer's stands in place of its figure. */
export async function inTurns(own: Job, other: Job | undefined, runs: number): Promise<Row> {
  const values: number[] = []
  const others: number[] = []
  const rounds = own.isOnce ? 1 : runs + 1
  let missing: string | undefined
  for (let round = 0; round < rounds; round++) {
    values.push(await runRound(own, round, rounds))
    if (other === undefined || missing !== undefined) continue
    await sleep(SETTLE_MS)
    try {
      others.push(await runRound(other, round, rounds))
    } catch (error) {
      missing = peerFailure(error)
    }
    await sleep(SETTLE_MS)
  }
  // The first of several rounds only warms the servers up.
  const row: Row = {
    figure: own.figure,
    unit: own.clients ? '/s' : 'ms',
    values: values.slice(-runs),
  }
  if (missing !== undefined) return { ...row, missing }
  return other ? { ...row, reference: { name: 'peer', values: others.slice(-runs) } } : row
}

async function runRound(job: Job, round: number, rounds: number): Promise<number> {
  const { count, clients } = job
  await job.prepare?.()
  const answers: Timed[] = []
  const numbers = Array.from({ length: count }, (_, i) => round * count + i)
  const elapsedMs = await timeMs(() =>
    forEachBounded(numbers, clients ?? 1, async (n) => void answers.push(await job.request(n))),
  )
  if (round === rounds - 1) await job.check?.()
  const times = answers.map(({ ms }) => ms)
  if (clients === undefined) return median(times)
  // With one client, the time between requests is the client's own.
  return (
    (1000 * sum(answers.map(({ names }) => names.length))) /
    (clients === 1 ? sum(times) : elapsedMs)
  )
}

/** The first period lets deferred work end. */
async function idle(pids: readonly number[], { idleSeconds }: Sizes): Promise<Row[]> {
  await sleep(1000 * idleSeconds)
  const before = sum(pids.map(cpuSeconds))
  await sleep(1000 * idleSeconds)
  const percent = (100 * (sum(pids.map(cpuSeconds)) - before)) / idleSeconds
  return [
    { figure: `idle, ${pids.length} processes: share of one core`, unit: '%', values: [percent] },
    { figure: 'their resident memory', unit: 'MiB', values: [sum(pids.map(residentMiB))] },
  ]
}
