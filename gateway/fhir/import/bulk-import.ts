/** `POST $import`: takes an NDJSON body, and answers with its report or with a status URL. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { longBody } from '../../core/long-body.ts'
import { forbidden, refusalOf } from '../../core/refusal.ts'
import { authenticate, baseUrlOf, sendFhir } from '../http.ts'
import { asRefusal } from '../write/refusals.ts'
import { mayWriteSomething } from '../write/write.ts'
import { ImportJobs, type ImportJob } from './jobs.ts'
import { BulkImport } from './run.ts'

/** A smaller import that a caller waits for starts again, so that its report lists every issue. */
const RESUMED_LINES_MIN = 100_000

export async function bulkImport(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  // Otherwise a client that only reads could fill the disk with lines that are all refused.
  if (!mayWriteSomething(caller)) throw forbidden('the token has no scope to write a record')
  const isAsync = /\brespond-async\b/i.test(String(request.headers['prefer']))
  const jobs = context.service(ImportJobs)
  const job = jobs.start(caller)
  const run = new BulkImport(context, caller)
  try {
    await run.read(longBody(request.raw))
  } catch (error) {
    jobs.remove(job)
    await run.close()
    reply.header('connection', 'close')
    throw asRefusal(error) ?? error
  }
  const report = store(context, caller, run, { job, isAsync }).finally(() => run.close())
  if (!isAsync) return sendFhir(reply, 200, await report.finally(() => jobs.remove(job)))
  context.spawn('import', async () => {
    const result = await report.catch((error: unknown) => refusalOf(error, context.logger))
    job.end = { result, timeMs: Date.now() }
  })
  return reply
    .code(202)
    .header('content-location', `${baseUrlOf(context)}/_import/${job.id}`)
    .send()
}

async function store(
  context: GatewayContext,
  caller: Caller,
  run: BulkImport,
  { job, isAsync }: { job: ImportJob; isAsync: boolean },
): Promise<object> {
  const size = await run.sort()
  const checkpoints = await context.service(ImportJobs).checkpoints()
  const key = JSON.stringify([job.owner, caller.grant.scope, size])
  const isResumable = isAsync || size.lines >= RESUMED_LINES_MIN
  const report = await run.store(size, {
    signal: job.cancel.signal,
    isAsync,
    saved: isResumable ? await checkpoints.get(key) : undefined,
    async save(checkpoint) {
      if (isResumable) await checkpoints.put(key, { ...checkpoint, timeMs: Date.now() })
    },
    onProgress: (text) => (job.progress = text),
    once: (_batch, storeBatch) => storeBatch(),
  })
  if (isResumable) await checkpoints.delete(key)
  return report
}
