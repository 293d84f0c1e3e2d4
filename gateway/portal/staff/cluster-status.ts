/** Shows administrators the cluster status, for which a node may demand its token. */
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { PortalApi } from '../../core/api.ts'
import { OwnNode } from '../../core/own-node.ts'
import { nothing } from '../../core/schemas.ts'
import { requireRole } from '../../core/signatures.ts'

export function serveClusterStatus(api: PortalApi, context: GatewayContext): void {
  const options = { worksWithoutQuorum: true }
  api.signed(
    'clusterStatus',
    nothing,
    async (_params, signer) => {
      requireRole(signer, ['administrator'])
      return context.institution.client.call('cluster_status', {}).catch((error: unknown) => {
        if (errorCode(error) !== 'RPC_TOKEN_REQUIRED') throw error
        // Only the own node takes this institution's token.
        return context.service(OwnNode).client!.call('cluster_status', {}, { retries: 0 })
      })
    },
    options,
  )
}
