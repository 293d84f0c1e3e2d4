/** The ways in which a reader opens a chart, each with the check of its answer. */
import type { Cleanup } from '../cleanup.ts'
import { FhirServer } from '../hospital/fhir-server.ts'
import { checkLines, countLines, isLaboratory, summaryLines, timeLines } from './answers.ts'
import { OWN_RULES, type Rules } from './answers.ts'
import type { StoredChart } from './load.ts'
import type { OpeningNetwork } from './network.ts'
import type { JobName } from './options.ts'
import { startPhysician } from './physician.ts'

export const JOB_TITLES: Readonly<Record<JobName, string>> = {
  summary: '$summary',
  screen: "the portal's first screen",
  latest: 'latest ten laboratory results',
  emergency: 'break-glass, first step',
  whole: 'the whole chart',
}

/** Opens a chart, and returns the time that it took. Throws if the answer is wrong. */
export type Read = (chart: StoredChart) => Promise<number>

export interface Reader {
  /** The gateway, or the SDK's process. */
  readonly pid: number
  readonly read: Read
}

/** The jobs that any FHIR server can do. */
export function fhirRead(server: FhirServer, job: JobName, rules = OWN_RULES): Read | undefined {
  if (job === 'summary') return (chart) => readSummary(server, chart, rules)
  if (job === 'latest') return (chart) => readLatest(server, chart)
  return job === 'whole' ? (chart) => readEverything(server, chart) : undefined
}

export async function startReader(
  net: OpeningNetwork,
  member: number,
  job: JobName,
  rules: Rules,
  cleanup: Cleanup,
): Promise<Reader> {
  if (job === 'summary' || job === 'latest') {
    const { pid } = net.network.gateways[member - 1]!.child
    return { pid, read: fhirRead(new FhirServer(net.endpoint(member)), job, rules)! }
  }
  const { pid, ask } = await startPhysician(net, member, cleanup)
  const read: Read = async ({ patient, nowMs, summary, counts }) => {
    const { ms, lines } = await ask({ job, patient, nowMs })
    if (job === 'emergency') checkEmergency(lines, summary)
    else checkLines(lines, job === 'whole' ? counts : summary)
    return ms
  }
  return { pid, read }
}

/** The first step must give every allergy, and most medicines. It may leave sensitive ones closed. */
function checkEmergency(found: readonly string[], summary: readonly string[]): void {
  const listed = (name: string): string[] => summary.filter((line) => line.startsWith(name))
  checkLines(found, listed('allergy'), true)
  const medicines = listed('medicine')
  const closed = medicines.filter((line) => !found.includes(line))
  if (closed.length > medicines.length / 2) checkLines(found, medicines, true)
}

/** Servers differ in what else they put into a summary, so it may have further lines. */
async function readSummary(
  server: FhirServer,
  chart: StoredChart,
  { bundleEntries, loadUnits, summarize }: Rules,
): Promise<number> {
  const { ms, json } = await server.get(`Patient/${chart.patient}/$summary`)
  const found = summarize(bundleEntries(json, ''), {
    nowMs: chart.nowMs,
    convert: await loadUnits(),
  })
  checkLines(summaryLines(found), chart.summary, true)
  return ms
}

async function readLatest(server: FhirServer, { patient, latest }: StoredChart): Promise<number> {
  const query = `Observation?patient=${patient}&category=laboratory&_sort=-date&_count=10`
  const { ms, resources } = await server.bundle(query, 1)
  const byId = new Map(resources.filter(isLaboratory).map((each) => [each.id, each]))
  checkLines(timeLines([...byId.values()]), latest)
  return ms
}

async function readEverything(server: FhirServer, chart: StoredChart): Promise<number> {
  const { ms, resources } = await server.bundle(`Patient/${chart.patient}/$everything?_count=1000`)
  checkLines(countLines(resources.map(({ resourceType }) => resourceType)), chart.counts, true)
  return ms
}
