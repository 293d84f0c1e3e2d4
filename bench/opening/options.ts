/** The flags of `npm run bench -- --only opening`. */
import { resolve } from 'node:path'

export const JOBS = ['summary', 'screen', 'latest', 'emergency', 'whole'] as const
export type JobName = (typeof JOBS)[number]
/** In the order in which they run. `cold` always runs, because it makes the keeper warm. */
export const CONDITIONS = ['cold', 'warm', 'distant'] as const
export type Condition = (typeof CONDITIONS)[number]

const CHARTS = 'ward:500,ward:5000,ward:20000,clinic:5000,mimic'
const QUICK_CHARTS = 'ward:50,clinic:50'
const CHART_NAME = /^((ward|clinic):[1-9]\d+|mimic)$/

export const OPENING_FLAGS = {
  charts: { type: 'string' },
  'peer-charts': { type: 'string' },
  conditions: { type: 'string' },
  data: { type: 'string' },
  checkout: { type: 'string' },
  profile: { type: 'string' },
} as const

export const OPENING_USAGE = `With --only opening, which reads MIMIC-IV from $STELE_CORPUS/mimic, and takes --peer and --runs too:
  --charts A,B     ward:N or clinic:N for N messages, or mimic (default: ${CHARTS})
  --peer-charts A,B   the peer gets only these of them
  --jobs A,B       only these of ${JOBS.join(', ')}; "none" only loads the charts
  --conditions A,B    after cold, only these of warm, distant; "cold" gives neither
  --data DIR       keeps the network in DIR, and loads only the charts that it lacks
  --checkout DIR   runs the services and the SDK of another checkout, from 0.5.0 on
  --profile DIR    writes a CPU profile of every process, in a folder for each job`

export interface OpeningOptions {
  readonly charts: readonly string[]
  readonly peerCharts: readonly string[]
  readonly jobs: readonly JobName[]
  readonly conditions: readonly Condition[]
  readonly runs: number
  readonly data: string | undefined
  readonly checkout: string
  readonly profile: string | undefined
}

type Flags = { readonly [Flag in keyof typeof OPENING_FLAGS | 'jobs']?: string | undefined }

/** Throws a `RangeError` that names the flag. */
export function readOpeningOptions(flags: Flags, quick: boolean, runs: number): OpeningOptions {
  const charts = [...new Set((flags.charts ?? (quick ? QUICK_CHARTS : CHARTS)).split(','))]
  const wrong = charts.find((name) => !CHART_NAME.test(name))
  if (wrong !== undefined)
    throw new RangeError(`--charts ${wrong}: must be ward:N or clinic:N with N from 10, or mimic`)
  const conditions = choose('conditions', flags.conditions, CONDITIONS)
  return {
    charts,
    peerCharts: choose('peer-charts', flags['peer-charts'], charts),
    jobs: flags.jobs === 'none' ? [] : choose('jobs', flags.jobs, JOBS),
    conditions: CONDITIONS.filter((each) => each === 'cold' || conditions.includes(each)),
    runs,
    data: flags.data,
    checkout: resolve(flags.checkout ?? resolve(import.meta.dirname, '../..')),
    profile: flags.profile && resolve(flags.profile),
  }
}

function choose<T extends string>(flag: string, text: string | undefined, all: readonly T[]): T[] {
  const names: readonly string[] = text?.split(',') ?? all
  const unknown = names.find((name) => !all.some((each) => each === name))
  if (unknown !== undefined)
    throw new RangeError(`--${flag} ${unknown}: must be one of ${all.join(', ')}`)
  return all.filter((each) => names.includes(each))
}
