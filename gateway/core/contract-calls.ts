/** Proves rows of the ledger, and sends calls as the institution. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { resultOf } from '../../client/failed-call.ts'
import { remoteState, type Freshness } from '../../datasets/remote-state.ts'
import { concatBytes, fromHex } from '../../primitives/bytes.ts'
import { chartHead } from '../../primitives/calls/charts/chart-log.ts'
import { erasureKeys } from '../../primitives/calls/erasures.ts'
import type { CallArgs, CallName, ContractName } from '../../primitives/calls/index.ts'
import { decode, type Schema } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { transactionId } from '../../primitives/ids.ts'
import type { GatewayContext } from './context.ts'
import type { Refusal } from './refusal.ts'

/** The table `heads` of the `charts` contract. */
const CHART_HEADS = Uint8Array.of(7, 1)

export const oneTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1)

/** Reads rows with proofs. A row is undefined where the ledger proves that there is none. */
export async function prove<T>(
  { institution, signal }: GatewayContext,
  schema: Schema<T>,
  keys: readonly Uint8Array[],
  freshness: Freshness,
): Promise<(T | undefined)[]> {
  const state = remoteState(institution.client, freshness, { signal })
  const values = await state.read(() => keys.map((key) => state.view.get(key)))
  return values.map((value) => value && decode(schema, value))
}

/** Reads rows that an earlier proof has shown to exist. Throws if a lagging node lacks one. */
export async function proveAll<T>(
  context: GatewayContext,
  schema: Schema<T>,
  keys: readonly Uint8Array[],
): Promise<T[]> {
  const rows = await prove(context, schema, keys, 'final')
  if (rows.every((row) => row !== undefined)) return rows
  const message = 'a node is behind'
  throw new SteleError({ code: 'GATEWAY_UNAVAILABLE', message, retryable: true })
}

/** Returns those of the patients, by account in hex, whose erasure is final. */
export async function erasedAmong(
  context: GatewayContext,
  patients: readonly string[],
): Promise<Set<string>> {
  const keys = patients.map((patient) => concatBytes(CHART_HEADS, fromHex(patient)))
  const heads = await prove(context, chartHead, keys, 'final')
  return new Set(patients.filter((_, at) => heads[at]?.erased))
}

/**
 * Returns those of the patients who are erased, or whose erasure can still be undone. Show nothing
 * of them, but delete only what is of no use after an undo. `erasedAmong` tells when the rest must
 * go.
 */
export async function closedAmong(
  context: GatewayContext,
  patients: readonly string[],
): Promise<Set<string>> {
  // In this order, an erasure that becomes final in between is still seen.
  const keys = patients.map((patient) => erasureKeys.closed(fromHex(patient)))
  const pendingErasures = await prove(context, transactionId, keys, 'final')
  const erased = await erasedAmong(context, patients)
  return new Set(patients.filter((patient, at) => pendingErasures[at] || erased.has(patient)))
}

/** Sends a call of one contract, and returns once the call is final. */
type Send<C extends ContractName> = <N extends CallName<C>>(
  context: GatewayContext,
  call: N,
  args: CallArgs<C, N>,
) => Promise<void>

/**
 * Returns a function that calls one contract. `ruleBroken` turns the contract's result code into
 * the caller's error, or returns undefined to keep the SDK's error.
 */
export const senderFor =
  <C extends ContractName>(
    contract: C,
    ruleBroken: (code: string) => Refusal | undefined,
  ): Send<C> =>
  async ({ institution, signal }, call, args) => {
    try {
      await sendAndWait(institution.client, { contract, call, args }, { signal })
    } catch (error) {
      const code = resultOf(error)
      throw code === undefined ? error : (ruleBroken(code) ?? error)
    }
  }
