/** Serves the manual under /docs/, without its search: the portal's origin holds users' keys. */
import type { FastifyInstance } from 'fastify'
import { answerFromManual } from '../../host/manual-files.ts'
import { MANUAL_FOLDER } from '../../host/portal-build.ts'

/** If the site was not built, its pages are not found, and the portal works without them. */
export function serveGuides(app: FastifyInstance, folder: string = MANUAL_FOLDER): void {
  const site = { folder, hasSearch: false }
  // The router ignores a final slash, so this route also gets `/docs/`.
  app.get('/docs', (_request, reply) => reply.redirect('/docs/index.html'))
  app.get('/docs/*', async (request, reply) => {
    // The route's parameter has lost its final slash.
    const path = request.url.split('?', 1)[0]!.slice('/docs/'.length)
    const answer = await answerFromManual(site, path, request.headers)
    if (answer === undefined) return reply.callNotFound()
    return reply.code(answer.status).headers(answer.headers).send(answer.body)
  })
}
