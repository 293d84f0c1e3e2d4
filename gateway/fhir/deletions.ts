/** Who has deleted what. The ledger cannot tell afterwards who could read a withdrawn record. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { Aliases } from './aliases.ts'
import { locate } from './locate.ts'

type Deletion = [context: GatewayContext, caller: Caller, type: string, id: string]

const keyOf = (...[context, { client }, type, id]: Deletion): string =>
  toHex(context.secret(`deleted ${toHex(client.signer().id)} ${type}/${id}`))

/** Call it before the withdrawal, so that a request can be repeated after a crash. */
export async function noteDeletion(...deletion: Deletion): Promise<void> {
  await (await deletion[0].store('deletions', NO_PATIENTS)).put(keyOf(...deletion), true)
}

/** Whether this caller deleted the record, and it is still withdrawn. */
export async function hasDeleted(...[context, caller, type, name]: Deletion): Promise<boolean> {
  if (caller.grant.connection !== undefined) return false
  const id = await context.service(Aliases).resolve(caller, type, name)
  if (
    !id ||
    !(await (await context.store('deletions', NO_PATIENTS)).get(keyOf(context, caller, type, id)))
  )
    return false
  const { subject } = await locate({ context, caller }, type, id)
  const { readStoredChart } = await import('../../institution/charts/stored-chart.ts')
  const { packed, original } = (await readStoredChart(context.institution, subject)).byId(
    fromHex(id),
  )
  return (packed.at(-1) ?? original)?.state === 'withdrawn'
}
