import t from 'tap'
import { Mempool } from '../../consensus/mempool.ts'
import { createSigner } from '../../primitives/signature.ts'
import { createTransaction } from '../../primitives/transaction.ts'
import type { Transaction } from '../../primitives/transaction.ts'

const signer = createSigner(new Uint8Array(32).fill(5))
const transaction = (n: number, validUntil = 1000n, argsBytes = 0): Transaction => createTransaction({ chain: new Uint8Array(32), account: new Uint8Array(32), contract: 'consent', call: 'grant', args: new Uint8Array(argsBytes), validUntil, salt: new Uint8Array(16).fill(n) }, signer)

const from = (member: number, changes = {}) => ({ member, account: String(member), pendingMax: Infinity, isUrgent: false, ...changes })

t.test('transactions come out in the order they came in, within count and bytes', (t) => {
  const pool = new Mempool()
  const some = [1, 2, 3, 4].map((n) => transaction(n))
  for (const each of some) t.equal(pool.add(each), true)
  t.equal(pool.add(some[0]!), false, 'the same again is no second one')
  t.same([...pool.peek(3, 1e6)].map(({ key }) => key), some.slice(0, 3).map(({ key }) => key))
  t.same([...pool.peek(9, some[0]!.bytes.length * 2)].length, 2)
  t.end()
})

t.test('a full mempool refuses, retryably, and evicts nothing', (t) => {
  const pool = new Mempool({ transactionsMax: 2, bytesMax: 1e6 })
  pool.add(transaction(1))
  pool.add(transaction(2))
  t.throws(() => pool.add(transaction(3)), { code: 'CONSENSUS_BUSY', retryable: true })
  t.equal(pool.size, 2)
  const small = new Mempool({ transactionsMax: 9, bytesMax: transaction(1).bytes.length })
  small.add(transaction(1))
  t.throws(() => small.add(transaction(2)), { code: 'CONSENSUS_BUSY' })
  t.end()
})

t.test('what a dropped block had cut waits again; what was committed is gone', (t) => {
  const pool = new Mempool()
  const [a, b] = [transaction(1), transaction(2)]
  pool.add(a)
  pool.add(b)
  pool.markCut(a.key)
  t.same([...pool.peek(9, 1e6)].map(({ key }) => key), [b.key])
  t.ok(pool.has(a.key))
  t.equal(pool.add(a), false, 'what is in a block is not taken twice')
  pool.restore(a.key)
  t.same([...pool.peek(9, 1e6)].map(({ key }) => key), [b.key, a.key])
  pool.remove(a.key)
  pool.remove(b.key)
  t.same([pool.size, pool.bytes, pool.waiting], [0, 0, 0])
  t.end()
})

t.test('expiry drops exactly those whose time has passed', (t) => {
  const pool = new Mempool()
  const [early, late] = [transaction(1, 99n), transaction(2, 100n)]
  pool.add(early)
  pool.add(late)
  t.same(pool.expire(100n), [early.key])
  t.ok(pool.has(late.key))
  t.end()
})

t.test('what is held is out of the way of the others, counts against the limits, and waits behind them once released', (t) => {
  const pool = new Mempool({ transactionsMax: 3, bytesMax: 1e6 })
  const [a, b, c] = [transaction(1), transaction(2), transaction(3)]
  for (const each of [a, b, c]) pool.add(each)
  pool.hold(a.key)
  pool.hold('unknown')
  t.same([...pool.peek(9, 1e6)].map(({ key }) => key), [b.key, c.key])
  t.equal(pool.add(a), false, 'a held one is known')
  t.throws(() => pool.add(transaction(4)), { code: 'CONSENSUS_BUSY' })
  pool.releaseHeld()
  t.same([...pool.peek(9, 1e6)].map(({ key }) => key), [b.key, c.key, a.key])
  t.end()
})

t.test('what is held can be cut by another node, expire, or be removed', (t) => {
  const pool = new Mempool()
  const [cut, expiring, removed] = [transaction(1), transaction(2, 10n), transaction(3)]
  for (const each of [cut, expiring, removed]) {
    pool.add(each)
    pool.hold(each.key)
  }
  pool.markCut(cut.key)
  t.same(pool.expire(50n), [expiring.key])
  pool.remove(removed.key)
  pool.releaseHeld()
  t.same([pool.size, pool.waiting, pool.bytes], [1, 0, cut.bytes.length])
  pool.restore(cut.key)
  t.equal(pool.waiting, 1)
  t.end()
})

t.test('a member that floods leaves the others their part of the room, and its own transactions their places in the block', (t) => {
  const pool = new Mempool({ transactionsMax: 80, bytesMax: 1e6 }, () => 4)
  let flooded = 0
  t.throws(() => { for (let i = 0; ; i++, flooded++) pool.add(transaction(i), from(1)) }, { code: 'CONSENSUS_BUSY', details: { member: 1, waiting: 50 } })
  t.equal(flooded, 50, 'half of all, and its own part of the other half')
  for (const member of [2, 3, 4]) for (let i = 0; i < 10; i++) t.ok(pool.add(transaction(1000 * member + i), from(member)))
  t.throws(() => pool.add(transaction(5000), from(2)), { code: 'CONSENSUS_BUSY' }, 'full is full')
  const block = [...pool.peek(20, 1e6)].map(({ key }) => key)
  const of = (member: number): string[] => Array.from({ length: 10 }, (_, i) => transaction(1000 * member + i).key)
  t.same([2, 3, 4].map((member) => of(member).filter((key) => block.includes(key)).length), [5, 5, 5], 'equal places, although the flood came first')
  t.same(block.filter((_, i) => i % 4 === 0), Array.from({ length: 5 }, (_, i) => transaction(i).key), 'in order of arrival, one of each member after the other')
  t.equal([...pool.peek(100, 1e6)].length, 80, 'when all fit, all go')
  for (const key of block) pool.remove(key)
  t.ok(pool.add(transaction(6000), from(1)), 'what was cut makes room')
  for (let i = 0; i < 50; i++) pool.remove(transaction(i).key)
  t.equal([...pool.peek(20, 1e6)].length, 16)
  t.end()
})

t.test('members take turns from block to block, though a block has room for fewer than there are members', (t) => {
  const pool = new Mempool(undefined, () => 4)
  for (let i = 0; i < 200; i++) pool.add(transaction(i), from(1 + (i % 2)))
  const late = [transaction(201), transaction(202)]
  late.forEach((each, i) => pool.add(each, from(3 + i)))
  const blocks = Array.from({ length: 2 }, () => {
    const keys = [...pool.peek(1000, 1e6)].slice(0, 2).map(({ key }) => key)
    for (const key of keys) pool.markCut(key)
    return keys
  })
  t.same(blocks, [[0, 1].map((n) => transaction(n).key), late.map(({ key }) => key)], 'what fills a block is not known before: those left out come first in the next')
  t.end()
})

t.test('members share the room of a block: neither large nor small ones of one member crowd out those of another', (t) => {
  const pool = new Mempool(undefined, () => 4)
  for (let i = 0; i < 40; i++) pool.add(transaction(i, 1000n, 60_000), from(1))
  for (let i = 40; i < 250; i++) for (const member of [2, 3, 4, 5]) pool.add(transaction(i, BigInt(member)), from(member))
  const candidates = [...pool.peek(1000, 1024 * 1024)]
  const large = candidates.filter(({ bytes }) => bytes.length > 60_000).length
  t.ok(large > 10, `${large} large ones, though a block has places for a thousand only`)
  t.ok(candidates.length - large > 800, `${candidates.length - large} small ones, though a block has bytes for 17 large ones only`)
  t.end()
})

t.test('bytes are shared like places, and room that members of a smaller consortium had stays theirs', (t) => {
  let members = 2
  const { length } = transaction(1).bytes
  const pool = new Mempool({ transactionsMax: 1000, bytesMax: 8 * length }, () => members)
  for (let i = 0; i < 6; i++) pool.add(transaction(i), from(1))
  t.throws(() => pool.add(transaction(7), from(1)), { code: 'CONSENSUS_BUSY' })
  members = 4
  t.ok(pool.add(transaction(8), from(2)))
  t.throws(() => pool.add(transaction(9), from(1)), { code: 'CONSENSUS_BUSY' })
  t.ok(pool.add(transaction(10), from(3)))
  t.end()
})

const numbered = (n: number): Transaction => ({ key: String(n), bytes: new Uint8Array(300), body: { validUntil: 1000n } }) as Transaction
const keysOf = (pool: Mempool, count: number): number[] => [...pool.peek(count, 1e9)].map(({ key }) => Number(key))

/** Adds until the mempool refuses; returns how many it took. */
function flood(pool: Mempool, first: number, senderOf: (n: number) => ReturnType<typeof from>): number {
  for (let n = 0; ; n++) {
    try {
      pool.add(numbered(first + n), senderOf(n))
    } catch (error) {
      if ((error as { code?: string }).code !== 'CONSENSUS_BUSY') throw error
      return n
    }
  }
}

t.test('an account has a limit of its own, and is told when to try again', (t) => {
  const pool = new Mempool(undefined, () => 4)
  const patient = from(1, { account: 'patient', pendingMax: 64 })
  t.equal(flood(pool, 0, () => patient), 64)
  t.throws(() => pool.add(numbered(64), patient), { code: 'CONSENSUS_BUSY', retryable: true, details: { accountMax: 64, retryAfterMs: 1_000 } })
  t.ok(pool.add(numbered(100), from(1, { account: 'another', pendingMax: 64 })))
  pool.remove('0')
  t.ok(pool.add(numbered(64), patient))
  t.end()
})

t.test('an import leaves room and turns to the other accounts of its hospital', (t) => {
  const pool = new Mempool(undefined, () => 4)
  t.ok(flood(pool, 0, () => from(1)) > 5_000)
  for (const n of [10_000, 10_001]) t.ok(pool.add(numbered(n), from(1, { account: 'nurse' })))
  t.same(keysOf(pool, 5), [0, 10_000, 1, 10_001, 2])
  pool.markCut('0')
  t.same(keysOf(pool, 2), [10_000, 1], 'also from block to block')
  t.end()
})

t.test('break-glass gets in and goes first, though many accounts of every member have filled the mempool', (t) => {
  const pool = new Mempool(undefined, () => 4)
  for (const member of [1, 2, 3, 4]) flood(pool, 10_000 * member, (n) => from(member, { account: `${member} ${n}` }))
  t.equal(pool.size, 10_000)
  const physician = from(1, { account: 'physician', isUrgent: true })
  t.ok(pool.add(numbered(1), physician))
  t.same(keysOf(pool, 2), [1, 20_000])
  t.equal(flood(pool, 2, () => physician), 31, 'its own places are few')
  t.ok(pool.add(numbered(100), { ...physician, account: 'colleague' }))
  t.same(keysOf(pool, 5), [1, 20_000, 30_000, 40_000, 100], 'and other members keep their turns')
  t.end()
})

t.test('after a turn that break-glass ended, one other transaction of the member goes first, once', (t) => {
  const pool = new Mempool()
  for (const n of [1, 2, 3]) pool.add(numbered(n), from(1, { account: 'physician', isUrgent: true }))
  for (const n of [10, 11]) pool.add(numbered(n), from(1, { account: 'physician' }))
  pool.add(numbered(20), from(1))
  pool.markCut('1')
  t.same(keysOf(pool, 9), [10, 2, 3, 20, 11])
  pool.remove('10')
  t.same(keysOf(pool, 9), [2, 3, 20, 11], 'also if that one was dropped')
  pool.markCut('2')
  t.same(keysOf(pool, 9), [20, 3, 11])
  pool.markCut('20')
  t.same(keysOf(pool, 9), [3, 11])
  t.end()
})

t.test('what found a block too full goes first, one for each member, and a break-glass takes that place', (t) => {
  const pool = new Mempool(undefined, () => 4)
  for (const n of [10, 11, 20, 21]) pool.add(numbered(n), from(Math.floor(n / 10), { account: String(n) }))
  for (const key of ['21', '20']) pool.prefer(key)
  t.same(keysOf(pool, 9), [21, 10, 20, 11])
  pool.add(numbered(22), from(2, { isUrgent: true }))
  pool.prefer('22')
  t.same(keysOf(pool, 1), [22])
  pool.markCut('22')
  t.same(keysOf(pool, 9), [10, 20, 11, 21])
  t.end()
})
