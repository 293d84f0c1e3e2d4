// Four nodes in this process, whose packs a test can destroy, with custodians and gateways for two.
import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { listSamples } from '../../cli/demo/enrol-samples.ts'
import { configureGateways, startDevGateway } from '../../cli/demo/sample-gateways.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { getChartLog } from '../../client/actions/get-chart-log.ts'
import { packs } from '../../contracts/charts/tables.ts'
import { readerOf } from '../../contracts/index.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { VaultService } from '../../node/records/vault-service.ts'
import { startChartNetwork } from './chart-network.ts'
import { until } from './cluster.ts'
import './home.ts'
import { startServingNodes } from './serving-nodes.ts'

// A node keeps its vault to itself.
const vaults = []
const { start } = VaultService.prototype
VaultService.prototype.start = function () {
  vaults.push(this)
  return start.call(this)
}

export async function startDamagedNetwork(t) {
  const network = await startChartNetwork(t, 4, startServingNodes)
  const { nodes } = network.cluster
  const folders = nodes.map(({ folder }) => folder)
  await configureGateways(folders, undefined)
  mkdirSync(join(folders[0], '../people'))
  listSamples(join(folders[0], '..'), [])
  const [port] = await freePorts(1)
  await setYamlValue(join(folders[0], 'gateway.yaml'), ['mllp'], { port, client: 'development' })
  const narrowToken = randomUUID()
  writeFileSync(join(folders[1], 'narrow-token'), narrowToken, { mode: 0o600 })
  await setYamlValue(join(folders[1], 'gateway.yaml'), ['clients', 1], {
    id: 'narrow',
    name: 'Problem list',
    scopes: 'system/Condition.rs',
    role: 'physician',
    tokenFile: 'narrow-token',
  })
  const custodians = await Promise.all(folders.slice(0, 2).map((each) => startCustodian(each)))
  const gateways = await Promise.all(folders.slice(0, 2).map((each) => startDevGateway(each)))
  t.teardown(() =>
    Promise.all([...custodians, ...gateways.map(({ child }) => child)].map((each) => each.stop())),
  )

  async function fhir(member, method, path, body, headers = {}) {
    const { fhir: base, token } = gateways[member - 1]
    const response = await fetch(path.startsWith('http') ? path : `${base}/${path}`, {
      method,
      body: typeof body === 'object' ? JSON.stringify(body) : body,
      headers: {
        authorization: `Bearer ${token}`,
        ...(body && { 'content-type': 'application/fhir+json' }),
        ...headers,
      },
    })
    const text = await response.text()
    const json = /[/+]json/.test(response.headers.get('content-type')) && text && JSON.parse(text)
    return { status: response.status, headers: response.headers, text, json }
  }

  /** Resolves when every node has applied what any of them has. */
  async function settled() {
    const height = Math.max(...nodes.map(({ parts }) => parts.executor.tip.height))
    await until(() => nodes.every(({ parts }) => parts.world.height >= height))
  }

  /** `part` is `shares`, at two nodes, or `ciphertext` or `files`, at all. */
  async function destroy(pack, part) {
    await settled()
    if (part === 'shares')
      return Promise.all(nodes.slice(2).map(({ charts }) => charts.store.delete(pack)))
    const row = readerOf(nodes[0].parts.world.view()).get(packs, pack)
    for (const { blob } of part === 'files' ? row.files : [row])
      await Promise.all(vaults.map(({ store }) => store.delete(blob)))
    for (const { charts } of nodes) charts.packs.clear()
  }

  /** Calls `change` with the data folder of the first gateway while that is stopped. */
  async function restartGateway(change) {
    await gateways[0].child.stop()
    const config = loadGatewayConfig(gateways[0].config)
    change(config.file(config.dataDir))
    gateways[0] = await startDevGateway(folders[0])
  }

  return {
    ...network,
    nodes,
    gateways,
    /** Of a client of member 2 that may read only Conditions. */
    narrowToken,
    mllpPort: port,
    fhir,
    settled,
    destroy,
    restartGateway,
    packsOf: async (subject) =>
      (await getChartLog(network.institutions[0], subject)).rows.flatMap(
        ({ change }) => change.value.pack ?? [],
      ),
    stopCustodian: () => custodians[0].stop(),
    startCustodian: async () => (custodians[0] = await startCustodian(folders[0])),
  }
}
