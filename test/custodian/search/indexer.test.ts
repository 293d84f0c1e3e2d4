// The indexer must also look at charts that the node does not list as changed.
import t from 'tap'
import { Indexer } from '../../../custodian/search/indexer.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { testDirectory } from '../../helpers/directory.ts'

const FEEDS = {
  'a node of release 0.2.0': () => {
    throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'no such method' })
  },
  'a chain that was recovered and has reached its old height': () => ({
    subjects: [],
    height: 9,
    newest: 9,
    inherited: 0,
  }),
}

for (const [name, feed] of Object.entries(FEEDS)) {
  t.test(`a flush covers a write with ${name}`, async (t) => {
    const subject = new Uint8Array(32).fill(7)
    const asked = []
    const node = {
      index_changes: feed,
      index_state: () => ({ row: null }),
      index_charts({ subjects }) {
        asked.push(...subjects)
        return { items: [] }
      },
    }
    const client = { callSigned: async (method, params) => node[method](params) }
    const indexer = new Indexer(
      { directory: testDirectory(t), member: 1, masterKey: new Uint8Array(32) },
      {
        client,
        logger: silentLogger,
        signal: new AbortController().signal,
        erasuresApplied: async () => {},
      },
    )
    await indexer.open()
    t.teardown(() => indexer.close())
    await indexer.carryOut('flush')
    indexer.written(subject, false)
    t.has(await indexer.carryOut('flush'), { failure: null, waiting: 0 })
    t.same(asked, [toHex(subject)])
  })
}
