/**
 * Spares the first read of a new patient's chart its confirmation by a quorum (ADR 0170).
 *
 * Her enrolment was committed after her request arrived. So a node that has her chart also has every
 * block that the request must obey. As for any write, the ledger judges what is committed later.
 */
import { LRUCache } from 'lru-cache'
import { fetchedRowsOf, type FetchedRows } from '../../client/charts/log-pages.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { errorCode } from '../../primitives/error.ts'

/** By id in hex, the accounts that this process has just enrolled and not read yet. */
const unread = new LRUCache<string, true>({ max: 256, ttl: 2_000, ttlAutopurge: true })

export function noteEnrolled(subject: string): void {
  unread.set(subject, true)
}

/** Returns true once for an account that was just enrolled. */
export function takeFirstRead(subject: string): boolean {
  const isFirst = unread.has(subject)
  unread.delete(subject)
  return isFirst
}

/** Reads the node's own state. Undefined unless she has only her backup, and no directive or merge. */
export async function readNewChart(
  node: Client,
  subject: string,
  options: SignedOptions,
): Promise<FetchedRows | undefined> {
  try {
    const [changes, directives] = await Promise.all([
      node.callSigned('chart_changes', { subject, from: 0, consistency: 'local' }, options),
      node.callSigned('consent_directives', { patient: subject, consistency: 'local' }, options),
    ])
    const fetched = fetchedRowsOf(changes)
    const hasOnlyBackup = fetched.head.revision === 1 && fetched.rows.length === 1
    const hasDirectives = directives.items.length > 0 || Boolean(directives.inherited?.length)
    if (!hasOnlyBackup || hasDirectives || fetched.merged !== undefined) return undefined
    return { ...fetched, collection: [] }
  } catch (error) {
    // Another node has taken the enrolment, and this one is behind.
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    return undefined
  }
}
