/** The route that follows or cancels a bulk import. `$import` itself is among the writes. */
import type { FastifyInstance } from 'fastify'
import { HOUR_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { notFound, Refusal } from '../../core/refusal.ts'
import { authenticate, refuseApplications, sendFhir } from '../http.ts'
import { ImportJobs } from './jobs.ts'

export function serveImportJobs(app: FastifyInstance, context: GatewayContext): void {
  context.every('imports', HOUR_MS, () => context.service(ImportJobs).dropOldReports())
  context.keepSwept(context.service(ImportJobs).checkpoints())
  app.route<{ Params: { id: string } }>({
    method: ['GET', 'DELETE'],
    url: '/fhir/_import/:id',
    exposeHeadRoute: false,
    async handler(request, reply) {
      const caller = await authenticate(context, request)
      refuseApplications(caller)
      const { cancel, progress, end } = context.service(ImportJobs).get(caller, request.params.id)
      if (request.method === 'DELETE') {
        cancel.abort(notFound('the import was cancelled'))
        return reply.code(202).send()
      }
      if (end === undefined)
        return reply.code(202).headers({ 'x-progress': progress, 'retry-after': '5' }).send()
      // Not 503, which would tell the caller to ask again.
      if (end.result instanceof Refusal) throw new Refusal(500, end.result.code, end.result.message)
      return sendFhir(reply, 200, end.result)
    },
  })
}
