/** Checks that acknowledged HL7 v2 messages reach their charts. */
import { findingsOf, type Finding } from './finding.ts'

/** As in the alert SteleQueueDelayed. */
const DELAY_SECONDS_MAX = 300
const NEXT = 'Run `stele feed status`, which names the cause.'

const found = findingsOf('feed')

export function checkFeed(gatewayMetrics: ReadonlyMap<string, number>): Finding[] {
  if (gatewayMetrics.get('queue_blocked') === 1)
    return [found.fail('the gateway cannot recover its queue, and takes no message or write', NEXT)]
  const seconds = gatewayMetrics.get('queued_oldest_seconds') ?? 0
  if (seconds <= DELAY_SECONDS_MAX) return []
  const minutes = Math.floor(seconds / 60)
  return [found.warn(`an acknowledged message has been queued for ${minutes} minutes`, NEXT)]
}
