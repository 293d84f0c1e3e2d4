/** Applies the alert rules to the activity at one institution, in the order of the chain. */
import { ALERT_KINDS, ALERT_RULES } from '../../primitives/rows/access-alerts.ts'
import type { Activity, AlertKind } from '../../primitives/rows/access-alerts.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Alert } from '../../rpc/shapes/alert.ts'

interface Tally {
  /** The newest acts that count, oldest first; no more than the threshold. */
  readonly recent: { readonly subject: string; readonly timeMs: number }[]
  /** The clock hour or day of the last alert. */
  alertedIn: number
}

const KIND_OF = new Map(ALERT_KINDS.map((kind) => [ALERT_RULES[kind].act, kind]))

export class Detector {
  readonly #tallies = new Map<`${AlertKind} ${string}`, Tally>()

  /** An account that stays above a threshold raises one alert in each clock hour or UTC day. */
  add(activity: Activity, height: number, position: number): Alert | undefined {
    const { timeMs } = activity
    const kind = KIND_OF.get(activity.act)!
    const { counts, threshold, windowMs } = ALERT_RULES[kind]
    const requester = toHex(activity.requester)
    const subject = toHex(activity.subject)
    const tally = this.#tallies.get(`${kind} ${requester}`) ?? { recent: [], alertedIn: -1 }
    this.#tallies.set(`${kind} ${requester}`, tally)

    const { recent } = tally
    const same = counts === 'patients' ? recent.findIndex((each) => each.subject === subject) : -1
    if (same >= 0) recent.splice(same, 1)
    recent.push({ subject, timeMs })
    while (recent.length > threshold || recent[0]!.timeMs <= timeMs - windowMs) recent.shift()

    const period = Math.floor(timeMs / windowMs)
    if (recent.length < threshold || tally.alertedIn === period) return undefined
    tally.alertedIn = period
    const patients =
      activity.act === 'new-key' ? [] : [...new Set(recent.map((each) => each.subject))]
    const sinceMs = recent[0]!.timeMs
    return { kind, height, position, timeMs, sinceMs, requester, count: threshold, patients }
  }
}
