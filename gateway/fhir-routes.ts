/** The FHIR listener: its content types, its errors, and the list of its parts. */
import type { FastifyInstance } from 'fastify'
import { Connections } from './apps/connections.ts'
import { Tokens } from './auth/tokens.ts'
import { serveCors } from './clients/cors.ts'
import type { GatewayAddOn, FhirPart } from './core/add-on.ts'
import type { GatewayContext } from './core/context.ts'
import { OwnDeparture } from './core/own-departure.ts'
import { notFound, refusalOf } from './core/refusal.ts'
import { serveExport } from './fhir/export/routes.ts'
import { requireJson, sendRefusal } from './fhir/http.ts'
import { serveImportJobs } from './fhir/import/routes.ts'
import { serveMetadata } from './fhir/interactions/metadata.ts'
import { serveReads } from './fhir/interactions/routes.ts'
import { serveWrites } from './fhir/write/http/routes.ts'
import { serveSubscriptions } from './fhir/subscriptions/routes.ts'
import { serveOAuth } from './oauth/routes.ts'

/**
 * The features of the FHIR listener. Each adds its routes, and loads heavy modules on first use.
 */
const PARTS: readonly FhirPart[] = [
  (app, context) => serveOAuth(app, context, context.service(Connections)),
  serveMetadata,
  serveReads,
  (app, context) =>
    serveWrites(app, context, {
      ingest: async (request, reply) =>
        (await import('./feed/ingest.ts')).ingest(context, request, reply),
      bulkImport: async (request, reply) =>
        (await import('./fhir/import/bulk-import.ts')).bulkImport(context, request, reply),
    }),
  serveImportJobs,
  serveExport,
  serveSubscriptions,
]

export async function serveFhir(
  app: FastifyInstance,
  context: GatewayContext,
  addOns: readonly GatewayAddOn[],
): Promise<void> {
  // Creating this service checks the configured clients, so that a mistake stops the start.
  context.service(Tokens)
  // Bodies stay bytes, because `JSON.parse` would turn 1.50 into 1.5.
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body))
  app.setErrorHandler((error, _request, reply) =>
    sendRefusal(reply, refusalOf(error, context.logger)),
  )
  app.setNotFoundHandler((_request, reply) =>
    sendRefusal(reply, notFound('this server has no such interaction; see /fhir/metadata')),
  )
  await serveCors(app, context)
  app.addHook('onRequest', async () => context.service(OwnDeparture).requireMember())
  app.addHook('onRequest', requireJson)
  for (const part of PARTS) await part(app, context)
  for (const addOn of addOns) await addOn.fhir?.(app, context)
}
