/** Calls the gateways of other members as this institution. */
import type { Static, TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { callPortalSigned } from '../../client/gateway/call.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from './context.ts'

const WAIT_MS = 20_000

/** Undefined if the member is unreachable, refuses, or answers in another shape. */
export async function askMember<S extends TSchema>(
  { config, institution, logger, signal: stopping }: GatewayContext,
  member: number,
  { method, params, answer }: { method: string; params: object; answer: S },
): Promise<Static<S> | undefined> {
  const at = config.institutions.find((each) => each.member === member) ?? { member }
  const signal = AbortSignal.any([stopping, AbortSignal.timeout(WAIT_MS)])
  try {
    const value = await callPortalSigned(institution.client, at, method, params, { signal })
    if (Value.Check(answer, value)) return value
    logger.warn({ member, method }, "another member's gateway gave a malformed answer")
  } catch (error) {
    stopping.throwIfAborted()
    // The other member chooses the code, so it is cut short.
    const code = errorCode(error)?.slice(0, 40)
    logger.warn({ member, method, code }, "another member's gateway did not answer")
  }
  return undefined
}
