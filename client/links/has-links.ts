/** Asks whether the network closes originals, files and drugs together with their records. */
import { LINKS_PROTOCOL } from '../../primitives/protocol.ts'
import type { Client } from '../create-client.ts'

export async function hasLinks(client: Client, signal?: AbortSignal): Promise<boolean> {
  const { protocol = 1 } = await client.call('node_info', {}, { ...(signal && { signal }) })
  return protocol >= LINKS_PROTOCOL
}
