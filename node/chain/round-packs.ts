/** Finds the packs of a round. Its receipt names no patient, so they come from the transaction. */
import { chartsCalls, chartsEvents } from '../../primitives/calls/charts/charts.ts'
import type { RegisterPackArgs } from '../../primitives/calls/charts/charts.ts'
import { packsOf, revealResults } from '../../primitives/calls/charts/rounds.ts'
import { decode } from '../../primitives/codec.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import type { TransactionBody } from '../../primitives/transaction.ts'

/** The items that were registered. For any other call it returns none, and does not ask for `body`. */
export function roundPacksOf(
  { events: [event] }: Pick<Receipt, 'events'>,
  body: () => Pick<TransactionBody, 'args'>,
): RegisterPackArgs[] {
  if (event?.contract !== 'charts' || event.name !== 'round') return []
  const round = decode(chartsCalls.registerRound, body().args)
  const results = revealResults(round, decode(chartsEvents.round, event.data).results)
  return packsOf(round).filter((_, at) => results[at] === 'OK')
}
