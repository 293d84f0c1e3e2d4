/** What a node tells a reader about a chart besides its packs: the reader's rights, and format 1. */
import { setTimeout as sleep } from 'node:timers/promises'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { readerOf, sourcesAt } from '../../../contracts/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { WHOLE_CHART } from '../../../primitives/calls/charts/chart-requests.ts'
import { copyKindOf } from '../../../primitives/calls/copies.ts'
import { OPENING_ACTIONS } from '../../../primitives/calls/labels.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import type { ChartAccess, ChartRecords } from '../../../rpc/shapes/chart-reader.ts'
import type { UseSources } from '../../../contracts/access/authority.ts'
import type { OrdinaryQuery } from '../../../rpc/methods/chart-ordinary.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { permittedOlderRecords } from '../../charts/older-records.ts'
import { ordinaryAmong } from '../../charts/ordinary-records.ts'
import { releaseRefused, requireInForce } from '../../charts/permits.ts'
import type { EntryPermit, PermitParts } from '../../charts/permits.ts'
import { Turns } from '../turns.ts'
import { unappliedField, type Backlogs } from './unapplied.ts'

const PAGE_RECORDS = 2_000
/** The node may do other work after it has judged this many named records. */
const STEP_RECORDS = 4
/** A listing takes this long, or 4, 16, … times as long, so its time does not count hidden records. */
const TIME_CLASS_MS = 20

/** The committed state, at this node's clock. */
export function presentSources({ clock, world }: Pick<PermitParts, 'clock' | 'world'>): UseSources {
  const reader = readerOf(world.view())
  return sourcesAt(reader, BigInt(clock.nowMs()))
}

export class ChartReader {
  readonly #parts: PermitParts
  readonly #backlogs: Backlogs
  readonly #turns = new Turns(32)

  constructor(parts: PermitParts, backlogs: Backlogs) {
    this.#parts = parts
    this.#backlogs = backlogs
  }

  access(subject: string, purpose: Purpose, caller: Caller): ChartAccess {
    const sources = presentSources(this.#parts)
    const use = {
      subject: fromHex(subject),
      requester: fromHex(caller.account),
      part: 'descriptor',
      purpose,
      capacity: 'self',
      readerKey: new Uint8Array(32),
    } as const
    return {
      actions: OPENING_ACTIONS.filter(
        (action) => typeof authorityFor(sources, { ...use, action }) !== 'string',
      ),
    }
  }

  async ordinary(query: OrdinaryQuery, caller: Caller, signal: AbortSignal): Promise<boolean[]> {
    const requester = fromHex(caller.account)
    const answers: boolean[] = []
    for (let at = 0; at < query.records.length; at += STEP_RECORDS) {
      await this.#turns.next()
      signal.throwIfAborted()
      const records = query.records.slice(at, at + STEP_RECORDS)
      answers.push(...ordinaryAmong(presentSources(this.#parts), requester, { ...query, records }))
    }
    return answers
  }

  /** The cursor is the id of the last record listed, so it tells nothing about the others. */
  async records(permit: EntryPermit, after: string | undefined): Promise<ChartRecords> {
    const { decision, opened, isHit } = permit
    if (toHex(decision.record) !== toHex(WHOLE_CHART) || opened.capacity === 'recovery' || isHit)
      throw releaseRefused(decision.request, 'RELEASE_NO_PERMIT')
    await requireInForce(this.#parts, permit)
    const { reader } = presentSources(this.#parts)
    const warning = unappliedField(this.#backlogs, reader, decision.subject)
    // A request for a format 1 record cannot name a local purpose. A copy needs none there.
    if (opened.localPurpose !== null && copyKindOf(opened.localPurpose) !== 'records')
      return { items: [], next: null, ...warning }
    const started = performance.now()
    let atSecondStep = false
    const found = await permittedOlderRecords(
      () => presentSources(this.#parts),
      decision,
      () => this.#turns.next(),
      () => (atSecondStep = true),
    )
    const rest = found
      .map((each) => ({ ...each, record: toHex(each.record) }))
      .filter(({ record }) => record > (after ?? ''))
      .sort((a, b) => (a.record < b.record ? -1 : 1))
    const items = rest.slice(0, PAGE_RECORDS)
    const spent = performance.now() - started
    let padded = TIME_CLASS_MS
    while (padded < spent) padded *= 4
    await sleep(padded - spent)
    const next = rest.length > items.length ? items.at(-1)!.record : null
    return { items, next, ...warning, ...(opened.capacity === 'emergency' && { atSecondStep }) }
  }
}
