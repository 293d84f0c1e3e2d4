// Sites add up real numbers exactly, through a carrier that can neither read nor change them.
import * as fc from 'fast-check'
import t from 'tap'
import { Channel } from '../../../add-ons/studies/datasets/models/channel.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { fixedBytes } from '../../../primitives/codec.ts'
import { FIXED_POINT_MAX, fromFixedPoint, toFixedPoint } from '../../../privacy/dp/fixed-point.ts'
import { sumShares } from '../../../privacy/dp/masks.ts'
import { partiesOf, relay } from './sites.ts'

const sumOf = (values) => fromFixedPoint(sumShares(values.map((value) => toFixedPoint([value]))))[0]

t.test('a fixed-point sum loses no small number beside large ones, and never wraps', async (t) => {
  const number = fc.double({ min: 1e-20, max: 1e14, noNaN: true })
  const isExact = fc.property(fc.array(number, { maxLength: 31 }), number, (others, own) =>
    [own, -own].every(
      (value) => sumOf([...others, value, ...others.map((each) => -each)]) === value,
    ),
  )
  await t.resolves(fc.assert(isExact, { seed: 1, numRuns: 200 }))
  for (const value of [FIXED_POINT_MAX - 1, 1 - FIXED_POINT_MAX])
    t.equal(sumOf(Array.from({ length: 64 }, () => value)), 64 * value)
  for (const value of [FIXED_POINT_MAX, -FIXED_POINT_MAX, Infinity, NaN])
    t.throws(() => toFixedPoint([value]), { code: 'MASK_INPUT_INVALID' })
})

const SECRET = new Uint8Array(32).fill(7)

function* session(party) {
  const channel = yield* Channel.open(party)
  yield* channel.tell(fixedBytes(32), SECRET)
  return yield* channel.sum([party.member / 4, -1])
}

const run = (carry) => relay(partiesOf([1, 2, 3]).map(session), carry)

t.test('a message that is changed, replayed or left out ends the session', async (t) => {
  const earlier = []
  for (const totals of await run((messages, turn) => (earlier[turn] = messages)))
    t.strictSame(totals, [1.5, -3])
  t.notOk(earlier.flat().some(({ body }) => toHex(body).includes(toHex(SECRET))))
  const faults = {
    changed: (all) => all.with(1, { ...all[1], body: all[1].body.with(9, all[1].body[9] ^ 1) }),
    'one replayed': (all, turn) => all.with(1, earlier[turn][1]),
    'all replayed': (_, turn) => earlier[turn],
    swapped: ([first, second, third]) => [first, third, second],
    'left out': (all) => all.slice(0, 2),
  }
  for (const [name, fault] of Object.entries(faults)) {
    for (const faultyTurn of name === 'one replayed' ? [1, 2] : [0, 2]) {
      // Only the first site is told wrongly, so it must notice by itself.
      const [first, ...others] = partiesOf([1, 2, 3]).map(session)
      let turn = -1
      const misled = {
        next: (all) => first.next(turn++ === faultyTurn ? fault(all, faultyTurn) : all),
      }
      await t.rejects(
        relay([misled, ...others]),
        { code: 'JOINT_FORGED' },
        `${name} in ${faultyTurn}`,
      )
    }
  }
})

t.test('the same values get a new mask in every round and attempt', async (t) => {
  const seen = new Set([String(toFixedPoint([1]))])
  function* watched(party) {
    const channel = yield* Channel.open(party)
    const tell = channel.tell.bind(channel)
    channel.tell = (schema, share) => {
      seen.add(String(share))
      return tell(schema, share)
    }
    yield* channel.sum([1])
    yield* channel.sum([1])
  }
  await relay(partiesOf([1, 2]).map(watched))
  await relay(partiesOf([1, 2]).map(watched))
  t.equal(seen.size, 9)
})
