import { parseArgs } from 'node:util'
import type { Endpoint } from './hospital/fhir-server.ts'
import { OPENING_FLAGS, OPENING_USAGE, readOpeningOptions, type OpeningOptions } from './opening/options.ts'
import { readRealFeedOptions, REAL_FEED_FLAGS, REAL_FEED_USAGE, type RealFeedOptions } from './real-feed/options.ts'

/** Names that `--only` takes, in the order in which they run. `chart` and the others in `ONLY_WHEN_NAMED` are not in the default run. */
export const FIGURES = ['ceiling', 'idle', 'latency', 'throughput', 'decisions', 'coin', 'policy', 'reads', 'catch-up', 'failover', 'anonymization', 'growth', 'join', 'chart', 'search', 'gateway', 'feed', 'pace', 'endurance', 'opening', 'wide-area', 'fhir', 'capacity', 'recall', 'presentation', 'study'] as const
const ONLY_WHEN_NAMED: readonly string[] = ['coin', 'growth', 'join', 'chart', 'search', 'gateway', 'feed', 'pace', 'endurance', 'opening', 'wide-area', 'fhir', 'capacity', 'recall', 'presentation', 'study']
export type FigureName = typeof FIGURES[number]
/** The figures that share three nodes. The ceiling, anonymization, the chart, the search, the gateway and capacity are taken while nothing else runs. */
export type NodeFigureName = Exclude<FigureName, 'ceiling' | 'anonymization' | 'chart' | 'search' | 'gateway' | 'feed' | 'pace' | 'endurance' | 'opening' | 'wide-area' | 'fhir' | 'capacity' | 'recall' | 'presentation' | 'study'>

/** The jobs of `fhir` that `--jobs` takes. The import always runs first. */
const FHIR_GROUPS = ['read', 'across', 'write', 'long', 'large'] as const
export type FhirGroup = typeof FHIR_GROUPS[number]

/** How much is done for each figure. Counts are per run; the value reported is the median of the runs. */
export interface Sizes {
  readonly runs: number
  readonly transactions: number
  readonly decisions: number
  /** Sequential writes per latency run. */
  readonly writes: number
  /** Seconds: of each load on etcd, of each load of reads, of the verification ceiling, of idling. */
  readonly etcdSeconds: number
  readonly readSeconds: number
  readonly ceilingSeconds: number
  readonly idleSeconds: number
  readonly failoverRounds: number
  /** Transactions with which `growth` and `join` fill the ledger, and units for `recall`. */
  readonly growth: number
  /** Patients at the first measurement of `chart`. The second has ten times as many. */
  readonly chartPatients: number
  /** Visits in each of their charts, if fewer than usual. */
  readonly chartVisits?: number
  /** The nodes under the chart figures, if not four. */
  readonly chartNodes?: number
  /** The same for `search`. Each of the first patients has ten hits. */
  readonly searchPatients: number
  /** The larger size of `capacity`, the time for loading, resources in a chart, timed requests, and how long a process must idle to count as quiet. */
  readonly capacity: Readonly<Record<'patients' | 'minutes' | 'resources' | 'samples' | 'quietMs', number>>
  /** Patients at the second measurement of `study`. The first has a tenth. */
  readonly studyPatients: number
  /** Bundles and small requests in one run, and the resources of a chart of single writes and of one of bundles. */
  readonly fhir: { readonly patients: number; readonly requests: number; readonly longChart: number; readonly largeChart: number }
}

const FULL: Sizes = { runs: 5, transactions: 20_000, decisions: 10_000, writes: 500, etcdSeconds: 5, readSeconds: 5, ceilingSeconds: 3, idleSeconds: 30, failoverRounds: 7, growth: 1_000_000, capacity: { patients: 100_000, minutes: 60, resources: 3, samples: 40, quietMs: 5000 }, studyPatients: 10_000, chartPatients: 20, searchPatients: 20, fhir: { patients: 19, requests: 50, longChart: 1400, largeChart: 20_000 } }
const QUICK: Sizes = { runs: 1, transactions: 2000, decisions: 1000, writes: 100, etcdSeconds: 1, readSeconds: 1, ceilingSeconds: 0.1, idleSeconds: 3, failoverRounds: 2, growth: 10_000, capacity: { patients: 30, minutes: 60, resources: 3, samples: 2, quietMs: 250 }, studyPatients: 270, chartPatients: 1, chartVisits: 1, chartNodes: 2, searchPatients: 2, fhir: { patients: 2, requests: 4, longChart: 12, largeChart: 300 } }

export interface Options { readonly figures: readonly FigureName[]; readonly only: readonly string[] | undefined; readonly quick: boolean; readonly format: 'table' | 'json' | 'markdown'; readonly write: boolean; readonly etcd: boolean; readonly sizes: Sizes; readonly opening: OpeningOptions; readonly pace: RealFeedOptions; readonly endurance: RealFeedOptions; readonly fhir: { readonly groups: readonly FhirGroup[]; readonly peer: Endpoint | undefined } }

export const USAGE = `npm run bench -- [--quick] [--only NAME]… [--json | --markdown] [--write] [--no-etcd]
                 [--transactions N] [--runs N] [--growth N]

  --quick          a one-minute smoke test; its figures are not meaningful
  --only NAME      one of ${FIGURES.join(', ')}; repeatable (${ONLY_WHEN_NAMED.join(', ')} run only when named)
  --no-etcd        skip etcd even if it is installed
  --json           one JSON document on standard output instead of the table
  --markdown       the table in Markdown
  --write          measure and rewrite docs/reference/performance.md and bench/last-run.json, at that page's fixed sizes; give --peer too;
                   with --only, just the sections of those names
  --transactions N, --runs N, --growth N   override the default sizes
  --patients N     with --only study: the patients of the larger study, at three hospitals together

With --only capacity:
  --patients N     the larger size, from 30; the smaller is a tenth (default: 100000)
  --minutes N      the time for loading; both sizes shrink to fit it (default: 60)
  --resources N    resources in each chart, from 3 (default: 3)

With --only fhir, which reads Synthea's bundles from $STELE_CORPUS/fhir/synthea:
  --peer URL       the base of another FHIR R4 server to measure in turns; it keeps the synthetic patients
  --peer-token T   its bearer token
  --jobs A,B       after the import, only these of ${FHIR_GROUPS.join(', ')}
  --long N, --large N   the size of the chart of single writes, and of the chart of bundles

${OPENING_USAGE}

${REAL_FEED_USAGE}`

/** Reads the command line. Throws `TypeError` or `RangeError` naming the flag. */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: 'boolean', default: false }, json: { type: 'boolean', default: false }, markdown: { type: 'boolean', default: false }, write: { type: 'boolean', default: false }, 'no-etcd': { type: 'boolean', default: false },
      only: { type: 'string', multiple: true }, transactions: { type: 'string' }, runs: { type: 'string' }, growth: { type: 'string' }, patients: { type: 'string' }, minutes: { type: 'string' }, resources: { type: 'string' },
      peer: { type: 'string' }, 'peer-token': { type: 'string' }, jobs: { type: 'string' }, long: { type: 'string' }, large: { type: 'string' }, ...OPENING_FLAGS, ...REAL_FEED_FLAGS,
    },
  })
  const figures = (values.only ?? FIGURES.filter((name) => !ONLY_WHEN_NAMED.includes(name))).map((name) => {
    const known = FIGURES.find((figure) => figure === name)
    if (known === undefined) throw new RangeError(`--only ${name}: must be one of ${FIGURES.join(', ')}`)
    return known
  })
  const sizes = values.quick ? QUICK : FULL
  const count = (flag: 'transactions' | 'runs' | 'growth'): number => positive(flag, values[flag], sizes[flag])
  const { peer, 'peer-token': token } = values
  if (peer !== undefined && !(/^https?:/.test(peer) && URL.canParse(peer))) throw new RangeError(`--peer ${peer}: must be an HTTP URL`)
  const isOpening = figures.includes('opening')
  const jobs: readonly string[] = (isOpening ? undefined : values.jobs?.split(',')) ?? FHIR_GROUPS
  const unknown = jobs.find((name) => !FHIR_GROUPS.some((group) => group === name))
  if (unknown !== undefined) throw new RangeError(`--jobs ${unknown}: must be one of ${FHIR_GROUPS.join(', ')}`)
  const fhir = { ...sizes.fhir, longChart: positive('long', values.long, sizes.fhir.longChart), largeChart: positive('large', values.large, sizes.fhir.largeChart) }
  const ofCapacity = (flag: 'patients' | 'minutes' | 'resources', least: number): number => positive(flag, values[flag], sizes.capacity[flag], figures.includes('capacity') ? least : 1)
  const capacity = { ...sizes.capacity, patients: ofCapacity('patients', 30), minutes: ofCapacity('minutes', 1), resources: ofCapacity('resources', 3) }
  return {
    opening: readOpeningOptions(isOpening ? values : { ...values, jobs: undefined }, values.quick, positive('runs', values.runs, 1)),
    pace: readRealFeedOptions('pace', values, values.quick), endurance: readRealFeedOptions('endurance', values, values.quick),
    fhir: { groups: FHIR_GROUPS.filter((group) => jobs.includes(group)), peer: peer === undefined ? undefined : { base: peer, token } },
    figures: FIGURES.filter((name) => figures.includes(name)), only: values.only, quick: values.quick, write: values.write, etcd: !values['no-etcd'], format: values.json ? 'json' : values.markdown ? 'markdown' : 'table',
    sizes: { ...sizes, transactions: count('transactions'), runs: count('runs'), growth: count('growth'), studyPatients: positive('patients', values.patients, sizes.studyPatients), fhir, capacity },
  }
}

function positive(flag: string, text: string | undefined, fallback: number, least = 1): number {
  if (text === undefined) return fallback
  const value = Number(text)
  if (!Number.isInteger(value) || value < least) throw new RangeError(`--${flag} ${text}: must be a whole number from ${least}`)
  return value
}
