/**
 * How near to etcd's latency could a node come on this machine? One client writes in short turns to etcd, to two skeletons of a node (floor-node.ts) and to three real nodes. Each turn is held
 * against etcd's of the same round, so that a machine which changes its speed treats all alike. Needs `etcd` on the PATH.
 * Usage: node bench/floor.ts [rounds, default 30]
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Cleanup } from './cleanup.ts'
import { EtcdCluster } from './etcd.ts'
import { ETCD_VALUE_BYTES, GrpcClient } from './etcd-client.ts'
import type { Ready } from './floor-node.ts'
import { measureLatency, PAUSE_MS, timeEach } from './latency.ts'
import { sendBody, SocketClient } from './load.ts'
import { median, quantile, sleep } from './measure.ts'
import { BenchNetwork, NODES } from './network.ts'
import { enrolments, openInstitutions } from './transactions.ts'

const WARM_UP_WRITES = 12_000
/** What a turn leaves to be done is over after so many ms. */
const REST_MS = 100

/** So many writes one after another; resolves with their median time in ms. */
type Turn = (writes: number, pauseMs: number) => Promise<number>

async function etcd(cleanup: Cleanup): Promise<Turn> {
  const client = new GrpcClient((await EtcdCluster.start(cleanup)).urls[0]!)
  cleanup.add(() => client.close())
  return async (writes, pauseMs) => median(await timeEach(writes, () => client.put(), pauseMs))
}

async function skeleton(cleanup: Cleanup, kind: 'bare' | 'signed'): Promise<Turn> {
  const directory = mkdtempSync(join(tmpdir(), 'stele-floor-'))
  cleanup.add(() => rmSync(directory, { recursive: true, force: true }))
  const children = Array.from({ length: NODES }, (_, i) => fork(join(import.meta.dirname, 'floor-node.ts'), [`${i + 1}`, directory, kind]))
  cleanup.add(() => { for (const child of children) child.kill() })
  const heard = (): Promise<unknown[]> => Promise.all(children.map(async (child) => (await once(child, 'message'))[0]))
  const ready = await heard() as Ready[]
  for (const child of children) child.send(ready.map(({ addresses }) => addresses))
  await heard()
  const client = new SocketClient(ready[0]!.url)
  cleanup.add(() => client.close())
  const body = sendBody([new Uint8Array(ETCD_VALUE_BYTES)], 'committed')
  return async (writes, pauseMs) => median(await timeEach(writes, async () => { JSON.parse(await client.post(body)) }, pauseMs))
}

async function nodes(cleanup: Cleanup): Promise<Turn> {
  const network = await BenchNetwork.start(cleanup)
  const institutions = await openInstitutions(network.directory)
  return async (writes, pauseMs) => (await measureLatency(network, enrolments(institutions, writes), 'committed', 'WebSocket', pauseMs)).p50
}

/** Prints each beside the first: the median of the rounds' ratios, and their quartiles. */
async function compare(turns: Readonly<Record<string, Turn>>, rounds: number, writes: number, pauseMs: number): Promise<void> {
  const all = Object.entries(turns).map(([name, turn]) => ({ name, turn, times: [] as number[] }))
  for (let round = 0; round < rounds; round++) {
    for (const { turn, times } of round % 2 === 0 ? all : all.toReversed()) {
      await sleep(REST_MS)
      times.push(await turn(writes, pauseMs))
    }
  }
  console.log(`p50 of a client that pauses ${pauseMs} ms, ${rounds} rounds of ${writes} writes`)
  for (const { name, times } of all) {
    const ratio = (at: number): string => quantile(times.map((time, round) => time / all[0]!.times[round]!), at).toFixed(2)
    console.log(`  ${name.padEnd(26)}${median(times).toFixed(2)} ms  ${ratio(0.5)} × (${ratio(0.25)} to ${ratio(0.75)})`)
  }
}

const rounds = Number(process.argv[2] ?? 30)
const cleanup = new Cleanup()
cleanup.onSignals()
try {
  const turns = { 'etcd': await etcd(cleanup), 'skeleton': await skeleton(cleanup, 'bare'), 'skeleton with signatures': await skeleton(cleanup, 'signed'), 'nodes': await nodes(cleanup) }
  for (const [name, turn] of Object.entries(turns)) {
    process.stderr.write(`warming up: ${name}\n`)
    await turn(WARM_UP_WRITES, 0)
  }
  await compare(turns, rounds, 150, 0)
  await compare(turns, rounds, 25, PAUSE_MS)
} finally {
  await cleanup.run()
}
