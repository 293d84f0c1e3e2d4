/**
 * Logs each change of a registered client as a numbered mark on the network (see
 * rollback/network-marks.ts), so that restoring a backup undoes none. The custodian's copy serves
 * networks that have no room for marks, but is lost with the institution's machine.
 */
import type { FhirClient } from '../../client/portal/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'
import { Clients } from './clients.ts'

interface Progress {
  /** How many of the marks this data includes. */
  readonly count: number
  /** Each client's id, with its highest rank among those marks. */
  readonly ranks: readonly (readonly [string, number])[]
}

/** Orders the versions of a client. A removal outranks all, even if it was made on older data. */
export const rankOf = (entry: FhirClient | undefined): number =>
  entry?.state === 'removed' ? 0xffff_ffff : (entry?.revision ?? 0)

const progressStore = (context: GatewayContext): Promise<Store<Progress>> =>
  context.store('mark-clients', { ...NO_PATIENTS, bytesMax: 4 * 1024 * 1024 })

/** Whether the own node has a change that this data lacks. `context` is that of an outage. */
export async function lacksClientMarks(context: GatewayContext): Promise<boolean> {
  const { count = 0 } = (await (await progressStore(context)).get('progress')) ?? {}
  return context.service(NetworkMarks).isListedBy(context.institution, `client change ${count}`)
}

/** Takes over newer changes, and marks this gateway's own. Returns whether a client has changed. */
export async function exchangeClientMarks(context: GatewayContext): Promise<boolean> {
  const clients = context.service(Clients)
  const marks = context.service(NetworkMarks)
  const store = await progressStore(context)
  return store.exclusive('progress', async () => {
    const before = (await store.get('progress')) ?? { count: 0, ranks: [] }
    const ranks = new Map(before.ranks)
    let { count } = before
    let hasChanged = false
    // First apply the marks that this data lacks, where they outrank the stored client.
    for (; await marks.has(`client change ${count}`); count++) {
      const entry = await marks.read<FhirClient>(`client change ${count}`)
      if (entry === undefined) {
        context.logger.error({}, 'a change of a client is lost; check `stele client list`')
        continue
      }
      const { id } = entry.settings
      ranks.set(id, rankOf(entry))
      if (rankOf(entry) <= rankOf(clients.registrations.get(id))) continue
      await clients.put(entry)
      hasChanged = true
    }
    // Then add a mark for each client that is newer here than in any mark.
    for (const [id, entry] of clients.registrations) {
      if (rankOf(entry) <= (ranks.get(id) ?? 0)) continue
      await marks.add(`client change ${count}`, entry)
      count += 1
      ranks.set(id, rankOf(entry))
    }
    if (count > before.count) await store.put('progress', { count, ranks: [...ranks] })
    return hasChanged
  })
}
