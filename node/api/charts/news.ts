/** The methods that tell a reader which charts have news, and which records those are (ADR 0223). */
import { authorityFor, type ChartUse } from '../../../contracts/access/authority.ts'
import { capacityOf } from '../../../contracts/access/capacities.ts'
import { custodianMember } from '../../../contracts/charts/read.ts'
import { readAccount, takesPart } from '../../../contracts/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { CallerSlots } from '../../../primitives/caller-slots.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { AskedChart, ChartNewsQuery } from '../../../rpc/methods/chart-news.ts'
import type { ChartsWithNews, NewRecords } from '../../../rpc/methods/chart-news.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { rpcError } from '../../../rpc/refuse.ts'
import { mergedForReader } from '../../charts/merged-accounts.ts'
import { mayName } from '../../charts/name-records.ts'
import { findNews, type NewRecord } from '../../charts/news.ts'
import { releaseRefused, requireInForce } from '../../charts/permits.ts'
import type { EntryPermit, PermitParts } from '../../charts/permits.ts'
import { Turns } from '../turns.ts'
import { presentSources } from './chart-reader.ts'
import { unappliedField, type Backlogs } from './unapplied.ts'

/** A reader opens all that is named, so that no flagged result among them goes unseen. */
const NAMED_MAX = 1_000
const COUNTED_MAX = 10_000

/** A reader asks for the news of all of a patient's accounts at once. */
const CALLS_OF_ONE_ACCOUNT = { slots: 2, queueMax: 64 }

const tooManyAtOnce = (): SteleError =>
  rpcError('RPC_RATE_LIMITED', 'too many calls for news at once', {
    details: { retryAfterMs: 1_000 },
  })

const keyOf = ({ subject, purpose }: Omit<AskedChart, 'after'>): string => `${subject} ${purpose}`

type Status = ChartsWithNews['items'][number]['status']

/** What the charts of one call share. */
interface Call {
  readonly requester: Uint8Array
  readonly height: number
  /** The `keyOf` each chart. */
  readonly asked: ReadonlySet<string>
  readonly signal: AbortSignal
}

export class ChartNews {
  readonly #parts: PermitParts
  readonly #backlogs: Backlogs
  readonly #turns = new Turns(2)
  readonly #calls = new CallerSlots(CALLS_OF_ONE_ACCOUNT, tooManyAtOnce)

  constructor(parts: PermitParts, backlogs: Backlogs) {
    this.#parts = parts
    this.#backlogs = backlogs
  }

  /** Says of each chart whether it has news. It names and counts no record, so it needs no permit. */
  async mark(query: ChartNewsQuery, caller: Caller, signal: AbortSignal): Promise<ChartsWithNews> {
    const { charts, reader = caller.account } = query
    if (reader !== caller.account) this.#requireMayAskFor(fromHex(reader), charts, caller)
    return this.#calls.run(caller.account, signal, () =>
      this.#mark(charts, fromHex(reader), signal),
    )
  }

  /** A chart that is named several times for one purpose is walked once, from the lowest height. */
  async #mark(
    charts: readonly AskedChart[],
    requester: Uint8Array,
    signal: AbortSignal,
  ): Promise<ChartsWithNews> {
    const { height } = this.#parts.world
    const byKey = Map.groupBy(charts, keyOf)
    const call = { requester, height, asked: new Set(byKey.keys()), signal }
    const statuses = new Map<string, Status>()
    await this.#turns.each([...byKey], async ([key, repeats]) => {
      const after = Math.min(...repeats.map((each) => each.after))
      statuses.set(key, await this.#statusOf({ ...repeats[0]!, after }, call))
    })
    const items = charts.map((each) => ({
      subject: each.subject,
      status: statuses.get(keyOf(each))!,
    }))
    return { height, items }
  }

  /** Names the new records for the holder of a permit to read bodies. */
  async name(permit: EntryPermit, after: number, signal: AbortSignal): Promise<NewRecords> {
    if (!mayName(permit)) throw releaseRefused(permit.decision.request, 'RELEASE_NO_PERMIT')
    const requester = toHex(permit.decision.requester)
    return this.#calls.run(requester, signal, () => this.#name(permit, after, signal))
  }

  async #name(permit: EntryPermit, after: number, signal: AbortSignal): Promise<NewRecords> {
    await requireInForce(this.#parts, permit)
    const { capacity, localPurpose } = permit.opened
    const use = { ...permit.decision, part: 'body', capacity, localPurpose } as const
    const { height } = this.#parts.world
    const items: NewRecords['items'] = []
    let count = 0
    let isCountCut = false
    for await (const { record, version } of this.#find(use, after, { height, signal })) {
      isCountCut = count === COUNTED_MAX
      if (isCountCut) break
      count++
      if (items.length < NAMED_MAX) items.push({ record: toHex(record), version })
    }
    await requireInForce(this.#parts, permit)
    return { items, count, isCountCut, height }
  }

  /** An institution's own node holds the same facts, so this tells it nothing more. */
  #requireMayAskFor(account: Uint8Array, charts: readonly AskedChart[], caller: Caller): void {
    const { reader } = presentSources(this.#parts)
    const isKeptByCaller = (id: Uint8Array): boolean => {
      const enroller = readAccount(reader, id)?.member
      return enroller !== undefined && custodianMember(reader, enroller) === caller.member
    }
    const isInstitution = caller.kind === 'institution' && takesPart(reader, caller.member)
    const isOwn =
      isKeptByCaller(account) || charts.every(({ subject }) => isKeptByCaller(fromHex(subject)))
    if (isInstitution && isOwn) return
    throw new SteleError({
      code: 'RPC_FORBIDDEN',
      message: 'only an institution may ask for a reader, about its own accounts or its own charts',
    })
  }

  async #statusOf({ subject, after, purpose }: AskedChart, call: Call): Promise<Status> {
    const own = this.#permittedUse(fromHex(subject), purpose, call)
    if (own === undefined) return 'closed'
    // A merged account that the call names is judged from its own height.
    const merged = mergedForReader(presentSources(this.#parts), own)
      .filter((id) => !call.asked.has(keyOf({ subject: toHex(id), purpose })))
      .flatMap((id) => this.#permittedUse(id, purpose, call) ?? [])
    for (const use of [own, ...merged]) {
      const first = await this.#find(use, after, call).next()
      if (first.done !== true) return 'news'
    }
    const { reader } = presentSources(this.#parts)
    return unappliedField(this.#backlogs, reader, own.subject).unapplied ? 'delayed' : 'none'
  }

  /** Undefined if a request would be denied. An emergency allows nothing that leaves no entry. */
  #permittedUse(subject: Uint8Array, purpose: Purpose, { requester }: Call): ChartUse | undefined {
    const sources = presentSources(this.#parts)
    const capacity = capacityOf(sources, { subject, requester, purpose })
    if (capacity === 'emergency') return undefined
    const readerKey = new Uint8Array(32)
    const use: ChartUse = {
      subject,
      requester,
      purpose,
      capacity,
      part: 'body',
      action: 'read',
      readerKey,
    }
    return typeof authorityFor(sources, use) === 'string' ? undefined : use
  }

  #find(
    use: ChartUse,
    after: number,
    { height, signal }: Pick<Call, 'height' | 'signal'>,
  ): AsyncGenerator<NewRecord> {
    const query = { use, after: BigInt(after), upTo: BigInt(height) }
    const pause = (): Promise<void> => this.#turns.next().then(() => signal.throwIfAborted())
    return findNews(() => presentSources(this.#parts), query, pause)
  }
}
