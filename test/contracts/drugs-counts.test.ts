// After random events, the ledger's counts equal a recount of units that a plain model has followed.
import * as fc from 'fast-check'
import t from 'tap'
import { holdings, stock } from '../../contracts/drugs/tables.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import {
  box,
  commission,
  destroy,
  dispense,
  DrugWorld,
  gln,
  GTIN,
  lotOf,
} from '../helpers/worlds/drug-world.ts'
import { MAKER, observe, pack, receive, ship, unit, unpack } from '../helpers/worlds/drug-world.ts'

const LOTS = ['L', 'M']
const MEMBERS = [1, 2, 3, 4]
const KINDS = [
  'pack',
  'pack',
  'pack',
  'pack',
  'unpack',
  'unpack',
  'empty',
  'ship',
  'ship',
  'ship',
  'heat',
  'dispense',
  'dispense',
  'destroy',
]
const accepted = new Set()

async function run(moves) {
  const world = new DrugWorld()
  world.send(MAKER, 'product', {
    gtin: BigInt(GTIN),
    name: bytes32('name'),
    range: { min: 20n, max: 80n },
  })
  const start = { state: 'held', holder: MAKER, site: gln(MAKER) }
  const units = Array.from({ length: 8 }, (_, at) => ({
    ...start,
    code: unit(at),
    lot: LOTS[at % 2],
  }))
  const boxes = [1, 2, 3, 4].map((at) => ({ ...start, code: box(at) }))
  const all = [...units, ...boxes]
  await world.capture(MAKER, ...all.map(({ code, lot }) => commission([code], lot)))
  const chainOf = (item) => (item ? [item, ...chainOf(item.parent)] : [])
  const placeOf = (item) => chainOf(item).at(-1)
  const release = (item) => {
    const { state, holder, site } = placeOf(item)
    Object.assign(item, { state, holder, site, parent: undefined })
  }

  for (const [wanted, first, second] of moves) {
    const picked = all[first % 12]
    const container = boxes[second % 4]
    const to = 1 + (second % 4)
    const item = wanted === 'unpack' ? picked : placeOf(picked)
    const kind = item.state === 'shipped' && wanted !== 'heat' ? 'receive' : wanted
    const codes = [item.code]
    const site = item.to && gln(item.to, second % 2)
    const [event, follow] = {
      pack: [pack(container.code, codes), () => (item.parent = container)],
      unpack: [unpack((item.parent ?? container).code, codes), () => release(item)],
      empty: [
        unpack(item.code),
        () => all.filter(({ parent }) => parent === item).forEach(release),
      ],
      ship: [ship(codes, to), () => Object.assign(item, { state: 'shipped', to })],
      receive: [
        receive(codes, site),
        () => Object.assign(item, { state: 'held', holder: item.to, site }),
      ],
      heat: [
        observe(codes, 300),
        () => units.forEach((each) => (each.isFlagged ||= chainOf(each).includes(item))),
      ],
      dispense: [dispense(codes), () => (item.state = 'dispensed')],
      destroy: [destroy(codes), () => (item.state = 'destroyed')],
    }[kind]
    try {
      await world.capture(kind === 'receive' ? item.to : placeOf(item).holder, event)
    } catch (error) {
      if (error.status === 409) continue
      throw error
    }
    follow()
    accepted.add(kind)
  }

  const found = []
  const expected = []
  for (const lot of LOTS)
    for (const member of MEMBERS) {
      const places = units.filter((each) => each.lot === lot).map(placeOf)
      const count = (state, fits) =>
        places.filter((place) => place.state === state && fits(place)).length
      const isHolder = ({ holder }) => holder === member
      const {
        held = 0,
        outgoing = 0,
        incoming = 0,
      } = world.reader.get(holdings, lotOf(lot), member) ?? {}
      found.push(held, outgoing, incoming)
      expected.push(
        count('held', isHolder),
        count('shipped', isHolder),
        count('shipped', ({ to }) => to === member),
      )
      for (const site of [gln(member, 0), gln(member, 1)]) {
        found.push(world.reader.get(stock, member, BigInt(site), lotOf(lot)) ?? 0)
        expected.push(count('held', (place) => place.site === site))
      }
    }
  for (const item of all) {
    const { state, holder, contents } = world.item(item.code)
    const inside = units.filter((each) => chainOf(each).includes(item))
    const sum = (field) => contents.reduce((total, each) => total + each[field], 0)
    found.push(state, holder, sum('count'), sum('flagged'))
    expected.push(
      placeOf(item).state,
      placeOf(item).holder,
      inside.length,
      inside.filter((each) => each.isFlagged).length,
    )
  }
  return found.join() === expected.join()
}

t.test('counts for each lot, holder, site and container equal a recount', async (t) => {
  const move = fc.tuple(fc.constantFrom(...KINDS), fc.nat(11), fc.nat(3))
  await fc.assert(fc.property(fc.array(move, { minLength: 10, maxLength: 80, size: 'max' }), run), {
    seed: 30,
    numRuns: 40,
  })
  t.same([...accepted].sort(), [...new Set([...KINDS, 'receive'])].sort(), 'every step took effect')
})
