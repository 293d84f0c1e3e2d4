/** Gives auditors the alerts of their own institution. */
import { setTimeout as sleep } from 'node:timers/promises'
import { actsAsAuditor } from '../../contracts/identity/auditors.ts'
import { readAccount, readerOf, takesPart } from '../../contracts/index.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { AlertPort, AlertQuery } from '../../rpc/methods/alert.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { Alerts } from '../../rpc/shapes/alert.ts'
import type { AlertLog } from '../alerts/alert-log.ts'
import { requireKey } from './caller-key.ts'
import { requireCharts } from './charts/chart.ts'
import type { Head } from './head.ts'
import type { NodeView } from './node-view.ts'

type AlertsNode = NodeView<'clock' | 'executor' | 'world'>

/** Waking at each commit would cost a busy node more than this delay costs a reader. */
const POLL_MS = 250

export class NodeAlerts implements AlertPort {
  readonly #node: AlertsNode
  readonly #log: AlertLog
  readonly #head: Head

  constructor(node: AlertsNode, log: AlertLog, head: Head) {
    this.#node = node
    this.#log = log
    this.#head = head
  }

  async list(query: AlertQuery, caller: Caller, signal: AbortSignal): Promise<Alerts> {
    const { sinceMs, afterHeight, waitMs } = query
    this.#requireAuditor(caller)
    requireCharts(this.#node.parts)
    const deadline = performance.now() + waitMs
    let after =
      afterHeight ??
      (sinceMs === undefined
        ? this.#node.parts.world.height
        : await this.#log.heightBefore(caller.member, sinceMs))
    for (;;) {
      const page = await this.#log.page(caller.member, after)
      // The caller may have lost its role or been suspended while it waited.
      this.#requireAuditor(caller)
      requireKey(this.#node.parts, caller)
      if (page.items.length > 0 || page.more || performance.now() >= deadline || signal.aborted)
        return { ...page, asOf: this.#head.asOf }
      after = page.height
      await sleep(POLL_MS)
    }
  }

  #requireAuditor({ account, kind, member }: Caller): void {
    const reader = readerOf(this.#node.parts.world.view())
    const nowMs = BigInt(this.#node.parts.clock.nowMs())
    if (
      !actsAsAuditor(reader, fromHex(account), { kind, member }, nowMs) ||
      !takesPart(reader, member)
    )
      throw new SteleError({ code: 'RPC_FORBIDDEN', message: 'only auditors may read alerts' })
    if (readAccount(reader, fromHex(account))?.suspended === true)
      throw new SteleError({ code: 'RPC_UNAUTHENTICATED', message: 'the account was suspended' })
  }
}
