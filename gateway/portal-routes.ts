/** The portal's listener: the built pages, their settings, and the institution's API. */
import rateLimit from '@fastify/rate-limit'
import type { FastifyInstance } from 'fastify'
import { serveApps } from './apps/routes.ts'
import type { GatewayAddOn, PortalPart } from './core/add-on.ts'
import type { GatewayContext } from './core/context.ts'
import { serveCredentials } from './credentials/routes.ts'
import { serveFeedQueue } from './feed/queue-routes.ts'
import { serveFeed } from './feed/routes.ts'
import { serveHealthLinks } from './health-links/routes.ts'
import { serveMail } from './mail/routes.ts'
import { OwnDeparture } from './core/own-departure.ts'
import { notFound, refusalOf } from './core/refusal.ts'
import { serveAccessRequests } from './portal/staff/access-requests.ts'
import { PortalApi } from './core/api.ts'
import { serveClients } from './portal/staff/clients.ts'
import { serveClusterStatus } from './portal/staff/cluster-status.ts'
import { serveInvitations } from './portal/invitations/invitations.ts'
import { serveApprovals } from './portal/approvals/routes.ts'
import { serveRecovery } from './portal/recovery/routes.ts'
import { serveHandover } from './portal/handover/routes.ts'
import { serveImports } from './portal/imports/imports.ts'
import { serveDocuments } from './portal/documents/documents.ts'
import { serveReports } from './portal/documents/reports.ts'
import { serveMerges } from './portal/staff/merges.ts'
import { servePaperChoices } from './portal/paper/routes.ts'
import { serveStaffActs } from './portal/staff-acts/routes.ts'
import { serveOutageLookup } from './portal/outage/lookup.ts'
import { serveFinding } from './portal/finding/routes.ts'
import { serveGuides } from './portal/guides.ts'
import { serveOpenings } from './portal/openings/routes.ts'
import { servePages } from './portal/pages.ts'
import { servePatientDetails } from './portal/staff/patient-details.ts'
import { serveReviewNotes } from './portal/staff/review-notes.ts'
import { serveSamples } from './portal/samples.ts'
import { serveSettings } from './portal/settings.ts'
import { serveStaff } from './portal/staff/staff.ts'
import { serveStaffPeople } from './portal/staff/staff-people.ts'
import { serveBlockOutline } from './portal/staff/block-outline.ts'
import { serveOwnIndex } from './portal/staff/own-index.ts'
import { serveUpkeep } from './portal/staff/upkeep.ts'
import { serveVotes } from './portal/staff/votes.ts'
import { serveWalletCopies } from './portal/invitations/wallet-copies.ts'
import { serveFamily } from './portal/family/routes.ts'
import { serveRepresentatives } from './portal/representatives/routes.ts'
import { recoveryApproval } from './portal/recovery/recovery-approval.ts'
import { appointmentApproval } from './portal/representatives/appointment-approval.ts'
import { requireUnrefused } from './portal/representatives/grounds.ts'
import { takeoverApproval } from './portal/representatives/takeover-approval.ts'

const APPROVAL_KINDS = {
  recovery: recoveryApproval,
  representative: appointmentApproval,
  takeover: takeoverApproval,
}

/**
 * The features of the portal's API. Each adds its methods, and loads heavy modules on first use.
 */
export const PARTS: readonly PortalPart[] = [
  serveAccessRequests,
  serveFamily,
  serveInvitations,
  serveRepresentatives,
  (api, context) => serveApprovals(api, context, APPROVAL_KINDS, requireUnrefused),
  serveRecovery,
  serveHealthLinks,
  serveMail,
  serveApps,
  serveWalletCopies,
  serveHandover,
  serveImports,
  serveDocuments,
  serveReports,
  serveFeed,
  serveFeedQueue,
  servePaperChoices,
  serveStaffActs,
  serveReviewNotes,
  serveOpenings,
  serveMerges,
  servePatientDetails,
  serveOutageLookup,
  serveFinding,
  serveCredentials,
  serveStaff,
  serveStaffPeople,
  serveClients,
  serveVotes,
  serveClusterStatus,
  serveUpkeep,
  serveBlockOutline,
  serveOwnIndex,
]

/** The rate limit for one IP address, which a whole hospital may share. */
const REQUESTS_PER_MINUTE = 6_000

export async function servePortal(
  app: FastifyInstance,
  context: GatewayContext,
  addOns: readonly GatewayAddOn[],
): Promise<void> {
  await app.register(rateLimit, { max: REQUESTS_PER_MINUTE, timeWindow: 60_000 })
  app.setErrorHandler((error, _request, reply) => {
    const refusal = refusalOf(error, context.logger)
    const { status, code, message, details, retryable } = refusal
    if ('retryAfterMs' in details) reply.header('retry-after', refusal.retryAfter(0))
    return reply.code(status).send({ error: { code, message, details, retryable } })
  })
  app.setNotFoundHandler(() => Promise.reject(notFound()))
  servePages(app, context)
  serveGuides(app)
  await serveSettings(app, context)
  // After a departure only the page itself is served, and it says who keeps the charts.
  app.addHook('preHandler', async ({ method, routeOptions: { url = '' } }) => {
    if (method !== 'OPTIONS' && /^\/(?:api|shl)\//.test(url))
      context.service(OwnDeparture).requireMember()
  })
  serveSamples(app, context)
  const api = new PortalApi(app, context)
  for (const part of PARTS) await part(api, context)
  for (const addOn of addOns) await addOn.portal(api, context)
}
