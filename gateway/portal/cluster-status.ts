/** Shows administrators the cluster status, for which a node may demand its token. */
import { Type } from 'typebox'
import type { GatewayContext } from '../core/context.ts'
import type { PortalApi } from '../core/api.ts'
import { requireRole } from '../core/signatures.ts'
import { CLOSED } from '../core/staff-methods.ts'

export function serveClusterStatus(api: PortalApi, { institution }: GatewayContext): void {
  api.signed('clusterStatus', Type.Object({}, CLOSED), async (_params, signer) => {
    requireRole(signer, ['administrator'])
    return institution.client.call('cluster_status', {})
  })
}
