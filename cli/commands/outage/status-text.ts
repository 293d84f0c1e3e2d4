/** Says whether a hospital reads its own charts in an outage, and what its operator can do. */
import type { RpcOutageStatus } from '../../../primitives/rpc-types.ts'
import { timeText } from '../../support/text/audit-text.ts'

/** `next` is the step that would help, if there is one. */
export function describeOutage({ isOn, sinceMs, untilMs, reading }: RpcOutageStatus): {
  readonly text: string
  readonly next?: string
} {
  if (reading === 'removed')
    return { text: 'this node was removed from the network, so it opens no chart' }
  if (sinceMs === null) {
    if (isOn)
      return { text: 'there is no outage; in one, this hospital can read the charts that it keeps' }
    const text = 'there is no outage; in one, this hospital could read no chart'
    return { text, next: 'To allow it, run `stele outage on` with the governance key.' }
  }
  const down = `the network has been down since ${timeText(sinceMs)}`
  if (reading === 'open')
    return {
      text: `${down}; this hospital reads the charts that it keeps, until ${timeText(untilMs!)}`,
      next: 'To go on for longer, run `stele outage renew` with the governance key.',
    }
  if (reading === 'expired')
    return {
      text: `${down}; reading this hospital's own charts ended at ${timeText(untilMs!)}`,
      next: 'To go on, run `stele outage renew` with the governance key.',
    }
  if (reading === 'off')
    return {
      text: `${down}; no chart opens, because reading in an outage is off`,
      next: 'When the network is back, run `stele outage on` with the governance key.',
    }
  return {
    text: `${down}; no chart opens, because the custodian or the node cannot serve reads`,
    next: "Start the custodian. If it runs, read the end of the node's log.",
  }
}
