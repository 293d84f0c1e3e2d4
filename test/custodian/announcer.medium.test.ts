import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { chainFromGenesis, createClient, http, institutionAccount } from '../../client/index.ts'
import { addresses } from '../../contracts/membership/tables.ts'
import { announceTask } from '../../custodian/server/announcer.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { readKeys } from '../../keystore/keys.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { startProcesses } from '../helpers/dev.ts'
import { testDirectory } from '../helpers/directory.ts'

t.setTimeout(120_000)
t.test(
  'a member announces itself on a network that has no block yet',
  { timeout: 120_000 },
  async (t) => {
    const network = await startProcesses(testDirectory(t), 1)
    t.teardown(() => network.stop())
    const { folder, rpc } = network.nodes[0]
    const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
    const keys = await readKeys(join(folder, 'operator.json'), 'operator', passphrase)
    const chain = chainFromGenesis(readGenesis(network.genesis))
    const node = 'https://localhost:8545'
    const account = institutionAccount(chain.id, 1, keys.sign, keys.seal)
    const client = createClient({ chain, transport: http(rpc), account })

    await announceTask({ member: 1 }, { client, logger }).pass()
    const { committed } = await client.call('chain_head', {})
    t.equal(committed.height, 0, 'without addresses there is nothing to send')
    await announceTask({ member: 1, announce: { node } }, { client, logger }).pass()
    const held = await remoteState(client).read((reader) => reader.get(addresses, 1))
    t.equal(held.record.node, node)
  },
)
