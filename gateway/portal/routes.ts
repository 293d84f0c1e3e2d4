/** The portal's listener: the built pages, their settings, and the institution's API. */
import rateLimit from '@fastify/rate-limit'
import type { FastifyInstance } from 'fastify'
import { serveGenomeChoices } from '../beacon/choices.ts'
import { serveCoin } from '../coin/routes.ts'
import { serveClaims } from '../claims/routes.ts'
import type { GatewayContext } from '../context.ts'
import { serveCredentials } from '../credentials/routes.ts'
import { serveDevices } from '../devices/routes.ts'
import { serveProofs } from '../proofs/routes.ts'
import { serveDrugs } from '../drugs/routes.ts'
import { notFound, refusalOf } from '../refusal.ts'
import { serveStudies } from '../studies/routes.ts'
import { serveTrials } from '../trials/routes.ts'
import { serveAccessRequests } from './access-requests.ts'
import { PortalApi } from './api.ts'
import { serveClusterStatus } from './cluster-status.ts'
import { serveInvitations } from './invitations.ts'
import { serveImports } from './imports.ts'
import { servePages } from './pages.ts'
import { serveSamples } from './samples.ts'
import { serveSettings } from './settings.ts'
import { serveStaff } from './staff.ts'
import { serveVotes } from './votes.ts'
import { serveWalletCopies } from './wallet-copies.ts'

type Part = (api: PortalApi, context: GatewayContext) => void | Promise<void>

/** Each adds its methods. They load their heavy modules on first use. */
const PARTS: readonly Part[] = [
  serveAccessRequests,
  serveInvitations,
  serveCoin,
  serveTrials,
  serveClaims,
  serveDevices,
  serveGenomeChoices,
  serveProofs,
  serveDrugs,
  serveWalletCopies,
  //
  serveImports,
  serveStudies,
  serveCredentials,
  serveStaff,
  serveVotes,
  serveClusterStatus,
]

/** For one address, which a whole hospital may share. */
const REQUESTS_PER_MINUTE = 6_000

export async function servePortal(app: FastifyInstance, context: GatewayContext): Promise<void> {
  await app.register(rateLimit, { max: REQUESTS_PER_MINUTE, timeWindow: 60_000 })
  app.setErrorHandler((error, _request, reply) => {
    const { status, code, message, details, retryable } = refusalOf(error, context.logger)
    return reply.code(status).send({ error: { code, message, details, retryable } })
  })
  app.setNotFoundHandler(() => Promise.reject(notFound()))
  servePages(app, context)
  serveSettings(app, context)
  serveSamples(app, context)
  const api = new PortalApi(app, context)
  for (const part of PARTS) await part(api, context)
}
