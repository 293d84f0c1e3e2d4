// How long each test file takes. A run writes .tap/times-TIER.tsv, and the committed test/times.tsv
// orders the next one. Run this module to copy the figures of the last runs into the committed table.
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, TEST_FILES } from './jobs.ts'

const TABLE = join(ROOT, 'test/times.tsv')
const HEADING = 'seconds\tprocessor seconds\tfile'
/** Assumed for a file without a row, so that it starts early and is measured. */
const UNKNOWN_SECONDS = 120
const HANG_SECONDS_MIN = process.env['STELE_TEST_TIER'] === 'full' ? 14_400 : 600
const HANG_FACTOR = 4

export const timesFileOf = (tier) => join(ROOT, `.tap/times-${tier}.tsv`)

/** The rows of a table, by file. */
export function readTimes(path) {
  const lines = readFileSync(path, 'utf8').match(/^\d.*/gm) ?? []
  return new Map(lines.map((line) => [line.split('\t')[2], line]))
}

const known = readTimes(TABLE)

/** The files that have no row in the committed table. */
export const unmeasured = (files) => files.filter((file) => !known.has(file))

/** The files that have a row in the committed table, and are gone. */
export const removedFiles = () => [...known.keys()].filter((file) => !TEST_FILES.includes(file))

/** The larger of the elapsed time and the processor time. */
export function secondsOf(file) {
  if (!known.has(file)) return UNKNOWN_SECONDS
  return Math.max(...known.get(file).split('\t', 2).map(Number))
}

/** The processor time, of which the gate has a budget. */
export const processorSecondsOf = (file) =>
  known.has(file) ? Number(known.get(file).split('\t')[1]) : UNKNOWN_SECONDS

/** Only there to end a hang, so it leaves room for a much slower machine. */
export const hangLimitMsOf = (file) =>
  1000 * Math.ceil(HANG_SECONDS_MIN + HANG_FACTOR * secondsOf(file))

if (import.meta.main) {
  // The newest figure wins. A run at full size says nothing about CI.
  const runs = globSync(timesFileOf('*'))
    .filter((path) => path !== timesFileOf('full'))
    .sort((a, b) => statSync(a).mtimeMs - statSync(b).mtimeMs)
  const rows = new Map([...known, ...runs.flatMap((path) => [...readTimes(path)])])
  const lines = TEST_FILES.flatMap((file) => rows.get(file) ?? [])
  writeFileSync(TABLE, `${[HEADING, ...lines].join('\n')}\n`)
}
