/** Asks a node which volume of a chart to request next. */
import { toHex } from '../../primitives/bytes.ts'
import { chartRequest, type ChartRequest } from '../../primitives/calls/chart-requests.ts'
import { encode } from '../../primitives/codec.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'

/** Gets the patient's accounts that the reader may open, the survivor of a merge first. */
export type OnAccounts = (accounts: readonly Uint8Array[]) => void

/** Null if no further volume has a permitted entry. Undefined if the request should name none. */
export async function nextVolume(
  client: Client,
  asked: ChartRequest,
  previous: Uint8Array | undefined,
  signed: SignedOptions,
  onAccounts?: OnAccounts,
): Promise<Uint8Array | null | undefined> {
  const request = toHex(encode(chartRequest, asked))
  for (let after = previous && toHex(previous); ;) {
    const params: { request: string; after?: string } = { request, ...(after && { after }) }
    const { status, volume, merged } = await client.callSigned('volume_next', params, signed)
    onAccounts?.(merged?.map((id) => bytesOf('merged', id, 32)) ?? [asked.subject])
    if (status === 'undivided') return undefined
    if (volume === null) return null
    if (status === 'found') return bytesOf('volume', volume, 32)
    after = volume
  }
}
