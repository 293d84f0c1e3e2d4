/** Reads whole audit trails within a range of time, a page at a time. */
import { withTransport } from '../create-client.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { readAuditPart } from '../actions/list-audit.ts'
import type { AuditEntry, AuditWarning } from '../actions/list-audit.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { fallback } from '../transports/fallback.ts'

export interface TimeRange {
  readonly sinceMs: number
  /** Exclusive. */
  readonly untilMs: number
}

const ACCOUNTING_YEARS = 6

/** The start of the UTC day from which an accounting of disclosures must reach. */
export function accountingStart(nowMs: number): number {
  const now = new Date(nowMs)
  return Date.UTC(now.getUTCFullYear() - ACCOUNTING_YEARS, now.getUTCMonth(), now.getUTCDate())
}

/**
 * The entry's time. If every node has pruned the block, it is the end of the decision: the same for a
 * denial, and for a permit later by at most the time that permits last.
 */
export const timeOf = ({ timeMs, decision }: AuditEntry): number => timeMs ?? Number(decision.until)

/** When the entry reached the ledger. Unlike the true time, this rises with the height. */
export const enteredMs = (entry: AuditEntry): number => entry.outage?.reportedMs ?? timeOf(entry)

/** The patients of the signing auditor's institution who may have entries since `sinceMs`. */
export async function* auditedPatients(
  client: Client,
  sinceMs: number,
  options: SignedOptions,
): AsyncGenerator<Uint8Array> {
  for (let below: number | undefined; ;) {
    const params = { sinceMs, ...(below !== undefined && { below }) }
    const { items, next } = await client.callSigned('access_patients', params, options)
    yield* items.map((id) => bytesOf('items', id, 32))
    if (next === null) return
    if (next >= (below ?? Infinity))
      throw clientError('CLIENT_RESPONSE_INVALID', { details: { rule: 'a list must end' } })
    below = next
  }
}

/** Each page is of one subject, newest first, and is verified as by `listAudit`. */
export async function* trailPages(
  client: Client,
  subjects: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { sinceMs, untilMs }: TimeRange,
  onWarning: (warning: AuditWarning) => void,
  options: SignedOptions,
): AsyncGenerator<AuditEntry[]> {
  let asked = client
  for await (const subject of subjects) {
    for (let atHeight: number | undefined; ;) {
      const part = { subject, ...(atHeight !== undefined && { atHeight }) }
      const { entries, warnings, next } = await readAuditPart(asked, { ...options, ...part })
      warnings
        .filter(({ completeFromMs = Infinity }) => completeFromMs > sinceMs)
        .forEach(onWarning)
      asked = withoutSilent(asked, warnings)
      yield entries.filter((entry) => timeOf(entry) >= sinceMs && timeOf(entry) < untilMs)
      // One old entry could be a node's invention, and must not end the trail.
      const isPast = entries.length > 0 && entries.every((entry) => enteredMs(entry) < sinceMs)
      if (next === undefined || isPast) break
      atHeight = next
    }
  }
}

/** Otherwise every page would wait for a node that is down. */
function withoutSilent(client: Client, warnings: readonly AuditWarning[]): Client {
  const silent = new Set(warnings.flatMap(({ node, kind }) => (kind === 'silent' ? [node] : [])))
  const others = client.transport.nodes().filter(({ name }) => !silent.has(name))
  return silent.size === 0 || others.length === 0 ? client : withTransport(client, fallback(others))
}
