// The manifest's version follows from the protocol that the snapshot's block ran.
import t from 'tap'
import { activations } from '../../../contracts/membership/tables.ts'
import { manifestVersion } from '../../../node/snapshot/version.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { encode } from '../../../primitives/codec.ts'
import { rowKey } from '../../../state/db/keyspace.ts'

t.test('a vote for protocol 6 changes the manifest only from its height on', async (t) => {
  const row = encode(activations.value, [
    { contract: 'membership', version: 5, height: 1n },
    { contract: 'membership', version: 6, height: 100n },
  ])
  const key = rowKey('value', activations.keyOf())
  const rows = { get: (asked) => (equalBytes(asked, key) ? row : undefined) }
  const versions = [1, 99, 100, 101].map((height) => manifestVersion(rows, height))
  t.same(versions, [1, 1, 2, 2])
})
