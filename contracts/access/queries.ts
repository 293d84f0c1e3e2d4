/** What nodes index about access decisions. */
import { u32Bytes } from '../../primitives/bytes.ts'
import { decisionEvent } from '../../primitives/calls/access.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { decode } from '../../primitives/codec.ts'
import { versions } from '../records/tables.ts'
import type { IndexedEvent, IndexRow } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'

/** Lists each decision by subject and by requester, and each permit by the record's custodians. */
export function indexRows({ name, data }: IndexedEvent, reader: Reader): IndexRow[] {
  return name === 'decision' ? decisionRows(decode(decisionEvent, data), data, reader) : []
}

/** `data` is the encoding of the decision. */
export function decisionRows(
  { subject, requester, decision, record, version }: DecisionEvent,
  data: Uint8Array,
  reader: Reader,
): IndexRow[] {
  const rows: IndexRow[] = [
    { index: 'auditBySubject', owner: subject, value: data },
    { index: 'auditByRequester', owner: requester, value: data },
  ]
  if (decision !== 'permit') return rows
  for (const member of reader.get(versions, record, version)?.custodians ?? []) {
    rows.push({ index: 'permitByCustodian', owner: u32Bytes(member), value: data })
  }
  return rows
}
