/** Where the ciphertext and the key shares of a logged entry are. */
import { bytesToText } from '../../primitives/bytes.ts'
import type { ChartEntry, PackChange } from '../../primitives/calls/charts/chart-log.ts'
import { originsBySlot, SMALL_PACK } from '../../primitives/calls/charts/compactions.ts'
import type { CompactionRow } from '../../primitives/calls/charts/compactions.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import type { Reader } from '../runtime/table.ts'
import { compactions, moves, origins } from './compaction-tables.ts'
import { packs } from './tables.ts'

export interface Placement {
  readonly pack: Uint8Array
  readonly root: Uint8Array
  readonly slot: number
}

function once<T>(read: (id: Uint8Array) => T): (id: Uint8Array) => T {
  const known = new Map<string, T>()
  return (id) => {
    const name = bytesToText(id)
    if (!known.has(name)) known.set(name, read(id))
    return known.get(name) as T
  }
}

/** The pack that a decision names for an entry. Keep the function for one state only. */
export function placeFinder(
  reader: Reader,
): (entry: Pick<ChartEntry, 'pack' | 'slot'>) => Placement {
  const moveOf = once((pack) => reader.get(moves, pack))
  const targetOf = once((pack) => {
    const { state, activation } = reader.get(compactions, pack)!
    return activation === null || state === 'undone' ? undefined : { pack, root: activation.root }
  })
  return ({ pack: { pack, root }, slot }) => {
    const move = moveOf(pack)
    const target = move && targetOf(move.pack)
    return target ? { ...target, slot: move.to[move.from.indexOf(slot)]! } : { pack, root, slot }
  }
}

export interface Origins {
  readonly subject: Uint8Array
  readonly isCompacted: boolean
  /** The row and the slot under which the log has the entry in a slot of this pack. */
  of(slot: number): { readonly position: number; readonly slot: number } | undefined
}

/** Leads from a pack that a decision named back to the log. Undefined for an unknown pack. */
export function originsOf(reader: Reader, pack: Uint8Array): Origins | undefined {
  const row = reader.get(packs, pack)
  if (row === undefined) return undefined
  const { subject, position } = row
  const moved = reader.get(origins, pack)
  if (moved === undefined)
    return { subject, isCompacted: false, of: (slot) => ({ position, slot }) }
  const bySlot = originsBySlot(moved)
  return { subject, isCompacted: true, of: (slot) => bySlot.get(slot) }
}

export const isSettled = ({ state }: CompactionRow): boolean =>
  state === 'final' || state === 'undone'

/** The compaction that has taken a logged pack, unless it was undone. */
export function compactionOf(
  reader: Reader,
  logged: Uint8Array,
): (CompactionRow & { readonly pack: Uint8Array }) | undefined {
  const pack = reader.get(moves, logged)?.pack
  if (pack === undefined) return undefined
  const row = reader.get(compactions, pack)!
  return row.state === 'undone' ? undefined : { ...row, pack }
}

/** Whether a pack's shares and blob are given up for good, because another pack has its entries. */
export const isRetired = (reader: Reader, pack: Uint8Array): boolean =>
  reader.get(compactions, pack)?.state === 'undone' || compactionOf(reader, pack)?.state === 'final'

/** A file's chunks are bound to its pack and slot. A backup copy is soon erased, with its blob. */
export function isMovable(reader: Reader, { pack, slots, labels }: PackChange): boolean {
  if (slots.length > SMALL_PACK.entriesMax || labels.flags.every(isInternal)) return false
  const { files, size } = reader.get(packs, pack)!
  const isSmall = files.length === 0 && size <= SMALL_PACK.bytesMax
  return isSmall && compactionOf(reader, pack) === undefined
}
