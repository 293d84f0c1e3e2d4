/**
 * The worker thread that takes and renews the gateway's lease in PostgreSQL, even while the main
 * thread is busy. The holder raises a counter, and the others time its changes on their own clocks.
 *
 * The lease is one row. `term` identifies one unbroken time as the active gateway, and `beat` is
 * the counter. A row without `port` is free. One without `session` is revoked: its holder can no
 * longer renew it.
 */
import { connect } from 'node:net'
import { parentPort, workerData } from 'node:worker_threads'
import pg from 'pg'
import { errorCode } from '../../primitives/error.ts'
import { sleep } from '../../primitives/async/retry.ts'
import { CommitProbe } from './commit-probe.ts'
import { clientConfig, databaseError, refuseLocalCommits } from './connection.ts'
import type { Holder, LeaseOptions, LeaseView } from './lease.ts'

const { database, host, port, leaseMs } = workerData as LeaseOptions
const PAUSE_MS = 200
const HUNG_MS = 60_000
const UNHEALTHY_MS = 3 * leaseMs
/**
 * How long a renewal counts: 90% of the lease, so that the holder stops before another may start.
 */
const RENEWAL_LIFETIME_NS = BigInt(0.9e6 * leaseMs)

const READ = `SELECT *, session IN (SELECT pid FROM pg_stat_get_activity(NULL)) AS connected FROM stele_lease`
const TAKE = `UPDATE stele_lease SET term = gen_random_uuid(), session = pg_backend_pid(),
  host = $3, port = $4, millis = $5 WHERE term = $1 AND beat = $2 RETURNING term, host, port`
/** A renewal does not wait for the disk: after a crash, all gateways start their timing again. */
const RENEW = `UPDATE stele_lease SET beat = beat + 1, healthy = $2
  WHERE term = $1 AND session IS NOT NULL RETURNING set_config('synchronous_commit', 'off', true)`
const REVOKE = 'UPDATE stele_lease SET session = NULL WHERE term = $1'
const RELEASE = 'UPDATE stele_lease SET session = NULL, port = NULL WHERE term = $1'

type LeaseRow = Holder & { beat: string; millis: number; healthy: boolean; connected: boolean }

/** What the main thread last reported, and when. */
const mainThread = { isStopping: false, isHealthy: true, heardMs: performance.now() }
// The main thread says whether it is healthy, or asks this thread to stop.
parentPort!.on('message', (message: boolean | 'stop') => {
  if (message === 'stop') mainThread.isStopping = true
  else Object.assign(mainThread, { isHealthy: message, heardMs: performance.now() })
})
const mayHoldLease = (): boolean =>
  !mainThread.isStopping && performance.now() - mainThread.heardMs < HUNG_MS

const probe = new CommitProbe(workerData as LeaseOptions)
const probing = probe.runUntil(() => mainThread.isStopping)
/** A database that does not commit counts as down, so no gateway holds or takes the lease. */
function requireCommits(): void {
  if (probe.fault) throw new Error(probe.fault.failure)
}

let ownTerm: string | undefined
let reportedState: string | undefined
/** Tells the main thread of the lease, if its term or the failure has changed. */
function report(view: LeaseView): void {
  const state = view.holder?.term ?? view.failure
  if (state !== reportedState) parentPort!.postMessage(view)
  reportedState = state
}

function refusesConnections({ host, port }: Holder): Promise<boolean> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(PAUSE_MS) })
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(false))
    socket.on('error', (error) => resolve(errorCode(error) === 'ECONNREFUSED'))
  }).finally(() => socket.destroy())
}

/** Returns once the lease is free, has run out, or belongs to a process that is gone. */
async function awaitVacancy(client: pg.Client): Promise<LeaseRow | undefined> {
  let previousRow = undefined as LeaseRow | undefined
  let renewedMs = 0
  let healthyMs = 0
  for (; !mainThread.isStopping; await sleep(PAUSE_MS)) {
    requireCommits()
    const row = (await client.query<LeaseRow>(READ)).rows[0]!
    const nowMs = performance.now()
    const isNewTerm = row.term !== previousRow?.term
    if (isNewTerm || row.beat !== previousRow?.beat) renewedMs = nowMs
    // The holder's ill health counts only while this gateway could do better.
    if (isNewTerm || row.healthy || !mainThread.isHealthy) healthyMs = nowMs
    previousRow = row
    report(row.port ? { holder: row } : {})
    if (!mayHoldLease()) continue
    const isFree = !row.port
    const hasRunOut = nowMs - renewedMs > row.millis
    if (isFree || hasRunOut) return row
    const isHolderGone = !row.connected && (await refusesConnections(row))
    if (isHolderGone) return row
    // A holder that stays unhealthy while this gateway is healthy must make way.
    if (nowMs - healthyMs > UNHEALTHY_MS) await client.query(REVOKE, [row.term])
  }
  return undefined
}

/** Tries to take the lease, and renews it for as long as this gateway may hold it. */
async function takeAndRenew(client: pg.Client, { term, beat }: LeaseRow): Promise<void> {
  let deadlineNs = process.hrtime.bigint() + RENEWAL_LIFETIME_NS
  const [holder] = (await client.query<Holder>(TAKE, [term, beat, host, port, leaseMs])).rows
  if (holder === undefined) return
  ownTerm = holder.term
  const deadline = new BigInt64Array(new SharedArrayBuffer(8)).fill(deadlineNs)
  report({ holder, deadline })
  try {
    for (; mayHoldLease(); await sleep(PAUSE_MS)) {
      requireCommits()
      const nextDeadlineNs = process.hrtime.bigint() + RENEWAL_LIFETIME_NS
      const renewal = await client.query(RENEW, [ownTerm, mainThread.isHealthy])
      if (renewal.rowCount === 0) break
      // The main thread ends a term by setting its deadline to 0, so we move only an unchanged one.
      const previous = Atomics.compareExchange(deadline, 0, deadlineNs, nextDeadlineNs)
      if (previous !== deadlineNs) break
      deadlineNs = nextDeadlineNs
    }
  } finally {
    Atomics.store(deadline, 0, 0n)
  }
  report({})
  await client.query(RELEASE, [ownTerm])
  // Another gateway gets the first try.
  if (!mainThread.isStopping) await sleep(5 * PAUSE_MS)
}

for (; !mainThread.isStopping; await sleep(PAUSE_MS)) {
  let client: pg.Client | undefined
  try {
    requireCommits()
    const limits = { connectionTimeoutMillis: leaseMs, query_timeout: leaseMs }
    client = new pg.Client({ ...clientConfig(database), ...limits, statement_timeout: leaseMs })
    refuseLocalCommits(client)
    // The next query fails too, and that is reported.
    await client.on('error', () => {}).connect()
    await client.query(RELEASE, [ownTerm])
    for (;;) {
      const row = await awaitVacancy(client)
      if (row === undefined) break
      await takeAndRenew(client, row)
    }
  } catch (error) {
    report(probe.fault ?? { failure: databaseError(error).message })
  } finally {
    client?.connection.stream.destroy()
  }
}
await probing
parentPort!.close()
