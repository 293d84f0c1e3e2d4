/** Lists the erasures that wait at an institution, and undoes one or skips its delay. */
import { erasureDecisionBytes } from '../../../primitives/calls/charts/charts.ts'
import type { ErasureDecision } from '../../../primitives/calls/charts/charts.ts'
import { erasureKeys } from '../../../primitives/calls/erasures.ts'
import { decode, u32 } from '../../../primitives/codec.ts'
import { createSigner } from '../../../primitives/signature.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { proveQueue, proveQueued } from '../../packs/announced-erasures.ts'
import { catchUp } from '../../proven-rows.ts'
import { getStateProof } from '../get-state-proof.ts'
import { sendAndWait } from '../wait-for-receipt.ts'

export interface WaitingErasure {
  readonly id: Uint8Array
  readonly subject: Uint8Array
  /** `patient`: signed with keys that a claim or a recovery had just given to the account. */
  readonly by: 'patient' | 'custodian'
  /** The keys are destroyed from this time on. */
  readonly dueMs: number
  readonly all: boolean
  /** Empty if `all`. */
  readonly records: readonly Uint8Array[]
}

export interface GovernanceOptions extends SignedOptions {
  /** The seed of the institution's governance key. */
  readonly governanceKey: Uint8Array
}

/**
 * The erasures that wait in the charts that `member` keeps, oldest first, without those of replaced
 * backup copies. For an institution's client.
 */
export async function listWaitingErasures(
  client: Client,
  member: number,
  options: SignedOptions = {},
): Promise<WaitingErasure[]> {
  await catchUp(client, options)
  const { first, count } = await proveQueue(client, options)
  const waiting = (await proveQueued(client, first, count, options)).filter(
    ({ state, quiet }) => state === 'waiting' && !quiet,
  )
  const custodianOf = async (enroller: number): Promise<number> => {
    const { value } = await getStateProof(client, { key: erasureKeys.successor(enroller) }, options)
    return value === undefined ? enroller : custodianOf(decode(u32, value))
  }
  const kept = new Set<number>()
  for (const enroller of new Set(waiting.map((each) => each.member))) {
    if ((await custodianOf(enroller)) === member) kept.add(enroller)
  }
  return waiting
    .filter((each) => kept.has(each.member))
    .map(({ id, subject, by, dueMs, records }) => {
      return { id, subject, by, dueMs: Number(dueMs), all: records.length === 0, records }
    })
}

async function decide(
  client: Client,
  erasure: Uint8Array,
  decision: ErasureDecision,
  { governanceKey, ...options }: GovernanceOptions,
): Promise<void> {
  const message = erasureDecisionBytes(client.chain.id, erasure, decision)
  const args = { erasure, decision, signature: createSigner(governanceKey).sign(message) }
  const call = { contract: 'charts', call: 'decideErasure', args } as const
  await sendAndWait(client, call, { ...options, everywhere: true })
}

/**
 * Opens the records of a waiting erasure again. The client signs as the institution that keeps the
 * chart. Throws `CLIENT_TX_FAILED` with the result `ERASURE_NOT_WAITING` if it is too late.
 */
export function undoErasure(
  client: Client,
  erasure: Uint8Array,
  options: GovernanceOptions,
): Promise<void> {
  return decide(client, erasure, 'undo', options)
}

/** Has the keys of a waiting erasure destroyed now. This cannot be undone. Throws as `undoErasure`. */
export function skipErasureDelay(
  client: Client,
  erasure: Uint8Array,
  options: GovernanceOptions,
): Promise<void> {
  return decide(client, erasure, 'skip-delay', options)
}
