/** Gives an account its notices, and waits for new ones. */
import { setTimeout as sleep } from 'node:timers/promises'
import { readAccount, readerOf } from '../../../contracts/index.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { NoticePort, NoticeQuery } from '../../../rpc/methods/notice.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type { Notices } from '../../../rpc/shapes/notice.ts'
import type { TrailRows } from '../../trail/trail-rows.ts'
import { requireKey } from '../caller-key.ts'
import { requireCharts } from '../charts/chart.ts'
import type { Head } from '../head.ts'
import type { NodeView } from '../node-view.ts'
import { noticePage } from './notice-page.ts'
import { lastHeightBefore, withArchivedNotices } from './notice-source.ts'

type NoticesNode = NodeView<'clock' | 'executor' | 'world'>

/** Waking at each commit would cost a busy node more than this delay costs a reader. */
const POLL_MS = 250

export class NodeNotices implements NoticePort {
  readonly #node: NoticesNode
  readonly #trail: TrailRows
  readonly #head: Head

  constructor(node: NoticesNode, trail: TrailRows, head: Head) {
    this.#trail = trail
    this.#node = node
    this.#head = head
  }

  async list(query: NoticeQuery, caller: Caller, signal: AbortSignal): Promise<Notices> {
    const { world, clock } = this.#node.parts
    requireCharts(this.#node.parts)
    const deadline = performance.now() + query.waitMs
    const isOver = (): boolean => performance.now() >= deadline || signal.aborted
    const partial = query.skipUnreadable ? this.#trail.skippingUnreadable() : undefined
    const source = withArchivedNotices(world, partial ?? this.#trail)
    const skipHeight = await lastHeightBefore(this.#trail, query.sinceMs)
    for (let { after } = query; ;) {
      const { height } = world
      const page = await noticePage(source, { ...query, after, skipHeight }, caller, clock.nowMs())
      this.#requireStanding(caller)
      requireKey(this.#node.parts, caller)
      if (page.items.length > 0 || isOver())
        return {
          ...page,
          ...(partial?.isIncomplete && { incomplete: true }),
          asOf: this.#head.asOf,
        }
      after = page.next
      do await sleep(POLL_MS)
      while (world.height === height && !isOver())
    }
  }

  /** The caller may have been suspended while it waited. A patient must still learn of a recovery. */
  #requireStanding({ account, kind }: Caller): void {
    const reader = readerOf(this.#node.parts.world.view())
    if (kind !== 'patient' && readAccount(reader, fromHex(account))?.suspended === true)
      throw new SteleError({ code: 'RPC_UNAUTHENTICATED', message: 'the account was suspended' })
  }
}
