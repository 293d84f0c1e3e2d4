/** Says what a member's removal means for the patients who use its portal, as far as can be known. */
import type { Client } from '../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../client/gateway/call.ts'
import { proveEach } from '../../client/proven-rows.ts'
import { subjectCounts, successors } from '../../contracts/charts/tables.ts'
import {
  describeHandover,
  HANDED_OVER,
  isHandoverProgress,
  type HandoverProgress,
} from '../../custodian-api/messages/handover-report.ts'
import { timeoutSignal } from '../../primitives/async/timeout-signal.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { MembershipChange } from '../../primitives/calls/membership.ts'
import type { ChangeTerms } from '../../primitives/calls/planned-change.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { CHARTS_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'
import type { RpcMembership, RpcPlannedChange } from '../../primitives/rpc-types.ts'

const WAIT_MS = 5_000
const NEVER_PASSES =
  "health links, connected applications and devices, open invitations and requests, officers' restrictions for an outage, and the sign-in of staff"

/** The answer to `departure_status`. */
export interface DepartureStatus {
  readonly sendsMail: boolean
  /** Present while that member's departure is planned. */
  readonly progress?: HandoverProgress
}

/** How the caller reaches the members' gateways. */
export interface Gateways {
  readonly client: Client
  readonly portalOf: (member: number) => PortalAddress
}

/** Why a gateway gave no answer. `unknown` is one without an address, which may not exist. */
export type Silence = 'unknown' | 'unreachable' | 'outdated'

export interface DepartureFacts {
  readonly terms: ChangeTerms
  /** The names of the member that leaves and of its successor. */
  readonly leaver: string
  readonly successor: string
  /** The charts that the leaver keeps, by the ledger. */
  readonly charts: number
  /** The patients and helpers with a recovery copy at the leaver, by its gateway's word. */
  readonly people: number | Silence
  readonly atSuccessor: DepartureStatus | Silence
}

const SILENCES: Record<Silence, string> = {
  unknown: 'has no known address',
  unreachable: 'does not answer',
  outdated: 'runs an earlier release',
}

async function ask<T extends object>(
  { client, portalOf }: Gateways,
  member: number,
  method: string,
): Promise<Partial<T> | Silence> {
  const at = portalOf(member)
  if (at.portal === undefined) return 'unknown'
  try {
    const signal = timeoutSignal(WAIT_MS)
    return { ...(await callPortalSigned<T>(client, at, method, {}, { signal })) }
  } catch (error) {
    return errorCode(error) === 'GATEWAY_NOT_FOUND' ? 'outdated' : 'unreachable'
  }
}

/** Counts the charts that a member has enrolled or inherited. */
async function countCharts(client: Client, member: number, all: RpcMembership): Promise<number> {
  if (!runsProtocol(all, CHARTS_PROTOCOL)) return 0
  const members = all.members.map((each) => each.member)
  const rows = new Map<string, Uint8Array | undefined>()
  const keys = members.flatMap((each) => [subjectCounts.keyOf(each), successors.keyOf(each)])
  await proveEach(client, keys, (key, value) => rows.set(toHex(key), value), {})
  const read = (table: typeof successors, key: number): number | undefined => {
    const row = rows.get(toHex(table.keyOf(key)))
    return row && decode(table.value, row)
  }
  const keeperOf = (enroller: number): number => {
    const next = read(successors, enroller)
    return next === undefined ? enroller : keeperOf(next)
  }
  return members
    .filter((each) => keeperOf(each) === member)
    .reduce((sum, each) => sum + (read(subjectCounts, each) ?? 0), 0)
}

/** Puts the facts into warnings for the voters. */
export function departureWarnings(facts: DepartureFacts): string[] {
  const { terms, leaver, successor, charts, people, atSuccessor } = facts
  const isCounted = typeof people === 'number'
  if (charts === 0 && (!isCounted || people === 0)) return []
  const losers = isCounted
    ? `${people} ${people === 1 ? 'patient or helper' : 'patients and helpers'}`
    : `up to ${charts} ${charts === 1 ? 'patient' : 'patients'}`
  const loss = `${losers} would lose the way in, unless they also use another hospital's portal`
  const uncounted = isCounted ? '' : ` (its gateway ${SILENCES[people]}, so this counts its charts)`
  if (!terms.isPlanned || terms.successor === null) {
    const when = terms.isPlanned ? 'without a successor' : 'in an immediate removal'
    const nothing = `${when}, ${leaver} does not pass on ${HANDED_OVER}, nor ${NEVER_PASSES}`
    return people === 0 ? [nothing] : [nothing, `${loss}${uncounted}`]
  }
  const warnings = [`${leaver} passes on ${HANDED_OVER}, but not ${NEVER_PASSES}`]
  if (people === 'outdated')
    warnings.push(`unless ${leaver} upgrades first, nothing passes, and ${loss}${uncounted}`)
  else if (!isCounted)
    warnings.push(
      `if ${leaver} has a gateway, the departure waits for it; if the members accept that risk, ${loss}${uncounted}`,
    )
  if (people === 0) return warnings
  if (typeof atSuccessor === 'string')
    warnings.push(
      `the gateway of ${successor} ${SILENCES[atSuccessor]}; the departure waits until it takes the patients over, and if the members accept that risk, ${loss}`,
    )
  else if (!atSuccessor.sendsMail)
    warnings.push(`${successor} sends no e-mail, so the patients must be told in another way`)
  return warnings
}

/** Returns the warnings about a removal's patients, and none for any other change. */
export async function checkDeparture(
  gateways: Gateways,
  { kind, value }: MembershipChange,
  terms: ChangeTerms,
  membership: RpcMembership,
): Promise<string[]> {
  if (kind !== 'remove') return []
  const { plan, members } = membership
  // Custody has passed already, and with it all that will.
  if (plan?.member === value.member && plan.stage !== 'dealing') return []
  const heir = terms.isPlanned ? terms.successor : null
  const [charts, count, status] = await Promise.all([
    countCharts(gateways.client, value.member, membership),
    ask<{ people: number }>(gateways, value.member, 'departure_count'),
    heir === null ? 'unknown' : ask<DepartureStatus>(gateways, heir, 'departure_status'),
  ] as const)
  const nameOf = (member: number | null): string =>
    `member ${member} (${members.find((each) => each.member === member)?.name})`
  const counted = typeof count === 'string' ? count : count.people
  const isValid = typeof count === 'string' || Number.isSafeInteger(counted)
  return departureWarnings({
    terms,
    leaver: nameOf(value.member),
    successor: nameOf(heir),
    charts,
    people: isValid ? counted! : 'unreachable',
    atSuccessor: typeof status === 'string' ? status : { sendsMail: status.sendsMail === true },
  })
}

/** Whether the plan waits for a leaver that has yet to pass its patients' data to a successor. */
export const awaitsHandover = (plan: RpcPlannedChange): boolean =>
  plan.stage === 'dealing' && plan.successor !== null && plan.awaited.includes(plan.member)

/** Asks a leaver's gateway what it has yet to do. Undefined if nothing, or if it has no address. */
export async function askHandover(gateways: Gateways, leaver: number): Promise<string | undefined> {
  const status = await ask<DepartureStatus>(gateways, leaver, 'departure_status')
  if (status === 'unknown') return undefined
  if (typeof status === 'string') return `the gateway ${SILENCES[status]}`
  return isHandoverProgress(status.progress) ? describeHandover(status.progress) : undefined
}
