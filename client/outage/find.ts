/** Asks the signer's own node whether its hospital reads its charts because the network is down. */
import { memberRow } from '../../primitives/calls/membership.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import { signedOf } from '../charts/sources.ts'
import { withTransport, type Client, type SignedOptions } from '../create-client.ts'
import type { Transport } from '../transports/transport.ts'
import type { OutageReading } from './marks.ts'

const CALL = { timeoutMs: 3_000, retries: 0 } as const

export type OutageStatus = RpcResult<'outage_status'>

/** All nodes are asked at once, because the others may be frozen. They refuse, or do not answer. */
async function askOwnNode(
  client: Client,
  options: SignedOptions,
): Promise<{ readonly node: Transport; readonly status: OutageStatus }> {
  const asking = client.transport.nodes().map(async (node) => {
    const signed = { ...signedOf(options), ...CALL }
    return {
      node,
      status: await withTransport(client, node).callSigned('outage_status', {}, signed),
    }
  })
  return Promise.any(asking).catch(({ errors }: AggregateError) => {
    throw errors.find((error) => errorCode(error) !== 'RPC_FORBIDDEN') ?? errors[0]
  })
}

/** Throws `RPC_FORBIDDEN` if the client has no node of the signer's institution. */
export async function getOutageStatus(
  client: Client,
  options: SignedOptions = {},
): Promise<OutageStatus> {
  return (await askOwnNode(client, options)).status
}

/** Undefined unless the own node answers within three seconds that its charts can be read now. */
export async function findOutageReading(
  client: Client,
  options: SignedOptions = {},
): Promise<OutageReading | undefined> {
  const found = await askOwnNode(client, options).catch((error: unknown) => {
    if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
    return undefined
  })
  if (found?.status.reading !== 'open') return undefined
  const { node, status } = found
  const { member, sinceMs, untilMs } = status
  const about = { kind: 'member', id: member } as const
  const { value } = await getStateProof(withTransport(client, node), about, signedOf(options))
  const { operatorSealKey } = decode(memberRow, value!)
  return { node, member, sinceMs: sinceMs!, untilMs: untilMs!, operatorSealKey }
}
