// Goal: whatever a lying leader has left at the end of the survivors' logs, the chain goes on after a recovery (DESIGN §5.11).
// Method: whole nodes; entries are put into their ledgers as a node has them that was stopped before it could refuse them.
import t from 'tap'
import type { Test } from 'tap'
import { loadConfig } from '../../node/config.ts'
import { openOffline } from '../../node/offline-stores.ts'
import type { SteleNode } from '../../node/stele-node.ts'
import type { Entry } from '../../state/ledger-record.ts'
import { createCluster, lead, until } from '../helpers/cluster.ts'
import type { TestCluster } from '../helpers/cluster.ts'
import { testDirectory } from '../helpers/directory.ts'
import { settled } from '../helpers/governance.ts'
import { keepingLogger } from '../helpers/log-lines.ts'
import { recovered } from '../helpers/recovered.ts'

t.setTimeout(120_000)

const DAY_MS = 86_400_000
type Left = Omit<Entry, 'index' | 'term'>

const junk: Left = { kind: 'normal', height: 0, data: Uint8Array.of(1, 2, 3) }

/** A sound block behind the leader's newest, dated tomorrow. */
function datedAhead({ parts: { executor, driver } }: SteleNode, cluster: TestCluster): Left {
  const { lastIndex, term } = driver.status
  const outcome = executor.propose(lastIndex + 1, term, BigInt(Date.now() + DAY_MS), [cluster.enrolment(0, DAY_MS + 60_000)])
  if (!('block' in outcome)) throw new Error('no block was cut')
  executor.discard(outcome.block)
  return { kind: 'normal', height: outcome.block.height, hash: outcome.block.hash, data: outcome.data }
}

async function goesOnAfter(t: Test, leave: (leader: SteleNode, cluster: TestCluster) => readonly Left[], height?: number): Promise<void> {
  const damaged = Promise.withResolvers<never>()
  const { logger } = keepingLogger(({ phrase }) => { if (phrase.startsWith('state damaged')) damaged.reject(new Error('a survivor takes its sound state for damaged')) })
  const cluster = await createCluster(testDirectory(t), 4, { logger })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  const leader = await lead(cluster, 0)
  t.equal(await settled(leader, cluster.enrolment()), 'OK')
  await until(() => [0, 1].every((i) => cluster.nodes[i]!.parts.store.finalHeight === 1))
  const left = leave(leader, cluster)
  const { term, lastIndex } = leader.parts.driver.status
  for (const i of [2, 1, 0]) await cluster.stopNode(i)
  for (const i of [0, 1]) {
    const { ledger, close } = await openOffline(loadConfig(cluster.files.members[i]!.config).dataDir, cluster.files.chain)
    await ledger.append({ entries: left.map((entry, at) => ({ ...entry, term, index: lastIndex + 1 + at })) })
    await close()
  }
  await recovered(cluster, height)
  await Promise.race([Promise.all([0, 1].map((i) => cluster.startNode(i))), damaged.promise])
  t.equal(await settled(await cluster.leader(), cluster.enrolment()), 'OK')
  await until(() => [0, 1].every((i) => cluster.nodes[i]!.parts.store.finalHeight === 3))
  t.same([0, 1].map((i) => cluster.nodes[i]!.parts.store.block(2)!.header.epoch), [1, 1])
}

t.test('a recovery from below a block dated ahead gives it up, with the junk behind it', (t) => goesOnAfter(t, (leader, cluster) => [datedAhead(leader, cluster), junk], 1))

t.test('a recovery gives up junk before a block that is dated ahead', (t) => goesOnAfter(t, (leader, cluster) => [junk, datedAhead(leader, cluster)]))

t.test('a recovery gives up junk right behind the block that it goes on from', (t) => goesOnAfter(t, () => [junk]))
