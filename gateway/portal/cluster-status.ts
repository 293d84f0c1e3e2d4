/** Shows administrators the cluster status, for which a node may demand its token. */
import type { GatewayContext } from '../core/context.ts'
import type { PortalApi } from '../core/api.ts'
import { nothing } from '../core/schemas.ts'
import { requireRole } from '../core/signatures.ts'

export function serveClusterStatus(api: PortalApi, { institution }: GatewayContext): void {
  const options = { worksWithoutQuorum: true }
  api.signed(
    'clusterStatus',
    nothing,
    async (_params, signer) => {
      requireRole(signer, ['administrator'])
      return institution.client.call('cluster_status', {})
    },
    options,
  )
}
