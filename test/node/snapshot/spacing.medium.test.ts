import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { SnapshotSchedule } from '../../../node/snapshot/schedule.ts'
import { openDatabase } from '../../../state/db/database.ts'
import { checkStateChunk } from '../../../state/snapshot/install.ts'
import { chooser } from '../../helpers/choose.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { largeState, ROWS_PER_PATIENT } from './large-state.ts'
import { writeHeld } from './transfer.ts'

t.setTimeout(3_600_000)

t.test('a larger state uses fewer of the same heights', async (t) => {
  const rhythm = { snapshotBlocks: 100, snapshotBytes: 670_000 }
  for (const blockBytesMax of [2_000, 50_000, 1_000_000]) {
    const heightsAt = (lastBytes) => {
      const choose = chooser(45)
      const schedule = new SnapshotSchedule()
      const heights = new Set()
      for (let height = 1; height <= 128_000; height++)
        if (schedule.ends(height, choose(blockBytesMax), rhythm, 0, lastBytes)) heights.add(height)
      return heights
    }
    const [all, tenth, whole] = [0, 1e7, 1e8].map(heightsAt)
    t.ok(whole.isSubsetOf(tenth) && tenth.isSubsetOf(all), `blocks of up to ${blockBytesMax} bytes`)
    t.ok(whole.has(6_400) && whole.has(12_800))
    t.ok(whole.size * 1e8 < all.size * 4 * rhythm.snapshotBytes)
  }
  t.ok(new SnapshotSchedule().ends(7, 1, rhythm, 1, 1e12), 'a new epoch always has one')
})

t.test('the same blocks cost the same snapshot bytes with eight times the patients', async (t) => {
  const written = []
  for (const patients of [40, 320]) {
    const state = await largeState(`${testDirectory(t)}/${patients}`, patients)
    const schedule = new SnapshotSchedule()
    await state.block()
    await state.snapshot()
    let bytes = 0
    for (let height = 2; height <= 32; height++) {
      await state.block()
      const rhythm = { snapshotBlocks: 2, snapshotBytes: 32_768 }
      if (schedule.ends(height, 1, rhythm, 0, state.maker.lastBytes))
        bytes += (await state.snapshot()).bytes
    }
    written.push(bytes)
    await state.maker.stop()
    const restarted = state.newMaker()
    await restarted.start()
    t.equal(restarted.lastBytes, state.maker.lastBytes, 'a restart keeps the spacing')
    await restarted.stop()
    await state.close()
  }
  t.ok(written[1] > 0 && written[1] < 1.1 * written[0], `${written.join(' and ')} bytes`)
})

t.test(
  'a snapshot that is written beside blocks proves its own state',
  { timeout: 3_600_000 },
  async (t) => {
    const patients = bySize({ usual: 1_000, full: 1_000_000 })
    const state = await largeState(testDirectory(t), patients)
    await state.block()
    const { root } = state.world
    const delays = monitorEventLoopDelay({ resolution: 1 })
    delays.enable()
    const making = state.snapshot()
    do await state.block()
    while ((await Promise.race([making, sleep(20)])) === undefined)
    delays.disable()
    const { bytes, ms } = await making
    t.comment(
      `${patients} patients: ${bytes} bytes in ${ms} ms, beside ${state.world.height} blocks`,
    )
    t.comment(`event loop delay: p99 ${delays.percentile(99) / 1e6} ms, max ${delays.max / 1e6} ms`)
    let rows = 0
    const parts = state.folder.parts(await state.folder.manifest(1))
    for await (const { n, entry } of parts.entries())
      if (entry.kind === 'state')
        rows += checkStateChunk(entry, await parts.chunk(n, entry), root).rows.length
    t.equal(rows, patients * ROWS_PER_PATIENT)
    await state.close()
    t.same(readdirSync(state.folder.path), ['0000000000000001'], 'the replaced rows are deleted')
  },
)

t.test('blocks go on at every step of a snapshot, and change none of its bytes', async (t) => {
  const directory = testDirectory(t)
  const state = await largeState(directory, 25)
  const options = { chunkBytes: 2_000, partsPerPage: 8, spillBytes: 20_000 }
  const held = state.world.hold(() => openDatabase(join(directory, 'replaced')))
  const quiet = await writeHeld(state.folder, held, options)
  const busy = await writeHeld(state.folder, held, { ...options, pace: state.block })
  t.same(busy, quiet)
  t.ok(state.world.height >= (await state.folder.manifest(1)).manifest.parts)
  await held.release()
  await state.close()
})

t.test('a start deletes what an earlier run left unfinished', async (t) => {
  const state = await largeState(testDirectory(t), 1)
  for (const name of ['0000000000000001.new', '0000000000000001.replaced-1', '0000000000000007']) {
    mkdirSync(join(state.folder.path, name, '000000'), { recursive: true })
    writeFileSync(join(state.folder.path, name, '000000', '000000.part'), 'x')
  }
  await state.maker.start()
  await state.block()
  await state.snapshot()
  t.same(readdirSync(state.folder.path), ['0000000000000001'])
  await state.close()
})

t.test('if replaced rows cannot be kept, only that snapshot is given up', async (t) => {
  const state = await largeState(testDirectory(t), 10)
  await state.block()
  const held = state.world.hold(() => Promise.reject(new Error('no space left on device')))
  state.world.hold = () => held
  const making = state.snapshot()
  delete state.world.hold
  await state.block()
  t.match(await making, { code: 'SNAPSHOT_ABANDONED' })
  t.same(readdirSync(state.folder.path), [])
  await state.block()
  await state.snapshot()
  t.same(await state.folder.heights(), [3])
  await state.close()
})
