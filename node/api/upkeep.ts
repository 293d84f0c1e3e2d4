/** The `upkeep` method: the figures behind the node's alerts about backups and its certificate. */
import { readerOf } from '../../contracts/index.ts'
import { nodes } from '../../contracts/membership/tables.ts'
import { findCertificateEnd } from '../../host/certificate-expiry.ts'
import { SteleError } from '../../primitives/error.ts'
import type { UpkeepPort } from '../../rpc/methods/upkeep.ts'
import type { BackupStatus } from '../../rpc/shapes/upkeep.ts'
import type { NodeView } from './node-view.ts'

export type ReadBackupStatus = () => BackupStatus | null

export function nodeUpkeep(
  node: NodeView<'config' | 'world'>,
  backupStatus: ReadBackupStatus,
): UpkeepPort {
  return {
    async status({ kind, member }) {
      const { config, world } = node.parts
      const owner = readerOf(world.view()).get(nodes, config.node)?.member
      if (kind !== 'institution' || member !== owner) {
        const message = 'only the institution that runs this node may ask about its upkeep'
        throw new SteleError({ code: 'RPC_FORBIDDEN', message })
      }
      const { tls } = config.rpc
      return {
        backup: backupStatus(),
        certificate: tls ? findCertificateEnd([tls.certificate]) : null,
      }
    },
  }
}
