// A node may be killed at any moment while it deletes an unfinished join.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { discardJoin, joinFolder, STAGED } from '../../../node/snapshot/install.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.test('a manifest never outlasts one of its parts', async (t) => {
  const dataDir = testDirectory(t)
  const staged = join(joinFolder(dataDir), STAGED.snapshots, '8')
  const manifest = join(staged, 'manifest')
  const parts = ['000000', '000001', '000002'].map((page) => join(staged, page, '000000.part'))
  for (const path of [...parts, manifest]) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, '')
  }
  const discarding = discardJoin(dataDir).then(() => true)
  let isMisleading = false
  // The parts are looked at first, because the deletion goes on in another thread.
  do isMisleading ||= !parts.every(existsSync) && existsSync(manifest)
  while (!(await Promise.race([discarding, nextTurn(false)])))
  t.equal(isMisleading, false)
  t.equal(existsSync(joinFolder(dataDir)), false)
})
