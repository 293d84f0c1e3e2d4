/** Lists the blobs of packs that vaults must keep. */
import type { KeptPack } from '../../contracts/charts/kept-packs.ts'
import { packs } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import type { StoredVersion } from '../../vault/replication/copies.ts'

/** A pack's blob goes with its last entry, and a file with its own entry. */
export function storedPacks(reader: Reader, kept: readonly KeptPack[]): StoredVersion[] {
  return kept.flatMap(({ pack, slots }) => {
    if (slots.length === 0) return []
    const { blob, files, nodes } = reader.get(packs, pack)!
    // No node has signed for a compaction that is only planned.
    if (nodes.length === 0) return []
    const left = files.filter(({ slot }) => slots.includes(slot))
    return [
      { record: pack, nodes, custodians: [], blobs: [blob, ...left.map((file) => file.blob)] },
    ]
  })
}
