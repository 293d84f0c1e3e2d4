// Runs a tier of tests in two lanes, the longest files first, and reports the slowest. A spare lane
// runs the slower files that start no node.
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findProgram } from '../main/find-program.js'
import { librariesBundle } from './helpers/bundles/bundle.ts'
import { keepFailures } from './helpers/runner/evidence.ts'
import { filesToRun, ONLY, PASSED_LIST } from './helpers/runner/gate.ts'
import { fitsSpareLane, jobsOf, ROOT, strayFiles } from './helpers/runner/jobs.ts'
import { reservePorts } from './helpers/runner/ports.ts'
import { runJob } from './helpers/runner/run-job.ts'
import { readTimes, removedFiles } from './helpers/runner/times.ts'
import { secondsOf, timesFileOf, unmeasured } from './helpers/runner/times.ts'

const TIER = process.env['STELE_TEST_TIER'] ?? 'short'
const TIMES = timesFileOf(TIER)
const EVIDENCE = join(ROOT, '.tap/evidence', TIER)
const LANES = Number(process.env['TAP_JOBS'] ?? 2)
const SLOWEST_SHOWN = 10

async function run(files, index, ports) {
  const id = TIER + index
  const evidence = join(EVIDENCE, String(index))
  const ok = await runJob(t, files, { id, ports, times: TIMES, evidence })
  if (!ok) console.error(`The failures and the services' logs are in ${evidence}`)
  if (PASSED_LIST !== undefined && ok && readTimes(TIMES).has(files.at(-1)))
    appendFileSync(PASSED_LIST, `${files.join('\n')}\n`)
}

t.jobs = LANES + 1
t.setTimeout(0)
const files = filesToRun(TIER)
// A full run may be resumed when only a static check or the short tier has failed.
if (files.length === 0 && TIER !== 'unpassed')
  throw new Error(`no test file of the tier "${TIER}" matches ${ONLY}`)
mkdirSync(join(ROOT, '.tap'), { recursive: true })
writeFileSync(TIMES, '')
rmSync(EVIDENCE, { recursive: true, force: true })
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
/** Each rule with the files that break it. */
const rules = {
  'every file ran to its end': files.filter((file) => !times.has(file)),
  "every test file has a tier's ending": strayFiles(),
  'every file has a row in test/times.tsv; `npm run test:times` adds the times of this run':
    unmeasured(files),
  'every row of test/times.tsv names a test file; `npm run test:times` removes the others':
    removedFiles().filter((file) => ONLY.test(file)),
}
for (const [rule, breaking] of Object.entries(rules)) {
  if (t.strictSame(breaking, [], rule)) continue
  const failure = { fullname: rule, diag: { files: breaking } }
  keepFailures(join(EVIDENCE, 'runner'), [failure], { name: 'test/all.ts', stderr: '' })
}
const slowest = [...times.values()].sort((a, b) => parseFloat(b) - parseFloat(a))
const heading = `Slowest files (seconds, processor seconds; all are in .tap/times-${TIER}.tsv):`
console.error([heading, ...slowest.slice(0, SLOWEST_SHOWN)].join('\n'))
