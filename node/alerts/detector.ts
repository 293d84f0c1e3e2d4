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

  /**
   * An account that stays above a threshold raises one alert in each clock hour or UTC day. The acts
   * of an outage all arrive at its end, so they are counted apart, by their true times.
   */
  add(activity: Activity, height: number, position: number): Alert | undefined {
    const { timeMs, outageAtMs } = activity
    const kind = KIND_OF.get(activity.act)!
    const { counts, threshold, windowMs } = ALERT_RULES[kind]
    const requester = toHex(activity.requester)
    const subject = toHex(activity.subject)
    const name = `${kind} ${requester}${outageAtMs === undefined ? '' : ' outage'}` as const
    const tally = this.#tallies.get(name) ?? { recent: [], alertedIn: -1 }
    this.#tallies.set(name, tally)

    const { recent } = tally
    const same = counts === 'patients' ? recent.findIndex((each) => each.subject === subject) : -1
    const [earlier] = same >= 0 ? recent.splice(same, 1) : []
    const actedMs = Math.max(outageAtMs ?? timeMs, earlier?.timeMs ?? 0)
    // Reports need not arrive in the order of their acts.
    const place = recent.findLastIndex((each) => each.timeMs <= actedMs) + 1
    recent.splice(place, 0, { subject, timeMs: actedMs })
    const lastMs = recent.at(-1)!.timeMs
    while (recent.length > threshold || recent[0]!.timeMs <= lastMs - windowMs) recent.shift()

    const period = Math.floor(lastMs / windowMs)
    if (recent.length < threshold || tally.alertedIn === period) return undefined
    tally.alertedIn = period
    const patients =
      activity.act === 'new-key' ? [] : [...new Set(recent.map((each) => each.subject))]
    const sinceMs = recent[0]!.timeMs
    const alert = { kind, height, position, timeMs, sinceMs, requester, count: threshold, patients }
    return outageAtMs === undefined ? alert : { ...alert, outageAtMs: lastMs }
  }
}
