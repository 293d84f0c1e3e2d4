// Gives a chain in memory the stores that a node's map of packs follows, and counts their reads.
import { PackInventory } from '../../../node/records/pack-inventory.ts'
import { compareBytes, fromHex } from '../../../primitives/bytes.ts'
import { encode } from '../../../primitives/codec.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { rowKey } from '../../../state/db/keyspace.ts'
import { bytes32 } from '../contract-world.ts'

/** The blocks before this call count as pruned. */
export function followedChain(chain) {
  const blocks = new Map([[Number(chain.height), { header: { timeMs: chain.timeMs } }]])
  const work = { state: 0, blocks: 0 }
  let blockHash = bytes32(chain.state.dump())
  const execute = chain.block.bind(chain)
  chain.block = (transactions, stepMs) => {
    const outcome = execute(transactions, stepMs)
    blocks.set(Number(chain.height), {
      header: { parent: blockHash, timeMs: chain.timeMs },
      envelope: { transactions: transactions.map(({ bytes }) => bytes) },
      receipts: outcome.receipts.map((each) => encode(receiptSchema, each)),
    })
    blockHash = bytes32(`${blockHash} ${transactions.map(({ key }) => key)}`)
    return outcome
  }
  function range({ from, to, limit }) {
    const keys = [...chain.state.entries.keys()].sort().map((key) => rowKey('value', fromHex(key)))
    const found = keys.filter((key) => compareBytes(key, from) >= 0 && compareBytes(key, to) < 0)
    return found.slice(0, limit).map((key) => (work.state++, { key }))
  }
  const world = {
    get position() {
      return { height: Number(chain.height), blockHash }
    },
    view: () => ({ get: (key) => (work.state++, chain.state.get(key)) }),
    read: (use) => use({ range }),
  }
  const store = {
    floor: Number(chain.height) + 1,
    block: (height) => (work.blocks++, blocks.get(height)),
    receipts: async (height) => (height < store.floor ? [] : store.block(height).receipts),
  }
  const open = (path = ':memory:') =>
    new PackInventory(path, {
      world,
      store,
      logger: silentLogger,
      signal: new AbortController().signal,
    })
  return { world, store, work, open }
}

export const packsIn = (inventory) => inventory.map.index.packsAfter('', 1e9)
