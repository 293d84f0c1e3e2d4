// The snapshots that the releases stored still install. From the installed state, this version
// writes the same bytes again, so its nodes agree with a release's.
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import t from 'tap'
import { readGenesis } from '../../node/genesis-file.ts'
import { restoreState, snapshotBlock, snapshotWindow } from '../../node/snapshot/restore.ts'
import { manifestVersion } from '../../node/snapshot/version.ts'
import { packWindow } from '../../node/snapshot/window.ts'
import { chainIdOf } from '../../primitives/genesis.ts'
import { memoryDatabase } from '../../state/db/memory.ts'
import { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { writeSnapshot } from '../../state/snapshot/write.ts'
import { testDirectory } from '../helpers/directory.ts'
import { unpackFolder } from './archive.ts'

const archives = globSync('*/network.tar.gz', { cwd: import.meta.dirname })
t.ok(archives.length >= 6, 'every release has a fixture')

for (const archive of archives) {
  t.test(`the snapshot of ${dirname(archive)}`, async (t) => {
    const directory = testDirectory(t)
    unpackFolder(join(import.meta.dirname, archive), directory)
    const [path] = globSync(join(directory, '*/data/kept-snapshots/*/manifest'))
    const released = readFileSync(path)
    const genesis = readGenesis(join(directory, 'genesis.json'))
    const chain = chainIdOf(genesis)
    const height = Number(basename(dirname(path)))
    const folder = new SnapshotFolder(dirname(dirname(path)), chain)

    const { lifetimeMsMax } = genesis.parameters
    const world = await restoreState(memoryDatabase(), folder, height, lifetimeMsMax, undefined)
    const read = await folder.manifest(height)
    t.same(world.root, read.header.stateRoot)
    await world.verifyAll()

    const { rows } = world.hold()
    const source = {
      view: rows,
      databaseBytes: 0,
      stateRoot: world.root,
      head: { ...read.manifest, v: manifestVersion(rows, height) },
      window: packWindow(await snapshotWindow(folder, height)),
      block: await snapshotBlock(folder.of(height), read),
    }
    const again = new SnapshotFolder(join(directory, 'again'), chain)
    const written = await writeSnapshot(again, source, { pace: async () => {} })
    t.ok(released.equals(written), 'the manifest, which has the hash of every part')
    const filesOf = (each) => globSync('**/*.part', { cwd: each.of(height) }).toSorted()
    t.same(filesOf(again), filesOf(folder), 'under the names that the release reads')
  })
}
