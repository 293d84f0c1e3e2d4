/** The portal's API through which a patient sees and changes the limits on their genome. */
import { Type } from 'typebox'
import type { GenomeUse } from '../client/genomics.ts'
import { parseLimits, TERMS_MAX } from '../../../interop/genomes/data-use.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { PortalApi } from '../../../gateway/core/api.ts'
import { CLOSED } from '../../../gateway/core/schemas.ts'
import type { Signer } from '../../../gateway/core/signatures.ts'
import { badRequest, forbidden } from '../../../gateway/core/refusal.ts'
import { BeaconBudget } from './budget.ts'
import { asPassing } from './errors.ts'

const setParams = Type.Object(
  { limits: Type.Array(Type.String({ maxLength: 128 }), { maxItems: TERMS_MAX }) },
  CLOSED,
)

export function serveGenomeChoices(api: PortalApi, context: GatewayContext): void {
  const { institution } = context
  api.signed('genome_use', Type.Object({}), async (_params, signer): Promise<GenomeUse> => {
    const account = patientOf(signer)
    const questions = await context.service(BeaconBudget).questionsAbout(account)
    return { ...(await institution.custodian.genomeStatus(account).catch(asPassing)), questions }
  })
  api.signed('genome_setLimits', setParams, async (params, signer) => {
    const account = patientOf(signer)
    const limits = limitsOf(params.limits)
    const { storeOwnLimits } = await import('../institution/genome-records.ts')
    await storeOwnLimits(institution, account, limits)
    return {}
  })
}

function limitsOf(terms: readonly string[]): string[] {
  try {
    return parseLimits(terms.join(' ') || 'none')
  } catch (error) {
    throw error instanceof SteleError ? badRequest(error.message) : error
  }
}

function patientOf({ kind, isOwn, account }: Signer): Uint8Array {
  if (kind !== 'patient' || !isOwn) throw forbidden("only this institution's patients have genomes")
  return account
}
