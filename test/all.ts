// Runs a tier of tests in two lanes, the longest files first, and reports the slowest. A spare lane
// runs the slower files that start no node. The runner starts plain `node`, because the hooks that
// tap loads for coverage and mocks cost half a second per process.
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { findProgram } from '../main/find-program.js'
import { librariesBundle } from './helpers/bundles/bundle.ts'
import { filesToRun, PASSED_LIST } from './helpers/runner/gate.ts'
import { MALLOC_SETTINGS, TEST_FILE_FLAGS } from './helpers/runner/heap.ts'
import { fitsMemory, fitsSpareLane, jobsOf } from './helpers/runner/jobs.ts'
import { fitsLowPriority, ROOT, strayFiles } from './helpers/runner/jobs.ts'
import { reservePorts } from './helpers/runner/ports.ts'
import { newScratchFolder } from './helpers/runner/scratch.ts'
import { hangLimitMsOf, readTimes, removedFiles } from './helpers/runner/times.ts'
import { secondsOf, timesFileOf, unmeasured } from './helpers/runner/times.ts'

const TIER = process.env['STELE_TEST_TIER'] ?? 'short'
/** Narrows a run to the paths that match. */
const ONLY = new RegExp(process.env['STELE_TEST_ONLY'] ?? '')
const TIMES = timesFileOf(TIER)
const LANES = Number(process.env['TAP_JOBS'] ?? 2)
const SLOWEST_SHOWN = 10
/** The networks decide how long a run takes, and a busy neighbour delays each of their messages. */
const LOW_PRIORITY = ['nice', '-n', '10']
/** A file at that priority may take this many times longer before it counts as hung. */
const LOW_PRIORITY_PATIENCE = 3
/** Holds what the processes of this run prepare once for all of them. */
const RUN_FOLDER = mkdtempSync(join(tmpdir(), 'stele-run-'))
/** The scratch folders of the processes that run now. */
const scratches = new Set()
const remove = (folder) => rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
process.once('exit', () => [RUN_FOLDER, ...scratches].forEach(remove))

async function run(files: readonly string[], index: number, ports: string): Promise<void> {
  const name = files.length === 1 ? files[0]! : `${files[0]} and ${files.length - 1} more`
  const node = [
    ...(fitsLowPriority(files) ? LOW_PRIORITY : []),
    process.execPath,
    ...TEST_FILE_FLAGS,
    `--import=${join(ROOT, 'test/helpers/without-domains.ts')}`,
  ]
  const patience = fitsLowPriority(files) ? LOW_PRIORITY_PATIENCE : 1
  const limits = files.map((file) => patience * hangLimitMsOf(file))
  const scratch = fitsMemory(files) ? newScratchFolder() : undefined
  if (scratch !== undefined) scratches.add(scratch)
  const env = {
    GLIBC_TUNABLES: MALLOC_SETTINGS,
    ...process.env,
    ...(scratch !== undefined && { TMPDIR: scratch, STELE_TEST_SCRATCH: scratch }),
    NODE_COMPILE_CACHE: join(ROOT, 'node_modules/.cache/compiled'),
    STELE_DEV_PORTS: ports,
    STELE_TEST_LIMITS_MS: limits.join(),
    STELE_TEST_RUN_FOLDER: RUN_FOLDER,
    STELE_TEST_TIMES: TIMES,
  }
  // `env -u`: tap adds its hooks to the environment of every process it starts.
  const args = ['-u', 'NODE_OPTIONS', ...node, 'test/helpers/several.ts', TIER + index, ...files]
  const options = { cwd: ROOT, env, buffered: true, timeout: limits[0], at: null, stack: '' }
  const { ok } = await t.spawn('env', args, options, name)
  if (PASSED_LIST !== undefined && ok && readTimes(TIMES).has(files.at(-1)))
    appendFileSync(PASSED_LIST, `${files.join('\n')}\n`)
  if (scratches.delete(scratch)) remove(scratch)
}

t.jobs = LANES + 1
t.setTimeout(0)
const files = filesToRun(TIER).filter((file) => ONLY.test(file))
// A full run may be resumed when only a static check or the short tier has failed.
if (files.length === 0 && TIER !== 'unpassed')
  throw new Error(`no test file of the tier "${TIER}" matches ${ONLY}`)
mkdirSync(join(ROOT, '.tap'), { recursive: true })
writeFileSync(TIMES, '')
// Both are built here, so that the lanes do not build them at the same time.
librariesBundle()
findProgram()

const lengthOf = (job) => job.reduce((sum, file) => sum + secondsOf(file), 0)
const jobs = jobsOf(files).sort((a, b) => lengthOf(b) - lengthOf(a))
const spareJobs = jobs.filter(fitsSpareLane)
const otherJobs = jobs.filter((job) => !fitsSpareLane(job))
async function lane(nextJob) {
  const ports = await reservePorts()
  for (let job = nextJob(); job !== undefined; job = nextJob())
    await run(job, jobs.indexOf(job), ports)
}
const lanes = Array.from({ length: LANES }, () =>
  lane(() => otherJobs.shift() ?? spareJobs.shift()),
)
if (LANES > 1 && spareJobs.length > 0) lanes.push(lane(() => spareJobs.shift()))
await Promise.all(lanes)

const times = readTimes(TIMES)
const unfinished = files.filter((file) => !times.has(file))
t.strictSame(unfinished, [], 'every file ran to its end')
t.strictSame(strayFiles(), [], "every test file has a tier's ending")
t.strictSame(
  unmeasured(files),
  [],
  'every file has a row in test/times.tsv; `npm run test:times` adds the times of this run',
)
t.strictSame(
  removedFiles().filter((file) => ONLY.test(file)),
  [],
  'every row of test/times.tsv names a test file; `npm run test:times` removes the others',
)
const slowest = [...times.values()].sort((a, b) => parseFloat(b) - parseFloat(a))
const heading = `Slowest files (seconds, processor seconds; all are in .tap/times-${TIER}.tsv):`
console.error([heading, ...slowest.slice(0, SLOWEST_SHOWN)].join('\n'))
