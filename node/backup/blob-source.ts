/** Reads a vault's blobs for a backup. It writes nothing, so the node can keep running. */
import { join } from 'node:path'
import { errorCode } from '../../primitives/error.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { CompleteBlobs } from '../../vault/blobs/complete-blobs.ts'
import { createVaultMetrics } from '../../vault/metrics.ts'
import type { Config } from '../config/config.ts'
import type { Item } from './format.ts'

/** Every chunk is checked against its hash. A blob that is deleted meanwhile is left out. */
export async function* blobItems(
  config: Config,
  onDamaged: (blob: Uint8Array) => void,
): AsyncGenerator<Item> {
  const parts = { logger: silentLogger, metrics: createVaultMetrics(noMetrics) }
  const blobs = new CompleteBlobs(join(config.dataDir, 'vault', 'blobs'), parts)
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
