/**
 * Asks a node which volume of a chart to request next.
 *
 * A volume is a range of a large chart that one decision reads.
 */
import { toHex } from '../../primitives/bytes.ts'
import { chartRequest, type ChartRequest } from '../../primitives/calls/charts/chart-requests.ts'
import { encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'

/** Gets the patient's accounts that the reader may open, the survivor of a merge first. */
export type OnAccounts = (accounts: readonly Uint8Array[]) => void

/**
 * Finds the next volume that has an entry which the reader may open. Returns null if there is none,
 * and undefined if the chart is to be requested whole, without naming a volume.
 */
export async function nextVolume(
  client: Client,
  asked: ChartRequest,
  previous: { readonly volume: Uint8Array; readonly decidedAt: number } | undefined,
  signed: SignedOptions,
  onAccounts?: OnAccounts,
): Promise<Uint8Array | null | undefined> {
  const request = toHex(encode(chartRequest, asked))
  // A node that has the decision's block has all that was committed before the reading began, so
  // the answer must come from that height or a later one.
  const fresh = previous && { minHeight: previous.decidedAt }
  for (let after = previous && toHex(previous.volume); ;) {
    const params: { request: string; after?: string } = { request, ...(after && { after }) }
    const { status, volume, merged } = await client
      .callSigned('volume_next', { ...params, ...fresh }, signed)
      .catch((error: unknown) => {
        // An older node does not know `minHeight`, so it is asked again without.
        if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
        return client.callSigned('volume_next', params, signed)
      })
    onAccounts?.(merged?.map((id) => bytesOf('merged', id, 32)) ?? [asked.subject])
    if (status === 'undivided') return undefined
    if (volume === null) return null
    if (status === 'found') return bytesOf('volume', volume, 32)
    // The node has found none up to this volume, so the search goes on after it.
    after = volume
  }
}
