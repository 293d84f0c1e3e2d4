// What a backup keeps of the rules for reading in an outage.
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { nodeFiles } from '../../../node/backup/file-source.ts'
import { itemSchema } from '../../../node/backup/format.ts'
import { LocalRules } from '../../../node/chain/outage-rules.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { testDirectory } from '../../helpers/directory.ts'

async function rulesIn(dataDir) {
  const rules = new LocalRules(dataDir)
  await rules.open()
  return rules
}

/** Passes the folder's files through the backup's format, and returns the restored node's rules. */
async function restore(t, dataDir) {
  const restored = testDirectory(t)
  for await (const item of nodeFiles(dataDir)) {
    const { path, data } = decode(itemSchema, encode(itemSchema, item)).value
    writeFileSync(path.replace(/^data/, restored), data, { flag: 'a' })
  }
  return (await rulesIn(restored)).current
}

t.test('a restored node has the restrictions, but no outage and no break-glass', async (t) => {
  const dataDir = testDirectory(t)
  const rules = await rulesIn(dataDir)
  await rules.update(() => ({
    outage: { sinceMs: 1, untilMs: 2 },
    emergencies: [{ clinician: 'aa', subject: 'bb', sinceMs: 1, full: true }],
  }))
  t.strictSame(await Array.fromAsync(nodeFiles(dataDir)), [], 'nothing is closed yet')

  const restrictions = [
    { kind: 'reader', account: 'aa', officer: 'cc', timeMs: 1 },
    { kind: 'chart', account: 'bb', officer: 'cc', timeMs: 2 },
  ]
  await rules.update(() => ({ restrictions }))
  t.strictSame(await restore(t, dataDir), { outage: null, restrictions, emergencies: [] })

  writeFileSync(rules.path, 'noise')
  t.equal(await restore(t, dataDir), undefined, 'damaged rules open nothing there either')
})
