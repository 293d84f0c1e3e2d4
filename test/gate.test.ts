// Goal: the gate and the full run fit their budgets, and the full run leaves no test file out.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { BUDGET_SECONDS, filesToRun, lastFullRun } from './helpers/runner/gate.ts'
import { parseFullRun, unpassedFiles } from './helpers/runner/gate.ts'
import { filesOf, jobsOf, TEST_FILES } from './helpers/runner/jobs.ts'
import { processorSecondsOf, removedFiles, unmeasured } from './helpers/runner/times.ts'

const COMMIT = 'ab'.repeat(20)
const EVERY_PATH = /^/
const short = filesOf('short')
const gate = filesToRun('gate', EVERY_PATH)
const leftOut = filesToRun('left-out', EVERY_PATH)

t.test('every test file is in the short tier, in the gate, or named as left out', async (t) => {
  t.strictSame([...short, ...gate, ...leftOut].sort(), TEST_FILES)
})

t.test('a file has the same neighbours in the gate as in a run of all files', async (t) => {
  const processesOf = (files) => jobsOf(files).map((job) => job.join(' '))
  t.strictSame(
    [...processesOf(gate), ...processesOf(leftOut)].sort(),
    processesOf(filesOf('slow')).sort(),
  )
})

t.test('the gate has the medium tier, the marker test, the fixtures and a journey', async (t) => {
  for (const pattern of [/\.medium\./, /^test\/closing\//, /^test\/compat\/.*fixture/]) {
    const matching = (files) => files.filter((file) => pattern.test(file))
    t.ok(matching(gate).length > 0, String(pattern))
    t.strictSame(matching(leftOut), [])
  }
  t.strictSame(
    gate.filter((file) => /\.(?:browser|interop|s3)\.ts$/.test(file)),
    ['test/portal/journey.browser.ts'],
  )
})

t.test('the gate and the full run fit their budgets', async (t) => {
  t.strictSame(unmeasured(TEST_FILES), [], 'run a new file, and then `npm run test:times`')
  t.strictSame(removedFiles(), [], '`npm run test:times` removes the rows of removed files')
  for (const [run, files] of Object.entries({ gate: [...short, ...gate], all: TEST_FILES })) {
    const seconds = Math.round(files.reduce((sum, file) => sum + processorSecondsOf(file), 0))
    t.ok(
      seconds <= BUDGET_SECONDS[run],
      `${run}: ${seconds} of ${BUDGET_SECONDS[run]} processor seconds; above that, make a test cheaper`,
    )
  }
})

t.test('a pattern chooses the slow files of an area, from every tier', async (t) => {
  const files = filesToRun('slow', /portal\//)
  t.ok(files.includes('test/portal/journey.browser.ts'))
  t.ok(files.includes('test/portal/family-model.long.test.ts'))
  t.strictSame(
    files.filter((file) => short.includes(file) || !file.includes('portal/')),
    [],
  )
})

t.test('test/last-full-run names one commit', async (t) => {
  t.match(lastFullRun(), /^[0-9a-f]{40}$/)
  t.equal(parseFullRun(`commit ${COMMIT}\n`), COMMIT)
  for (const text of ['', 'commit abab\n', `<<<<<<< HEAD\ncommit ${COMMIT}\n`])
    t.throws(() => parseFullRun(text), /test\/last-full-run must have/, JSON.stringify(text))
})

t.test('a resumed full run has the files that have not passed', async (t) => {
  const [failed, ...passed] = filesOf('slow')
  const list = join(t.testdir(), 'passed')
  t.throws(() => unpassedFiles(list), /no full run is unfinished/)
  writeFileSync(list, `${passed.join('\n')}\n`)
  t.strictSame(unpassedFiles(list), [failed])
})
