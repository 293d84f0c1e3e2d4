/** Lists and follows the alerts that an institution's auditors get. */
import type { RpcAlert } from '../../../primitives/rpc-types.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { alertSentence } from '../../audit/sentence.ts'
import { attemptInto } from '../../audit/attempt.ts'
import type { AuditGap } from '../../audit/attempt.ts'
import { loadRequesters } from '../../audit/requesters.ts'
import type { Requester } from '../../audit/requesters.ts'
import { withTransport } from '../../create-client.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { clientError, isRetryable } from '../../errors.ts'
import { invalidCall } from '../../invalid.ts'
import { bytesOf } from '../../hex.ts'
import { LIST_ITEMS_MAX } from '../../pages.ts'
import { sleep } from '../../platform.ts'
import { fallback } from '../../transports/fallback.ts'
import type { Subscription, Transport } from '../../transports/transport.ts'
import type { WatchHandlers } from '../watch.ts'

export interface DescribedAlert extends RpcAlert {
  /** Who the requester is. Null if the account could not be proven. */
  readonly person: Requester | null
  /** "Dr Rao at Lakeside Clinic was refused 10 times within 4 minutes." */
  readonly sentence: string
}

export interface AlertOptions extends SignedOptions {
  /** Default: 30 days ago. */
  readonly sinceMs?: number | undefined
  /** Exclusive. Default: no end. */
  readonly untilMs?: number | undefined
}

export interface AlertList {
  /** Oldest first. */
  readonly alerts: RpcAlert[]
  /** `watchAlerts` goes on from here. */
  readonly cursor: string
  /** The node had no leader, so other nodes may know newer alerts. */
  readonly stale: boolean
}

const DEFAULT_SPAN_MS = 30 * DAY_MS
/** Below the time that a transport allows a request. */
const WAIT_MS = 10_000
const RETRY_MS = 1_000

/** The alerts of the signing auditor's institution. */
export async function listAlerts(
  client: Client,
  { sinceMs = client.nowMs() - DEFAULT_SPAN_MS, untilMs = Infinity, ...options }: AlertOptions = {},
): Promise<AlertList> {
  const alerts: RpcAlert[] = []
  let page = await client.callSigned('alert_list', { sinceMs: Math.max(0, sinceMs) }, options)
  for (;;) {
    alerts.push(...page.items.filter(({ timeMs }) => timeMs < untilMs))
    const late = page.items.find(({ timeMs }) => timeMs >= untilMs)
    if (late !== undefined) return { alerts, cursor: String(late.height - 1), stale: false }
    const afterHeight = page.height
    if (!page.more) return { alerts, cursor: String(afterHeight), stale: page.asOf.stale === true }
    if (alerts.length > LIST_ITEMS_MAX) {
      const rule = `covers more than ${LIST_ITEMS_MAX} alerts; choose a shorter range`
      throw invalidCall('sinceMs', rule)
    }
    page = await client.callSigned('alert_list', { afterHeight }, options)
    if (page.more && page.height <= afterHeight)
      throw clientError('CLIENT_RESPONSE_INVALID', { details: { rule: 'a list must end' } })
  }
}

/**
 * Follows alerts from `after` or from now on, over any transport, and outlasts the loss of nodes.
 * Resuming from a cursor skips nothing, but may repeat alerts of the same block.
 */
export async function watchAlerts(
  client: Client,
  { onEvent, onError }: WatchHandlers<RpcAlert>,
  { after, ...given }: SignedOptions & { readonly after?: string } = {},
): Promise<Subscription> {
  const closing = new AbortController()
  const signal = AbortSignal.any([closing.signal, ...(given.signal ? [given.signal] : [])])
  const options = { ...given, signal }
  const start = after === undefined ? {} : { afterHeight: Number(after) }
  let page = await client.callSigned('alert_list', start, options)

  const follow = async (): Promise<void> => {
    for (;;) {
      const { items, height: afterHeight } = page
      for (const [i, alert] of items.entries()) {
        signal.throwIfAborted()
        const endsBlock = items[i + 1]?.height !== alert.height
        onEvent(alert, String(endsBlock ? alert.height : alert.height - 1))
      }
      page = await client
        .callSigned('alert_list', { afterHeight, waitMs: WAIT_MS }, options)
        .catch(async (error: unknown) => {
          if (!isRetryable(error)) throw error
          await sleep(RETRY_MS, signal)
          return { ...page, items: [] }
        })
      // A node without a leader may be cut off, and would stay silent for ever.
      if (page.asOf.stale === true) client = withTransport(client, nextNodeFirst(client))
    }
  }
  const running = follow().catch((error: unknown) => {
    if (!signal.aborted) onError(error)
  })
  return {
    close: async () => {
      closing.abort()
      await running
    },
  }
}

function nextNodeFirst({ transport }: Client): Transport {
  const [first, ...others] = transport.nodes()
  return fallback([...others, first!])
}

/** Adds the requester's name and a sentence. A failed lookup hides no alert: `gaps` names it. */
export async function describeAlerts(
  client: Client,
  alerts: readonly RpcAlert[],
  options: SignedOptions = {},
): Promise<{ readonly alerts: DescribedAlert[]; readonly gaps: readonly AuditGap[] }> {
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, options.signal)
  const ids = alerts.map(({ requester }) => bytesOf('requester', requester, 32))
  const personAt = await attempt('requesters', () => loadRequesters(client, ids, attempt, options))
  const described = alerts.map((alert, i) => {
    const person = personAt?.(ids[i]!, alert.timeMs) ?? null
    return { ...alert, person, sentence: alertSentence(alert, ids[i]!, person) }
  })
  return { alerts: described, gaps }
}
