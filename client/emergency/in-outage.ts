/** Lets break-glass fall back on the clinician's own hospital when the network is down. */
import { SteleError } from '../../primitives/error.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { outageOf } from '../outage/marks.ts'
import { isOutage, requireNetwork } from '../transports/outage.ts'

/** Undefined unless the signer's hospital reads its own charts now. */
async function findOutageClient(
  client: Client,
  options: SignedOptions,
): Promise<Client | undefined> {
  const [{ findOutageReading }, { duringOutage }] = await Promise.all([
    import('../outage/find.ts'),
    import('../outage/client.ts'),
  ])
  const reading = await findOutageReading(client, options)
  return reading && duringOutage(client, reading)
}

/**
 * Runs `work`, and runs it again on the own node if it fails because the network is down. The first
 * error stands if the hospital cannot read that patient in an outage.
 */
export async function orInOutage<T>(
  client: Client,
  options: SignedOptions,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  if (outageOf(client) !== undefined) return work(client)
  try {
    // A declaration that is sent in an outage may be committed, and would need a review of its own.
    const { outage } = await client.call(
      'node_info',
      {},
      options.signal && { signal: options.signal },
    )
    if (outage !== undefined) await requireNetwork(client.transport, 'shares')
    return await work(client)
  } catch (error) {
    const own = isOutage(error) ? await findOutageClient(client, options) : undefined
    if (own === undefined) throw error
    return work(own).catch((second: unknown) => {
      const isElsewhere = second instanceof SteleError && second.details['reason'] === 'other-chart'
      throw isElsewhere ? error : second
    })
  }
}
