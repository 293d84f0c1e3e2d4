/** Tells a reader when the part of a chart that it may open has changed. */
import { toHex } from '../../primitives/bytes.ts'
import type { Purpose } from '../../primitives/calls/index.ts'
import { signRequest } from '../../primitives/request.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import type { Subscription } from '../transports/transport.ts'
import { subscribe } from './watch.ts'
import type { WatchHandlers } from './watch.ts'

export interface ChartWatch {
  readonly subject: Uint8Array
  readonly purpose: Purpose
  /** Default: `read`. */
  readonly action?: 'query' | 'read'
}

/**
 * Needs a WebSocket transport. An event says only that the chart has changed, also if that was
 * during a lost connection; call `readChart` then. When the consent ends, `onError` gets
 * `CHART_NOT_PERMITTED`. Without a consent, this throws the same.
 */
export function watchChart(
  client: Client,
  { subject, purpose, action = 'read' }: ChartWatch,
  handlers: WatchHandlers<{ readonly subject: string }>,
  { account, ...options }: SignedOptions & { readonly after?: string } = {},
): Promise<Subscription> {
  const { id, signer } = client.signer(account)
  const topic = { topic: 'chart', filter: { subject: toHex(subject), purpose, action } }
  const sign = (params: object): object => {
    const nonce = client.random.bytes(16)
    const nowMs = client.nowMs()
    const auth = signRequest(client.chain.id, 'node_subscribe', params, id, signer, nonce, nowMs)
    return { ...params, auth }
  }
  return subscribe(client, () => topic, handlers, options, sign)
}
