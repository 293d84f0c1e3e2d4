/** `POST $import`: takes an NDJSON body, and answers with its report or with the URL of a job. */
import { randomUUID } from 'node:crypto'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { throughOutage } from '../../../institution/load/pace.ts'
import { callerOf, type Caller, type Grant } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { longBody } from '../../core/long-body.ts'
import { forbidden } from '../../core/refusal.ts'
import { Position } from '../../rollback/position.ts'
import { authenticate, baseUrlOf, sendFhir } from '../http.ts'
import { translateWriteError } from '../write/shared/refusals.ts'
import { mayWriteSomething } from '../write/shared/write.ts'
import { ImportJobs, interrupted, setReport, type ImportJob } from './jobs.ts'
import { openJournal, withoutJournal } from './journal.ts'
import { BulkImport } from './run.ts'

/**
 * From this size on, an import that its caller waits for keeps checkpoints. A smaller one starts
 * again, so that its report lists every issue.
 */
const RESUMED_LINES_MIN = 100_000
const SORTING = 'sorting by patient'

/**
 * Imports the body and answers with the report. With `Prefer: respond-async` it answers 202 once
 * the body has arrived, and a job stores the lines.
 */
export async function bulkImport(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const receivedMs = context.institution.client.nowMs()
  const caller = await authenticate(context, request)
  // Refuse a client that only reads now, or it could fill the disk with lines that are all refused.
  if (!mayWriteSomething(caller)) throw forbidden('the token has no scope to write a record')
  const jobs = context.service(ImportJobs)
  const owner = caller.grant.profile.id
  const receive = (body: AsyncIterable<Uint8Array>): Promise<BulkImport> =>
    readIntoImport(context, caller, body).catch((error: unknown) => {
      reply.header('connection', 'close')
      throw error
    })
  const prefer = String(request.headers['prefer'])
  const isStrict = /\bhandling\s*=\s*"?strict\b/i.test(prefer)
  if (!/\brespond-async\b/i.test(prefer)) {
    const report = await jobs.table.during(owner, async () =>
      sortAndStore(context, caller, await receive(longBody(request.raw)), receivedMs, { isStrict }),
    )
    return sendFhir(reply, 200, report)
  }

  const job = {
    id: randomUUID(),
    owner,
    receivedMs,
    isStrict,
    pages: 0,
    batches: 0,
    progress: SORTING,
  }
  await jobs.table.start(job, async () => {
    const run = await receive(jobs.keepBody(job, caller.grant, longBody(request.raw)))
    return async (signal) =>
      setReport(job, await sortAndStore(context, caller, run, receivedMs, { job, signal }))
  })
  return reply
    .code(202)
    .header('content-location', `${baseUrlOf(context)}/_import/${job.id}`)
    .send()
}

/**
 * Continues a job after a restart, from its stored body. `grant` has only the scopes that the
 * client's registration still allows.
 */
export async function resumeImport(
  context: GatewayContext,
  job: ImportJob,
  grant: Grant,
  signal: AbortSignal,
): Promise<void> {
  job.progress = SORTING
  const caller = await throughOutage(() => callerOf(context, grant), signal)
  if (!mayWriteSomething(caller)) throw forbidden('the client has lost its scopes to write records')
  // If the gateway's data was restored from an older copy, this job may have long ended or been
  // cancelled, so it does not resume.
  const position = context.service(Position)
  await throughOutage(() => position.require(), signal)
  const isRestoredSinceArrival = (position.wentBackMs ?? 0) > job.receivedMs
  if (isRestoredSinceArrival) throw interrupted()
  const run = await readIntoImport(
    context,
    caller,
    context.service(ImportJobs).readBody(job, signal),
  )
  setReport(job, await sortAndStore(context, caller, run, job.receivedMs, { job, signal }))
}

async function readIntoImport(
  context: GatewayContext,
  caller: Caller,
  body: AsyncIterable<Uint8Array>,
): Promise<BulkImport> {
  const run = new BulkImport(context, caller)
  try {
    await run.read(body)
    return run
  } catch (error) {
    await run.close()
    throw translateWriteError(error) ?? error
  }
}

/**
 * Sorts and stores the lines, closes `run`, and returns the report. Without a job, the caller is
 * waiting.
 */
async function sortAndStore(
  context: GatewayContext,
  caller: Caller,
  run: BulkImport,
  receivedMs: number,
  {
    job,
    signal = new AbortController().signal,
    isStrict = job?.isStrict === true,
  }: { job?: ImportJob; signal?: AbortSignal; isStrict?: boolean },
): Promise<object> {
  try {
    const size = await run.sort()
    const checkpoints = await context.service(ImportJobs).checkpoints()
    // A strict import may have refused lines that another would store, so it has its own checkpoint.
    const handling = isStrict ? ['strict'] : []
    const key = JSON.stringify([caller.grant.profile.id, caller.grant.scope, size, ...handling])
    const isResumable = job !== undefined || size.lines >= RESUMED_LINES_MIN
    const newestCheckpoint = { key, saved: isResumable ? await checkpoints.get(key) : undefined }
    // A job keeps the checkpoint that it found at its first start. After a restart it ignores its
    // own later ones, which lack the issues that its journal has.
    if (job) job.earlier ??= newestCheckpoint
    const earlier = job?.earlier ?? newestCheckpoint
    const report = await run.store(size, {
      signal,
      isAsync: job !== undefined,
      isStrict,
      saved: earlier.key === key ? earlier.saved : undefined,
      async save(checkpoint) {
        if (isResumable) await checkpoints.put(key, { ...checkpoint, timeMs: Date.now() })
      },
      onProgress(text) {
        if (job) job.progress = text
      },
      storeOnce: job
        ? await openJournal(context, caller, job, signal)
        : withoutJournal(context, caller, receivedMs),
    })
    if (isResumable) await checkpoints.delete(key)
    return report
  } finally {
    await run.close()
  }
}
