import type { GatewayContext } from './context.ts'

/** Returns the height of the ledger's last final block, once the own node has caught up with it. */
export async function readPresentHeight({ institution, signal }: GatewayContext): Promise<number> {
  const params = { after: Number.MAX_SAFE_INTEGER, consistency: 'linearizable' } as const
  return (await institution.client.callSigned('custody_changed', params, { signal })).height
}
