// `custody_wait` on real nodes: its cursor holds at rest, and changes with a block and a restart.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { institutionAccount } from '../../../client/account.ts'
import { chainFromGenesis } from '../../../client/chain.ts'
import { createClient } from '../../../client/create-client.ts'
import { http } from '../../../client/transports/http.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { enrolmentOf } from '../../helpers/calls.ts'
import { callRpc, eventually, startProcesses } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.test('the cursor follows the node', async (t) => {
  const cluster = await startProcesses(testDirectory(t), 2)
  t.teardown(() => cluster.stop())
  const chain = chainFromGenesis(readGenesis(cluster.genesis))
  const { folder } = cluster.nodes[0]
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const { sign, seal } = await readKeys(join(folder, 'operator.json'), 'operator', passphrase)
  const account = institutionAccount(chain.id, 1, sign, seal)
  async function wait(params) {
    const client = createClient({ transport: http(cluster.nodes[0].rpc), chain, account })
    return (await client.callSigned('custody_wait', params, { timeoutMs: 60_000 })).cursor
  }
  async function restingCursor() {
    const ask = async () => {
      const after = await wait({})
      return after !== null && (await wait({ after, waitMs: 300 })) === after ? after : undefined
    }
    return eventually(ask, (cursor) => cursor !== undefined)
  }

  const first = await restingCursor()
  const waiting = wait({ after: first, waitMs: 25_000 })
  const { transaction } = enrolmentOf(cluster.chain, cluster.members[0])
  const sent = { transaction: toHex(transaction.bytes), wait: 'final', timeoutMs: 30_000 }
  await callRpc(cluster.nodes[0].rpc, 'tx_send', sent)
  t.not(await waiting, first, 'a block ends the wait')
  const second = await restingCursor()
  t.not(second, first, 'a caller that was not waiting learns of the block too')

  await cluster.kill(0)
  await cluster.restart(0)
  const third = await restingCursor()
  t.not(third.split('-')[0], second.split('-')[0], 'a restart cannot repeat a cursor')

  await cluster.kill(1)
  const alone = await eventually(
    () => wait({ after: third, waitMs: 25_000 }),
    (cursor) => cursor === null || cursor === third,
  )
  t.equal(alone, null, 'the loss of the leader ends the wait')
})
