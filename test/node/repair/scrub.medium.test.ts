// A start leaves old data to the scrub. Damage that is found later makes the next start repair it.
import { readdirSync, readFileSync, statSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { ProgressFile } from '../../../node/repair/scrub-progress.ts'
import { StoreScrub } from '../../../node/repair/scrub.ts'
import { checkNextRows, isTable } from '../../../node/repair/state-scrub.ts'
import { u32Bytes } from '../../../primitives/bytes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { openDatabase } from '../../../state/db/database.ts'
import { rowKey } from '../../../state/db/keyspace.ts'
import { nodeFileSystem } from '../../../state/fs/node-file-system.ts'
import { createCluster, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { flipBit, recordsIn } from '../../helpers/flip.ts'

const failures = []
const cluster = await createCluster(testDirectory(t), 1, {
  config: { ledger: { segmentBytes: 16_384 + 4_096 } },
  // Makes a flipped bit look like decay.
  fileSystemOf: () => ({ ...nodeFileSystem, stamp: async () => '' }),
  onFatal: (_, error) => failures.push(error.code),
})
t.teardown(() => cluster.stop())
let { parts } = await cluster.startNode(0)
const { dataDir } = parts.config
const state = join(dataDir, 'state')
const newScrub = () =>
  new StoreScrub(dataDir, { logger: silentLogger, signal: new AbortController().signal })
const filesOfState = () => readdirSync(state).map((name) => join(state, name))
const wasRebuilt = () => readdirSync(dataDir).some((name) => name.startsWith('state.damaged-'))

async function restart(meanwhile = () => {}) {
  await cluster.stopNode(0)
  await meanwhile()
  parts = (await cluster.startNode(0)).parts
}

t.test(
  'damage in a summarized segment is met on a read, and repaired by the next start',
  async (t) => {
    await cluster.leader()
    for (let height = 0; height < 12; height++) {
      await parts.admission.admit(cluster.enrolment().bytes)
      parts.driver.kick()
      await until(() => parts.store.height > height && parts.finality.finalHeight > height)
    }
    await until(() => readdirSync(join(dataDir, 'ledger')).includes('00000001.summary'))
    await restart(async () => {
      const { path, payloadOffset } = (await recordsIn(dataDir)).find(
        ({ record }) => record.type === 'certificate',
      )
      flipBit(path, payloadOffset + 20)
    })
    t.throws(() => parts.ledger.certificateCovering(1), { code: 'LEDGER_DAMAGED' })
    t.same(failures.splice(0, 1), ['LEDGER_DAMAGED'])
    await restart()
    t.equal(parts.ledger.certificateCovering(1).height, 2)
  },
)

t.test('a large state is checked in slices that resume, and rebuilt when one fails', async (t) => {
  await restart(async () => {
    const database = await openDatabase(state)
    const value = new Uint8Array(40_000).fill(0x61)
    await database.write(
      Array.from({ length: 900 }, (_, i) => ({ key: rowKey('transaction', u32Bytes(i)), value })),
      { sync: false },
    )
    await database.close()
  })
  const progress = new ProgressFile(state)
  await until(() => progress.read() !== undefined)
  const steps = []
  do {
    await newScrub().stepState(parts.world, Date.now() + DAY_MS)
    steps.push(progress.read())
  } while (steps.at(-1).file > 0 || steps.at(-1).row !== '')
  t.match(
    steps.slice(-2),
    [
      { file: 0, row: '00' },
      { file: 0, row: '' },
    ],
    'tables, then rows',
  )
  t.ok(steps.length > 2)

  await restart(async () => {
    // Leaves nothing for a compaction to replace during the test.
    const database = await openDatabase(state)
    await database.compact({ from: Uint8Array.of(0), to: Uint8Array.of(0xff) })
    await database.close()
    const table = filesOfState().find((file) => isTable(file) && statSync(file).size > 2 ** 24)
    flipBit(table, readFileSync(table).indexOf('a'.repeat(100), 2 ** 23) + 50)
    utimesSync(table, 0, 0)
    await progress.write({ startMs: 0, file: 0, row: '' })
  })
  t.notOk(wasRebuilt(), 'the start did not read the table')
  await until(() => failures.includes('STATE_DAMAGED'))
  t.equal(progress.read(), undefined)
  await t.rejects(
    checkNextRows(parts.world, '00', async () => {}),
    { code: 'STATE_DAMAGED' },
  )
  await restart()
  t.ok(wasRebuilt())
  t.equal(parts.store.height, 12)
})
