// A service reads its operator key file only after a change, and still follows a rotation.
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { keysFromSeeds } from '../../client/account.ts'
import { Tasks } from '../../host/tasks.ts'
import { operatorKeyTask } from '../../institution/core/operator-rotation.ts'
import { signPublicKey, writeKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { seed } from '../client/fake-node.ts'
import { testDirectory } from '../helpers/directory.ts'

t.test('a new key file is used once the ledger lists it, however much later', async (t) => {
  const operator = join(testDirectory(t), 'operator.json')
  const write = (path, n) =>
    writeKeys(path, 'operator', { sign: seed(n), seal: seed(n) }, 'secret', KEYSTORE_TEST_COST)
  await write(operator, 1)
  await write(`${operator}.new`, 2)
  const account = keysFromSeeds(seed(1), seed(1))
  let asked = 0
  const client = {
    signer: () => account,
    async call() {
      const listed = signPublicKey(seed(++asked === 1 ? 1 : 2))
      return { items: [{ member: 1, operatorKey: toHex(ed25519KeyId(listed)) }] }
    },
  }
  const switched = Promise.withResolvers()
  const logger = { ...silentLogger, info: switched.resolve }
  const settings = { config: { operator, member: 1 }, passphrase: 'secret' }
  const tasks = new Tasks(logger)
  t.teardown(() => tasks.stop())
  tasks.repeat(operatorKeyTask(settings, { client, logger, signal: tasks.signal }))
  // The first pass normally sees the old file. The test holds in either order.
  await sleep(1_300)
  renameSync(`${operator}.new`, operator)
  await switched.promise
  t.equal(asked, 2)
  t.equal(toHex(account.signer.publicKey), toHex(signPublicKey(seed(2))))
})
