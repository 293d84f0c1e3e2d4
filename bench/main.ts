/**
 * `npm run bench`: each figure beside its reference. See `--help`, and bench/README.md for the method.
 * Three nodes run as processes of their own with fsync on, as does etcd when it is installed (Debian: `etcd-server`); all is removed at the end.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { measureCapacity } from './capacity/capacity.ts'
import { VERIFIED, verificationsPerSecond } from './ceiling.ts'
import { measureChart } from './charts/chart.ts'
import { Cleanup } from './cleanup.ts'
import { etcdVersion } from './etcd.ts'
import { EtcdFigures } from './etcd-figures.ts'
import { ETCD_VALUE_BYTES } from './etcd-client.ts'
import { measureFeed } from './hospital/feed.ts'
import { measureFhir } from './hospital/fhir.ts'
import { MEASURE } from './figures.ts'
import type { Bench } from './figures.ts'
import { measureGateway } from './hospital/gateway.ts'
import { describeMachine } from './machine.ts'
import { syncMs } from './measure.ts'
import { BenchNetwork, NODES } from './network.ts'
import { measureOpening } from './opening/opening.ts'
import { readOptions, USAGE } from './options.ts'
import type { Options } from './options.ts'
import { writePage } from './page.ts'
import { measurePresentations } from './presentations.ts'
import { measureEndurance } from './real-feed/endurance.ts'
import { measurePace } from './real-feed/pace.ts'
import { measureRecall } from './recall.ts'
import { measureRecoding } from './recoding/recoding.ts'
import { formatMarkdown, formatTable, isMet, ratioOf } from './report.ts'
import type { Report, Row } from './report.ts'
import { measureSearch } from './charts/search.ts'
import { measureStudy } from './hospital/study.ts'
import { openInstitutions } from './transactions.ts'
import { measureWideArea } from './wide-area/wide-area.ts'

const WITH_ETCD = ['latency', 'throughput']

/** Progress goes to standard error, so that standard output holds the result alone. */
const say = (text: string): void => { process.stderr.write(`${text}\n`) }

async function run({ figures, quick, sizes, fhir, opening, pace, endurance, etcd: wanted }: Options, cleanup: Cleanup): Promise<Report> {
  const machine = describeMachine(probeSync())
  const rows: Row[] = []
  const notes: string[] = []
  let ceiling: Bench['ceiling']
  if (figures.includes('ceiling')) {
    say('ceiling')
    const perNode = async (batch: number): Promise<number> => (await verificationsPerSecond(sizes.ceilingSeconds, batch)) / NODES
    ceiling = { oneByOne: await perNode(VERIFIED.oneByOne), together: await perNode(VERIFIED.together) }
    rows.push({ figure: 'signature verifications per node, single', unit: '/s', values: [ceiling.oneByOne] }, { figure: `signature verifications per node, batches of ${VERIFIED.together}`, unit: '/s', values: [ceiling.together] })
  }
  if (figures.includes('anonymization')) {
    say('anonymization')
    rows.push(...measureRecoding(sizes, (text) => { notes.push(text) }))
  }
  if (figures.includes('chart')) {
    rows.push(...await measureChart(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('search')) {
    rows.push(...await measureSearch(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('gateway')) {
    rows.push(...await measureGateway(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('feed')) {
    rows.push(...await measureFeed(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('pace')) rows.push(...await measurePace(pace, opening.checkout, cleanup, say))
  if (figures.includes('endurance')) rows.push(...await measureEndurance(endurance, opening.checkout, cleanup, say))
  if (figures.includes('opening')) {
    rows.push(...await measureOpening(opening, fhir.peer, { cleanup, say, note: (text) => { notes.push(text) } }))
    await cleanup.run()
  }
  if (figures.includes('wide-area')) {
    rows.push(...await measureWideArea(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('fhir')) {
    rows.push(...await measureFhir({ sizes, fhir }, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('capacity')) {
    rows.push(...await measureCapacity(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('study')) {
    rows.push(...await measureStudy(sizes, cleanup, say))
    await cleanup.run()
  }
  if (figures.includes('presentation')) {
    say('presentation')
    rows.push(...await measurePresentations(sizes))
  }
  if (figures.includes('recall')) {
    say('recall')
    rows.push(...measureRecall(sizes))
  }
  const onNodes = figures.filter((name) => name !== 'ceiling' && name !== 'anonymization' && name !== 'chart' && name !== 'search' && name !== 'gateway' && name !== 'feed' && name !== 'pace' && name !== 'endurance' && name !== 'opening' && name !== 'wide-area' && name !== 'fhir' && name !== 'capacity' && name !== 'recall' && name !== 'presentation' && name !== 'study')
  if (onNodes.length === 0) return { machine, quick, rows, notes }
  const version = wanted ? etcdVersion() : undefined
  let etcd: EtcdFigures | undefined
  if (version !== undefined && figures.some((name) => WITH_ETCD.includes(name))) {
    say(`etcd ${version}: three members`)
    etcd = await EtcdFigures.measure(sizes, cleanup)
  }
  say('three nodes')
  const network = await BenchNetwork.start(cleanup)
  const bench: Bench = { network, institutions: await openInstitutions(network.directory), sizes, cleanup, etcd, ceiling, say, note: (text) => { notes.push(text) } }
  for (const name of onNodes) {
    say(name)
    rows.push(...await MEASURE[name](bench))
  }
  await network.stop()
  if (etcd !== undefined) {
    say('etcd, second measurement')
    await etcd.measureAgain(sizes, cleanup)
    notes.unshift(`etcd ${version}, three members with default settings, ${ETCD_VALUE_BYTES} bytes per value, unsigned; measured before the nodes start and after they stop. The load generator used ${etcd.generatorCpu.toFixed(3)} CPU seconds per 1,000 puts over gRPC.`)
  }
  return { machine, quick, rows, notes }
}

/** On the disk that the nodes' folders will lie on. */
function probeSync(): number {
  const directory = mkdtempSync(join(tmpdir(), 'stele-sync-'))
  try {
    return syncMs(directory)
  } finally {
    rmSync(directory, { recursive: true })
  }
}

function toJson(report: Report): string {
  return JSON.stringify({ ...report, rows: report.rows.map((row) => ({ ...row, ratio: ratioOf(row), met: isMet(row) })) }, null, 2)
}

async function main(): Promise<void> {
  if (process.argv.includes('--help')) return console.log(USAGE)
  const options = readOptions(process.argv.slice(2))
  const cleanup = new Cleanup()
  cleanup.onSignals()
  try {
    if (options.write) return await writePage(options, (section) => run(section, cleanup))
    const report = await run(options, cleanup)
    console.log(options.format === 'json' ? toJson(report) : options.format === 'markdown' ? formatMarkdown(report) : formatTable(report))
  } finally {
    await cleanup.run()
  }
}

if (process.platform !== 'linux') {
  say('the benchmark reads CPU and memory of processes from /proc: Linux only')
  process.exitCode = 1
} else {
  await main()
}
