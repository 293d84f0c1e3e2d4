/** What nodes index about a read that was made in an outage, beyond its decision. */
import type { IndexedEvent, IndexRow } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'

export function outageReadRows(_event: IndexedEvent, _reader: Reader): IndexRow[] {
  return []
}
