// Loss and CPU time of local recoding on UCI Adult, and how full-domain search grows with the rows.
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { anonymize, checkRelease } from '../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition, Table } from '../../contracts/anonymization/kernel/index.ts'
import { adultDefinition, adultLoss, readArxAdult } from './adult.ts'
import type { Adult } from './adult.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'

const CORPUS = process.env['STELE_CORPUS'] ?? resolve(import.meta.dirname, '../../../shared/corpus')

/** Without the corpus there are no rows, and a note says why. */
export function measureRecoding({ runs }: Sizes, note: (text: string) => void): Row[] {
  const folder = join(CORPUS, 'adult')
  if (!existsSync(join(folder, 'arx_adult.csv'))) {
    note('Anonymization was not measured: set STELE_CORPUS to a folder with adult/arx_adult.csv.')
    return []
  }
  const adult = readArxAdult(folder)
  // A single run is a smoke test, which takes a tenth of the rows.
  const rows = runs === 1 ? 3_000 : 30_000
  return [
    ...localRows(adult, true, runs),
    ...localRows(adult, false, runs),
    ...['0', '0.02'].map((suppression) => growthRow(adult, rows, suppression, runs)),
  ]
}

type Job = readonly [Table, DatasetDefinition]

/** The CPU milliseconds of each run of two jobs. They take turns, so that both meet the same load. */
function timeBoth(jobs: readonly [Job, Job], runs: number): [number[], number[]] {
  const times: [number[], number[]] = [[], []]
  for (let run = 0; run < runs; run++) {
    for (const [at, [table, definition]] of jobs.entries()) {
      const before = process.cpuUsage()
      anonymize(table, definition)
      const { user, system } = process.cpuUsage(before)
      times[at]!.push((user + system) / 1000)
    }
  }
  return times
}

function localRows(adult: Adult, hasLabels: boolean, runs: number): Row[] {
  const local = adultDefinition(adult, { name: 'local' }, hasLabels)
  const usual = adultDefinition(adult, { name: 'mondrian', mode: 'hierarchy' }, true)
  const strict = adultDefinition(adult, { name: 'mondrian', mode: 'strict' }, false)
  const loss = (definition: DatasetDefinition): number[] => {
    const release = anonymize(adult.table, definition)
    if (!checkRelease(release, definition).ok) throw new Error('a release fails its own check')
    return [100 * adultLoss(adult, release, hasLabels)]
  }
  const figure = `local recoding of Adult, ${hasLabels ? 'labels' : 'ranges and sets'}`
  const lossRow: Row = {
    figure: `${figure}: loss`,
    unit: '%',
    values: loss(local),
    reference: {
      name: hasLabels ? 'hierarchy' : 'strict',
      values: loss(hasLabels ? usual : strict),
    },
    goal: { atMost: hasLabels ? 8.5 : 5.9 },
  }
  const [values, usualMs] = timeBoth(
    [
      [adult.table, local],
      [adult.table, usual],
    ],
    2 * runs - 1,
  )
  const reference = { name: 'hierarchy', values: usualMs }
  return [
    lossRow,
    { figure: `${figure}: CPU`, unit: 'ms', values, reference, goal: { ratioAtMost: 3 } },
  ]
}

function growthRow(adult: Adult, rows: number, suppressionLimit: string, runs: number): Row {
  const definition = {
    ...adultDefinition(adult, { name: 'full-domain' }, true),
    policy: { k: 10, suppressionLimit },
  }
  const job = (count: number): Job => [drawnTable(adult.table, count), definition]
  const [values, small] = timeBoth([job(10 * rows), job(rows)], runs)
  return {
    figure: `full-domain search, ${(10 * rows).toLocaleString('en')} rows, suppression ${suppressionLimit}: CPU`,
    unit: 'ms',
    values,
    reference: { name: 'a tenth of the rows', values: small },
    goal: { ratioAtMost: 10 },
  }
}

/** Each cell is drawn by itself from its column, so that more rows bring new combinations. */
function drawnTable({ columns }: Table, rowCount: number): Table {
  let state = 1
  const draw = (codes: Int32Array): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return codes[Math.floor((state / 2 ** 32) * codes.length)]!
  }
  return {
    rowCount,
    columns: columns.map((column) => ({
      ...column,
      codes: new Int32Array(rowCount).map(() => draw(column.codes)),
    })),
  }
}
