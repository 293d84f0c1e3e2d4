// Keeps what explains a failure: the assertions with their diffs, and the logs of the services.
// Each process that has failed gets a folder, and `.ci/run` prints the reports in it.
import { appendFileSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { inspect } from 'node:util'

const LOGS_SHOWN_MAX = 8
const LOG_LINES_SHOWN = 12
const FAILURES_SHOWN_MAX = 5
const FAILURE_LINES_SHOWN = 60
const COLUMNS_MAX = 400
/** The databases keep their journals in numbered files with the same ending. */
const isServiceLog = (path) => !/^\d+\.log$/.test(basename(path))

const linesOf = (text) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => `  ${line.slice(0, COLUMNS_MAX)}`)
const endOf = (text) => linesOf(text).slice(-LOG_LINES_SHOWN).join('\n')

function append(folder, name, text) {
  mkdirSync(folder, { recursive: true })
  appendFileSync(join(folder, name), text)
}

/** A service that still runs may rotate or remove a log meanwhile. */
function readLog(place, path) {
  try {
    const { mtimeMs, size } = statSync(join(place, path))
    return size === 0 ? [] : [{ path, mtimeMs, text: readFileSync(join(place, path), 'utf8') }]
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'EISDIR') return []
    throw error
  }
}

/**
 * Copies every log below the `places` into `folder`, and adds the ends of the newest to its `logs.txt`.
 * Call it when `file` fails, since the test removes its networks before it ends.
 */
export function keepLogs(folder, places, file) {
  const logs = places.flatMap((cwd) =>
    globSync('**/*.log', { cwd, exclude: ['**/node_modules'] })
      .filter(isServiceLog)
      .flatMap((path) => readLog(cwd, path)),
  )
  for (const { path, text } of logs) {
    const copy = join(folder, basename(file), path)
    mkdirSync(dirname(copy), { recursive: true })
    writeFileSync(copy, text)
  }
  const newest = logs.toSorted((a, b) => a.mtimeMs - b.mtimeMs).slice(-LOGS_SHOWN_MAX)
  for (const { path, text } of newest)
    append(folder, 'logs.txt', `The end of ${path}, when ${file} failed:\n${endOf(text)}\n`)
}

/** The diff comes before the rest, which may be too long to show. */
function describe({ fullname, diag }) {
  const { diff, stack, at, source: _source, ...others } = diag ?? {}
  const place = stack?.split('\n').slice(0, 6).join('\n') ?? `${at?.fileName}:${at?.lineNumber}`
  const rest = Object.keys(others).length > 0 && inspect(others, { depth: 6 })
  const lines = linesOf([(stack ?? at) && place, diff, rest].filter(Boolean).join('\n'))
  return [`not ok ${fullname}`, ...lines]
}

/**
 * Writes the reports of a process that has failed. `failures` are the results of tap's parser.
 * `failures.txt` has the beginning of the first ones, and `all-failures.txt` has all of them.
 */
export function keepFailures(folder, failures, { name, stderr }) {
  const reports = failures.map(describe)
  if (stderr !== '') append(folder, 'logs.txt', `The end of stderr of ${name}:\n${endOf(stderr)}\n`)
  append(folder, 'all-failures.txt', `${inspect(failures, { depth: 8, maxStringLength: null })}\n`)
  const shown = reports.slice(0, FAILURES_SHOWN_MAX).map((all) => all.slice(0, FAILURE_LINES_SHOWN))
  const named = reports.slice(FAILURES_SHOWN_MAX).map(([title]) => title)
  append(folder, 'failures.txt', `${[`Failed: ${name}`, ...shown.flat(), ...named].join('\n')}\n`)
}
