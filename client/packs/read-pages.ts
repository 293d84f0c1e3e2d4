/**
 * Reads the packed entries of one chart, page by page. Each page costs one decision on the ledger.
 *
 * For each page, the reader waits until the decision is final, deposits its details for the audit
 * trail, and only then calls `open`. Pages are yielded in the order of their decisions. A reading
 * that fails or is left early first waits for the pages that it has started, so it abandons no
 * deposit.
 */
import type { EntryPart } from '../../primitives/calls/charts/chart-requests.ts'
import { SteleError } from '../../primitives/error.ts'
import type { SendOptions } from '../actions/send-transaction.ts'
import type { WaitOptions } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { ShareFault } from './collect-keys.ts'
import { decideChart } from './decide-chart.ts'
import type { OnAccounts } from './next-volume.ts'
import type { ChartDecision, ChartRequestInput } from './request-types.ts'

interface PageSteps<Page> {
  /** Also gets a denial, for which `openChartPage` throws `CLIENT_ACCESS_DENIED`. */
  readonly open: (decided: ChartDecision) => Promise<Page>
  /** Chooses the part before each decision, in place of the input's. */
  readonly nextPart?: () => EntryPart
  /** Runs before the deposit, and must not throw. */
  readonly onDecided?: (decided: ChartDecision) => void
  /** Takes the place of `decideChart`, for a caller that has asked for decisions in advance. */
  readonly decide?: typeof decideChart
  readonly onAccounts?: OnAccounts
  /** Pages in flight. With the default of 1, no page is decided until the caller asks for it. */
  readonly atOnce?: number
  readonly pagesMax?: number | undefined
  /**
   * Decides a page a second time if one of its entries was closed before the release of its keys.
   * The new decision may end at another entry, so pages are then opened one at a time.
   */
  readonly repeatsClosed?: boolean
}

/**
 * Yields what `open` makes of each page. Throws `CLIENT_CHART_TOO_LARGE` after `pagesMax` pages.
 */
export async function* readPages<Page>(
  client: Client,
  input: ChartRequestInput,
  options: SendOptions & WaitOptions,
  { atOnce = 1, pagesMax = Infinity, decide = decideChart, ...steps }: PageSteps<Page>,
): AsyncGenerator<Page> {
  const inFlight: Promise<Page>[] = []
  /** Decides a page, starts to open it, and returns where the next page begins. */
  const startPage = async (after: ChartDecision['next']): Promise<ChartDecision['next']> => {
    const asked = { ...input, after, ...(steps.nextPart && { part: steps.nextPart() }) }
    const { decided, deposit } = await decide(client, asked, options, steps.onAccounts)
    steps.onDecided?.(decided)
    const page = deposit().then(() => steps.open(decided))
    // A failure is thrown when the page's turn comes, so it is ignored here.
    page.catch(() => {})
    inFlight.push(page)
    return decided.next
  }
  try {
    let after = input.after ?? null
    for (let count = 0; count < pagesMax; count++) {
      let next = await startPage(after)
      const mustRepeat = steps.repeatsClosed && (await failsAsClosed(inFlight.at(-1)!))
      if (mustRepeat) {
        void inFlight.pop()
        next = await startPage(after)
      }
      // After the last page, every page in flight is yielded.
      const inFlightToYield = next === null ? 1 : atOnce
      while (inFlight.length >= inFlightToYield) yield inFlight.shift()!
      if (next === null) return
      after = next
    }
    throw clientError('CLIENT_CHART_TOO_LARGE', { details: { pagesMax } })
  } finally {
    await Promise.allSettled(inFlight)
  }
}

const failsAsClosed = (page: Promise<unknown>): Promise<boolean> =>
  page.then(() => false, wasClosed)

/** Whether an entry was closed between the decision and the release. A new decision leaves it out. */
export function wasClosed(error: unknown): boolean {
  if (!(error instanceof SteleError)) return false
  const { reason, faults = [] } = error.details
  if (error.code === 'RELEASE_REFUSED') return reason === 'ENTRY_CLOSED'
  return (
    error.code === 'CLIENT_SHARES_TOO_FEW' &&
    (faults as readonly ShareFault[]).some(({ code }) => code === 'ENTRY_CLOSED')
  )
}
