/** What nodes index about records, and who may get a record proven. */
import { u32Bytes } from '../../primitives/bytes.ts'
import { recordsEvents } from '../../primitives/calls/records.ts'
import { decode } from '../../primitives/codec.ts'
import { maySeeSubject } from '../identity/visibility.ts'
import type { Caller, IndexedEvent, IndexRow, ProofRight } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { corrections, records, sections, versions } from './tables.ts'

/** Lists where in the chain each version of a record was registered. */
export function indexRows({ name, data }: IndexedEvent): IndexRow[] {
  if (name !== 'registered') return []
  const { record, version } = decode(recordsEvents.registered, data)
  return [{ index: 'recordVersion', owner: record, value: u32Bytes(version) }]
}

function maySeeRecord(reader: Reader, id: Uint8Array, caller: Caller, nowMs: bigint): boolean {
  const record = reader.get(records, id)
  return record !== undefined && maySeeSubject(reader, record.subject, caller, nowMs)
}

/** A record is proven to its subject and the subject's institution. */
export const proofRights: readonly ProofRight[] = [records, versions, sections, corrections].map(
  (table) => ({ table, allows: maySeeRecord }),
)
