/**
 * Keeps the read-back clients certified while the institution reads in outages. Nothing can be
 * certified during one, and a viewer that is kept for downtime makes no request before it.
 */
import { getOutageReads } from '../../client/actions/outage-reads.ts'
import { CLEANUP_SCHEDULE, type Task } from '../../host/tasks.ts'
import { Clients } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'
import { CallerAccounts } from './accounts.ts'
import { profileOf } from './tokens.ts'

export function idleReadersTask(context: GatewayContext): Task {
  const { institution, logger, signal } = context

  async function pass(): Promise<void> {
    const readers = context
      .service(Clients)
      .all()
      .filter(({ readBack }) => readBack)
    if (readers.length === 0) return
    const { isOn } = await getOutageReads(institution.client, institution, { signal })
    for (const reader of isOn ? readers : []) {
      try {
        await context.service(CallerAccounts).admit(profileOf(reader))
      } catch (error) {
        // It is suspended or not approved, which must not keep the others from their renewal.
        if (!(error instanceof Refusal) || error.status !== 403) throw error
        logger.warn({ client: reader.id }, 'this read-back client could not read in an outage')
      }
    }
  }

  const failure = 'the read-back clients could not be certified for an outage'
  return { schedule: CLEANUP_SCHEDULE, failure, level: 'warn', pass }
}
