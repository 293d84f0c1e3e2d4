/**
 * Ends work that cannot succeed because the network is down (ADR 0199).
 *
 * The nodes decide whether it is, and the client asks them only about work that takes long. So a
 * healthy request costs no other request, and a slow one goes on for as long as its caller allows.
 */
import { errorCode } from '../../primitives/error.ts'
import { stops, type Outage, type Quorum } from '../../primitives/outage.ts'
import { clientError } from '../errors.ts'
import { sleep } from '../platform.ts'
import { hasToldOfOutage, pingAll } from './silence.ts'
import type { ParamsSource, RequestOptions, Transport } from './transport.ts'

/** Work gets this long before the nodes are asked. Voters that have just come back need a moment. */
export const ASK_AFTER_MS = 1_500
const ASK_AGAIN_MS = 250

/** Whether a call failed because the network is down, or its node is cut off from the others. */
export const isOutage = (error: unknown): boolean => errorCode(error) === 'CLIENT_NETWORK_DOWN'

/**
 * Asks all nodes at once whether the network is down, and waits at most a second for them. One node
 * that works is enough to say no. If no node answers, nothing is known, and the result is undefined.
 */
export async function findOutage(transport: Transport): Promise<Outage | undefined> {
  const outages = (await pingAll(transport)).map((info) => info?.outage)
  if (outages.includes(undefined)) return undefined
  // A node that is cut off lacks more than the others, which can still do part of the work.
  return outages.reduce(
    (mildest, outage) => (stops(outage!, mildest!.lacks) ? mildest : outage),
    outages[0],
  )
}

/** Throws `CLIENT_NETWORK_DOWN` if the nodes lack the quorum that some work needs. */
export async function requireNetwork(transport: Transport, needed: Quorum): Promise<void> {
  const outage = await findOutage(transport)
  if (outage === undefined || !stops(outage, needed)) return
  const { lacks, sinceMs } = outage
  throw clientError('CLIENT_NETWORK_DOWN', { retryable: true, details: { lacks, sinceMs } })
}

/**
 * Settles as `work` does, or aborts it and throws `CLIENT_NETWORK_DOWN` once the nodes lack the
 * quorum that it needs. `work` gets the caller's options, with a signal for both reasons to stop.
 */
export async function unlessDown<Options extends RequestOptions, T>(
  transport: Transport,
  needed: Quorum,
  options: Options,
  work: (options: Options) => Promise<T>,
): Promise<T> {
  const down = new AbortController()
  const signal = options.signal ? AbortSignal.any([options.signal, down.signal]) : down.signal
  let isOver = false
  const watch = async (): Promise<void> => {
    for (;;) {
      await requireNetwork(transport, needed)
      await sleep(ASK_AGAIN_MS)
      if (isOver) return
    }
  }
  const startWatch = (): void => void watch().catch((error: unknown) => isOver || down.abort(error))
  const timer = setTimeout(startWatch, hasToldOfOutage(transport) ? ASK_AGAIN_MS : ASK_AFTER_MS)
  try {
    return await work({ ...options, signal })
  } finally {
    isOver = true
    clearTimeout(timer)
  }
}

/**
 * Pauses before a request that found no leader is sent again, and throws `CLIENT_NETWORK_DOWN` if
 * none can be elected. `startMs` is when the request was first sent, by `performance.now`.
 */
export async function pauseForLeader(
  transport: Transport,
  { startMs, delayMs }: { readonly startMs: number; readonly delayMs: number },
  signal: AbortSignal | undefined,
): Promise<void> {
  const endMs = performance.now() + delayMs
  for (let leftMs = delayMs; leftMs > 0; leftMs = endMs - performance.now()) {
    await sleep(Math.min(leftMs, ASK_AGAIN_MS), signal)
    if (performance.now() - startMs >= ASK_AFTER_MS) await requireNetwork(transport, 'commits')
  }
}

interface Request {
  readonly method: string
  readonly params: { readonly consistency?: unknown; readonly minHeight?: unknown }
  readonly source?: ParamsSource
}

/**
 * The methods that wait for other nodes. Any other needs no quorum, or is refused with `NO_LEADER`
 * or `NO_QUORUM`.
 */
const NEEDS: Readonly<Record<string, Quorum>> = {
  tx_send: 'commits',
  chart_commit: 'commits',
  chart_holders: 'shares',
  chart_deal: 'shares',
  chart_stage: 'shares',
  chart_round: 'shares',
  chart_keep: 'shares',
  search_evaluate: 'shares',
  search_lookup: 'shares',
}

/**
 * Sends a request, and gives it up if it waits for other nodes while the network is down. `source`
 * makes the parameters for each attempt, where they must be signed.
 */
export function requestUnlessDown(
  transport: Transport,
  { method, params, source = params }: Request,
  options: RequestOptions = {},
): Promise<unknown> {
  // With `minHeight`, a node may answer alone.
  const needsLeader = params?.consistency === 'linearizable' && params.minHeight === undefined
  const needed = NEEDS[method] ?? (needsLeader ? 'commits' : undefined)
  const send = (own: RequestOptions): Promise<unknown> => transport.request(method, source, own)
  return needed === undefined ? send(options) : unlessDown(transport, needed, options, send)
}
