/** A notice with its decoded event. */
import { toHex } from '../../primitives/bytes.ts'
import { chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { directiveEvents } from '../../primitives/calls/directives/directives.ts'
import { emergencyEvents } from '../../primitives/calls/emergency.ts'
import { guardiansEvents } from '../../primitives/calls/guardians.ts'
import { lockChanged } from '../../primitives/calls/locks.ts'
import { outageReadEvent } from '../../primitives/calls/outages.ts'
import { searchEvents } from '../../primitives/calls/search.ts'
import { decode } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { findOutageStart } from '../../primitives/rows/outage-marks.ts'
import type { RpcNotice } from '../../primitives/rpc-types.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'

const EVENTS = {
  charts: {
    erasureAnnounced: chartsEvents.erasureAnnounced,
    erasureSettled: chartsEvents.erasureSettled,
  },
  consent: directiveEvents,
  // Notices have no `access` contract, so a flagged read of an outage is listed with break-glass.
  emergency: { ...emergencyEvents, outageRead: outageReadEvent },
  // Notices have no `identity` contract, so its locks are listed with the family's events.
  guardians: { ...guardiansEvents, lockChanged },
  search: { claimed: searchEvents.claimed, answered: searchEvents.answered },
}

type EventsOf<Contract extends keyof typeof EVENTS, Events = (typeof EVENTS)[Contract]> = {
  [Name in keyof Events & string]: {
    readonly kind: `${Contract}.${Name}`
    readonly event: Infer<Events[Name]>
  }
}[keyof Events & string]

export type NoticeEvent =
  | EventsOf<'charts'>
  | EventsOf<'consent'>
  | EventsOf<'emergency'>
  | EventsOf<'guardians'>
  | EventsOf<'search'>

export type Notice = NoticeEvent & {
  /** The same at every node, and different for each recipient. */
  readonly id: string
  readonly transaction: Uint8Array
  readonly height: number
  readonly position: number
  /** Block time. */
  readonly timeMs: number
  /**
   * The true time of a read or a break-glass of an outage, which was reported at `timeMs`. In a list,
   * the second step has the time of its declaration.
   */
  readonly outageAtMs?: number
  /** The patient whom it is about. */
  readonly subject: Uint8Array
  /** The reader's account that got it. */
  readonly account: Uint8Array
  /** It is addressed to the institution of which `account` is an officer. */
  readonly asOfficer: boolean
  /** At most half of the nodes that answered have listed it. Notices carry no proof. */
  readonly disputed: boolean
}

/**
 * Undefined for a kind that only a later version knows. The id covers every field, so that an
 * altered copy cannot take the place of the real one.
 */
export function noticeOf(item: RpcNotice, account: Uint8Array): Notice | undefined {
  const { contract, name, height, position, timeMs, asOfficer } = item
  const kind = `${contract}.${name}`
  const schemas: Readonly<Record<string, Schema<unknown>>> = EVENTS[contract]
  if (!Object.hasOwn(EVENTS, contract) || !Object.hasOwn(schemas, name)) return undefined
  const isValid =
    [height, position, timeMs].every(Number.isSafeInteger) &&
    !Number.isNaN(new Date(timeMs).getTime())
  if (!isValid)
    throw clientError('CLIENT_RESPONSE_INVALID', {
      details: { rule: 'a notice must have a place and a time' },
    })
  const event = decode(schemas[name]!, bytesOf('data', item.data))
  const { subject, patient } = event as { subject?: Uint8Array; patient?: Uint8Array }
  const place = [height, position, timeMs, item.transaction]
  const outageAtMs = findOutageTime({ kind, event } as NoticeEvent)
  return {
    id: [toHex(account), asOfficer, ...place, kind, item.data].join(' '),
    kind,
    event,
    transaction: bytesOf('transaction', item.transaction, 32),
    height,
    position,
    timeMs,
    ...(outageAtMs !== undefined && { outageAtMs }),
    subject: subject ?? patient,
    account,
    asOfficer,
    disputed: false,
  } as Notice
}

/** Throws `CLIENT_RESPONSE_INVALID` for a time that no screen can show. */
function findOutageTime({ kind, event }: NoticeEvent): number | undefined {
  if (kind !== 'emergency.outageRead' && kind !== 'emergency.declared') return undefined
  const timeMs = kind === 'emergency.declared' ? findOutageStart(event) : Number(event.readAtMs)
  if (Number.isNaN(new Date(timeMs ?? 0).getTime()))
    throw clientError('CLIENT_RESPONSE_INVALID', { details: { rule: 'a notice must have a time' } })
  return timeMs
}

/** Gives each second step of an outage's break-glass the time of its declaration. `notices` are oldest first. */
export function dateSecondSteps(notices: readonly Notice[]): Notice[] {
  const starts = new Map<string, number>()
  return notices.map((notice) => {
    const { kind, event, outageAtMs, disputed } = notice
    if (kind === 'emergency.declared' && outageAtMs !== undefined && !disputed)
      starts.set(toHex(event.emergency), outageAtMs)
    const startMs = kind === 'emergency.extended' ? starts.get(toHex(event.emergency)) : undefined
    return startMs === undefined ? notice : { ...notice, outageAtMs: startMs }
  })
}

export const oldestFirst = (a: Notice, b: Notice): number =>
  a.height - b.height || a.position - b.position
