// A node whose state proofs show a chain in memory, and an institution's client of it.
import { institutionAccount } from '../../../client/account.ts'
import { chainFromGenesis } from '../../../client/chain.ts'
import { createClient } from '../../../client/create-client.ts'
import { FakeNode, seed, testGenesis } from '../../client/fake-node.ts'

export function provingNode(world) {
  const genesis = testGenesis(4)
  const chain = chainFromGenesis(genesis)
  const node = new FakeNode(genesis)
  const account = institutionAccount(chain.id, 1, seed(1))
  const client = createClient({ transport: node, chain, account })
  /** From now on the node proves the world's present state, certified at `height`. */
  const show = (height) => {
    node.rows.clear()
    for (const [key, value] of world.state.entries) node.rows.set(key, value)
    node.height = height
  }
  return { chain, node, client, show }
}
