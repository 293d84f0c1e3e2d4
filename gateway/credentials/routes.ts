/** The API of anonymous credentials. The proof library loads on first use. */
import { Type } from 'typebox'
import { fromHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from '../core/context.ts'
import type { PortalApi } from '../core/api.ts'
import { CLOSED, hex, nothing } from '../core/schemas.ts'
import { requireRole } from '../core/signatures.ts'

const hexUpTo = (bytes: number) => Type.String({ pattern: `^(?:[0-9a-f]{2}){1,${bytes}}$` })

export function serveCredentials(api: PortalApi, context: GatewayContext): void {
  api.signed(
    'credential_issue',
    Type.Object({ commitment: hex(48), proof: hexUpTo(256) }, CLOSED),
    async ({ commitment, proof }, signer) => {
      const { issue } = await import('./issuing.ts')
      const secret = { commitment: fromHex(commitment), proof: fromHex(proof) }
      return { issued: await issue(context, signer, secret) }
    },
    { perMinute: 240 },
  )
  api.open(
    'credential_present',
    Type.Object({ presentation: hexUpTo(2048) }, CLOSED),
    async ({ presentation }) => {
      const { relay } = await import('./relay.ts')
      return { transaction: await relay(context, fromHex(presentation)) }
    },
    { perMinute: 60 },
  )
  api.signed('credential_replaceKeys', nothing, async (_params, signer) => {
    requireRole(signer, ['administrator'])
    const { Issuer } = await import('./issuer.ts')
    await context.service(Issuer).replaceKeys()
    return {}
  })
}
