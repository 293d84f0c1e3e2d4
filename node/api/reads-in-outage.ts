/**
 * Keeps requests to read off the ledger while no block can become final.
 *
 * Their permits would open nothing now. After the outage, they would show in a patient's trail as
 * reads that never took place. Any other transaction is still taken, since it may close something.
 */
import { SteleError } from '../../primitives/error.ts'
import { stops, type Outage } from '../../primitives/outage.ts'
import type { Transaction } from '../../primitives/transaction.ts'

const READS: ReadonlySet<string> = new Set([
  'access.request',
  'access.requestChart',
  'access.requestHit',
  'access.requestVolume',
  'emergency.declare',
  'emergency.extend',
  'search.request',
  'search.requestByName',
  'search.requestPatientByName',
])

/** Throws `NO_QUORUM` (retryable) for a step of a read whose permit could not become final. */
export function refuseReadInOutage({ body }: Transaction, outage: Outage | undefined): void {
  if (outage === undefined || !stops(outage, 'finality')) return
  if (!READS.has(`${body.contract}.${body.call}`)) return
  const message = 'too few nodes work to make a permit final'
  throw new SteleError({ code: 'NO_QUORUM', message, retryable: true })
}
