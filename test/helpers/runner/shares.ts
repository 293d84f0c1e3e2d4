// Divides the tests after the short tier into a core, which the gate always runs, and shares, of
// which it runs one. The files of one process stay together.
import { filesOf, fitsSpareLane, jobsOf } from './jobs.ts'
import { processorSecondsOf } from './times.ts'

export const SHARE_COUNT = 5
/**
 * The processor seconds of test/times.tsv that the core and one share may take. On the machine of
 * that table, this keeps the gate under 50 minutes with the installation and the short tier.
 */
export const BUDGET_SECONDS = 4_000

/** The core has every process with one of these files, and all that start no node. */
const CORE = [
  /^test\/gateway\/(?:auth|feed|fhir-read|fhir-write)\//,
  /^test\/(?:closing\/|authority\/table-network\.)/,
  /^test\/compat\/(?:.+\/)?fixture\./,
  /\.medium\.test\.ts$/,
]

const isInCore = (job) =>
  fitsSpareLane(job) || job.some((file) => CORE.some((pattern) => pattern.test(file)))
const usesBrowser = (job) => job.some((file) => file.endsWith('.browser.ts'))

export const costOf = (files) => files.reduce((sum, file) => sum + processorSecondsOf(file), 0)

/**
 * Returns the files of the `core`, and those of each of the `shares`. Each process goes to the
 * cheapest share so far, the dearest first. Those with a browser lead, so that every share gets one.
 */
export function divideTests() {
  const jobs = jobsOf(filesOf('slow'))
  const others = jobs
    .filter((job) => !isInCore(job))
    .sort((a, b) => usesBrowser(b) - usesBrowser(a) || costOf(b) - costOf(a))
  const shares = Array.from({ length: SHARE_COUNT }, () => [])
  for (const job of others) {
    const cheapest = shares.reduce((a, b) => (costOf(b) < costOf(a) ? b : a))
    cheapest.push(...job)
  }
  return { core: jobs.filter(isInCore).flat(), shares }
}
