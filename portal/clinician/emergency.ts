/** The chart that break-glass has opened. It leaves memory when its time is over, on any screen. */
import { toHex } from 'stele'
import type { Client } from 'stele'
import { EMERGENCY_CAUTION, listEmergencies, openBreakGlass } from 'stele/emergency'
import type { EmergencyChart, ListedEmergency } from 'stele/emergency'
import { errorCode, MEDICINES_CAUTION, SUMMARY_CAUTION } from 'stele/portal'
import { peopleIn, type OpenedChart } from 'stele/summary'
import type { Session } from '../app/session.ts'
import type { PartOptions } from '../chart/first-part.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { HeldChart } from '../chart/held-chart.ts'
import { memory } from '../chart/memory.ts'
import { isNetworkUp, refreshOutageStatus } from '../outage/status.ts'
import { keep, kept } from '../resume/work.ts'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { UserError } from '../ui/states.tsx'
import type { Declaration, EmergencyToReopen } from './kept-emergency.ts'
import { explain } from './problems.ts'
import { isOf, personWords, shownOf, storable, type RequestedPatient } from './target.ts'

export interface Emergency extends EmergencyToReopen {
  readonly isFull: boolean
  readonly chart: HeldChart
  readonly isUnchecked?: boolean
}

export const emergency = memory<Emergency | 'over' | undefined>(undefined)
/** A patient who was chosen on another screen. */
export const emergencyTarget = memory<RequestedPatient | undefined>(undefined)

export const declaredHere = kept('declared')

export const isUnjustified = ({ reviews }: ListedEmergency): boolean =>
  reviews.some(({ outcome }) => outcome === 'unjustified')

/** Notes these emergencies, each with the name that its account has in `resources`. */
function noteDeclared(
  emergencies: readonly Declaration[],
  resources: ShownChart['resources'],
): void {
  const noted = emergencies.map(({ id, subject, untilMs }) => {
    const [person] = peopleIn(resources.filter(isOf(subject)))
    const name = person && personWords(person)
    return { id, subject, untilMs, sinceMs: untilMs - ACCESS_MS, name }
  })
  const others = declaredHere.get().filter(({ subject }) => !noted.some(isOf(subject)))
  declaredHere.set([...others, ...noted])
}

const ACCESS_MS = 4 * 3_600_000
const TICK_MS = 1000
const REVIEW_POLL_MS = 15_000
let timers: ReturnType<typeof setInterval>[] = []

export function closeEmergency(next?: 'over'): void {
  for (const timer of timers.splice(0)) clearInterval(timer)
  const open = emergency.get()
  if (typeof open === 'object') open.chart.close()
  emergency.set(next)
  keep({ emergency: undefined })
}

/** The cautions that do not depend on the records, for a chart that is still loading. */
const standingCaution = (isFull: boolean): string =>
  isFull ? EMERGENCY_CAUTION : [MEDICINES_CAUTION, EMERGENCY_CAUTION, SUMMARY_CAUTION].join(' ')

/** `isWanted` is asked when the chart has come, since she may have opened another by then. */
export async function openEmergency(
  session: Session,
  { target, reason }: Pick<Emergency, 'target' | 'reason'>,
  step: 'summary' | 'full' | 'resume',
  isWanted = (): boolean => true,
): Promise<void> {
  const { client } = session.staff!
  const subjects = target.accounts.map(({ subject }) => subject)
  const input = { subjects, step, details: { ...session.details, reason } }
  // The network may fail after a declaration, which is then made again at the own node.
  const declarations = new Map<string, Declaration>()
  const emergencies = (): Declaration[] => [...declarations.values()]
  const isFull = (): boolean => emergencies().every(({ full }) => full)
  const outageSinceMs = (): number | undefined =>
    emergencies().find(({ outage }) => outage)?.outage!.sinceMs
  const open = (options?: PartOptions): Promise<OpenedChart<EmergencyChart>> =>
    openBreakGlass(client, input, {
      ...options,
      onDeclared: (declared) => void declarations.set(toHex(declared.subject), declared),
    }).catch((error: unknown) => {
      if (errorCode(error) !== 'CLIENT_ACCESS_DENIED') return explain(error)
      // A chart that stays closed keeps no name, and a refused second step leaves the summary.
      if (step !== 'full') noteDeclared(emergencies(), [])
      throw new UserError(outageSinceMs() === undefined ? text.emergencyDenied : outageText.denied)
    })
  function withCaution(shown: ShownChart, caution: string): ShownChart {
    noteDeclared(emergencies(), shown.resources)
    return { ...shown, caution, isEmergencySummary: !isFull(), outageSinceMs: outageSinceMs() }
  }
  const describe = (found: EmergencyChart): ShownChart =>
    withCaution(shownOf({ accounts: target.accounts }, found), found.caution)
  const describePart = (part: ShownChart): ShownChart =>
    withCaution(part, standingCaution(isFull()))
  // The second step shows no first part, which would lack the blood group and some of the allergies on
  // the screen. The summary stays until the full chart is there, and also if that fails.
  const chart =
    step === 'full'
      ? HeldChart.of(await open(), describe)
      : await HeldChart.opening(open, describe, describePart)
  // The SDK may have met the outage before the page did.
  if (outageSinceMs() !== undefined && isNetworkUp.get()) await refreshOutageStatus(client)
  if (!isWanted()) return chart.close()
  closeEmergency()
  const ids = emergencies().map(({ id }) => toHex(id))
  const untilMs = Math.min(...emergencies().map((each) => each.untilMs))
  emergency.set({ target, reason, ids, untilMs, isFull: isFull(), chart })
  keep({ emergency: { target: storable(target), reason, ids, untilMs } })
  // One long timer would run late after the device has slept.
  timers = [
    setInterval(() => endIfOver(client), TICK_MS),
    setInterval(() => void checkReviews(client), REVIEW_POLL_MS),
  ]
}

function endIfOver(client: Client): void {
  const open = emergency.get()
  if (typeof open === 'object' && client.nowMs() >= open.untilMs) closeEmergency('over')
}

/** An officer who finds it unjustified ends the access early. */
async function checkReviews(client: Client): Promise<void> {
  const list = await listEmergencies(client).catch((error: unknown) => {
    if (errorCode(error) === undefined) throw error
  })
  const open = emergency.get()
  if (typeof open !== 'object') return
  const isEnded = list?.emergencies.some(
    (each) => open.ids.includes(toHex(each.id)) && isUnjustified(each),
  )
  const isUnchecked = list === undefined || list.unread.length > 0
  if (isEnded === true) closeEmergency('over')
  else if (isUnchecked !== (open.isUnchecked === true)) emergency.set({ ...open, isUnchecked })
}
