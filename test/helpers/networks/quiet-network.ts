// Networks with a slow heartbeat, for tests that do not concern elections. At rest they need a third
// of the processor time that the default takes.
import { createNetwork } from '../../../cli/devnet/create-network.ts'
import { MEMBER_NAMES } from '../../../cli/devnet/dev-network.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { startProcesses } from '../dev.ts'

/** `config` is the path of a node's configuration. */
export const slowHeartbeat = (config) =>
  setYamlValue(config, ['consensus'], { tickMs: 300, electionTicks: 7 })

/** Makes the files of a development network. `plan` overrides what `createNetwork` is told. */
export async function createQuietNetwork(directory, count, { names = MEMBER_NAMES, ...plan } = {}) {
  const ports = await freePorts(3 * count)
  const files = await createNetwork({
    network: 'test',
    kind: 'development',
    directory,
    timeMs: Date.now(),
    cost: KEYSTORE_TEST_COST,
    members: names.slice(0, count).map((name, i) => {
      const [p2p, rpc, admin] = ports.slice(3 * i)
      return { name, custodianPort: 0, node: { host: '127.0.0.1', p2p, rpc, admin } }
    }),
    ...plan,
  })
  for (const { config } of files.members) await slowHeartbeat(config)
  return files
}

/** Takes the place of `startProcesses`. */
export async function startQuietProcesses(directory, count, parameters = {}) {
  await createQuietNetwork(directory, count, { parameters })
  return startProcesses(directory, count)
}
