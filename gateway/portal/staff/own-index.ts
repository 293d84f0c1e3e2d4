/** Lets the institution's staff have its search index brought up to date before they search. */
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden } from '../../core/refusal.ts'
import { nothing } from '../../core/schemas.ts'
import { hasRole } from '../../core/signatures.ts'

export function serveOwnIndex(api: PortalApi, context: GatewayContext): void {
  api.signed('search_catchUp', nothing, async (_params, signer) => {
    // A flush can cost a transaction, so patients and other institutions may not ask for one.
    const isStaff = signer.role !== undefined && hasRole(signer, [signer.role])
    if (!isStaff) throw forbidden("only this institution's staff may do that")
    return { isCurrent: await awaitIndex(context.institution.custodian) }
  })
}
