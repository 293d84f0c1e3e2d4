// Goal: the gate fits its budget, and its shares together leave no test file out.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { gateOf, lastFullRun, nextFullRun, parseFullRun } from './helpers/runner/gate.ts'
import { unpassedFiles } from './helpers/runner/gate.ts'
import { filesOf, jobsOf, TEST_FILES } from './helpers/runner/jobs.ts'
import { BUDGET_SECONDS, costOf, divideTests, SHARE_COUNT } from './helpers/runner/shares.ts'
import { removedFiles, unmeasured } from './helpers/runner/times.ts'

const COMMIT = 'ab'.repeat(20)
const { core, shares } = divideTests()
const SHARE_NUMBERS = shares.map((_, i) => i + 1)

t.test('every test file is in the short tier, the core or exactly one share', async (t) => {
  t.strictSame([...filesOf('short'), ...core, ...shares.flat()].sort(), TEST_FILES)
})

t.test('the gate runs the core and its share, and leaves out the other shares', async (t) => {
  for (const share of SHARE_NUMBERS) {
    t.strictSame(gateOf(share), {
      chosen: [...core, ...shares[share - 1]].sort(),
      leftOut: shares
        .toSpliced(share - 1, 1)
        .flat()
        .sort(),
    })
  }
})

t.test('a file has the same neighbours in the gate as in a run of all files', async (t) => {
  const processesOf = (files) => jobsOf(files).map((job) => job.join(' '))
  for (const share of SHARE_NUMBERS) {
    const { chosen, leftOut } = gateOf(share)
    t.strictSame(
      [...processesOf(chosen), ...processesOf(leftOut)].sort(),
      processesOf(filesOf('slow')).sort(),
    )
  }
})

t.test('every gate has the fixtures, the marker test and a browser on a network', async (t) => {
  const guards = TEST_FILES.filter((file) => /^test\/(?:closing\/|compat\/.*fixture)/.test(file))
  t.ok(guards.length > 0)
  t.strictSame(
    shares.flat().filter((file) => guards.includes(file)),
    [],
  )
  for (const share of shares) t.ok(share.some((file) => file.endsWith('.browser.ts')))
})

t.test('the gate fits its budget', async (t) => {
  t.strictSame(unmeasured(TEST_FILES), [], 'run a new file, and then `npm run test:times`')
  t.strictSame(removedFiles(), [], '`npm run test:times` removes the rows of removed files')
  const seconds = Math.round(costOf(core) + Math.max(...shares.map(costOf)))
  t.ok(
    seconds <= BUDGET_SECONDS,
    `the gate takes ${seconds} of ${BUDGET_SECONDS} processor seconds; above that, make a test cheaper or raise SHARE_COUNT`,
  )
})

t.test('full runs take the shares in turn', async (t) => {
  const taken = [lastFullRun().share]
  for (const _ of SHARE_NUMBERS) taken.push(parseFullRun(nextFullRun(COMMIT, taken.at(-1))).share)
  t.strictSame(taken.slice(1).sort(), SHARE_NUMBERS)
  t.equal(taken.at(-1), taken[0])
})

t.test('a damaged test/last-full-run chooses no share', async (t) => {
  for (const text of [
    '',
    `commit ${COMMIT}\n`,
    `commit ${COMMIT}\nshare 0\n`,
    `commit ${COMMIT}\nshare ${SHARE_COUNT + 1}\n`,
    `<<<<<<< HEAD\ncommit ${COMMIT}\nshare 1\n`,
  ])
    t.throws(() => parseFullRun(text), /test\/last-full-run must have/, JSON.stringify(text))
})

t.test('a resumed full run has the files that have not passed', async (t) => {
  const [failed, ...passed] = filesOf('slow')
  const list = join(t.testdir(), 'passed')
  t.throws(() => unpassedFiles(list), /no full run is unfinished/)
  writeFileSync(list, `${passed.join('\n')}\n`)
  t.strictSame(unpassedFiles(list), [failed])
})
