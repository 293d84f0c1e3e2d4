/** Reads from the state what an erasure orders destroyed, and who holds it. */
import { erasedPositions, keptPages } from '../../contracts/charts/kept-packs.ts'
import type { KeptPack } from '../../contracts/charts/kept-packs.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { erasureCount, erasureList, erasures, packs, rows } from '../../contracts/charts/tables.ts'
import { readAccount, readVersion, takesPart } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { listRecords } from '../../contracts/records/read.ts'
import type { ReadVersion } from '../../contracts/records/read.ts'
import { records } from '../../contracts/records/tables.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { erasureScope } from '../../primitives/calls/erasures.ts'
import type { ErasureRow, ErasureScope } from '../../primitives/calls/erasures.ts'

export function listEnd(reader: Reader): { count: number; last: Uint8Array | null } {
  const count = reader.get(erasureCount) ?? 0
  return { count, last: count === 0 ? null : reader.get(erasureList, count - 1)! }
}

/** The erasure at a position of the list. */
export function scopeAt(reader: Reader, position: number): ErasureScope {
  const row = reader.get(erasures, reader.get(erasureList, position)!)!
  return erasureScope(row.subject, reader.get(rows, row.subject, row.position)!)
}

/** The logged and compacted packs that this erasure touches, with what is left of them now. */
export function packsErasedAt(state: () => Reader, at: number): Generator<KeptPack[]> {
  const { subject, position } = state().get(erasures, state().get(erasureList, at)!)!
  return keptPages(state, subject, erasedPositions(state(), subject, position))
}

/** Every format 1 version of those `named` records that are the subject's. None named: of all. */
function formatOneVersions(
  reader: Reader,
  subject: Uint8Array,
  named: readonly Uint8Array[],
): ReadVersion[] {
  const ids =
    named.length > 0 ? named : listRecords(reader, subject, 0, Infinity).map(({ record }) => record)
  return ids.flatMap((id) => {
    const row = reader.get(records, id)
    const length = row !== undefined && equalBytes(row.subject, subject) ? row.latest : 0
    return Array.from({ length }, (_, i) => readVersion(reader, id, i + 1)!)
  })
}

/** A pack's blob goes with its last entry, and a file with its own entry. */
export function erasedBlobs(reader: Reader, { pack, slots }: KeptPack): Uint8Array[] {
  const row = reader.get(packs, pack)!
  const files = row.files.filter(({ slot }) => !slots.includes(slot))
  return [...(slots.length === 0 ? [row] : []), ...files].map(({ blob }) => blob)
}

export function erasedSections(
  reader: Reader,
  { subject, records: named }: ErasureScope,
): Uint8Array[] {
  const versions = formatOneVersions(reader, subject, named)
  return versions.flatMap(({ sections }) => sections.map(({ blob }) => blob))
}

/** The member that keeps the chart, and those that wrote a format 1 version. None that has left. */
export function custodiansOf(reader: Reader, { subject, position }: ErasureRow): number[] {
  const { change } = reader.get(rows, subject, position)!
  const named = change.kind === 'erasure' ? change.value.records : []
  const memberOf = (account: Uint8Array): number => readAccount(reader, account)!.member
  const writers = formatOneVersions(reader, subject, named).map((each) => memberOf(each.registrar))
  return [...new Set([custodianMember(reader, memberOf(subject)), ...writers])]
    .filter((member) => takesPart(reader, member))
    .sort((a, b) => a - b)
}
