// A node takes the audit details and proofs that it lacks, and believes only a founded erasure.
import t from 'tap'
import { RecentTrail } from '../../../node/trail/recent-trail.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { openScene } from './scene.ts'

const { signal } = new AbortController()

/** Node 4 has the decisions without details or proofs. Node 1 speaks for the patients. */
async function withNewNode(t, length) {
  const { nodes, cluster, block } = await openScene(t, 4)
  const made = await block(
    Array.from({ length }, (_, i) => i),
    nodes.slice(0, 3),
  )
  const fresh = nodes[3]
  await fresh.world.amend(made.map(({ row }) => row))
  // The scene's proofs are no receipt bundles.
  fresh.trail.proves = (_, value) => made.some(({ proof }) => equalBytes(proof, value))
  async function ask(node, body) {
    if (!cluster.down.has(node)) return recent[node - 1].answer(body)
    throw new SteleError({ code: 'P2P_UNREACHABLE', message: 'down' })
  }
  const ports = { ask, mayErase: async (node) => node === 1, voterCount: () => 4, logger }
  const recent = nodes.map((node) => new RecentTrail({ ...node, ...ports, store: node.chain }))
  const copy = (peers = [1, 2, 3]) => recent[3].copyFrom(peers, peers, signal)
  async function stateOf(each) {
    if (await fresh.mailbox.isDeleted(each)) return 'erased'
    const entry = await fresh.mailbox.get(each)
    if (entry === undefined) return 'none'
    return equalBytes(entry.sealed, each.sealed) ? 'held' : 'false'
  }
  return { nodes, cluster, made, fresh, copy, states: () => Promise.all(made.map(stateOf)) }
}

t.test("it copies more than a page, and none of one voter's false values", async (t) => {
  const { nodes, made, fresh, copy, states } = await withNewNode(t, 260)
  await nodes[0].mailbox.forget(made[0])
  await nodes[0].mailbox.put({ ...made[0], sealed: bytes32('false'), origin: 1, untilMs: null })
  await nodes[0].world.amend([{ key: made[0].rows.at(-1).key, value: bytes32('false') }])
  t.same(await copy(), [1, 2, 3])
  t.same([...new Set(await states())], ['held'])
  const proofs = await Promise.all(made.map(({ row }) => fresh.trail.proof(row)))
  t.ok(made.every(({ proof }, i) => equalBytes(proof, proofs[i])))
})

t.test('erased details stay erased, and one other voter cannot erase any', async (t) => {
  const { nodes, cluster, made, copy, states } = await withNewNode(t, 4)
  for (const [i, erasers] of [[1], [2, 3], [1, 2], [2]].entries())
    for (const id of erasers) await nodes[id - 1].mailbox.delete(made[i])
  t.same(await copy([3]), [], 'a minority proves nothing')
  t.same(await states(), ['none', 'none', 'none', 'none'])
  cluster.down.add(1)
  t.same(await copy(), [2, 3])
  t.same(await states(), ['held', 'erased', 'none', 'none'])
  cluster.down.clear()
  await copy()
  t.same(await states(), ['erased', 'erased', 'erased', 'held'])
})

t.test('a renewal checks the archive before its next round is due', async (t) => {
  const { nodes, block, endPeriod } = await openScene(t, 2)
  const [{ row }] = await block([1])
  await endPeriod()
  await endPeriod()
  for (const { trail } of nodes) await trail.archiver.run()
  const [{ trail, store }] = nodes
  const { blob } = (await trail.rows.partOf(row.key)).ref
  await store.delete(blob)
  await trail.archiver.run()
  t.notOk(await store.has(blob))
  t.ok(await trail.archiver.renew())
  t.ok(await store.has(blob))
})
