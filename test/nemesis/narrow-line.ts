/**
 * How long does a cluster stand when the node that its quorum needs is far behind, over a narrow line? Three real nodes: one is away while the ledger grows, and comes back as another dies.
 * Usage: node test/nemesis/narrow-line.ts [Mbit/s, default 10] [transactions missed, default 20000]. Exits with 1 when it stands five times as long as the line needs, and half a minute.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cleanup } from '../../bench/cleanup.ts'
import { LoadClient, sendBody } from '../../bench/load.ts'
import type { Answer } from '../../bench/load.ts'
import { enrolments, openInstitutions } from '../../bench/transactions.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { NemesisCluster } from './cluster.ts'

const BATCH = 100
const [megabits = 10, count = 20_000] = process.argv.slice(2).map(Number)
const bytesPerSecond = (megabits * 1e6) / 8

/** False when one of them is refused, or not committed within the node's ten seconds. */
async function commits(client: LoadClient, transactions: readonly Transaction[]): Promise<boolean> {
  const answers = [JSON.parse(await client.post(sendBody(transactions.map(({ bytes }) => bytes), 'committed'))) as Answer | Answer[]].flat()
  return answers.every(({ result }) => ['committed', 'final'].includes((result as { status: string } | undefined)?.status ?? ''))
}

async function leaderOf(cluster: NemesisCluster): Promise<number> {
  for (let tries = 0; tries < 300; tries++, await sleep(100)) {
    const leader = await cluster.leader()
    if (leader !== undefined) return leader
  }
  throw new Error('the nodes elect no leader')
}

const cleanup = new Cleanup()
cleanup.onSignals()
try {
  const directory = mkdtempSync(join(tmpdir(), 'stele-narrow-'))
  cleanup.add(async () => rmSync(directory, { recursive: true, force: true }))
  const cluster = await NemesisCluster.create(directory, 3, undefined)
  cleanup.add(() => cluster.stop().then(() => cluster.mesh.close()))
  await cluster.start()
  const leader = await leaderOf(cluster)
  const [behind, dying] = [(leader + 1) % 3, (leader + 2) % 3]
  const client = new LoadClient(cluster.url(leader), 10)
  cleanup.add(async () => client.close())
  const term = async (): Promise<number> => (await client.call<{ term: number }>('node_info', {})).term

  await cluster.kill(behind)
  const [last, ...missed] = enrolments(await openInstitutions(directory), count + 1)
  const lineSeconds = missed.reduce((sum, { bytes }) => sum + bytes.length, 0) / bytesPerSecond
  await Promise.all(Array.from({ length: 10 }, async () => {
    while (missed.length > 0) if (!(await commits(client, missed.splice(0, BATCH)))) throw new Error('two sound nodes do not commit')
  }))

  const termBefore = await term()
  cluster.mesh.disturbances = [(from, to) => (from === behind + 1 || to === behind + 1 ? { bytesPerSecond, delayMs: 10 } : undefined)]
  await cluster.startNode(behind)
  const started = performance.now()
  const seconds = (): number => (performance.now() - started) / 1000
  await sleep(1000) // It asks the others who takes part before it follows a leader.
  await cluster.kill(dying)
  let committed = false
  while (!(committed = await commits(client, [last!])) && seconds() < 30 + 5 * lineSeconds) await sleep(100)
  console.log(`${megabits} Mbit/s, ${count} transactions behind: ${committed ? 'commits again' : 'STILL STANDS'} after ${seconds().toFixed(1)} s = ${(seconds() / lineSeconds).toFixed(2)} × what the line needs; ${(await term()) - termBefore} elections`)
  process.exitCode = committed ? 0 : 1
} finally {
  await cleanup.run()
}
