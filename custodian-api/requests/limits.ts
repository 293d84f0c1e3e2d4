/** The bounds on the size and duration of the custodian's requests. */

/** Bytes of one request or response at most: the labels of about a million resources. */
export const BODY_BYTES_MAX = 512 * 1024 * 1024

export const ROUND_REQUESTS_MAX = 256

export const TIMEOUT_MS = {
  status: 3_000,
  usual: 10_000,
  /** The first question after a start opens the genomes. That goes on after a timeout. */
  genomes: 30_000,
  /** A search by name waits while its lookup is built. That goes on after a timeout. */
  search: 60_000,
  chart: 90_000,
  /** The first request about an account reads its whole label log or chart log. */
  log: 120_000,
  /** A backup waits for a transaction, and now and then for a second. */
  backup: 120_000,
  /** An update may wait for an election, and then for up to a hundred packs. */
  update: 300_000,
  /** Some requests read every patient's file, or many charts. */
  scan: 600_000,
} as const

export const TITLES_PER_REQUEST = 1024
