/** Lists the blobs of packs that vaults must keep. */
import type { KeptPack } from '../../contracts/charts/kept-packs.ts'
import { packs } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import type { StoredVersion } from '../../vault/replication/copies.ts'

/** A pack's blob goes with its last entry, and a file with its own entry. */
export function storedPacks(reader: Reader, kept: readonly KeptPack[]): StoredVersion[] {
  return kept.flatMap(({ pack, slots }) => {
    if (slots.length === 0) return []
    const row = reader.get(packs, pack)
    // An incomplete import may have been dropped, and no node has signed for a planned compaction.
    if (row === undefined || row.nodes.length === 0) return []
    const { blob, files, nodes } = row
    const left = files.filter(({ slot }) => slots.includes(slot))
    return [
      { record: pack, nodes, custodians: [], blobs: [blob, ...left.map((file) => file.blob)] },
    ]
  })
}
