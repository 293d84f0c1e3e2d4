/**
 * Admits a caller of the FHIR API in an outage, in which only approved read-back clients can read.
 * Nothing can be enrolled or certified then, so the caller must hold its credentials already.
 */
import { fromHex } from '../../primitives/bytes.ts'
import { Clients } from '../clients/clients.ts'
import { GatewayMark } from '../clients/mark.ts'
import type { GatewayContext } from '../core/context.ts'
import { isSuspendedAtOwnNode, notInOutage } from '../core/outage-rules.ts'
import { unauthenticated } from '../core/refusal.ts'
import {
  readAndPlan,
  roleInForce,
  suspendedRefusal,
  withPresentSettings,
  type Admitted,
} from './accounts.ts'
import { callerKeys, callersOf, type Profile } from './enrolled.ts'
import { requireApproval } from './read-back.ts'

export const ONLY_READ_BACK = "only this hospital's read-back clients can read now"
const NOT_CERTIFIED = "this client's present role and read-back are not certified on the ledger"

/** `context` is that of the outage. Throws a 403 for a caller that is shut out, and else a 503. */
export async function admitInOutage(
  context: GatewayContext,
  requested: Profile,
): Promise<Admitted> {
  const clients = context.service(Clients)
  if (clients.wasRemoved(requested)) throw unauthenticated('the client is no longer registered')
  const configured = clients.ofProfile(requested)
  const profile = withPresentSettings(requested, configured)
  if (!profile.readBack || profile.accountOf !== undefined) throw notInOutage(ONLY_READ_BACK)
  await context.service(GatewayMark).requireInOutage(context, configured?.isRegistered)

  const enrolled = await (await callersOf(context)).get(profile.id)
  if (!enrolled?.account) throw notInOutage(NOT_CERTIFIED)
  const account = fromHex(enrolled.account)
  // What closes counts before it is final, so these two come before the proofs.
  if (await isSuspendedAtOwnNode(context, account)) throw suspendedRefusal(enrolled.account)
  await requireApproval(context, account)
  const { held, plan } = await readAndPlan(context, enrolled, profile)

  const nowMs = Date.now()
  const hasReadBack = held.readBack !== undefined && nowMs < held.readBack.untilMs
  // A renewal can wait. Any other change means that the ledger would judge by former settings.
  const isOutdated = plan.changes.some(([kind, change]) => change?.value !== held[kind]?.value)
  if (!hasReadBack || isOutdated) throw notInOutage(NOT_CERTIFIED)

  const { keys } = callerKeys((label) => context.secret(label), profile.id)
  return {
    client: context.clientOf({ id: account, ...keys }),
    profile: { ...profile, name: enrolled.name, role: roleInForce(held, nowMs) },
    height: undefined,
  }
}
