// A node names only the latest 1,000 new records, and counts the others.
import t from 'tap'
import { ChartNews } from '../../../node/api/charts/news.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { times } from '../../fuzz/draw.ts'
import { ConsentWorld } from '../../helpers/worlds/consent-world.ts'

const { signal } = new AbortController()

t.test('of more than 1,000 new records, the latest are named', async (t) => {
  const world = new ConsentWorld()
  world.grant()
  world.store(['seen'])
  const after = Number(world.height)
  const packs = times(5, (pack) => times(pack === 0 ? 30 : 250, (at) => `result ${pack}.${at}`))
  for (const names of packs) t.equal(world.store(names), 'OK')
  const permit = world.ask(world.doctor, {
    selection: { keys: [world.recordId('seen').subarray(0, 16)] },
  })
  const height = Number(world.height)
  const parts = {
    clock: { nowMs: () => Number(world.timeMs) },
    executor: { tip: { height } },
    ledger: { lastHeight: () => height },
    world: { view: () => world.state, height },
  }

  const { items, ...counted } = await new ChartNews(parts, {}).name(permit, after, signal)
  t.strictSame(counted, { count: 1030, isCountCut: false, height })
  t.strictSame(
    new Set(items.map(({ record }) => record)),
    new Set(packs.slice(1).flatMap((names) => names.map((name) => toHex(world.recordId(name))))),
  )
})
