/** Starts a consortium of any size with the code of any checkout. Member 1 has an MLLP listener. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { listSamples } from '../../cli/demo/enrol-samples.ts'
import type * as Gateways from '../../cli/demo/sample-gateways.ts'
import type * as Custodians from '../../cli/demo/start-custodian.ts'
import type { Child, startChild } from '../../cli/devnet/children.ts'
import type * as Nodes from '../../cli/devnet/dev-network.ts'
import type * as Ports from '../../cli/devnet/free-ports.ts'
import { allReady } from '../../cli/devnet/ready.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import type * as Portal from '../../host/portal-build.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { openInstitution, type Institution } from '../../institution/core/institution.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import type { Cleanup } from '../cleanup.ts'
import { FACILITIES } from '../hospital/feed-sender.ts'
import { importFrom } from '../opening/network.ts'
import type { Delivery } from './options.ts'

const READY_MS_MAX = 300_000

export interface Layout {
  readonly checkout: string
  readonly members: number
  readonly delivery: Delivery
  readonly parameters: Partial<ChainParameters>
  /** Only so many members run a custodian and a gateway. By default, all do. */
  readonly serving?: number | undefined
  readonly launch?: typeof startChild | undefined
  /** Adds a member whose node stops before the feed begins, and that has no other service. */
  readonly hasLatecomer?: boolean
  /** May change the nodes' configuration files before they start. */
  readonly configure?: (configs: readonly string[]) => Promise<void>
}

export interface FeedNetwork {
  readonly directory: string
  /** The services of the members, in order, without the latecomer's node. */
  readonly nodes: readonly Nodes.DevNode[]
  readonly custodians: readonly Child[]
  readonly gateways: readonly Gateways.DevGateway[]
  /** Member 1, which takes the feed. */
  readonly hospital: Institution
  readonly custodianFolder: string
  readonly mllpPort: number
  /** Only for a layout that has one. */
  startLatecomer(): Promise<Nodes.DevNode>
}

async function loadLaunchers(checkout: string) {
  return {
    ...(await importFrom<typeof Nodes>(checkout, 'cli/devnet/dev-network.ts')),
    ...(await importFrom<typeof Ports>(checkout, 'cli/devnet/free-ports.ts')),
    ...(await importFrom<typeof Custodians>(checkout, 'cli/demo/start-custodian.ts')),
    ...(await importFrom<typeof Gateways>(checkout, 'cli/demo/sample-gateways.ts')),
    ...(await importFrom<typeof Portal>(checkout, 'host/portal-build.ts')),
  }
}

export async function startFeedNetwork(layout: Layout, cleanup: Cleanup): Promise<FeedNetwork> {
  const { members, parameters, serving = members, launch } = layout
  const code = await loadLaunchers(layout.checkout)
  const directory = mkdtempSync(join(tmpdir(), 'stele-'))
  cleanup.add(() => rmSync(directory, { recursive: true, maxRetries: 5 }))
  const count = layout.hasLatecomer ? members + 1 : members
  const names = Array.from({ length: count }, (_, at) => `member-${at + 1}`)
  const folders = names.slice(0, members).map((name) => join(directory, name))
  const custodianConfig = join(folders[0]!, 'custodian.yaml')
  let mllpPort = 0

  async function beforeStart(): Promise<void> {
    await code.configureGateways(folders, undefined)
    // The gateways of a development network read the list of sample people, and there are none.
    mkdirSync(join(directory, 'people'))
    listSamples(directory, [])
    mllpPort = (await code.freePorts(1))[0]!
    const mllp = { port: mllpPort, client: 'development' }
    await setYamlValue(join(folders[0]!, 'gateway.yaml'), ['mllp'], mllp)
    const senders = [{ facility: FACILITIES.charted, acknowledge: 'queued' }]
    if (layout.delivery === 'queued') await setYamlValue(custodianConfig, ['senders'], senders)
    await layout.configure?.(names.map((name) => join(directory, name, 'config.yaml')))
  }

  await code.buildPortalIfChanged()
  const options = { nodes: count, names, directory, parameters, beforeStart, tied: true, launch }
  const network = await code.startDevNetwork(options)
  cleanup.add(() => network.stop())
  if (!(await allReady(network.nodes, READY_MS_MAX))) throw new Error('the nodes are not ready')
  await network.nodes[members]?.child.stop()

  const custodians: Child[] = []
  const gateways: Gateways.DevGateway[] = []
  cleanup.add(async () => {
    await Promise.all(gateways.map(({ child }) => child.stop()))
    await Promise.all(custodians.map((child) => child.stop()))
  })
  for (const folder of folders.slice(0, serving)) {
    custodians.push(await code.startCustodian(folder, undefined, launch))
    gateways.push(await code.startDevGateway(folder, undefined, launch))
  }
  const config = loadCustodianConfig(custodianConfig)
  const passphrase = readFileSync(config.passphraseFile!, 'utf8').trim()
  const hospital = await openInstitution(config, passphrase)
  cleanup.add(() => hospital.close())
  return {
    directory,
    nodes: network.nodes.slice(0, members),
    custodians,
    gateways,
    hospital,
    custodianFolder: config.dataDir,
    mllpPort,
    async startLatecomer() {
      const node = await code.startNode(count, names.at(-1)!, directory, undefined, true, launch)
      cleanup.add(() => node.child.stop())
      return node
    },
  }
}
