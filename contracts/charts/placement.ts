/** Where the ciphertext and the key shares of a logged entry are. */
import type { ChartEntry } from '../../primitives/calls/chart-log.ts'
import type { Reader } from '../runtime/table.ts'
import { packs } from './tables.ts'

export interface Place {
  readonly pack: Uint8Array
  readonly root: Uint8Array
  readonly slot: number
}

/** The pack that a decision names for an entry. Keep the function for one state only. */
export function placeFinder(_reader: Reader): (entry: Pick<ChartEntry, 'pack' | 'slot'>) => Place {
  return ({ pack: { pack, root }, slot }) => ({ pack, root, slot })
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
  return { subject, isCompacted: false, of: (slot) => ({ position, slot }) }
}
