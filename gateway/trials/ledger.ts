/** Proves rows of the `trials` contract, and sends its calls as the institution. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { provenValues } from '../../client/proven-rows.ts'
import { concatBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { chartHead } from '../../primitives/calls/chart-log.ts'
import type { CallArgs, CallName } from '../../primitives/calls/index.ts'
import { decode, type Schema } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { refused } from './errors.ts'

/** The table `heads` of the `charts` contract. */
const CHART_HEADS = Uint8Array.of(7, 1)

export const oneTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1)

/** Waits until the node has every committed block, so that the proofs that follow are current. */
export async function catchUp({ institution: { client }, signal }: GatewayContext): Promise<void> {
  const params = { account: toHex(client.signer().id), consistency: 'linearizable' } as const
  await client.callSigned('identity_account', params, { signal })
}

/** One row for each key, or undefined where the ledger proves that there is none. */
export async function prove<T>(
  { institution, signal }: GatewayContext,
  schema: Schema<T>,
  keys: readonly Uint8Array[],
): Promise<(T | undefined)[]> {
  const valueOf = await provenValues(institution.client, keys, { signal })
  return keys.map(valueOf).map((value) => value && decode(schema, value))
}

/** For rows that an earlier proof has counted. Only a node that is behind lacks them. */
export async function proveAll<T>(
  context: GatewayContext,
  schema: Schema<T>,
  keys: readonly Uint8Array[],
): Promise<T[]> {
  const rows = await prove(context, schema, keys)
  if (rows.every((row) => row !== undefined)) return rows
  const message = 'a node is behind'
  throw new SteleError({ code: 'GATEWAY_UNAVAILABLE', message, retryable: true })
}

/** Patients are account ids in hex. */
export async function erasedAmong(
  context: GatewayContext,
  patients: readonly string[],
): Promise<Set<string>> {
  const keys = patients.map((patient) => concatBytes(CHART_HEADS, fromHex(patient)))
  const heads = await prove(context, chartHead, keys)
  return new Set(patients.filter((_, at) => heads[at]?.erased))
}

/** Returns once the call is final. */
export async function send<N extends CallName<'trials'>>(
  { institution, signal }: GatewayContext,
  call: N,
  args: CallArgs<'trials', N>,
): Promise<void> {
  try {
    await sendAndWait(institution.client, { contract: 'trials', call, args }, { signal })
  } catch (error) {
    if (!(error instanceof SteleError) || error.code !== 'CLIENT_TX_FAILED') throw error
    const result = String(error.details['result'])
    if (result === 'CONTRACT_UNKNOWN')
      throw refused('trials need protocol 2; the members must vote with `stele member upgrade`')
    if (result === 'TRIAL_FULL')
      throw refused('the trial has reached a limit; see docs/add-ons/trials.md')
    throw refused(`the trial changed meanwhile (${result}); try again`)
  }
}
