/** Waits for a node in a way that also serves a suspended patient, and that opens no archive. */
import { signedOf } from '../charts/sources.ts'
import type { ChartOptions } from '../charts/types.ts'
import type { Client } from '../create-client.ts'

/** Brings the node up to date for the proofs that follow. Throws `UPGRADE_VOTE_MISSING`. */
export async function catchUp(client: Client, options: ChartOptions): Promise<void> {
  const params = { sinceMs: Number.MAX_SAFE_INTEGER, consistency: 'linearizable' } as const
  await client.callSigned('notice_list', params, signedOf(options))
}
