// A stopping node waits for the applier, so a backlog must be written without pauses.
import t from 'tap'
import { Applier } from '../../../node/chain/applier.ts'

const blockAt = (height) => ({
  height,
  index: height,
  hash: new Uint8Array(32),
  header: { timeMs: 0n },
  parentTimeMs: 0n,
  layer: { entryCount: 100 },
  window: { flush: () => undefined },
  transactions: [],
  receipts: [],
  receiptBytes: [],
  historyNodes: [],
})

t.test('settling writes a backlog of snapshot boundaries without pausing', async (t) => {
  const flushed = []
  const world = { flush: async (_layers, { height }) => void flushed.push(height) }
  const boundaries = {
    ends: ({ height }) => height % 5 === 0,
    written: () => undefined,
    reached: () => undefined,
  }
  const head = { height: 0, hash: new Uint8Array(32) }
  const applier = new Applier(world, head, (error) => t.error(error), boundaries)
  for (let height = 1; height <= 20; height++) applier.apply(height, blockAt(height))

  const pauses = t.capture(globalThis, 'setTimeout', setTimeout)
  await applier.settled()
  pauses.restore()
  t.same(flushed, [5, 10, 15, 20])
  // Other tests of this process can still have timers going.
  t.equal(pauses().filter(({ stack }) => stack.includes('node/chain/applier.ts')).length, 0)
})
