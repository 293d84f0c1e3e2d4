// Usage: several.ts NAME FILE…
// Runs test files one after another in this process, because loading Node, tap and our modules
// takes longer than most files do. Appends each file's time to the file named by STELE_TEST_TIMES.
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import './bundles/use-libraries.ts'
import './home.ts'

/** Only there to end a hang. */
const FILE_MS_MAX = 290_000

/** CPU time of this process and of its children that have ended; see proc_pid_stat(5). */
function cpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')
  return fields.slice(11, 15).reduce((ticks, field) => ticks + Number(field), 0) / 100
}

// tap names temporary folders after the arguments, so the files leave them before tap loads.
const files = process.argv.splice(3)
const { default: t } = await import('tap')

// A file's top-level teardown runs when that file ends, not when the process does.
const teardowns: (() => unknown)[] = []
t.teardown = (teardown) => void teardowns.push(teardown)

for (const file of files) {
  const [startMs, startCpu] = [performance.now(), cpuSeconds()]
  t.setTimeout(FILE_MS_MAX)
  t.jobs = 1
  t.comment(file)
  try {
    await import(resolve(file))
  } catch (error) {
    t.error(error, `${file} loads`)
  }
  while (!t.idle) await once(t, 'idle')
  for (const teardown of teardowns.splice(0).reverse()) await teardown()
  const seconds = [(performance.now() - startMs) / 1000, cpuSeconds() - startCpu]
  const line = [...seconds.map((value) => value.toFixed(1)), file].join('\t')
  appendFileSync(process.env['STELE_TEST_TIMES']!, `${line}\n`)
}
t.end()
