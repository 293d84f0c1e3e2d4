// Goal: the age of what is committed and not final is told rightly, since both alerts about finality rest on it. Method: a clock set by hand, and of the node's parts only what the follower asks.
import t from 'tap'
import { ChainFollower } from '../../../node/replication/chain-follower.ts'
import { silentLogger } from '../../../primitives/ports.ts'

function open(height = 0) {
  const at = { nowMs: 0 }
  const finality = { finalHeight: 0, committed: () => undefined }
  const nothing = { look: () => undefined, final: () => undefined, certify: () => undefined }
  const parts = { versions: nothing, rules: { follow: () => false, changeHeights: [] }, finality, book: nothing, maker: nothing, world: { height }, store: { block: () => ({ header: {} }) } }
  const follower = new ChainFollower(() => parts as never, { monotonicMs: () => at.nowMs, nowMs: () => at.nowMs } as never, silentLogger)
  return {
    follower, at,
    commit: (block: number) => follower.committed({ height: block, header: {}, rules: {} } as never),
    certify: (block: number) => {
      finality.finalHeight = block
      follower.final(block)
    },
  }
}

t.test('certificates that trail steadily are as late as they are, though a new one comes each second', (t) => {
  const { follower, at, commit, certify } = open()
  for (let second = 1; second <= 200; second++) {
    at.nowMs = second * 1_000
    commit(second)
    if (second > 70) certify(second - 70)
  }
  t.equal(follower.finalityLagMs, 69_000)
  certify(200)
  t.equal(follower.finalityLagMs, 0)
  commit(199)
  t.equal(follower.finalityLagMs, 0, 'a block that is executed again, and was final long ago, waits for nothing')
  t.end()
})

t.test('what was committed before the start counts from the start on', (t) => {
  const { follower, at, certify } = open(7)
  follower.recall()
  at.nowMs = 61_000
  t.equal(follower.finalityLagMs, 61_000)
  certify(7)
  t.equal(follower.finalityLagMs, 0)
  t.end()
})
