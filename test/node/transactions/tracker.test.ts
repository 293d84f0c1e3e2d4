import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { TransactionBook } from '../../../node/transactions/tracker.ts'
import type { ExecutedBlock } from '../../../node/chain/executed-block.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void
setFlagsFromString('--no-expose-gc')

/** A block of one transaction named `key`. */
const blockOf = (height: number, key: string): ExecutedBlock => ({ height, transactions: [{ key }], receipts: [{ code: 'OK' }] }) as unknown as ExecutedBlock

t.test('who waits for finality is woken by the certificate that covers the block, and nobody else', (t) => {
  const book = new TransactionBook()
  const woken: string[] = []
  const early = blockOf(2, 'a')
  book.included(early)
  book.committed(early)
  book.watch('a', () => woken.push('a'))
  book.committed(blockOf(4, 'old'))
  book.watch('old', () => woken.push('old'))
  book.watch('forgotten', () => woken.push('forgotten, in the indexes only'))
  book.found('forgotten', 5)
  book.watch('unknown', () => woken.push('unknown'))
  const later = blockOf(9, 'b')
  book.included(later)
  book.committed(later)
  const leave = book.watch('b', () => woken.push('b'))
  book.final(5)
  t.same(woken, ['a', 'old', 'forgotten, in the indexes only'])
  leave()
  book.final(9)
  t.notOk(woken.includes('b'))
  t.end()
})

t.test('blocks that are not final for long are not kept in memory', async (t) => {
  const book = new TransactionBook()
  let collected = 0
  const registry = new FinalizationRegistry(() => { collected++ })
  for (let height = 1; height <= 100; height++) {
    const block = blockOf(height, `tx ${height}`)
    registry.register(block, undefined)
    book.included(block)
    book.committed(block)
  }
  for (let tries = 0; collected < 90 && tries < 50; tries++) {
    collect()
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
  t.ok(collected >= 90, `${collected} of 100 are gone`)
  t.equal(book.get('tx 1')?.status, 'committed', 'what became of them is still known')
})
