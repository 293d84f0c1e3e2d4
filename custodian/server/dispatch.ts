/**
 * Runs a request's handler under the policy of its row in `custodian-api/requests.ts`. Every
 * request passes here, whether it came by the socket, by TLS or from an update in this process.
 */
import { BaseError } from '../../client/errors.ts'
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import {
  ROWS as REQUEST_POLICIES,
  type DoorAnswer,
  type DoorRequest,
  type Refusal,
} from '../../custodian-api/wire.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { AddOnService } from './add-on.ts'
import type { HandlerParts, Handlers } from './handlers.ts'

export type Dispatch = (request: Exclude<DoorRequest, { kind: 'round' }>) => Promise<DoorAnswer>

/** Returns the function that answers a request, with the core's handlers and the add-ons'. */
export function dispatcher(core: Handlers, parts: HandlerParts): Dispatch {
  const { backups, keys, addOns } = parts
  const handlers: Handlers & AddOnService['handlers'] = Object.assign(
    {},
    core,
    ...addOns.map((addOn) => addOn.handlers),
  )
  return async (request) => {
    const { kind, value } = request
    if (handlers[kind] === undefined) {
      const message = 'this custodian was built without the add-on that answers the request'
      throw new SteleError({ code: 'FEATURE_OFF', message })
    }
    const { answer, admission, needsBackup = true, ...policy } = REQUEST_POLICIES[kind]
    const handle = (): Promise<unknown> => handlers[kind]!(value as never, parts)
    if (admission === 'immediate') return answer.wrap(await handle())

    // `mayAnswer` waits until erasures are applied and the folder is checked, or else throws. A
    // request that only stores gives nothing out, and need not wait.
    if (policy.servesOutage) await parts.mayLookUp()
    else if (admission !== 'storeOnly') await parts.mayAnswer()
    const account = policy.account?.(value) ?? (value as { subject?: Uint8Array }).subject
    await parts.custody.admit(request, account)
    if (account && policy.yieldsToBackup) await backups.giveWay(account)
    // This check follows the waits, because the account may be erased during any of them.
    if (account && !policy.servesErased) await keys.requireNotErased(account)
    backups.busy()
    const result = await handle()
    const isChanged = typeof needsBackup === 'boolean' ? needsBackup : needsBackup(value)
    if (account && isChanged) backups.changed(account)
    return answer.wrap(result)
  }
}

/** Turns an error into the code and message that the caller gets. */
export function refusalOf(error: unknown): Refusal {
  // The node is down or behind, so the caller gets the code after which every release tries again.
  if (error instanceof BaseError && error.retryable) {
    const message = `the custodian is waiting for the network (${error.code})`
    return { code: 'CUSTODIAN_CATCHING_UP', message }
  }
  // An update passes on the refusals of its own requests.
  if (awaitsSuccession(error))
    return { code: 'CUSTODIAN_CATCHING_UP', message: (error as Error).message }
  if (error instanceof Error && error.name === 'AbortError')
    return { code: 'CUSTODIAN_CATCHING_UP', message: 'the custodian is stopping' }
  // The text of foreign errors may hold paths; the code says enough to the caller.
  const message = error instanceof SteleError ? error.message : 'the log of the custodian says more'
  return { code: errorCode(error) ?? 'INTERNAL', message }
}
