// The processes of other tests write cheap key files. Those of a user must not.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { KEYSTORE_COST, KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { spawnStele } from '../helpers/stele.ts'

const KEYGEN = 'keygen --out keys --member city --number 1 --address /ip4/127.0.0.1/tcp/9000'

async function writesKeysAt(t, cost, variables) {
  const cwd = t.testdir()
  const env = { STELE_PASSPHRASE: 'a passphrase for tests', ...variables }
  t.has(await spawnStele(KEYGEN.split(' '), { cwd, env }), { code: 0 })
  for (const name of ['node.json', 'operator.json'])
    t.has(JSON.parse(readFileSync(join(cwd, 'keys', name), 'utf8')).kdf, cost, name)
}

t.test("a user's command writes key files at the full cost", (t) =>
  writesKeysAt(t, KEYSTORE_COST, { STELE_NODE_FLAGS: '' }),
)

t.test("a test's command writes them at the lowest", (t) => writesKeysAt(t, KEYSTORE_TEST_COST))
