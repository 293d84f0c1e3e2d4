/** The route that follows or cancels a bulk import. `$import` itself is among the writes. */
import type { FastifyInstance } from 'fastify'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { authenticate, refuseApplications, sendFhir } from '../http.ts'
import { ImportJobs } from './jobs.ts'

/** Loads the stored imports, resumes those that were running, and registers the route. */
export async function serveImportJobs(
  app: FastifyInstance,
  context: GatewayContext,
): Promise<void> {
  const jobs = context.service(ImportJobs)
  await jobs.load(async (...args) =>
    (await import('./bulk-import.ts')).resumeImport(context, ...args),
  )
  app.route<{ Params: { id: string } }>({
    method: ['GET', 'DELETE'],
    url: '/fhir/_import/:id',
    exposeHeadRoute: false,
    async handler(request, reply) {
      const caller = await authenticate(context, request)
      refuseApplications(caller)
      const { id } = request.params
      const { expiresMs, progress, failure, report } = jobs.table.get(caller.grant.profile.id, id)
      if (request.method === 'DELETE') {
        await jobs.table.cancel(id)
        return reply.code(202).send()
      }
      // A job gets its time of expiry only when it ends, so this one is still running.
      if (expiresMs === undefined)
        return reply.code(202).headers({ 'x-progress': progress, 'retry-after': '5' }).send()
      // Not 503, which would tell the caller to ask again.
      if (failure) throw new Refusal(500, failure.code, failure.message)
      return sendFhir(reply, 200, report!)
    },
  })
}
