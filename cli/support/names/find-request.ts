/** Finds a request in an audit trail by its id or its first digits. */
import { InvalidArgumentError } from 'commander'
import { listAudit } from '../../../client/actions/list-audit.ts'
import type {
  AuditEntry,
  AuditOptions,
  AuditTrail,
  AuditWarning,
} from '../../../client/actions/list-audit.ts'
import type { Client } from '../../../client/create-client.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { prefixOf } from './references.ts'

export function requestPrefix(value: string): string {
  const prefix = prefixOf(value)
  if (prefix === undefined)
    throw new InvalidArgumentError('Expected a request id, or at least its first 4 digits.')
  return prefix
}

/** A prefix is looked for in the whole trail, because an older entry may share it. */
export async function findRequest(
  client: Client,
  prefix: string,
  options: AuditOptions,
): Promise<AuditTrail> {
  const entries: AuditEntry[] = []
  const warnings = new Map<string, AuditWarning>()
  for (
    let part = await listAudit(client, options);
    ;
    part = await listAudit(client, { ...options, atHeight: part.next })
  ) {
    entries.push(
      ...part.entries.filter(({ decision }) => toHex(decision.request).startsWith(prefix)),
    )
    for (const warning of part.warnings) warnings.set(`${warning.node} ${warning.kind}`, warning)
    if (part.next === undefined || (prefix.length === 64 && entries.length > 0)) break
  }
  if (entries.length === 1) return { entries, warnings: [...warnings.values()] }
  const message =
    entries.length === 0
      ? 'the audit trail has no request with this id'
      : 'several requests begin with these digits; give more of them'
  throw new SteleError({
    code: 'USAGE_REQUEST',
    message,
    details: { request: prefix, matches: entries.length },
  })
}
