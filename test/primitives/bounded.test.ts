import t from 'tap'
import { forEachBounded } from '../../primitives/bounded.ts'

t.test(
  'bounded work keeps its bound, and a failure stops taking new items but lets running ones end',
  async (t) => {
    let running = 0
    let most = 0
    const seen: number[] = []
    await forEachBounded([1, 2, 3, 4, 5], 2, async (item) => {
      most = Math.max(most, ++running)
      await Promise.resolve()
      seen.push(item)
      running--
    })
    t.equal(most, 2)
    t.same(seen.sort(), [1, 2, 3, 4, 5])
    const ended: number[] = []
    await t.rejects(
      forEachBounded([1, 2, 3, 4, 5, 6], 2, async (item) => {
        if (item === 1) throw new Error('first failed')
        await new Promise(setImmediate)
        ended.push(item)
      }),
      { message: 'first failed' },
    )
    t.same(ended, [2])
  },
)
