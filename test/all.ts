// Runs tiers of tests, two processes at a time, and reports the slowest files. It starts plain
// `node`, because the hooks that tap loads for coverage and mocks cost half a second per process.
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { bundleOf } from './helpers/bundles/bundle.ts'

const ROOT = join(import.meta.dirname, '..')
/** Several tiers, separated by commas, share one queue, so that no processor waits between them. */
const TIERS = (process.env['STELE_TEST_TIER'] ?? 'short').split(',')
const SLOWEST_SHOWN = 10
/** Small enough that both processors stay busy until the end. */
const FILES_PER_PROCESS_MAX = 20
/** Files that get a process of their own: slow ones, and one that patches a library. */
const ALONE =
  /\.(?:long\.test|browser|interop|s3)\.ts$|^test\/(?:e2e|sim|compat|package)\/|\/yamux-windows\.test\.ts$/
/** Set by .ci/run for the slow tiers, in seconds since 1970. No file starts after it. */
const START_BEFORE_MS = Number(process.env['STELE_TEST_START_BEFORE'] ?? Infinity) * 1000
/** The longest file and what users touch run first, so the time limit falls on what changes least. */
const FIRST = ['package', 'gateway', 'cli', 'docs', 'compat', 'e2e']

interface Job {
  readonly tier: string
  readonly files: readonly string[]
}

/** One line per file: seconds elapsed, seconds of CPU, path. */
const timesOf = (tier: string) => join(ROOT, `.tap/times-${tier}.tsv`)

/** The tiers that need outside tools have a file ending of their own. */
function filesOf(tier: string): string[] {
  if (tier !== 'short' && tier !== 'long') return globSync(`test/**/*.${tier}.ts`, { cwd: ROOT })
  return globSync('test/**/*.test.ts', { cwd: ROOT }).filter((file) => {
    if (file.endsWith('.long.test.ts')) return tier === 'long'
    return tier === 'short' || readFileSync(join(ROOT, file), 'utf8').includes("helpers/tier.ts'")
  })
}

/** One job for each process, the largest first. The files of a folder share processes. */
function jobsOf(tier: string): Job[] {
  const all = filesOf(tier).sort()
  if (all.length === 0) throw new Error(`STELE_TEST_TIER: the tier "${tier}" has no files`)
  const folders = Map.groupBy(all, (file) => (ALONE.test(file) ? file : file.split('/')[1]))
  return [...folders.values()]
    .flatMap((members) => {
      const length = Math.ceil(members.length / FILES_PER_PROCESS_MAX)
      return Array.from({ length }, (_, part) => members.filter((_, i) => i % length === part))
    })
    .sort((a, b) => b.length - a.length)
    .map((files) => ({ tier, files }))
}

/** Lower runs earlier. A file that the short tier has run at a smaller size comes last. */
function rankOf({ tier, files: [file] }: Job): number {
  if (tier !== 'long') return 0.5
  if (!file.endsWith('.long.test.ts')) return FIRST.length + 1
  const place = FIRST.indexOf(file.split('/')[1])
  return place === -1 ? FIRST.length : place
}

function run({ tier, files }: Job, index: number): Promise<unknown> {
  const name = files.length === 1 ? files[0]! : `${files[0]} and ${files.length - 1} more`
  const node = [
    process.execPath,
    '--min-semi-space-size=16',
    '--initial-old-space-size=256',
    `--import=${join(ROOT, 'test/helpers/without-domains.ts')}`,
  ]
  const env = {
    ...process.env,
    NODE_COMPILE_CACHE: join(ROOT, 'node_modules/.cache/compiled'),
    STELE_TEST_TIER: tier,
    STELE_TEST_TIMES: timesOf(tier),
  }
  // `env -u`: tap adds its hooks to the environment of every process it starts.
  const args = ['-u', 'NODE_OPTIONS', ...node, 'test/helpers/several.ts', tier + index, ...files]
  const options = { cwd: ROOT, env, buffered: true, timeout: 900_000, at: null, stack: '' }
  return t.spawn('env', args, options, name)
}

t.jobs = Number(process.env['TAP_JOBS'] ?? 2)
t.setTimeout(0)
const jobs = TIERS.flatMap(jobsOf).sort((a, b) => rankOf(a) - rankOf(b))
mkdirSync(join(ROOT, '.tap'), { recursive: true })
for (const tier of TIERS) writeFileSync(timesOf(tier), '')
bundleOf('libraries')
process.env['STELE_TEST_BUNDLE'] = bundleOf('commands')

const waiting = [...jobs]
async function work() {
  while (waiting.length > 0 && Date.now() < START_BEFORE_MS)
    await run(waiting.shift(), waiting.length)
}
await Promise.all(Array.from({ length: t.jobs }, work))
const late = waiting.flatMap(({ files }) => files)
for (const file of late) t.pass(file, { skip: 'not run: this machine reached the time limit' })

const times = TIERS.flatMap((tier) => readFileSync(timesOf(tier), 'utf8').match(/.+/g) ?? [])
const finished = new Set([...late, ...times.map((line) => line.split('\t')[2])])
const unfinished = jobs.flatMap(({ files }) => files).filter((file) => !finished.has(file))
t.strictSame(unfinished, [], 'every file ran to its end')
const slowest = times.sort((a, b) => parseFloat(b) - parseFloat(a)).slice(0, SLOWEST_SHOWN)
const heading = 'Slowest files (seconds, CPU seconds; all are in .tap/times-TIER.tsv):'
console.error([heading, ...slowest].join('\n'))
