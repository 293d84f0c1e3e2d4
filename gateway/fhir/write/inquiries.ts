/** The questions of a write that the gateway logs or counts against the caller. */
import type { PatientIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { findResources } from '../interactions/interactions.ts'
import { checkIdentity, countMismatch } from './mismatches.ts'

/** A service, so that the threads of a bulk import can pass them on to the main thread. */
export class Inquiries {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async search(
    caller: Caller,
    type: string,
    query: string,
  ): Promise<{ readonly id: string; readonly subject: Uint8Array }[]> {
    const found = await findResources(this.#context, caller, type, new URLSearchParams(query))
    return found.map(({ id, subject }) => ({ id, subject }))
  }

  checkIdentity(caller: Caller, account: Uint8Array, identity: PatientIdentity): Promise<void> {
    return checkIdentity(this.#context, caller, account, identity)
  }

  countMismatch(
    caller: Caller,
    account: Uint8Array,
    identity: PatientIdentity,
    differs: boolean,
  ): Promise<void> {
    return countMismatch(this.#context, caller, account, identity, async () => differs)
  }
}
