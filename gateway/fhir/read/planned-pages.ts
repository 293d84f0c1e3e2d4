/**
 * Asks for the decisions on several pages of a chart at once (ADR 0171).
 *
 * A page begins where the decision before it ended, so the own node predicts those places. The
 * reading still follows the ledger's cursors, and uses an early decision only if it begins at one.
 * A wrong prediction therefore costs a decision, and loses no record.
 *
 * The audit details travel together with the request for keys. Each holder releases its shares only
 * once it has stored them.
 */
import { decideChart } from '../../../client/packs/decide-chart.ts'
import type {
  ChartCursor,
  ChartDecision,
  ChartRequestInput,
} from '../../../client/packs/request-types.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { PAGE_LIMITS, type EntryPart } from '../../../primitives/calls/charts/chart-requests.ts'
import { askInSession, WITHOUT_QUORUM, type ChartParts, type Checked } from './session-check.ts'

/**
 * The most pages of bodies to decide at once. Their sizes are unknown until they open, so a read
 * can exceed its budget of bytes by this many pages.
 */
const BODY_PAGES_MAX = 8

export interface PagePlan {
  /** The predicted start and size of each page. There is at least one. */
  readonly pages: readonly { readonly after: ChartCursor; readonly entries: number }[]
  /** Whether the caller's rights and records are still those of the plan, at or above a height. */
  holdsAt(height: number): Promise<boolean>
}

const cursorKey = (cursor: ChartRequestInput['after']): string =>
  cursor ? [cursor.volume && toHex(cursor.volume), toHex(cursor.pack), cursor.slot].join() : ''

/** Asks the own node to predict the pages. Undefined for a short chart, or if it cannot. */
export async function askForPlan(
  dependencies: ChartParts,
  { session, revision, isDivided }: Checked,
): Promise<PagePlan | undefined> {
  if (session === undefined || revision === undefined) return undefined
  const isShort = !isDivided && revision <= PAGE_LIMITS.packsMax
  if (isShort) return undefined
  const planned = await askInSession(dependencies, session, { pages: true, ...WITHOUT_QUORUM })
  if (!planned?.pages?.length) return undefined
  return {
    pages: planned.pages.map(({ volume, after, entries }) => {
      const start = { pack: fromHex(after?.pack ?? ''), slot: after?.slot ?? 0 }
      return { after: volume === null ? start : { ...start, volume: fromHex(volume) }, entries }
    }),
    holdsAt: async (minHeight) =>
      (await askInSession(dependencies, session, { minHeight }))?.count === planned.count,
  }
}

/**
 * Holds the early decisions of one read. Pass `decide` to `readPages`, and await `deposited`
 * however the read ends. A deposit is the delivery of a decision's audit details to the nodes.
 */
export class PlannedDecisions {
  /** The first pages of the plan. The reading decides any others one by one. */
  readonly pages: readonly { readonly after: ChartCursor; readonly part: EntryPart }[]
  readonly #holdsAt: PagePlan['holdsAt']
  readonly #deposits = new Map<ChartDecision, Promise<void>>()
  /** The early decisions that are still valid, by the cursor at which each begins. */
  readonly #usable = new Map<string, ChartDecision>()

  constructor({ pages, holdsAt }: PagePlan, partAfter: (entries: number) => EntryPart) {
    const all = pages.map(({ after }, at) => {
      const entriesBefore = pages.slice(0, at).reduce((sum, { entries }) => sum + entries, 0)
      return { after, part: partAfter(entriesBefore) }
    })
    const withBodies = all.filter(({ part }) => part === 'body')
    this.pages = withBodies.length > BODY_PAGES_MAX ? all.slice(0, BODY_PAGES_MAX) : all
    this.#holdsAt = holdsAt
  }

  /**
   * Returns the early decision that begins at the input's cursor, or else asks for a new one. The
   * first page's call asks for all early decisions.
   */
  readonly decide: typeof decideChart = async (client, input, options) => {
    if (!input.after) await this.#decideAll(client, input, options)
    const name = cursorKey(input.after ?? this.pages[0]!.after)
    const decided = this.#usable.get(name)
    this.#usable.delete(name)
    // Its deposit is already under way, so the reader gets one that does nothing.
    if (decided !== undefined) return { decided, deposit: async () => {} }
    // The pages that follow must be decided after this one, so their early decisions are dropped.
    this.#usable.clear()
    return decideChart(client, input, options)
  }

  /** Returns the running deposit of an early decision, and undefined for any other decision. */
  depositOf(decided: ChartDecision): Promise<void> | undefined {
    return this.#deposits.get(decided)
  }

  /**
   * Waits for every deposit, and then throws if one failed. The trail must tell who asked, also for
   * a decision that opened nothing.
   */
  async deposited(): Promise<void> {
    await Promise.allSettled(this.#deposits.values())
    await Promise.all(this.#deposits.values())
  }

  /** Asks for all early decisions, starts their deposits, and notes the valid ones in `#usable`. */
  async #decideAll(...[client, input, options]: Parameters<typeof decideChart>): Promise<void> {
    const { pages } = this
    const asking = pages.map(async ({ after, part }) => {
      const { decided, deposit } = await decideChart(client, { ...input, after, part }, options)
      const depositing = deposit()
      // `deposited` throws the failure later. This only keeps it from counting as unhandled.
      depositing.catch(() => {})
      this.#deposits.set(decided, depositing)
      return decided
    })
    // Even if one fails, the others need their deposits, so wait for all before throwing.
    await Promise.allSettled(asking)
    const all = await Promise.all(asking)
    const height = Math.max(...all.map(({ receipt }) => receipt.height))
    const isUnchanged = all.length === 1 || (await this.#holdsAt(height))
    for (const [at, early] of all.entries()) {
      // The ledger took the requests in any order, and a correction moves a record to the chart's
      // end. After a change, the last page must therefore be decided again, after all the others.
      const { next } = early
      const endsAsPlanned = next !== null && cursorKey(next) === cursorKey(pages[at + 1]?.after)
      const isUsable = at === 0 || isUnchanged || endsAsPlanned
      if (isUsable) this.#usable.set(cursorKey(pages[at]!.after), early)
    }
  }
}
