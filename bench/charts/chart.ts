/** Import and whole-chart reads with packs, against format 1, and again with ten times the patients. */
import { join } from 'node:path'
import { forEachBounded } from '../../primitives/bounded.ts'
import { ChartHospital } from './chart-hospital.ts'
import type { Patient } from './chart-hospital.ts'
import type { Cleanup } from '../cleanup.ts'
import { contentBytes, timeMs } from '../measure.ts'
import { BenchNetwork } from '../network.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'

const NODES = 4
/** As many as one import of several patients stores at once. */
const PATIENTS_AT_ONCE = 4
const RUNS_MAX = 3
const FORMAT_1_RUNS_MAX = 2
/** Each chart of a run is read this often, so that the warm-up also has enough reads. */
const READS = 3

interface Run {
  readonly importedPerSecond: number
  readonly ledgerBytes: number
  readonly chartMs: readonly number[]
  readonly resources: number
}

export async function measureChart(
  { runs: wanted, chartPatients, chartVisits, chartNodes = NODES }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const runs = Math.min(wanted, RUNS_MAX)
  const patientsPerRun = Math.min(PATIENTS_AT_ONCE, chartPatients)
  const network = await BenchNetwork.start(cleanup, chartNodes)
  const hospital = await ChartHospital.open(network, cleanup)
  const ledger = join(network.nodes[0]!.process.data, 'ledger')
  const admit = (count: number): Promise<Patient[]> => hospital.admit(count, chartVisits)
  const importAll = (patients: readonly Patient[], format: 1 | 2): Promise<void> =>
    forEachBounded(patients, PATIENTS_AT_ONCE, (patient) => hospital.import(patient, format))

  async function run(patients: readonly Patient[], format: 1 | 2): Promise<Run> {
    const resources = patients[0]!.count
    const total = resources * patients.length
    const before = contentBytes(ledger)
    const importMs = await timeMs(() => importAll(patients, format))
    await network.reached(await network.height(0))
    const ledgerBytes = (contentBytes(ledger) - before) / total
    const chartMs: number[] = []
    for (const patient of format === 1 ? patients : Array(READS).fill(patients).flat()) {
      const read = format === 1 ? hospital.readRecords : hospital.readChart
      chartMs.push(await timeMs(() => read.call(hospital, patient)))
    }
    return { importedPerSecond: (1000 * total) / importMs, ledgerBytes, chartMs, resources }
  }

  let stored = 0
  /** The measured runs are the last patients. Those before them also warm the code up. */
  async function growTo(patients: number): Promise<Run[]> {
    say(`packs, up to ${patients} patients`)
    const before = await admit(Math.max(1, patients - stored - runs * patientsPerRun))
    await importAll(before, 2)
    for (let i = 0; i < patients && i < 50; i++)
      await hospital.readChart(before[i % before.length]!)
    const measured: Run[] = []
    for (let i = 0; i < runs; i++) measured.push(await run(await admit(patientsPerRun), 2))
    stored = patients
    return measured
  }

  say('format 1')
  await run(await hospital.admit(1, chartVisits ?? 3), 1)
  const baseline: Run[] = []
  for (let i = 0; i < Math.min(runs, FORMAT_1_RUNS_MAX); i++) {
    baseline.push(await run(await admit(1), 1))
  }
  const small = await growTo(chartPatients)
  const large = await growTo(10 * chartPatients)
  return rowsOf({ baseline, small, large }, chartPatients)
}

function rowsOf(
  { baseline, small, large }: Record<'baseline' | 'small' | 'large', readonly Run[]>,
  patients: number,
): Row[] {
  const { resources } = small[0]!
  const imports = (of: readonly Run[]): number[] => of.map((run) => run.importedPerSecond)
  const bytes = (of: readonly Run[]): number[] => of.map((run) => run.ledgerBytes)
  const chartMs = (of: readonly Run[]): number[] => of.flatMap((run) => run.chartMs)
  const eachMs = (of: readonly Run[]): number[] => chartMs(of).map((ms) => ms / resources)
  const reads = (of: readonly Run[]): number[] => eachMs(of).map((ms) => 1000 / ms)
  const versus =
    (name: string, reference: readonly Run[], measured: readonly Run[]) =>
    (figure: string, unit: Row['unit'], valuesOf: typeof imports, goal?: Row['goal']): Row => ({
      figure,
      unit,
      values: valuesOf(measured),
      reference: { name, values: valuesOf(reference) },
      ...(goal && { goal }),
    })
  const packs = versus('format 1', baseline, small)
  const grown = versus(`${patients} patients`, small, large)
  const many = `${10 * patients} patients`
  return [
    packs('import, resources', '/s', imports, { ratioAtLeast: 40 }),
    packs('whole chart, resources read', '/s', reads, { ratioAtLeast: 100 }),
    packs('whole chart, per resource', 'ms', eachMs),
    packs(`whole chart of ${resources} resources`, 'ms', chartMs),
    packs('ledger space per resource', 'bytes', bytes, { atMost: 150 }),
    grown(`import with ${many}, resources`, '/s', imports, { ratioAtLeast: 0.8 }),
    grown(`whole chart with ${many}, resources read`, '/s', reads, { ratioAtLeast: 0.8 }),
    grown(`whole chart with ${many}`, 'ms', chartMs),
    grown(`ledger space per resource with ${many}`, 'bytes', bytes, { atMost: 150 }),
  ]
}
