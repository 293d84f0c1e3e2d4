// Goal: whatever a lying leader has left at the end of the survivors' logs, the chain goes on after a recovery (DESIGN §5.11).
// Method: whole nodes; entries are put into their ledgers as a node has them that was stopped before it could refuse them.
import t from 'tap'
import type { Test } from 'tap'
import { loadConfig } from '../../../node/config/config.ts'
import { openOffline } from '../../../node/chain/offline-stores.ts'
import type { SteleNode } from '../../../node/runtime/stele-node.ts'
import type { Entry } from '../../../state/ledger/record.ts'
import { LEAN, createCluster, lead, until } from '../../helpers/cluster.ts'
import type { TestCluster } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { settled } from '../../helpers/governance.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'
import { recovered } from '../../helpers/recovered.ts'

t.setTimeout(290_000)

const DAY_MS = 86_400_000
type Left = Omit<Entry, 'index' | 'term'>

const junk: Left = { kind: 'normal', height: 0, data: Uint8Array.of(1, 2, 3) }

/** A sound block behind the leader's newest, dated so far ahead. */
function blockOf({ parts: { executor, driver } }: SteleNode, cluster: TestCluster, aheadMs: number): Left {
  const { lastIndex, term } = driver.status
  const outcome = executor.propose(lastIndex + 1, term, BigInt(Date.now() + aheadMs), [cluster.enrolment(0, aheadMs + 60_000)])
  if (!('block' in outcome)) throw new Error('no block was cut')
  executor.discard(outcome.block)
  return { kind: 'normal', height: outcome.block.height, hash: outcome.block.hash, data: outcome.data }
}

/** `leave`: what the logs of the two survivors end with, of junk and of one of two sound blocks; the second one's as the first one's unless given. */
async function goesOnAfter(t: Test, leave: (blocks: { readonly now: Left; readonly ahead: Left }) => readonly (readonly Left[])[], height?: number): Promise<void> {
  const damaged = Promise.withResolvers<never>()
  const { logger } = keepingLogger(({ phrase }) => { if (phrase.startsWith('state damaged')) damaged.reject(new Error('a survivor takes its sound state for damaged')) })
  const cluster = await createCluster(testDirectory(t), 4, { config: LEAN, logger })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  const leader = await lead(cluster, 0)
  t.equal(await settled(leader, cluster.enrolment()), 'OK')
  await until(() => [0, 1].every((i) => cluster.nodes[i]!.parts.store.finalHeight === 1))
  const left = leave({ now: blockOf(leader, cluster, 0), ahead: blockOf(leader, cluster, DAY_MS) })
  const { term, lastIndex } = leader.parts.driver.status
  for (const i of [2, 1, 0]) await cluster.stopNode(i)
  for (const i of [0, 1]) {
    const { ledger, close } = await openOffline(loadConfig(cluster.files.members[i]!.config).dataDir, cluster.files.chain)
    await ledger.append({ entries: (left[i] ?? left[0]!).map((entry, at) => ({ ...entry, term, index: lastIndex + 1 + at })) })
    await close()
  }
  await recovered(cluster, height)
  await Promise.race([Promise.all([0, 1].map((i) => cluster.startNode(i))), damaged.promise])
  const next = await cluster.leader()
  t.equal(await settled(next, cluster.enrolment()), 'OK')
  await until(() => [0, 1].every((i) => cluster.nodes[i]!.parts.store.finalHeight === next.parts.executor.tip.height))
  t.same([0, 1].map((i) => cluster.nodes[i]!.parts.rules.members.epoch), [1, 1])
}

t.test('a recovery from below a block dated ahead gives it up, with the junk behind it', (t) => goesOnAfter(t, ({ ahead }) => [[ahead, junk]], 1))

t.test('a recovery gives up junk right behind the block that it goes on from', (t) => goesOnAfter(t, () => [[junk]]))

t.test('a survivor that holds the block named behind junk takes it from another', (t) => goesOnAfter(t, ({ now }) => [[now], [junk, now]]))
