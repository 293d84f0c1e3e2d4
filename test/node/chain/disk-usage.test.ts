import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { DiskReadings } from '../../../node/chain/disk-usage.ts'
import { FolderSize } from '../../../node/chain/folder-size.ts'
import type { SteleNode } from '../../../node/runtime/stele-node.ts'
import { nodeFileSystem } from '../../../state/fs/node-file-system.ts'
import { createCluster, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'

t.test('sizes are read again and again, also of folders that come later', async (t) => {
  const dataDir = t.testdir({})
  const { logger, lines } = keepingLogger()
  const disk = new DiskReadings(dataDir, logger, 1)
  t.teardown(() => disk.stop())
  await disk.start()
  t.ok(disk.freeBytes > 0)
  t.same([disk.databaseBytes, disk.ledgerBytes], [0, 0])
  mkdirSync(join(dataDir, 'state'))
  writeFileSync(join(dataDir, 'state', 'CURRENT'), 'MANIFEST')
  await until(() => disk.databaseBytes === 8)
  rmSync(dataDir, { recursive: true })
  await until(() => disk.freeBytes === 0)
  await new Promise((resolve) => setTimeout(resolve, 20))
  t.match(lines.map(({ phrase }) => phrase), [/cannot be measured/])
  t.equal(lines.length, 1, 'told once')
})

t.test('a large folder is measured in slices, and estimated until they have covered it', async (t) => {
  const folder = t.testdir({ a: '1', b: '1', c: '111', d: '111' })
  const size = new FolderSize(folder, 2)
  t.same([await size.read(), await size.read()], [4, 8])
  rmSync(join(folder, 'a'))
  writeFileSync(join(folder, 'd'), '11111')
  t.same([await size.read(), await size.read()], [7, 9])
})

t.test('a node tells them before its stores are open: while the state is made again the disk may fill up', async (t) => {
  const told: number[] = []
  const lock: typeof nodeFileSystem.lock = (path) => {
    told.push((cluster.nodes[0] as SteleNode).databaseBytes)
    return nodeFileSystem.lock(path)
  }
  const cluster = await createCluster(testDirectory(t), 1, { fileSystemOf: () => ({ ...nodeFileSystem, lock }) })
  t.teardown(() => cluster.stop())
  await cluster.startNode(0)
  await cluster.stopNode(0)
  await cluster.startNode(0)
  t.equal(told[0], 0)
  t.ok(told.at(-1)! > 0)
})
