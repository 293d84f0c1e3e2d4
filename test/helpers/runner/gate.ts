// Says which files the gate runs, and records a full run.
//
// Usage: gate.ts report          names the files that the gate leaves out, and the last full run
//        gate.ts record COMMIT   writes that commit into test/last-full-run
//        gate.ts files TIER      lists the files that a run of that STELE_TEST_TIER would have
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { filesOf, jobsOf, ROOT } from './jobs.ts'

const LAST_FULL_RUN = join(ROOT, 'test/last-full-run')

/**
 * The processor seconds of test/times.tsv that a run may take, with the short tier. The aim for all
 * tests is 7,000, so lower that budget whenever they become cheaper.
 */
export const BUDGET_SECONDS = { gate: 2_200, all: 8_400 }

/** After the short tier, the gate runs every process that has one of these files. */
const IN_GATE = [
  /\.medium\.test\.ts$/,
  /^test\/closing\//,
  /^test\/compat\/.*\.long\.test\.ts$/,
  /^test\/portal\/journey\.browser\.ts$/,
]

/** Lists the files that have passed in an unfinished full run. `.ci/run --all` names and empties it. */
export const PASSED_LIST = process.env['STELE_TEST_PASSED']

const git = (...args) => spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' })

/** Returns the commit that the text of test/last-full-run names. */
export function parseFullRun(text) {
  const [, commit] = /^commit ([0-9a-f]{40})\n$/.exec(text) ?? []
  if (commit === undefined)
    throw new Error('test/last-full-run must have one line: "commit" with a full hash')
  return commit
}

export const lastFullRun = () => parseFullRun(readFileSync(LAST_FULL_RUN, 'utf8'))

/** Divides the files after the short tier into those of the `gate`, and those that are `leftOut`. */
function divideTests() {
  const isInGate = (job) => job.some((file) => IN_GATE.some((pattern) => pattern.test(file)))
  const { gate, leftOut } = Object.groupBy(jobsOf(filesOf('slow')), (job) =>
    isInGate(job) ? 'gate' : 'leftOut',
  )
  return { gate: gate.flat().sort(), leftOut: leftOut.flat().sort() }
}

/** The files after the short tier that the list at `path` does not name. */
export function unpassedFiles(path = PASSED_LIST) {
  if (path === undefined || !existsSync(path))
    throw new Error('no full run is unfinished; begin one with `.ci/run --all`')
  const passed = new Set(readFileSync(path, 'utf8').split('\n'))
  return filesOf('slow').filter((file) => !passed.has(file))
}

function filesOfTier(name) {
  if (name === 'gate') return divideTests().gate
  if (name === 'left-out') return divideTests().leftOut
  return name === 'unpassed' ? unpassedFiles() : filesOf(name)
}

/** Narrows a run to the paths that match. */
export const ONLY = new RegExp(process.env['STELE_TEST_ONLY'] ?? '')

/** The files of a value of STELE_TEST_TIER whose paths match `only`. */
export const filesToRun = (name, only = ONLY) => filesOfTier(name).filter((file) => only.test(file))

function report() {
  const commit = lastFullRun()
  const { leftOut } = divideTests()
  const { status, stdout } = git('rev-list', '--count', `${commit}..HEAD`)
  const age = status === 0 ? `${stdout.trim()} commits old` : 'not in this history'
  console.log(`The gate leaves out these ${leftOut.length} files:`)
  for (const file of leftOut) console.log(`  ${file}`)
  console.log('`.ci/run --only PATTERN` runs some of them, and `.ci/run --all` runs every one.')
  console.log(`The last full run, of commit ${commit.slice(0, 8)}, is ${age}.`)
}

/** Throws unless every file has passed, and the checkout is still at `commit`, where the run began. */
function record(commit) {
  const unpassed = unpassedFiles()
  if (unpassed.length > 0) throw new Error(`these files have not passed:\n${unpassed.join('\n')}`)
  const changes = git('status', '--porcelain', '--', '.', ':!test/last-full-run').stdout
  if (changes !== '' || git('rev-parse', 'HEAD').stdout.trim() !== commit)
    throw new Error(
      `the checkout changed during the run; commit, and run \`.ci/run --resume\`\n${changes}`,
    )
  writeFileSync(LAST_FULL_RUN, `commit ${commit}\n`)
  rmSync(PASSED_LIST)
  console.log('Every test file has passed. Commit test/last-full-run.')
}

function files(tier) {
  for (const file of filesToRun(tier)) console.log(file)
}

if (import.meta.main) ({ report, record, files })[process.argv[2]](process.argv[3])
