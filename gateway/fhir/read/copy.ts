/** Identifies the records that a caller was served, so that it can be told when one is gone. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Copy } from '../copies/served-copies.ts'
import type { Served } from './served.ts'

function isStoredRecord({ size, type, id, subject }: Served): boolean {
  // A resource that the gateway builds, such as an AuditEvent, has no stored size.
  if (size === undefined) return false
  // After a merge, a Patient may be served under another account's id.
  return type !== 'Patient' || id === toHex(subject)
}

export function copiesAmong(list: readonly Served[]): Copy[] {
  return list.filter(isStoredRecord).map(({ subject, record, type, json }) => ({
    subject: toHex(subject),
    record: toHex(record),
    type,
    id: json['id'] as string,
  }))
}
