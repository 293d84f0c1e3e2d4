// Work that needs a quorum ends when the nodes say that it is lacking. A frozen node here never
// answers, and no wait has a limit, so work that does not end hangs the test.
import t from 'tap'
import { outageNotice } from '../../cli/commands/record/outage-notice.ts'
import { institutionAccount } from '../../client/account.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { Gaps } from '../../client/packs/gaps.ts'
import { atOwnNode } from '../../client/packs/own-node.ts'
import { watchNetwork } from '../../client/portal/network-watch.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { findOutage, isOutage } from '../../client/transports/outage.ts'
import { poll, sleep } from '../../primitives/async/retry.ts'
import { toHex } from '../../primitives/bytes.ts'
import { refused, seed, testGenesis } from './fake-node.ts'

const TRANSACTION = seed(7)
const UNABORTED = new AbortController().signal
const FOREVER = { waitMs: Infinity }
const ENDLESS = { retries: Infinity, firstDelayMs: 100, delayMsMax: 3_000 }

/** `state` is `well`, `frozen`, or the quorum that the node lacks. */
class Node {
  pings = 0
  isSettled = false
  constructor(state) {
    this.name = state
    this.state = state
  }
  nodes = () => [this]
  async request(method, _params, { signal } = {}) {
    const { state } = this
    if (state !== 'frozen' && method === 'node_info') {
      this.pings++
      const outage = state === 'well' ? undefined : { lacks: state, sinceMs: 5 }
      return { leader: 1, unready: [], outage }
    }
    if (state === 'frozen' || method === 'chart_round') {
      return new Promise((_, reject) =>
        signal?.addEventListener('abort', () => reject(signal.reason)),
      )
    }
    if (method === 'chart_gaps') return { packs: [[{ accepted: false }]] }
    if (method === 'chain_proof') throw refused('NO_QUORUM', true)
    if (method === 'tx_wait') return { status: this.isSettled ? 'expired' : 'pending' }
    if (method === 'linearizable' && !this.isSettled) throw refused('NO_LEADER', true)
    return state
  }
}

function scene(...states) {
  const nodes = states.map((state) => new Node(state))
  const transport = fallback(nodes, { retry: ENDLESS })
  const chain = chainFromGenesis(testGenesis())
  const account = institutionAccount(chain.id, 1, seed(1))
  return { nodes, transport, client: createClient({ transport, chain, account }) }
}
const down = (lacks) => ({ code: 'CLIENT_NETWORK_DOWN', retryable: true, details: { lacks } })

/** Lets the nodes settle the work, once the client has asked them about an outage several times. */
async function settleLater(nodes) {
  await poll(async () => nodes[0].pings, { until: (pings) => pings >= 3, pauseMs: 20 })
  for (const node of nodes) node.isSettled = true
}

t.test('in an outage', { jobs: 16 }, async (t) => {
  for (const states of [
    ['finality'],
    ['finality', 'frozen', 'frozen'],
    ['frozen', 'frozen', 'finality'],
    ['commits', 'finality'],
  ]) {
    t.test(`a wait for finality ends, with nodes that are ${states}`, async (t) => {
      const { client } = scene(...states)
      const error = await waitForReceipt(client, TRANSACTION, FOREVER).catch((thrown) => thrown)
      t.ok(isOutage(error))
      t.match(error, { ...down('finality'), message: /its outcome is unknown/ })
      t.match(error.details, { id: toHex(TRANSACTION), sinceMs: 5 })
    })
  }

  t.test('a read that needs a leader ends, and one that needs none is answered', async (t) => {
    const { client } = scene('frozen', 'commits', 'frozen')
    await t.rejects(client.call('linearizable', {}), down('commits'))
    t.equal(await client.call('local', {}), 'commits')
  })

  t.test('a proof of a block that cannot become final is given up', async (t) => {
    const { client } = scene('finality', 'frozen')
    await t.rejects(client.callSigned('chain_proof', {}), down('finality'))
  })

  t.test('the wait for key shares ends, also for a reader that takes a part', async (t) => {
    const { client } = scene('shares', 'frozen')
    const collect = () => Promise.reject(refused('CLIENT_SHARES_TOO_FEW', true))
    const permit = { request: seed(1), packs: [{ slots: [0] }] }
    const gaps = new Gaps(client, permit, { keyWaitMs: Infinity, partial: true })
    await t.rejects(gaps.fill({ lacking: [0], mayGrow: true, collect }), down('shares'))
  })

  t.test('the dealing of key shares ends', async (t) => {
    const { client } = scene('shares', 'frozen')
    const dealing = atOwnNode(client, (node) => node.callSigned('chart_round', {}))
    await t.rejects(dealing, down('shares'))
  })

  for (const [states, until] of [
    [['well'], 'final'],
    [['commits', 'well'], 'final'],
    [['shares', 'shares'], 'final'],
    [['finality'], 'committed'],
  ]) {
    t.test(`a wait until ${until} goes on, with nodes that are ${states}`, async (t) => {
      const { client, nodes } = scene(...states)
      const waiting = waitForReceipt(client, TRANSACTION, { ...FOREVER, until })
      await Promise.all([t.rejects(waiting, { code: 'CLIENT_TX_EXPIRED' }), settleLater(nodes)])
    })
  }

  t.test('a read waits for an election', async (t) => {
    const { client, nodes } = scene('well')
    const [answer] = await Promise.all([client.call('linearizable', {}), settleLater(nodes)])
    t.equal(answer, 'well')
  })

  t.test('quick work asks no node about the network', async (t) => {
    const { client, nodes } = scene('well')
    await client.call('tx_send', {})
    await sleep(2_000)
    t.equal(nodes[0].pings, 0)
  })

  t.test('silence alone is no outage', async (t) => {
    t.equal(await findOutage(scene('frozen', 'frozen').transport), undefined)
  })

  t.test('the gateway and the portal learn of it at their next look', async (t) => {
    const look = (...states) => watchNetwork(scene(...states).transport, UNABORTED)()
    t.equal(await look('finality', 'frozen'), 'down')
    t.equal(await look('commits', 'well'), 'up')
    t.equal(await look('shares'), 'up', 'people can sign in and change consents')
  })

  t.test('an outage ends only when a node works, not when answers are late', async (t) => {
    const { nodes, transport } = scene('finality')
    const look = watchNetwork(transport, UNABORTED)
    t.equal(await look(), 'down')
    const { request } = nodes[0]
    nodes[0].request = (...all) => sleep(1_500).then(() => request.apply(nodes[0], all))
    t.equal(await look(), 'down')
    nodes[0].state = 'well'
    t.equal(await look(), 'up')
  })
})

t.test('a command that waits through an outage says so once', async (t) => {
  const { nodes, transport } = scene('well')
  const look = outageNotice(transport)
  const written = t.capture(process.stderr, 'write')
  for (const state of ['well', 'shares', 'commits', 'well', 'well']) {
    nodes[0].state = state
    await look()
  }
  t.match(written.args().join(''), /^the network is down: [^\n]+\ntrying again\n$/)
})
