// Runs one tier of tests, two processes at a time, and reports the slowest files. It starts plain
// `node`, because the hooks that tap loads for coverage and mocks cost half a second per process.
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { TIER } from './helpers/tier.ts'

const ROOT = join(import.meta.dirname, '..')
/** One line per file: seconds elapsed, seconds of CPU, path. */
const TIMES = `.tap/times-${TIER}.tsv`
const SLOWEST_SHOWN = 10
/** Small enough that both processors stay busy until the end. */
const FILES_PER_PROCESS_MAX = 20
/** Files that get a process of their own: slow ones, and one that patches a library. */
const ALONE =
  /\.(?:long\.test|browser|interop|s3)\.ts$|^test\/(?:e2e|sim|compat|package)\/|\/yamux-windows\.test\.ts$/
/** Set by .ci/run for the long tier, in seconds since 1970. No file starts after it. */
const START_BEFORE_MS = Number(process.env['STELE_TEST_START_BEFORE'] ?? Infinity) * 1000
/** The longest file and what users touch run first, so the time limit falls on what changes least. */
const FIRST = ['package', 'gateway', 'cli', 'docs', 'compat', 'e2e']

function isInTier(file: string): boolean {
  if (file.endsWith('.long.test.ts')) return TIER === 'long'
  return TIER === 'short' || readFileSync(join(ROOT, file), 'utf8').includes("helpers/tier.ts'")
}

/** The tiers that need outside tools have a file ending of their own. */
function filesOfTier(): string[] {
  if (TIER !== 'short' && TIER !== 'long') return globSync(`test/**/*.${TIER}.ts`, { cwd: ROOT })
  return globSync('test/**/*.test.ts', { cwd: ROOT }).filter(isInTier)
}

/** The files of each process, the largest group first. The files of a folder share processes. */
function groupsOf(files: readonly string[]): string[][] {
  const folders = Map.groupBy(files, (file) => (ALONE.test(file) ? file : file.split('/')[1]))
  return [...folders.values()]
    .flatMap((members) => {
      const length = Math.ceil(members.length / FILES_PER_PROCESS_MAX)
      return Array.from({ length }, (_, part) => members.filter((_, i) => i % length === part))
    })
    .sort((a, b) => b.length - a.length)
}

function run(files: readonly string[], index: number): Promise<unknown> {
  const name = files.length === 1 ? files[0]! : `${files[0]} and ${files.length - 1} more`
  const node = [process.execPath, `--import=${join(ROOT, 'test/helpers/without-domains.ts')}`]
  const env = {
    ...process.env,
    NODE_COMPILE_CACHE: join(ROOT, 'node_modules/.cache/compiled'),
    STELE_TEST_TIMES: join(ROOT, TIMES),
  }
  // `env -u`: tap adds its hooks to the environment of every process it starts.
  const args = ['-u', 'NODE_OPTIONS', ...node, 'test/helpers/several.ts', TIER + index, ...files]
  const options = { cwd: ROOT, env, buffered: true, timeout: 900_000, at: null, stack: '' }
  return t.spawn('env', args, options, name)
}

const files = filesOfTier().sort()
mkdirSync(dirname(join(ROOT, TIMES)), { recursive: true })
writeFileSync(join(ROOT, TIMES), '')
t.jobs = Number(process.env['TAP_JOBS'] ?? 2)
t.setTimeout(0)
const rankOf = ([file]: string[]) => FIRST.toReversed().indexOf(file!.split('/')[1]!)
const waiting = groupsOf(files)
if (TIER === 'long') waiting.sort((a, b) => rankOf(b) - rankOf(a))
async function work() {
  while (waiting.length > 0 && Date.now() < START_BEFORE_MS)
    await run(waiting.shift(), waiting.length)
}
await Promise.all(Array.from({ length: t.jobs }, work))
const late = waiting.flat()
for (const file of late) t.pass(file, { skip: 'not run: this machine reached the time limit' })

const times = readFileSync(join(ROOT, TIMES), 'utf8').trimEnd().split('\n')
const finished = new Set(times.map((line) => line.split('\t')[2]))
const unfinished = files.filter((file) => !finished.has(file) && !late.includes(file))
t.strictSame(unfinished, [], 'every file ran to its end')
const slowest = times.sort((a, b) => parseFloat(b) - parseFloat(a)).slice(0, SLOWEST_SHOWN)
console.error([`Slowest files (seconds, CPU seconds; all are in ${TIMES}):`, ...slowest].join('\n'))
