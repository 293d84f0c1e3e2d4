// Checks that a start on an old copy of the data folder is refused, and leaves the node its vote.
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readKeys } from '../../../keystore/keys.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { NodeProcess } from '../../../node/node-process.ts'
import { createCluster, FAST, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'

t.setTimeout(0)
const OUTDATED = { code: 'NODE_DATA_OUTDATED' }
const { files, enrolment } = await createCluster(testDirectory(t), 4)
const { logger, lines } = keepingLogger()
const running = new Map<number, NodeProcess>()
const fatal: unknown[] = []
const data = join(files.members[3]!.folder, 'data')

async function start(...indexes: number[]): Promise<void> {
  for (const i of indexes) {
    const { config: path, folder, passphraseFile } = files.members[i]!
    const config = {
      ...loadConfig(path),
      consensus: FAST,
      verifier: { threads: 0 },
      ledger: { segmentBytes: 2 ** 21 },
    }
    const passphrase = readFileSync(passphraseFile, 'utf8').trim()
    const keys = await readKeys(join(folder, 'node.json'), 'node', passphrase)
    const settings = { config, genesis: files.genesis, keys }
    running.set(i, new NodeProcess(settings, logger, (error) => fatal.push(error)))
    await running.get(i)!.start()
  }
}

async function stop(...indexes: number[]): Promise<void> {
  await Promise.all(indexes.map((i) => running.get(i)?.stop()))
  for (const i of indexes) running.delete(i)
}

/** Finalizes a block, and waits until each running node knows that the others committed it. */
async function write(): Promise<void> {
  const all = [...running.values()].map(({ node }) => node.parts)
  const before = Math.max(...all.map(({ store }) => store.height))
  await until(() => all.every(({ driver }) => driver.leader !== 0))
  const { admission, relay, driver } = all[0]!
  relay.relay((await admission.admit(enrolment().bytes)).transaction)
  driver.kick()
  await until(() => all.every(({ finality }) => finality.finalHeight > before))
  const last = Math.min(...all.map(({ driver }) => driver.status.committedIndex))
  const start = { boot: 1e6, committed: 0, last: last - 1, startTerm: 1e6, startLast: 0, start: 0 }
  await until(() =>
    all.every(({ presence, config }) =>
      all.every(({ config: { node } }) => node === config.node || presence.objection(node, start)),
    ),
  )
}

function put(copy: string): void {
  rmSync(data, { recursive: true })
  cpSync(`${data}-${copy}`, data, { recursive: true })
}

async function refusal(): Promise<unknown> {
  await until(() => fatal.length > 0)
  await stop(3)
  return fatal.splice(0)[0]
}

t.teardown(() => stop(0, 1, 2, 3))
await start(0, 1, 2, 3)
await write()
await stop(3)
cpSync(data, `${data}-old`, { recursive: true })
await start(3)
await write()
await stop(3)
cpSync(data, `${data}-right`, { recursive: true })

t.test('an old copy is refused by the peers, and from then on by itself', async (t) => {
  put('old')
  await start(3)
  t.match(await refusal(), { ...OUTDATED, details: { by: Array, reason: String } })
  await t.rejects(start(3), { ...OUTDATED, details: { marker: join(data, 'outdated') } })
})

t.test('so is an empty folder', async (t) => {
  rmSync(data, { recursive: true })
  await start(3)
  t.match(await refusal(), OUTDATED)
})

t.test('an old copy that starts before its peers is refused when they come', async (t) => {
  await stop(0, 1, 2)
  put('old')
  await start(3, 0, 1)
  t.match(await refusal(), OUTDATED)
  await stop(0, 1)
})

t.test('the right folder then starts from cold, and its vote is needed and counted', async (t) => {
  renameSync(join(data, 'outdated'), join(`${data}-right`, 'outdated'))
  put('right')
  await start(3, 0, 1)
  await write()
  t.strictSame(fatal, [])
  t.strictSame(
    lines.filter(({ fields }) => fields['code'] === 'NODE_REGRESSED'),
    [],
  )
})

t.test('one peer that objects falsely does not stop a node', async (t) => {
  await stop(0, 1, 3)
  const path = join(files.members[2]!.folder, 'data/presence.json')
  writeFileSync(path, JSON.stringify([[4, { boot: 1000, committed: 0, last: 0 }]]))
  const objections = () => lines.filter(({ fields }) => fields['code'] === OUTDATED.code).length
  const before = objections()
  await start(2, 3)
  await until(() => objections() > before)
  await stop(2)
  await start(0, 1)
  await write()
  t.strictSame(fatal, [])
})
