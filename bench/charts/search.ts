/** Encrypted search against a plaintext index, the cost of indexing, and ten times the records. */
import { readFileSync, writeFileSync } from 'node:fs'
import { flushIndex } from '../../institution/ingest/flush-index.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ChartHospital } from './chart-hospital.ts'
import type { Patient } from './chart-hospital.ts'
import type { Cleanup } from '../cleanup.ts'
import { sleep, timeMs } from '../measure.ts'
import { BenchNetwork } from '../network.ts'
import type { Sizes } from '../options.ts'
import { startPlainIndex } from './plain-index.ts'
import type { Term } from './plain-index.ts'
import { formatNumber } from '../report.ts'
import type { Row } from '../report.ts'
import { PARTS, searchTimer } from './search-timer.ts'
import type { TimedSearch } from './search-timer.ts'

const NODES = 4
const PATIENTS_AT_ONCE = 4
/** Each visit of one of the first patients has one hit. */
const VISITS = 10
const GROWTH = 10
const SEARCHES_PER_RUN = 2
const MERGE_MS_MAX = 120_000
const HAEMOGLOBIN = '718-7'
const HBA1C = '4548-4'

interface Searches {
  /** Such as "200 hits of 20 patients in 2,820 records". */
  readonly name: string
  readonly encrypted: readonly TimedSearch['ms'][]
  readonly plainMs: readonly number[]
}

/** Resources a second, one value for each run. */
type Imports = Record<'unindexed' | 'atEnd' | 'afterEach', number[]>

export async function measureSearch(
  { runs, searchPatients }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const network = await BenchNetwork.start(cleanup, NODES)
  const hospital = await ChartHospital.open(network, cleanup)
  const plain = await startPlainIndex(cleanup)
  const [first, own, ...others] = network.nodes.map(({ process }) => process.rpc)
  const search = searchTimer(hospital.physician, [own!, first!, ...others], cleanup)
  let records = 0

  async function admit(hasHits: boolean): Promise<Patient[]> {
    const patients = await hospital.admit(searchPatients, VISITS)
    for (const { subject, file, count } of patients) {
      const text = readFileSync(file, 'utf8')
      const bundle = hasHits ? text.replaceAll(`"${HAEMOGLOBIN}"`, `"${HBA1C}"`) : text
      writeFileSync(file, bundle)
      plain.add(toHex(subject), bundle)
      records += count
    }
    return patients
  }

  async function measure(
    term: Term,
    hits: number,
    patients: number,
    count: number,
    warmUp: number,
  ): Promise<Searches> {
    const name = `${hits} hits of ${patients} patients in ${formatNumber(records)} records`
    say(name)
    const encrypted: TimedSearch['ms'][] = []
    const plainMs: number[] = []
    for (let i = 0; i < warmUp + count; i++) {
      const { ms, ids } = await search(term)
      let expected: string[] = []
      plainMs.push(await timeMs(async () => (expected = await plain.search(term))))
      encrypted.push(ms)
      if (ids.length !== hits || String(ids.toSorted()) !== String(expected.toSorted()))
        throw new Error(`the ${ids.length} hits differ from the ${hits} expected`)
    }
    return { name, encrypted: encrypted.slice(warmUp), plainMs: plainMs.slice(warmUp) }
  }

  const searches = runs * SEARCHES_PER_RUN
  const byCode = { field: 'code', value: `http://loinc.org|${HBA1C}` } as const
  const measureByCode = (): Promise<Searches> =>
    measure(byCode, VISITS * searchPatients, searchPatients, searches, searches)

  say(`importing ${searchPatients} patients`)
  await importRun(hospital, await admit(true), false)
  const small = await measureByCode()

  const all = GROWTH * searchPatients
  say(`importing up to ${all} patients`)
  const imports: Imports = { unindexed: [], atEnd: [], afterEach: [] }
  for (let run = 1; run < GROWTH; run++) {
    const flushEach = run % 2 === 0
    const { stored, indexed } = await importRun(hospital, await admit(false), flushEach)
    imports[flushEach ? 'afterEach' : 'atEnd'].push(indexed)
    if (!flushEach) imports.unindexed.push(stored)
  }
  const large = await measureByCode()
  const spread = await measure({ field: 'type', value: 'Patient' }, all, all, runs, 0)
  return rowsOf({ small, large, spread }, imports)
}

/** Resources a second until they are stored, and until they can be found. Then waits for merges. */
async function importRun(
  hospital: ChartHospital,
  patients: readonly Patient[],
  flushEach: boolean,
): Promise<{ stored: number; indexed: number }> {
  const { custodian } = hospital
  const before = await custodian.index('status')
  const storeMs = await timeMs(() =>
    forEachBounded(patients, PATIENTS_AT_ONCE, (patient) => hospital.import(patient, 2, flushEach)),
  )
  if (!flushEach && (await custodian.index('status')).records !== before.records)
    throw new Error('the custodian indexed during an import that is timed without indexing')
  const flush = async (): Promise<void> => {
    const [warning] = await flushIndex(custodian)
    if (warning !== undefined) throw new Error(warning)
  }
  const flushMs = flushEach ? 0 : await timeMs(flush)

  const total = patients.reduce((sum, { count }) => sum + count, 0)
  const added = (await custodian.index('status')).records - before.records
  if (added < total) throw new Error(`${added} of ${total} records were indexed`)
  const deadline = performance.now() + MERGE_MS_MAX
  while ((await custodian.index('status')).busy) {
    if (performance.now() > deadline) throw new Error('the custodian does not finish merging')
    await sleep(50)
  }
  return { stored: (1000 * total) / storeMs, indexed: (1000 * total) / (storeMs + flushMs) }
}

function rowsOf(
  { small, large, spread }: Record<'small' | 'large' | 'spread', Searches>,
  { unindexed, atEnd, afterEach }: Imports,
): Row[] {
  const totals = ({ encrypted }: Searches): number[] => encrypted.map(({ total }) => total)
  const searchRows = (of: Searches): Row[] => [
    {
      figure: `search, ${of.name}`,
      unit: 'ms',
      values: totals(of),
      reference: { name: 'plaintext index', values: of.plainMs },
      goal: { atMost: 100 },
    },
    ...PARTS.map((part): Row => ({
      figure: `of that, ${part}`,
      unit: 'ms',
      values: of.encrypted.map((ms) => ms[part]),
    })),
  ]
  const importRow = (when: string, values: readonly number[]): Row => ({
    figure: `import, resources, indexed ${when}`,
    unit: '/s',
    values,
    reference: { name: 'without indexing', values: unindexed },
    goal: { ratioAtLeast: 0.8 },
  })
  return [
    ...[small, large, spread].flatMap(searchRows),
    {
      figure: 'the same search at ten times the records',
      unit: 'ms',
      values: totals(large),
      reference: { name: 'before', values: totals(small) },
      goal: { ratioAtMost: 1.25 },
    },
    importRow('at the end', atEnd),
    importRow('after each patient', afterEach),
  ]
}
