// A node that was offline when evidence was gossiped gets it later, even if it returns while the
// other nodes' gossip still suppresses that message as a duplicate.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { readKeys } from '../../keystore/keys.ts'
import { REPEAT_SCHEDULE } from '../../node/divergence/evidence.ts'
import { DEFAULT_P2P } from '../../p2p/options.ts'
import { createSigner } from '../../primitives/signature.ts'
import { createCluster, SLOW, until } from '../helpers/cluster.ts'
import { testDirectory } from '../helpers/directory.ts'
import { signVote } from '../helpers/equivocation.ts'

t.setTimeout(290_000)

/** Gossip forgets a message, and the node repeats its evidence, so many times sooner than usual. */
const HASTE = 3

t.test('a node that connects a few seconds after evidence was gossiped gets it', async (t) => {
  const usual = { ...REPEAT_SCHEDULE }
  for (const name of Object.keys(usual)) REPEAT_SCHEDULE[name] = Math.round(usual[name] / HASTE)
  t.teardown(() => Object.assign(REPEAT_SCHEDULE, usual))
  const cluster = await createCluster(testDirectory(t), 3, { consensus: SLOW })
  t.teardown(() => cluster.stop())
  const { evidence, network, rules } = (await cluster.startNode(0)).parts
  network.host.libp2p.services.pubsub.seenCache.validityMs /= HASTE
  const { folder, passphraseFile } = cluster.files.members[2]!
  const passphrase = readFileSync(passphraseFile, 'utf8').trim()
  const keys = await readKeys(`${folder}/node.json`, 'node', passphrase)
  const voteFor = (candidate: number) =>
    signVote(rules.chain, createSigner(keys.attestation), { term: 1, node: 3, candidate })
  t.ok(evidence.keep({ kind: 'vote', value: { first: voteFor(1), second: voteFor(2) } }))

  // Gossip offers a message to new peers for three heartbeats.
  await sleep(6 * DEFAULT_P2P.gossip.heartbeatMs)
  const late = (await cluster.startNode(1)).parts.evidence
  await until(() => late.list.length > 0)
  t.same(late.accused, [3])
})
