/**
 * Remembers which caller deleted which record, so that this caller gets a 410 for it and others a
 * 404. The ledger cannot tell afterwards who could read a withdrawn record.
 */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { Aliases } from './aliases.ts'
import { locate } from './locate.ts'

const deletionKey = (
  context: GatewayContext,
  { client }: Caller,
  type: string,
  id: string,
): string => toHex(context.secret(`deleted ${toHex(client.signer().id)} ${type}/${id}`))

/** Records a deletion. Call it before the withdrawal, so that a request can be repeated after a crash. */
export async function noteDeletion(
  context: GatewayContext,
  caller: Caller,
  type: string,
  id: string,
): Promise<void> {
  const store = await context.store('deletions', NO_PATIENTS)
  await store.put(deletionKey(context, caller, type, id), true)
}

/** Whether this caller deleted the record, and it is still withdrawn. */
export async function hasDeleted(
  context: GatewayContext,
  caller: Caller,
  type: string,
  name: string,
): Promise<boolean> {
  // Only an application's grant has a `connection`, and an application never gets the 410.
  if (caller.grant.connection !== undefined) return false
  const id = await context.service(Aliases).resolve(caller, type, name)
  if (!id) return false
  const store = await context.store('deletions', NO_PATIENTS)
  if (!(await store.get(deletionKey(context, caller, type, id)))) return false
  const { subject } = await locate({ context, caller }, type, id)
  const { readStoredChart } = await import('../../institution/charts/stored-chart.ts')
  const chart = await readStoredChart(context.institution, subject)
  const { packed, original } = chart.byId(fromHex(id))
  // The newest packed version has the record's state. Without one, its format 1 original has it.
  return (packed.at(-1) ?? original)?.state === 'withdrawn'
}
