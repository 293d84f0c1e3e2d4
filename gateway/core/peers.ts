/** Calls the gateways of other members as this institution. */
import type { Static, TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { timeoutSignal } from '../../primitives/async/timeout-signal.ts'
import { failureOf } from '../../client/failed-call.ts'
import { callPortalSigned } from '../../client/gateway/call.ts'
import { portalOf } from './addresses.ts'
import type { GatewayContext } from './context.ts'

const WAIT_MS = 20_000

/**
 * Calls a member's portal API. Undefined if it is unreachable, refuses, or answers in another
 * shape.
 */
export async function askMember<S extends TSchema>(
  context: GatewayContext,
  member: number,
  { method, params, answer }: { method: string; params: object; answer: S },
): Promise<Static<S> | undefined> {
  const { institution, logger, signal: stopping } = context
  const at = portalOf(context, member)
  const signal = AbortSignal.any([stopping, timeoutSignal(WAIT_MS)])
  try {
    const value = await callPortalSigned(institution.client, at, method, params, { signal })
    if (Value.Check(answer, value)) return value
    logger.warn({ member, method }, "another member's gateway gave a malformed answer")
  } catch (error) {
    stopping.throwIfAborted()
    logger.warn({ member, method, ...failureOf(error) }, "another member's gateway did not answer")
  }
  return undefined
}
