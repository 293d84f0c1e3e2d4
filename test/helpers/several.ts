// Usage: several.ts NAME FILE…
// Runs test files one after another in this process, because loading Node, tap and our modules
// takes longer than most files do. Appends each file's time to the file named by STELE_TEST_TIMES.
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import './bundles/use-libraries.ts'
import './home.ts'
import { keepLogs } from './runner/evidence.ts'
import { processorSeconds } from './runner/processor-time.ts'
import { startSharing } from './runner/shared.ts'
import './preloads/short-life.js'

/** For each file, the time after which it counts as hung. */
const LIMITS_MS = process.env['STELE_TEST_LIMITS_MS']!.split(',').map(Number)

// tap names temporary folders after the arguments, so the files leave them before tap loads.
const files = process.argv.splice(3)
// The tests of key files and of a reader's deadlines are in the two shorter tiers.
if (!/(?<!\.long)\.test\.ts$/.test(files[0]!)) {
  await import('./preloads/remember-keys.js')
  await import('./preloads/long-patience.js')
}
const { default: t, Base, TestBase } = await import('tap')

// The runner's limit follows the file's recorded time. It replaces the fixed limits that a file
// sets for itself and its cases, which a slow machine could reach.
const setLimit = t.setTimeout.bind(t)
t.setTimeout = () => {}
const { setTimeout: setOwnLimit } = Base.prototype
Base.prototype.setTimeout = function (ms) {
  setOwnLimit.call(this, this.parent ? 0 : ms)
}

// A file's top-level teardown runs when that file ends, not when the process does.
const teardowns: (() => unknown)[] = []
t.teardown = (teardown) => void teardowns.push(teardown)

// Every failed assertion, error and timeout ends in `fail`. The file's networks still exist then.
let unfailedFile
const testFoldersOf = (test) => (test ? [test.t.testdirName, ...testFoldersOf(test.parent)] : [])
const { fail } = TestBase.prototype
TestBase.prototype.fail = function (...args) {
  const places = [tmpdir(), ...testFoldersOf(this)]
  if (unfailedFile !== undefined) keepLogs(process.env['STELE_TEST_EVIDENCE'], places, unfailedFile)
  unfailedFile = undefined
  this.currentAssert = TestBase.prototype.fail
  return fail.apply(this, args)
}

const stopShared = startSharing()
for (const [i, file] of files.entries()) {
  const startMs = performance.now()
  const usedBefore = processorSeconds()
  setLimit(LIMITS_MS[i])
  t.jobs = 1
  t.comment(file)
  unfailedFile = file
  try {
    await import(resolve(file))
  } catch (error) {
    t.error(error, `${file} loads`)
  }
  while (!t.idle) await once(t, 'idle')
  for (const teardown of teardowns.splice(0).reverse()) await teardown()
  // The time of a process that outlives its parent is lost, as that of a browser's parts is. So
  // the sum can fall, and it is taken while the shared browser still runs.
  const used = Math.max(0, processorSeconds() - usedBefore)
  if (file === files.at(-1)) await stopShared()
  const seconds = [(performance.now() - startMs) / 1000, used]
  const line = [...seconds.map((value) => value.toFixed(1)), file].join('\t')
  appendFileSync(process.env['STELE_TEST_TIMES']!, `${line}\n`)
}
t.end()
