/** What an add-on brings to the gateway. A part may also open stores and start background work. */
import type { FastifyInstance } from 'fastify'
import type { PortalApi } from './api.ts'
import type { GatewayContext } from './context.ts'

/** Adds methods to the portal's listener. */
export type PortalPart = (api: PortalApi, context: GatewayContext) => void | Promise<void>

/** Adds routes to the FHIR listener. */
export type FhirPart = (app: FastifyInstance, context: GatewayContext) => void | Promise<void>

export interface GatewayAddOn {
  readonly portal: PortalPart
  readonly fhir?: FhirPart
}
