// Where a node's configuration puts its vault.
import { join } from 'node:path'
import { toHex } from '../../primitives/bytes.ts'
import { chainIdOf } from '../../primitives/genesis.ts'
import type { Genesis } from '../../primitives/genesis.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Logger } from '../../primitives/ports.ts'
import { createVaultMetrics } from '../../vault/metrics.ts'
import { preparePlace } from '../../vault/s3/placement.ts'
import type { VaultPlace } from '../../vault/s3/placement.ts'
import type { Config } from './config.ts'

export function vaultPlaceOf({ dataDir, node, vault }: Config, chain: Uint8Array): VaultPlace {
  const owner = `node ${node} of chain ${toHex(chain)}`
  return { directory: join(dataDir, 'vault'), driver: vault.driver ?? 'disk', s3: vault.s3, owner }
}

/** Refuses the start of a node whose blobs are not where its configuration says. */
export function prepareVault(
  { config, genesis }: { readonly config: Config; readonly genesis: Genesis },
  logger: Logger,
): Promise<void> {
  const parts = { logger, metrics: createVaultMetrics(noMetrics) }
  return preparePlace(vaultPlaceOf(config, chainIdOf(genesis)), parts)
}
