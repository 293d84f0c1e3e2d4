/**
 * Checks every second that the database commits. A renewal of the lease cannot show that, because
 * it waits neither for the disk nor for a synchronous standby.
 */
import pg from 'pg'
import { sleep } from '../../primitives/async/retry.ts'
import { clientConfig, databaseError, refuseLocalCommits } from './connection.ts'
import type { LeaseOptions, LeaseView } from './lease.ts'

const INTERVAL_MS = 1_000
const PAUSE_MS = 200
const ATTEMPT_MS_MIN = 2_500
/** The failures in a row that make a fault. One may be just a broken connection or a pause. */
const ATTEMPTS = 2

/**
 * Takes the locks of a write, and changes no data. The row lock goes into the write-ahead log, so
 * the commit waits as a write's does. The server keeps such a session even after its client has
 * gone. The advisory lock makes later probes time out before they commit, so they do not pile up.
 */
const COMMIT = `SELECT pg_advisory_xact_lock(hashtext('stele probe'));
  LOCK stele_rows IN ROW EXCLUSIVE MODE; SELECT FROM stele_lease FOR KEY SHARE`
const WAITING = `SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'`
const NO_STANDBY = 'commits wait for a synchronous standby that does not answer'

export class CommitProbe {
  /** Set from the second failed attempt in a row until a commit succeeds. */
  fault: Pick<LeaseView, 'failure' | 'publicCause'> | undefined
  readonly #options: LeaseOptions
  #client: pg.Client | undefined
  #failures = 0

  constructor(options: LeaseOptions) {
    this.#options = options
  }

  async runUntil(isStopping: () => boolean): Promise<void> {
    let nextMs = 0
    while (!isStopping()) {
      if (this.#failures > 0 || performance.now() >= nextMs) {
        nextMs = performance.now() + INTERVAL_MS
        await this.#attempt()
      }
      await sleep(PAUSE_MS)
    }
    this.#disconnect()
  }

  async #attempt(): Promise<void> {
    let lacksStandby = false
    try {
      const client = this.#client ?? (await this.#connect())
      // After a failure, look whether commits are waiting for a standby, to name that as the cause.
      lacksStandby = this.#failures > 0 && (await client.query(WAITING)).rows.length > 0
      await client.query(COMMIT)
      this.#failures = 0
      this.fault = undefined
    } catch (error) {
      this.#disconnect()
      this.#failures += 1
      if (this.#failures < ATTEMPTS) return
      this.fault = lacksStandby
        ? { failure: `${NO_STANDBY}; check synchronous_standby_names`, publicCause: NO_STANDBY }
        : { failure: `${databaseError(error).message} (in a test commit)` }
    }
  }

  async #connect(): Promise<pg.Client> {
    const limitMs = Math.max(ATTEMPT_MS_MIN, this.#options.leaseMs / ATTEMPTS)
    this.#client = new pg.Client({
      ...clientConfig(this.#options.database),
      connectionTimeoutMillis: limitMs,
      // The server gives up first where it can, because its error says more.
      lock_timeout: limitMs - PAUSE_MS,
      query_timeout: limitMs,
    })
    // The next query fails too, and that is reported.
    this.#client.on('error', () => {})
    refuseLocalCommits(this.#client)
    await this.#client.connect()
    return this.#client
  }

  #disconnect(): void {
    this.#client?.connection.stream.destroy()
    this.#client = undefined
  }
}
