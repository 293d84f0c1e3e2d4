// Holds the receipts of every test on a `ContractWorld` to the reference of contract calls.
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import type { StateStore } from '../../../contracts/runtime/ports.ts'
import { readerOf } from '../../../contracts/runtime/table.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import type { Receipt } from '../../../primitives/receipt.ts'
import type { Transaction } from '../../../primitives/transaction.ts'
import type { Outcomes } from '../../../rpc/calls/catalogue.ts'
import outcomes from '../../../rpc/calls/outcomes.json' with { type: 'json' }

/** The code and the events, among those of one receipt, that the reference omits for its call. */
export function undocumented(name: string, code: string, events: readonly string[]): string[] {
  const [contract = '', call = ''] = name.split('.')
  const listed = (outcomes as Outcomes).contracts[contract]?.calls[call]
  // Tests bring calls of their own. test/rpc/calls.test.ts checks that no real one is missing.
  if (listed?.codes === undefined) return []
  const known = [...Object.keys(outcomes.codes), ...listed.codes, ...listed.events]
  return [code, ...events].filter((each) => !known.includes(each))
}

export function assertDocumented(
  state: StateStore,
  height: bigint,
  transactions: readonly Transaction[],
  receipts: readonly Receipt[],
): void {
  for (const [i, { code, events }] of receipts.entries()) {
    const { contract, call } = transactions[i]!.body
    const name = `${contract}.${call}`
    const missing = undocumented(
      name,
      code,
      events.map((event) => event.name),
    )
    if (missing.length > 0 && protocolAt(readerOf(state), height) === NEWEST_PROTOCOL)
      throw new Error(`the reference of ${name} lacks ${missing}; run \`npm run docs\``)
  }
}
