/** Finds the chart that an id or alias leads to. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { Aliases } from './aliases.ts'
import { subjectOfRecord } from './chart-facts.ts'

/**
 * The account whose chart an id or alias leads to. This is no access decision, and a Patient's
 * account may not exist. Never let a response show whether it was undefined.
 */
export async function subjectOf(
  context: GatewayContext,
  caller: Caller,
  type: string,
  idOrAlias: string,
): Promise<Uint8Array | undefined> {
  const id = await context.service(Aliases).resolve(caller, type, idOrAlias)
  if (id === undefined) return undefined
  return type === 'Patient' ? fromHex(id) : subjectOfRecord(context, fromHex(id))
}

/**
 * As `subjectOf`, but an id that leads nowhere gets an account that does not exist. The ledger then
 * refuses it as it refuses a withheld record, in an outage too.
 */
export async function locate(
  { context, caller }: { readonly context: GatewayContext; readonly caller: Caller },
  type: string,
  idOrAlias: string,
): Promise<{ readonly id: string; readonly subject: Uint8Array }> {
  const nowhere = (): Uint8Array => context.secret(`nowhere ${type}/${idOrAlias.slice(0, 128)}`)
  const id = (await context.service(Aliases).resolve(caller, type, idOrAlias)) ?? toHex(nowhere())
  if (type === 'Patient') return { id, subject: fromHex(id) }
  return { id, subject: (await subjectOfRecord(context, fromHex(id))) ?? nowhere() }
}
