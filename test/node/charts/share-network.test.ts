// A node asks the holders for their sealing keys again only when too few answered for a dealing.
import t from 'tap'
import { ShareNetwork } from '../../../node/charts/share-network.ts'
import { silentLogger } from '../../../primitives/ports.ts'

/** `misses` says how many requests each node leaves unanswered. */
async function keysAt(count, misses) {
  const voters = Array.from({ length: count }, (_, i) => ({ node: i + 1, member: i + 1 }))
  const handlers = new Map()
  const asked = []
  const [first] = voters.map(({ node }) => {
    const sync = {
      handle: (_method, handler) => handlers.set(node, handler),
      async request(to, _method, body) {
        asked.push(to)
        if (misses[to]-- > 0) throw new Error('no answer in time')
        return handlers.get(to)(node, body)
      },
    }
    const parts = { config: { node }, network: { sync }, rules: { members: { voters } } }
    const announcement = { key: new Uint8Array(32).fill(node), signature: new Uint8Array(64) }
    const network = new ShareNetwork(parts, { announcement }, {}, silentLogger)
    network.start()
    return network
  })
  const { answers, refusals } = await first.keys()
  return { keys: answers.map(({ value }) => value.key[0]).sort(), refusals, asked }
}

t.test('a stall of one of three nodes does not stop a dealing', async (t) => {
  t.strictSame(await keysAt(3, { 3: 1 }), { keys: [1, 2, 3], refusals: [], asked: [2, 3, 2, 3] })
})

t.test('a hung node is waited for once if the others are enough, and twice at most', async (t) => {
  const refusals = [{ node: 3, code: 'UNREACHABLE' }]
  t.strictSame(await keysAt(4, { 3: Infinity }), { keys: [1, 2, 4], refusals, asked: [2, 3, 4] })
  t.strictSame(await keysAt(3, { 3: Infinity }), { keys: [1, 2], refusals, asked: [2, 3, 2, 3] })
})
