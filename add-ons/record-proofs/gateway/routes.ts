/** The portal's API through which a patient gets one fact from their chart attested. */
import { Type } from 'typebox'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { PortalApi } from '../../../gateway/core/api.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { CLOSED } from '../../../gateway/core/schemas.ts'

const hex = (maxLength: number) => Type.String({ pattern: '^(?:[0-9a-f]{2})+$', maxLength })
const params = Type.Object({ topic: Type.Unknown(), commitment: hex(96), proof: hex(1024) }, CLOSED)

export function serveProofs(api: PortalApi, context: GatewayContext): void {
  api.signed(
    'proof_attest',
    params,
    async (request, { kind, isOwn, account }) => {
      if (kind !== 'patient' || !isOwn)
        throw forbidden("only this institution's patients get attestations")
      const { Attester } = await import('./attester.ts')
      return context.service(Attester).attest(account, request)
    },
    { bodyBytesMax: 16 * 1024, perMinute: 120 },
  )
}
