/** Asks a node which purposes a form can offer. The answers are advice, and carry no proof. */
import { toHex } from '../../primitives/bytes.ts'
import { PURPOSES, type Purpose } from '../../primitives/calls/purposes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcAllowedPurpose } from '../../primitives/rpc-types.ts'
import type { Client, SignedOptions } from '../create-client.ts'

export type AllowedPurpose = RpcAllowedPurpose

/** One account, an institution's staff, or with neither, any staff. */
export interface PolicyReader {
  readonly account?: Uint8Array
  readonly member?: number
  readonly action?: 'read' | 'search'
}

/** What the policy can allow the reader. A node of an earlier release rules nothing out. */
export async function listAllowedPurposes(
  client: Client,
  { account, ...rest }: PolicyReader,
  options: SignedOptions = {},
): Promise<readonly AllowedPurpose[]> {
  const params = { ...rest, ...(account && { account: toHex(account) }) }
  try {
    return (await client.callSigned('policy_purposes', params, options)).items
  } catch (error) {
    if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
    return PURPOSES.map((purpose) => ({ purpose, limited: false }))
  }
}

/**
 * The purposes for which consent and policy let the client read any of these accounts, with
 * treatment first. A node of an earlier release knows none.
 */
export async function listChartPurposes(
  client: Client,
  subjects: readonly Uint8Array[],
  options: SignedOptions = {},
): Promise<Purpose[]> {
  const ask = (subject: Uint8Array): Promise<{ readonly purposes: readonly Purpose[] }> => {
    const params = { subject: toHex(subject), consistency: 'linearizable' } as const
    return client.callSigned('policy_chartPurposes', params, options)
  }
  try {
    const found = (await Promise.all(subjects.map(ask))).flatMap(({ purposes }) => purposes)
    return [...new Set(found)].sort((a, b) => Number(b === 'TREAT') - Number(a === 'TREAT'))
  } catch (error) {
    if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
    return []
  }
}
