/** Reads a vault's blobs for a backup. It writes nothing, so the node can keep running. */
import { errorCode } from '../../primitives/error.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { CompleteBlobs } from '../../vault/blobs/complete-blobs.ts'
import { createVaultMetrics } from '../../vault/metrics.ts'
import { driverOf, readPlacement } from '../../vault/s3/placement.ts'
import type { VaultPlace } from '../../vault/s3/placement.ts'
import type { Item } from './format.ts'

/** Every chunk is checked against its hash. A blob that is deleted meanwhile is left out. */
export async function* blobItems(
  place: VaultPlace,
  onDamaged: (blob: Uint8Array) => void,
): AsyncGenerator<Item> {
  const parts = { logger: silentLogger, metrics: createVaultMetrics(noMetrics) }
  // After a move, the configuration may still name the old driver.
  const { driver } = (await readPlacement(place.directory)) ?? { driver: 'disk' as const }
  const blobs = new CompleteBlobs(driverOf({ ...place, driver }, parts), parts)
  for await (const blob of blobs.list()) {
    try {
      const { hashes } = await blobs.index(blob)
      for (const index of hashes.keys())
        yield { kind: 'chunk', value: await blobs.chunk(blob, index) }
      yield { kind: 'blob', value: blob }
    } catch (error) {
      if (errorCode(error) === 'VAULT_DAMAGED') onDamaged(blob)
      else if (errorCode(error) !== 'VAULT_NOT_FOUND') throw error
      yield { kind: 'blob', value: null }
    }
  }
}
