/** Reads the `drugs` contract's rows with proofs, and sends its calls as the institution. */
import { DRUGS_CODES, type DrugCode } from '../../../contracts/drugs/codes.ts'
import type { Sender } from '../../../contracts/drugs/steps.ts'
import { settingsOf } from '../../../contracts/features/tables.ts'
import { remoteState, type RemoteState } from '../../../datasets/remote-state.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { senderFor } from '../../../gateway/core/contract-calls.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'

export const refusal = (code: DrugCode, message: string = DRUGS_CODES[code]): Refusal =>
  new Refusal(409, code, message)

export interface Ledger extends Omit<Sender, 'protocol'> {
  readonly rows: RemoteState
}

/** The ledger as it is now. Throws `FEATURE_OFF`. */
export async function openLedger(context: GatewayContext): Promise<Ledger> {
  const { client, member } = context.institution
  const rows = remoteState(client, 'linearizable', { signal: context.signal })
  const settings = await rows.read((reader) => settingsOf(reader, 'drugs'))
  if (settings === undefined) throw refusal('FEATURE_OFF')
  return { rows, settings, member, nowMs: BigInt(client.nowMs()) }
}

export const send = senderFor('drugs', (code) =>
  Object.hasOwn(DRUGS_CODES, code) ? refusal(code as DrugCode) : undefined,
)
