// The download of a snapshot of version 2: it refuses wrong pages, and resumes page by page.
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { chunkQuery, SNAPSHOT_METHODS } from '../../../node/sync/snapshot-server.ts'
import { decode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { largeState } from '../snapshot/large-state.ts'
import { download, writeHeld } from '../snapshot/transfer.ts'

const PARTS_PER_PAGE = 4
const silence = () => new SteleError({ code: 'P2P_TIMED_OUT', message: 'no answer' })

async function served(t) {
  const directory = testDirectory(t)
  const { folder, world, close } = await largeState(directory, 10)
  await writeHeld(folder, world.hold(), { chunkBytes: 1_000, partsPerPage: PARTS_PER_PAGE })
  const { root } = world
  await close()
  const { manifest } = await folder.manifest(1)
  return { folder, root, manifest, target: join(directory, 'downloaded') }
}

t.test('a changed page counts against its sender, and another member serves it', async (t) => {
  const { folder, root, target } = await served(t)
  const blamed = new Set()
  const world = await download(folder, target, memoryDatabase(), {
    nodes: [1, 2],
    answer: ({ node, method }, bytes) =>
      node === 1 && method === SNAPSHOT_METHODS.page ? bytes.with(9, bytes[9] ^ 1) : bytes,
    blame: (node, code) => blamed.add(`${node} ${code}`),
  })
  t.same(world.root, root)
  t.same([...blamed], ['1 SNAPSHOT_CHUNK_CORRUPT'])
  const filesIn = (path) => readdirSync(path, { recursive: true }).toSorted()
  t.same([...filesIn(target), 'manifest'], filesIn(folder.of(1)), 'the node can serve it in turn')
})

t.test('a silent member is not asked again for each page', async (t) => {
  const { folder, root, manifest, target } = await served(t)
  let asked = 0
  const answer = ({ node }, bytes) => {
    if (node !== 1) return bytes
    asked++
    throw silence()
  }
  const world = await download(folder, target, memoryDatabase(), { nodes: [1, 2], answer })
  t.same(world.root, root)
  t.ok(asked <= 4 && manifest.pages.length > 4, `asked ${asked} times`)
})

t.test('an interrupted download goes on at its unfinished page', async (t) => {
  const { folder, root, manifest, target } = await served(t)
  const database = memoryDatabase()
  const cutAt = 3 * PARTS_PER_PAGE + 2
  const breaking = ({ method, body }, bytes) => {
    if (method === SNAPSHOT_METHODS.chunk && decode(chunkQuery, body).chunk >= cutAt)
      throw silence()
    return bytes
  }
  await t.rejects(download(folder, target, database, { answer: breaking }), {
    code: 'SNAPSHOT_UNAVAILABLE',
  })
  writeFileSync(join(target, '000005', 'entries'), 'damaged')
  // A download that read the finished pages again would miss this file, and fetch it.
  rmSync(join(target, '000000', '000001.part'))

  const asked = []
  const progress = []
  const world = await download(folder, target, database, {
    answer: ({ method }, bytes) => {
      asked.push(method)
      return bytes
    },
    onProgress: (each) => progress.push(each),
  })
  t.same(world.root, root)
  t.equal(asked.filter((method) => method === SNAPSHOT_METHODS.page).length, 1)
  t.equal(asked.length, 1 + manifest.parts - cutAt)
  t.has(progress[0], { parts: cutAt, of: manifest.parts })
  t.has(progress.at(-1), { parts: manifest.parts, bytes: Number(manifest.bytes) })
})
