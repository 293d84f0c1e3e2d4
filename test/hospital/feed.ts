// Sends the stories to a hospital, while its processes are killed and a clerk works the review queue.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { startNode } from '../../cli/devnet/dev-network.ts'
import { allReady } from '../../cli/devnet/ready.ts'
import { callPortalSigned } from '../../client/gateway/call.ts'
import { queuedCount } from '../helpers/clients/feed.ts'
import { SeededRandom } from '../helpers/raft-random.ts'
import { HOSPITAL, inLanes, PATIENCE_MS, persist, Switchboard } from './engine.ts'

const kill = (child) => (child.process.kill('SIGKILL'), child.exited)

async function crashNode({ network }, id) {
  const { child, name } = network.nodes[id - 1]
  await kill(child)
  network.nodes[id - 1] = await startNode(id, name, network.directory, undefined, true)
  assert.ok(await allReady(network.nodes, PATIENCE_MS), 'the nodes are ready again')
}

const CRASHES = Object.entries({
  gateway: (net) => net.restartGateway(HOSPITAL),
  async custodian({ network, folderOf }) {
    await kill(network.custodians[HOSPITAL - 1])
    network.custodians[HOSPITAL - 1] = await startCustodian(folderOf(HOSPITAL))
  },
  node: (net) => crashNode(net, HOSPITAL),
  'other node': crashNode,
})

/** Each crash comes once its `share` of the messages is sent. Its `service` is like `node 3`. */
export function planCrashes({ seed = 1, kills = 0 }) {
  const random = new SeededRandom(seed)
  return Array.from({ length: kills }, (_, n) => {
    const share = (n + random.next()) / (kills + 1)
    const [name, crash] = CRASHES[n % CRASHES.length]
    const [role, member] =
      name === 'other node' ? ['node', random.pick([2, 3, 4])] : [name, HOSPITAL]
    return { share, name, crash, member, service: `${role} ${member}` }
  })
}

async function crashInTurn({ net, counts }, options) {
  for (const { share, name, crash, member } of planCrashes(options)) {
    while (counts.sent < share * counts.messages) await sleep(50)
    await crash(net, member)
    counts.killed.push(name)
  }
}

export async function sendAll({ stories, counts, fault, patienceMs }, connections) {
  const longestFirst = stories.toSorted((a, b) => b.messages.length - a.messages.length)
  await inLanes(connections, longestFirst, async (story, connection) => {
    for (const message of story.messages) {
      const { outcome, answer } = await persist(
        () => connection.send(message),
        () => counts.retries++,
        patienceMs,
      )
      if (outcome !== (message.isTraining ? 'training' : 'accepted'))
        fault(story, `${message.id} was ${outcome}: ${answer}`)
      counts.sent++
    }
  })
}

/** Ends when all is sent and the queue is empty. It discards what should not have been held. */
export async function review({ net, stories, counts, fault }, options = {}) {
  const { client } = await net.person('adler')
  const call = (method, params) => callPortalSigned(client, net.gateway(HOSPITAL), method, params)
  const sent = new Map(
    stories.flatMap((story) => story.messages.map(({ id, decision }) => [id, { story, decision }])),
  )
  const seen = new Set()

  async function decide({ id, controlId, state, reason }) {
    const { story, decision } = sent.get(controlId)
    if (decision === undefined || state === 'failed') {
      fault(story, `${controlId} was held (${state}): ${reason}`)
      return call('feed.decide', { id, choice: 'discard' })
    }
    counts.decided = seen.add(controlId).size
    const { candidates } = await call('feed.message', { id })
    const match = candidates.find(({ identifiers }) =>
      identifiers.some(({ value }) => value === decision.number),
    )
    return call('feed.decide', {
      id,
      choice: decision.choice,
      ...(match && { account: match.account }),
    })
  }

  // After a lost answer the clerk looks at the queue again, because the decision may have been stored.
  async function round(isOver) {
    const { total, items } = await call('feed.held', {})
    for (const item of items)
      if (item.state !== 'applying' && (isOver || item.behind > 0)) await decide(item)
    return total
  }

  for (let changedAt = Date.now(); ; await sleep(1000)) {
    const isSent = counts.sent === counts.messages
    const queued = options.queued ? await persist(() => queuedCount(net.gateway(HOSPITAL))) : 0
    const isOver = isSent && queued === 0
    const held = await persist(() => round(isOver))
    if (!isSent || held !== counts.held || queued !== counts.queued) changedAt = Date.now()
    counts.queued = queued
    counts.queuedMax = Math.max(counts.queuedMax, queued ?? 0)
    counts.held = held
    if (isOver && held === 0) break
    assert.ok(
      Date.now() - changedAt < PATIENCE_MS,
      `${held} messages stay held, and ${queued} queued`,
    )
  }
  for (const [id, { story, decision }] of sent)
    if (decision !== undefined && !seen.has(id)) fault(story, `${id} never reached the clerk`)
}

/** `options.port` is the hospital's MLLP port. Only a sample network can take `kills`. */
export async function feed(run, options) {
  const messages = run.stories.flatMap((story) => story.messages)
  const switchboard = new Switchboard(run.net, options.port, messages, options.connections)
  const lanes = Array.from({ length: options.connections }, () => switchboard)
  try {
    await Promise.all([sendAll(run, lanes), crashInTurn(run, options), review(run, options)])
  } finally {
    switchboard.close()
  }
}
