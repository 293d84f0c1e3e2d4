/** Decides a format 1 permit again, on proven state, before the custodian releases its keys. */
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { recheck } from '../../contracts/access/recheck.ts'
import { heads, marks } from '../../contracts/charts/tables.ts'
import { consents, pairKey, pairs } from '../../contracts/consent/tables.ts'
import { liveLists } from '../../contracts/consent/directives.ts'
import { activations } from '../../contracts/membership/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { merges } from '../../contracts/identity/merges/tables.ts'
import { records, sections } from '../../contracts/records/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { errorCode } from '../../primitives/error.ts'
import { retry } from '../../primitives/async/retry.ts'

/**
 * How to wait for a node that is behind. The newest block of a signed head is usually committed a
 * few milliseconds later.
 */
const CATCH_UP = { attempts: 10, pauseMs: 20 } as const

/**
 * `OK`, or why the permit no longer holds at `minHeight` or above. The contract's own check runs
 * here, so it covers consent, policy, suspension, corrections, withdrawal and erasure.
 * Throws what `remoteState` throws.
 */
export async function provenVerdict(
  client: Client,
  permit: DecisionEvent,
  minHeight: bigint,
  signed: SignedOptions = {},
): Promise<string> {
  const judge = async (): Promise<string> => {
    const state = remoteState(client, { minHeight }, signed)
    const verdict = await state.read(
      () => recheck(state.view, permit, state.notBefore(client.nowMs())),
      expectedStateKeys(permit),
    )
    return verdict === 'ok' ? 'OK' : verdict.gone
  }
  return retry(judge, {
    ...CATCH_UP,
    when: (error) => errorCode(error) === 'CUSTODIAN_PROOF_STALE',
  })
}

/** Lists the state keys that the check is expected to read, so that they are proven together. */
function expectedStateKeys(permit: DecisionEvent): Uint8Array[] {
  const { requester, subject, record, version } = permit
  return [
    accounts.keyOf(requester),
    accounts.keyOf(subject),
    pairs.keyOf(...pairKey(subject, { kind: 'account', value: requester })),
    consents.keyOf(permit.basis),
    records.keyOf(record),
    ...permit.sections.map((section) => sections.keyOf(record, version, section)),
    heads.keyOf(subject),
    liveLists.keyOf(subject),
    merges.keyOf(subject),
    activations.keyOf(),
    marks.keyOf(record),
  ]
}
