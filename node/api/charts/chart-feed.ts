/** The subscription that tells a reader when the part of a chart that it may open has changed. */
import { setTimeout as sleep } from 'node:timers/promises'
import { authorityFor } from '../../../contracts/access/authority.ts'
import type { Authority, ChartUse, UseSources } from '../../../contracts/access/authority.ts'
import { recordCount } from '../../../contracts/index.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { sha256 } from '../../../primitives/hash.ts'
import type { FeedItem } from '../../../rpc/methods/subscription.ts'
import type { Caller, ChartTopic } from '../../../rpc/ports.ts'
import { revisionOf } from '../../charts/chart-walk.ts'
import { permittedOlderRecords } from '../../charts/older-records.ts'
import type { PermitParts } from '../../charts/permits.ts'
import { PermittedSet } from '../../charts/permitted-set.ts'
import { RightsWatch } from '../../charts/rights-watch.ts'
import { requireKey } from '../caller-key.ts'
import { presentSources } from './chart-reader.ts'
import { requireCharts } from './chart.ts'
import { Turns } from '../turns.ts'

/** A consent also ends by the clock, so the feed polls. Most rounds take a few point reads. */
const ROUND_MS = 250
/** A correction in format 1 changes nothing that those reads see, so some rounds look at it all. */
const OLDER_EVERY_ROUNDS = 20

type FeedParts = Pick<PermitParts, 'clock' | 'executor' | 'world'>
type ChartChange = FeedItem<{ readonly subject: string }>

export class ChartFeed {
  readonly #parts: FeedParts
  readonly #turns = new Turns(32)
  readonly #steps = new Turns(1)

  constructor(parts: FeedParts) {
    this.#parts = parts
  }

  /** The cursor is a hash of the permitted set, so it changes with nothing else. */
  open(topic: ChartTopic, after: string | null, signal: AbortSignal): AsyncGenerator<ChartChange> {
    requireCharts(this.#parts)
    if (after !== null && !/^[0-9a-f]{32}$/.test(after))
      throw new SteleError({ code: 'RPC_CURSOR_INVALID', message: 'the cursor is not of a chart' })
    const { subject, caller, action, purpose } = topic
    const use: ChartUse = {
      subject: fromHex(subject),
      requester: fromHex(caller.account),
      part: action === 'query' ? 'descriptor' : 'body',
      action,
      purpose,
      capacity: 'self',
      readerKey: new Uint8Array(32),
    }
    requireAuthority(presentSources(this.#parts), use)
    return this.#follow(use, caller, after, signal)
  }

  async *#follow(
    use: ChartUse,
    caller: Caller,
    after: string | null,
    signal: AbortSignal,
  ): AsyncGenerator<ChartChange> {
    const present = (): UseSources => presentSources(this.#parts)
    const subject = toHex(use.subject)
    const seen = { cursor: after, counts: '', height: -1, older: '' }
    const authority = (): Authority => requireAuthority(present(), use)
    const pause = (): Promise<void> => this.#steps.next().then(() => signal.throwIfAborted())
    let packed = new PermittedSet(use)
    let rights: RightsWatch | undefined
    for (let round = 0; !signal.aborted; round++) {
      requireKey(this.#parts, caller)
      const sources = present()
      requireAuthority(sources, use)
      const { reader, timeMs } = sources
      const { world } = this.#parts
      const { height } = world
      const hasNewRights = rights?.holds(world.view(), timeMs) !== true
      if (hasNewRights) {
        rights = RightsWatch.start(world.view(), use, timeMs)
        packed = new PermittedSet(use)
      }
      const counts = `${revisionOf(reader, use.subject)} ${recordCount(reader, use.subject)}`
      const isChanged = hasNewRights || counts !== seen.counts
      seen.counts = counts
      await packed.advance(reader, authority, pause)
      if (isChanged || (round % OLDER_EVERY_ROUNDS === 0 && height !== seen.height)) {
        seen.height = height
        seen.older = (await permittedOlderRecords(present, use, () => this.#turns.next()))
          .map(({ record, version, sections }) => `${toHex(record)}/${version}/${sections.join()}`)
          .join()
        const set = utf8Bytes(`${toHex(use.requester)} ${subject} ${packed.digest} ${seen.older}`)
        const cursor = toHex(sha256(set).subarray(0, 16))
        // The first pass over a large chart takes a while, and must not swallow a change.
        if (seen.cursor === null && packed.changedAt <= height) yield { cursor }
        else if (seen.cursor !== cursor) yield { cursor, value: { subject } }
        seen.cursor = cursor
      }
      await sleep(ROUND_MS, undefined, { signal })
    }
  }
}

function requireAuthority(sources: UseSources, use: ChartUse): Authority {
  const authority = authorityFor(sources, use)
  if (typeof authority !== 'string') return authority
  throw new SteleError({
    code: 'CHART_NOT_PERMITTED',
    message: 'no current consent lets the caller read this chart',
  })
}
