/** The senders of an institution's feed and its held messages, for administrators and clerks. */
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

export interface MessageHeading {
  readonly sender: string
  readonly type: string
  readonly controlId: string
}

export interface FeedSender {
  readonly name: string
  readonly last?: { readonly atMs: number; readonly type: string }
  readonly lastHour: number
  /** Refused messages by error code. */
  readonly errors: Readonly<Record<string, { readonly count: number; readonly atMs: number }>>
  /** Accepted messages with something left out, by the warning's code or by a position like OBX-5.3. */
  readonly notCharted?: FeedSender['errors']
  readonly held: number
  readonly isSilent: boolean
}

export interface HeldMessage extends MessageHeading {
  readonly id: string
  readonly heldAtMs: number
  readonly state: 'doubt' | 'failed' | 'applying'
  readonly reason: string
  /** Later messages that wait for this one. */
  readonly behind: number
}

export interface HeldPerson {
  readonly names: readonly string[]
  readonly birthDates: readonly string[]
  readonly identifiers: readonly { readonly system: string; readonly value: string }[]
}

export interface HeldDetails {
  /** The segments that identify the patient. Of the others, only their names. */
  readonly text: string
  readonly patient: HeldPerson
  readonly candidates: readonly (HeldPerson & { readonly account: string })[]
}

export type HeldChoice =
  | { readonly choice: 'patient'; readonly account: string }
  | { readonly choice: 'new' | 'discard' | 'retry' }

export interface HeldDecision extends MessageHeading {
  /** `erased`: the gateway destroyed the message, because its patient was erased. */
  readonly choice: HeldChoice['choice'] | 'erased'
  readonly account?: string
  readonly by?: { readonly account: string; readonly name: string }
  readonly atMs: number
}

/** What is missing from the queue. No message is applied until it is found, or its loss accepted. */
export interface FeedGap {
  /** Changes whenever something else is missing. */
  readonly id: string
  /** How many messages were stored, but have no sound copy at the members that answered. */
  readonly lost: number
  /** How many messages were found, and wait behind the gap. */
  readonly found: number
  /** Too few members answered to tell whether there were newer messages. */
  readonly isTailUnknown: boolean
  /** The members that did not answer, or have no sound record of the queue. */
  readonly silent: readonly { readonly member: number; readonly name: string }[]
  /** The gateway has started afresh, and only its lost key would open the members' copies. */
  readonly isKeyLost?: true
}

/** The messages that are acknowledged, but not yet in a chart or held for review. */
export interface FeedQueueStatus {
  /** Whether any sender is set to be acknowledged from the queue. */
  readonly isUsed: boolean
  /** False until the gateway has read the members' copies, which it does at each start. */
  readonly isRecovered: boolean
  readonly queued: number
  readonly oldestAtMs?: number | undefined
  readonly isFull: boolean
  /** The outage that stops the queue. */
  readonly waitsFor?: string | undefined
  readonly gap?: FeedGap | undefined
}

export const getFeedQueue = (client: Client, at: PortalAddress) =>
  callPortalSigned<FeedQueueStatus>(client, at, 'feed.queue', {})

/**
 * Gives up the messages of the gap with this id. It needs the operator key, and resolves once the
 * loss is recorded. `accepted` is null if nothing was missing any more.
 */
export const acceptFeedLoss = (client: Client, at: PortalAddress, gap: string) =>
  callPortalSigned<{ accepted: FeedGap | null }>(client, at, 'feed.acceptLoss', { gap })

export const listFeedSenders = (client: Client, at: PortalAddress) =>
  callPortalSigned<{ items: FeedSender[] }>(client, at, 'feed.senders', {})

/** The first message of each patient, for the oldest 200. `total` counts every held message. */
export const listHeldMessages = (client: Client, at: PortalAddress) =>
  callPortalSigned<{ total: number; items: HeldMessage[] }>(client, at, 'feed.held', {})

/** With `search` (a name, record number or account), the candidates are the patients found. */
export const getHeldMessage = (client: Client, at: PortalAddress, id: string, search = '') =>
  callPortalSigned<HeldDetails>(client, at, 'feed.message', { id, search })

/** Resolves once the decision is durable. The gateway then applies the messages in order. */
export const decideHeldMessage = (
  client: Client,
  at: PortalAddress,
  id: string,
  choice: HeldChoice,
) => callPortalSigned<object>(client, at, 'feed.decide', { id, ...choice })

/** Twenty decisions, newest first, after the newest `skip`. */
export const listHeldDecisions = (client: Client, at: PortalAddress, skip = 0) =>
  callPortalSigned<{ items: HeldDecision[] }>(client, at, 'feed.decisions', { skip })
