/** Makes snapshots rarer as the state grows, so that their cost for each block stays level. */
import { u64Bytes } from '../../primitives/bytes.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import { sha256 } from '../../primitives/hash.ts'

/**
 * Whether a node whose last snapshot had `lastBytes` uses this scheduled height. It uses one in n,
 * where n is a power of two. The heights for 2n are among those for n, so nodes that disagree about
 * n still make snapshots in common, and agree after the first.
 */
export function usesHeight(
  height: number,
  lastBytes: number,
  { snapshotBlocks, snapshotBytes }: Pick<ChainParameters, 'snapshotBlocks' | 'snapshotBytes'>,
): boolean {
  let spacing = 1
  while (4 * spacing * snapshotBytes <= lastBytes) spacing *= 2
  // The other heights cannot be counted without the blocks before them, which a node may lack.
  const number =
    height % snapshotBlocks === 0
      ? height / snapshotBlocks
      : Buffer.from(sha256(u64Bytes(height))).readUInt32BE()
  return number % spacing === 0
}
