/** The chart that break-glass has opened. It leaves memory when its time is over, on any screen. */
import { toHex } from 'stele'
import type { Client } from 'stele'
import { EMERGENCY_CAUTION, listEmergencies, openBreakGlass } from 'stele/emergency'
import type { EmergencyChart } from 'stele/emergency'
import { errorCode, MEDICINES_CAUTION, SUMMARY_CAUTION } from 'stele/portal'
import { peopleIn, type OpenedChart } from 'stele/summary'
import type { Session } from '../app/session.ts'
import type { PartOptions } from '../chart/first-part.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { HeldChart } from '../chart/held-chart.ts'
import { memory } from '../chart/memory.ts'
import { isNetworkUp, refreshOutageStatus } from '../outage/status.ts'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { UserError } from '../ui/states.tsx'
import { explain } from './problems.ts'
import { isOf, personWords, shownOf, type RequestedPatient } from './target.ts'

type Declaration = EmergencyChart['emergencies'][number]

export interface Emergency {
  readonly target: RequestedPatient
  readonly reason: string
  /** In hex, one for each account. */
  readonly ids: readonly string[]
  /** When the first of them ends. */
  readonly untilMs: number
  readonly isFull: boolean
  readonly chart: HeldChart
  readonly isUnchecked?: boolean
}

export const emergency = memory<Emergency | 'over' | undefined>(undefined)
/** A patient who was chosen on another screen. */
export const emergencyTarget = memory<RequestedPatient | undefined>(undefined)

/** The name and birth date in each chart that this session has opened, by account in hex. */
export const emergencyNames = new Map<string, string>()

/** What this session has declared, by id in hex. The ledger cannot list emergencies in an outage. */
export const declaredHere = new Map<string, Declaration & { readonly sinceMs: number }>()

const ACCESS_MS = 4 * 3_600_000
const TICK_MS = 1000
const REVIEW_POLL_MS = 15_000
let timers: ReturnType<typeof setInterval>[] = []

export function closeEmergency(next?: 'over'): void {
  for (const timer of timers.splice(0)) clearInterval(timer)
  const open = emergency.get()
  if (typeof open === 'object') open.chart.close()
  emergency.set(next)
}

/** The cautions that do not depend on the records, for a chart that is still loading. */
const standingCaution = (isFull: boolean): string =>
  isFull ? EMERGENCY_CAUTION : [MEDICINES_CAUTION, EMERGENCY_CAUTION, SUMMARY_CAUTION].join(' ')

export async function openEmergency(
  session: Session,
  { target, reason }: Pick<Emergency, 'target' | 'reason'>,
  step: 'summary' | 'full',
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
      throw new UserError(outageSinceMs() === undefined ? text.emergencyDenied : outageText.denied)
    })
  function withCaution(shown: ShownChart, caution: string): ShownChart {
    for (const subject of subjects) {
      const [person] = peopleIn(shown.resources.filter(isOf(subject)))
      if (person !== undefined) emergencyNames.set(toHex(subject), personWords(person))
    }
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
  for (const each of emergencies())
    declaredHere.set(toHex(each.id), { ...each, sinceMs: each.untilMs - ACCESS_MS })
  closeEmergency()
  emergency.set({
    target,
    reason,
    ids: emergencies().map(({ id }) => toHex(id)),
    untilMs: Math.min(...emergencies().map(({ untilMs }) => untilMs)),
    isFull: isFull(),
    chart,
  })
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
    ({ id, reviews }) =>
      open.ids.includes(toHex(id)) && reviews.some(({ outcome }) => outcome === 'unjustified'),
  )
  const isUnchecked = list === undefined || list.unread.length > 0
  if (isEnded === true) closeEmergency('over')
  else if (isUnchecked !== (open.isUnchecked === true)) emergency.set({ ...open, isUnchecked })
}
