/** Lists, follows and words the notices about emergencies and family (docs/staff/emergency.md). */
import { SteleError } from '../../../primitives/error.ts'
import { REQUEST_TOLERANCE_MS } from '../../../primitives/request.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { attemptInto } from '../../audit/attempt.ts'
import type { AuditGap } from '../../audit/attempt.ts'
import { loadRequesters } from '../../audit/requesters.ts'
import { sourceFinder } from '../../charts/sources.ts'
import type { Client } from '../../create-client.ts'
import { followUpNotices } from '../../notices/follow-ups.ts'
import { nextSteps } from '../../notices/next-steps.ts'
import type { NoticeStep } from '../../notices/next-steps.ts'
import { dateSecondSteps, oldestFirst } from '../../notices/notice.ts'
import type { Notice } from '../../notices/notice.ts'
import { FOLLOW_UP, noticeSentence, peopleOf } from '../../notices/sentence.ts'
import { allOf, pageOf, silenceOf, sourcesOf } from '../../notices/sources.ts'
import type { ReaderOptions, SilentNode, Source } from '../../notices/sources.ts'
import { sleep } from '../../platform.ts'
import { unlessSilent } from '../../transports/silence.ts'
import type { Subscription } from '../../transports/transport.ts'
import { sensitiveNotices } from '../../notices/sensitive.ts'

export interface NoticeOptions extends ReaderOptions {
  readonly sinceMs?: number | undefined
}

export interface NoticeList {
  /** Oldest first. */
  readonly notices: Notice[]
  /** The start that was used. */
  readonly sinceMs: number
  readonly silent: SilentNode[]
  /**
   * The accounts for which no node answered, or none could read all archived notices. If this is
   * not empty, the list is incomplete.
   */
  readonly unread: Uint8Array[]
  /** No node that answered had a leader, so the newest notices may be missing. */
  readonly stale: boolean
}

export interface NoticeHandlers {
  readonly onEvent: (notice: Notice) => void
  /** The watch has ended for good: every node refuses one of the accounts. */
  readonly onError: (error: unknown) => void
  /** A node has stopped answering. The watch keeps trying it. */
  readonly onSilent?: (silent: SilentNode) => void
}

export type DescribedNotice = Notice & {
  readonly sentence: string
  /** What the reader can do about it, unless a later notice of the same list has settled that. */
  readonly next: NoticeStep | null
  /** Set for an erasure of only the originals, files and drugs of the reader's erased records. */
  readonly isFollowUp?: true
  /** Set for a step of break-glass that opened restricted records of the reader's own. */
  readonly hasOpenedSensitive?: true
}

/** Longer than any petition can stay open. */
const DEFAULT_SPAN_MS = 180 * DAY_MS
/** Below the time that a transport allows a request. */
const WAIT_MS = 10_000
const RETRY_MS = 2_000

/**
 * Merges what all nodes of the transport list, by default for the last 180 days. It also works for
 * a suspended patient. Throws only if no node answers for any account.
 */
export async function listNotices(
  client: Client,
  options: NoticeOptions = {},
): Promise<NoticeList> {
  const { signal } = options
  const sinceMs = Math.max(0, options.sinceMs ?? client.nowMs() - DEFAULT_SPAN_MS)
  const silent: SilentNode[] = []
  const unread: Uint8Array[] = []
  const read = async (sources: readonly Source[]) => {
    const answers = await Promise.all(
      sources.map((source) =>
        unlessSilent(
          client.transport,
          source.client.transport,
          allOf(source, sinceMs, signal),
        ).catch((error: unknown) => {
          signal?.throwIfAborted()
          silent.push(silenceOf(source, error))
        }),
      ),
    )
    const lists = answers.filter((each) => each !== undefined)
    const complete = lists.filter(({ incomplete }) => !incomplete)
    if (complete.length === 0) unread.push(sources[0]!.account.id)
    // A node that repeats a notice still counts once.
    const copies = lists.flatMap(({ notices, incomplete }) => [
      ...new Map(notices.map((notice) => [notice.id, { notice, incomplete }])).values(),
    ])
    const notices = [...Map.groupBy(copies, ({ notice }) => notice.id).values()].map((same) => ({
      ...same[0]!.notice,
      // An incomplete list does not speak against a notice that it lacks.
      disputed: 2 * same.length <= complete.length + same.filter((each) => each.incomplete).length,
    }))
    const isAnswered = lists.length > 0
    return { notices, isAnswered, stale: isAnswered && lists.every(({ stale }) => stale) }
  }
  const lists = await Promise.all(sourcesOf(client, options).map(read))
  if (!lists.some(({ isAnswered }) => isAnswered))
    throw (silent.find(({ error }) => !error.retryable) ?? silent[0]!).error
  const notices = dateSecondSteps(lists.flatMap((list) => list.notices).sort(oldestFirst))
  return { notices, sinceMs, silent, unread, stale: lists.some(({ stale }) => stale) }
}

/** Lists every notice of the signing account, for a history that must have no silent gap. */
export async function listAllNotices(client: Client, signal?: AbortSignal): Promise<NoticeList> {
  const list = await listNotices(client, { sinceMs: 0, ...(signal && { signal }) })
  if (list.unread.length === 0) return list
  const message = 'no node can read all archived notices'
  throw new SteleError({ code: 'TRAIL_ARCHIVE_UNREADABLE', message, retryable: true })
}

/**
 * Gives each notice from `sinceMs` on once, as soon as any node has it, over any transport. The
 * default start is a minute ago, because clocks differ. To resume, pass the last `timeMs`.
 */
export async function watchNotices(
  client: Client,
  { onEvent, onError, onSilent }: NoticeHandlers,
  options: NoticeOptions = {},
): Promise<Subscription> {
  const sinceMs = Math.max(0, options.sinceMs ?? client.nowMs() - REQUEST_TOLERANCE_MS)
  const closing = new AbortController()
  const signal = AbortSignal.any([closing.signal, ...(options.signal ? [options.signal] : [])])
  const seen = new Set<string>()
  const failures = new Map<Source, SilentNode>()

  const follow = async (source: Source, peers: readonly Source[]): Promise<void> => {
    for (let after: string | undefined; ;) {
      const params = after === undefined ? { sinceMs } : { after, waitMs: WAIT_MS }
      const page = await pageOf(source, params, signal).catch((error: unknown) => {
        signal.throwIfAborted()
        const silence = silenceOf(source, error)
        const isNew = !failures.has(source)
        failures.set(source, silence)
        if (peers.every((each) => failures.get(each)?.error.retryable === false)) throw error
        if (isNew) onSilent?.(silence)
        return sleep(RETRY_MS, signal).then(() => undefined)
      })
      if (page === undefined) continue
      failures.delete(source)
      after = page.next
      for (const notice of page.notices) {
        signal.throwIfAborted()
        if (seen.has(notice.id)) continue
        seen.add(notice.id)
        onEvent(notice)
      }
    }
  }
  const end = (error: unknown): void => {
    if (signal.aborted) return
    closing.abort()
    onError(error)
  }
  const running = sourcesOf(client, options).flatMap((peers) =>
    peers.map((source) => follow(source, peers).catch(end)),
  )
  return {
    close: async () => {
      closing.abort()
      await Promise.all(running)
    },
  }
}

/** Adds a sentence and the next step. A failed lookup of names hides no notice: `gaps` names it. */
export async function describeNotices(
  client: Client,
  notices: readonly Notice[],
  { wallet, ...options }: ReaderOptions = {},
): Promise<{ readonly notices: DescribedNotice[]; readonly gaps: readonly AuditGap[] }> {
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, options.signal)
  const ids = notices.flatMap(peopleOf)
  const personAt = await attempt('requesters', () => loadRequesters(client, ids, attempt, options))
  const members = new Map<number, string>()
  const sourceOf = sourceFinder(client, options)
  for (const { event } of notices) {
    if (!('claimant' in event)) continue
    const source = await attempt('names', () => sourceOf(event.claimant))
    if (source !== undefined) members.set(source.member, source.name)
  }
  const followUps = await followUpNotices(client, notices, { ...options, wallet }, attempt)
  const sensitive = await sensitiveNotices(client, notices, { ...options, wallet }, attempt)
  const steps = nextSteps(notices, client.nowMs())
  const described = notices.map((notice) => ({
    ...notice,
    sentence:
      noticeSentence(notice, personAt, members) +
      (followUps.has(notice) ? FOLLOW_UP : '') +
      (sensitive.has(notice) ? ' Sensitive records were opened.' : ''),
    ...(followUps.has(notice) && { isFollowUp: true as const }),
    ...(sensitive.has(notice) && { hasOpenedSensitive: true as const }),
    next: steps.get(notice) ?? null,
  }))
  return { notices: described, gaps }
}
