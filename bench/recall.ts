/** A recall in a long history, on the contract with its state in memory: no node, disk or proof. */
import { deepEqual, equal } from 'node:assert/strict'
import { drugs as drugsAddOn } from '../add-ons/drugs/index.ts'
import { features } from '../contracts/features/tables.ts'
import { readerOf, writerOf } from '../contracts/runtime/table.ts'
import { holdersOf } from '../add-ons/drugs/gateway/recalls.ts'
import { itemId, lotId, NO_SERIAL, textHash } from '../primitives/calls/drugs.ts'
import type { DrugAction } from '../primitives/calls/drugs.ts'
import { DEFAULT_PARAMETERS } from '../primitives/genesis.ts'
import { ContractWorld } from '../test/helpers/contract-world.ts'
import type { Sizes } from './options.ts'
import type { Row } from './report.ts'

const MAKER = 4
const GTIN = 9521004000014n
const FIRST_SSCC = 95210040000000000n
const CASE_UNITS = 250
const LOT_CASES = 40

/** Each lot has 10,000 units, whose cases go to three members. The last case is in transit. */
export function measureRecall({ growth, runs }: Sizes): Row[] {
  const world = new ContractWorld(4, DEFAULT_PARAMETERS, 2)
  const settings = drugsAddOn.sampleFeature!.settings
  writerOf(world.state).put(features, ['drugs'], { revision: 1, on: true, settings })
  const senders = [0, 1, 2, 3, 4].map((member) => world.institution(member))
  let events = 0
  const record = (member: number, action: DrugAction): void => {
    const event = textHash(`event ${++events}`)
    const { timeMs } = world
    const steps = [{ event, timeMs, offset: 0, isLast: true, temperature: null, action }]
    equal(world.call(senders[member]!, 'drugs', 'record', { steps }).code, 'OK')
  }
  const lots = Math.ceil(growth / CASE_UNITS / LOT_CASES)
  for (let at = 0; at < lots * LOT_CASES; at++) {
    const serials = Array.from({ length: CASE_UNITS }, (_, each) => textHash(`${at}-${each}`))
    const lot = textHash(`lot ${Math.floor(at / LOT_CASES)}`)
    const product = { gtin: GTIN, lot, expiryDay: 30_000, site: 0n }
    record(MAKER, { kind: 'commission', value: { ...product, serials } })
    const sscc = FIRST_SSCC + BigInt(at)
    const container = itemId(sscc, NO_SERIAL)
    const items = serials.map((each) => itemId(GTIN, each))
    record(MAKER, { kind: 'pack', value: { container, sscc, items } })
    const to = 1 + ((at % LOT_CASES) % 3)
    const goods = { order: null, items: [container] }
    record(MAKER, { kind: 'ship', value: { to: BigInt(`952100${to}000000`), ...goods } })
    if ((at + 1) % LOT_CASES !== 0) record(to, { kind: 'receive', value: { site: 0n, ...goods } })
  }
  const values = Array.from({ length: Math.min(runs, lots) }, (_, at) => {
    const args = { lot: lotId(GTIN, textHash(`lot ${at}`)), reason: textHash('reason') }
    const start = performance.now()
    equal(world.call(senders[MAKER]!, 'drugs', 'recall', args).code, 'OK')
    const holders = holdersOf(readerOf(world.state), args.lot)
    const ms = performance.now() - start
    const counts = holders.map(({ member, held, outgoing, incoming }) =>
      [member, held, outgoing, incoming].join(),
    )
    deepEqual(counts, ['4,0,250,0', '1,3250,0,250', '2,3250,0,0', '3,3250,0,0'])
    return ms
  })
  const units = (lots * LOT_CASES * CASE_UNITS).toLocaleString('en')
  const figure = `recall with its holders among ${units} units, contract in memory`
  return [{ figure, unit: 'ms', values, goal: { atMost: 1000 } }]
}
