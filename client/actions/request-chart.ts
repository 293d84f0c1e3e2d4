/** One chart request: one decision on many entries of one account, and their decryption. */
import { toHex } from '../../primitives/bytes.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { decideChart } from '../packs/decide-chart.ts'
import { openEntries } from '../packs/open-entries.ts'
import type { OpenedPage, OpenOptions } from '../packs/open-entries.ts'
import type { SendOptions } from './send-transaction.ts'
import type { WaitOptions } from './wait-for-receipt.ts'
import type { ChartRequestInput, ChartDecision } from '../packs/request-types.ts'

export type { ChartCursor, ChartRequestInput, ChartDecision } from '../packs/request-types.ts'

/** Asks for one page of a chart, waits until the decision is final, and deposits the details. */
export async function requestChart(
  client: Client,
  input: ChartRequestInput,
  options: SendOptions & WaitOptions = {},
): Promise<ChartDecision> {
  const { decided, deposit } = await decideChart(client, input, options)
  await deposit()
  return decided
}

/** Decrypts what a decision opened. It can be repeated until the permit ends. */
export async function openChartPage(
  client: Client,
  { request, decision, opened, readerKeys, outage }: Omit<ChartDecision, 'next' | 'receipt'>,
  options: OpenOptions = {},
): Promise<OpenedPage> {
  if (decision.decision === 'deny') {
    throw clientError('CLIENT_ACCESS_DENIED', { details: { request: toHex(request) } })
  }
  if (outage !== undefined) return outage.open(options)
  const part = decision.sections.includes(1) ? 'body' : 'descriptor'
  return openEntries(client, { opened, part, readerKeys }, options)
}
