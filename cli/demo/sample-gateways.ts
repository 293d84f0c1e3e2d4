/** Configures and starts the gateways of a development network. */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { gatewayKeyOf } from '../../gateway/gateway.ts'
import { writeDurably } from '../../host/durable-file.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { loadConfig } from '../../node/config/config.ts'
import { startChild, type Child } from '../devnet/children.ts'
import { freePorts, mustBeFree } from '../devnet/free-ports.ts'
import type { RunStep } from '../support/add-on.ts'
import { approveDevClients } from './approve-clients.ts'
import { deliverFeed, UNSENT_FEED } from './sample-feed.ts'
import { runOnce } from './setup-steps.ts'

export interface DevGateway {
  readonly member: number
  readonly portal: string
  readonly fhir: string
  readonly token: string
  readonly config: string
  readonly child: Child
}

const pathIn = (folder: string): string => join(folder, 'gateway.yaml')
const custodianIn = (folder: string): string => join(folder, 'custodian.yaml')
/** After the node's three ports: portal, FHIR, the custodian's health and the gateway's. */
const OFFSETS = [3, 4, 5, 6]

/**
 * Writes each member's `gateway.yaml`, unless it exists, gives its custodian a fixed health port,
 * and lets the portals call the nodes. Run it before the nodes start. `folders` are in the order of
 * the members.
 */
export async function configureGateways(
  folders: readonly string[],
  portBase: number | undefined,
): Promise<void> {
  if (folders.every((folder) => existsSync(pathIn(folder)))) {
    for (const folder of folders) {
      const { portal, fhir, admin } = loadGatewayConfig(pathIn(folder))
      const custodian = loadCustodianConfig(custodianIn(folder)).admin
      for (const each of [portal, fhir, admin, custodian]) if (each) await mustBeFree(each.port)
    }
    return
  }
  const nodes = folders.map((folder) => loadConfig(join(folder, 'config.yaml')))
  const taken = nodes.flatMap(({ rpc, admin, p2p }) => [
    rpc.port,
    admin.port,
    ...p2p.listen.map((address) => Number(address.split('/').at(-1))),
  ])
  const count = OFFSETS.length * folders.length
  const ports =
    portBase === undefined
      ? (await freePorts(count + taken.length)).filter((port) => !taken.includes(port))
      : folders.flatMap((_, i) => OFFSETS.map((offset) => portBase + 10 * i + offset))
  for (const port of ports.slice(0, count)) await mustBeFree(port)
  // Passkeys need a host name, not an address.
  const institutions = nodes.map(({ rpc }, i) => ({
    member: i + 1,
    node: `http://127.0.0.1:${rpc.port}`,
    portal: `http://localhost:${ports[OFFSETS.length * i]}`,
  }))
  const origins = institutions.map(({ portal }) => portal)
  for (const folder of folders) {
    await setYamlValue(join(folder, 'config.yaml'), ['rpc', 'allowedOrigins'], origins)
    await writeDurably(join(folder, 'gateway-token'), `${randomBytes(24).toString('base64url')}\n`)
  }
  for (const [i, folder] of folders.entries()) {
    const [portal, fhir, custodian, admin] = ports.slice(OFFSETS.length * i)
    await setYamlValue(custodianIn(folder), ['admin'], { port: custodian })
    const client = { id: 'development', name: 'Development system', scopes: 'system/*.cruds' }
    // The numbers from 555-0100 to 555-0199 are reserved for fiction.
    const contact = { phone: `+1 202 555 ${String(101 + i).padStart(4, '0')}` }
    await setYamlValue(pathIn(folder), [], {
      version: 1,
      custodian: 'custodian.yaml',
      institutions,
      portal: { port: portal, url: origins[i], contact, samples: '../people' },
      fhir: { port: fhir, url: `http://127.0.0.1:${fhir}` },
      admin: { port: admin },
      studyRewardMax: 10_000,
      cohortCounts: { totalBudget: 20 },
      clients: [
        {
          ...client,
          role: 'physician',
          readBack: true,
          endpoints: ['loopback'],
          beacon: { commercial: false },
          tokenFile: 'gateway-token',
        },
      ],
    })
  }
}

const readIn = (folder: string, name: string): string =>
  readFileSync(join(folder, name), 'utf8').trim()

/**
 * Creates a gateway's key, approves its clients, and delivers the sample feed, unless that is done.
 * The gateway must not be running.
 */
export async function prepareGateway(folder: string, run: RunStep = runOnce): Promise<void> {
  const passphrase = readIn(folder, 'passphrase')
  const settings = loadGatewayConfig(pathIn(folder))
  const isNewKey = !existsSync(join(settings.file(settings.dataDir), 'key.json'))
  // The passphrase is stored next to the key, so a slow key derivation would protect nothing.
  const key = await gatewayKeyOf(settings, passphrase, KEYSTORE_TEST_COST)
  await run(`the approval of the clients of ${basename(folder)}`, () =>
    approveDevClients(settings, key, isNewKey),
  )
  if (!existsSync(join(folder, UNSENT_FEED))) return
  await run('the sample feed', () => deliverFeed(readIn(folder, UNSENT_FEED), settings, passphrase))
  rmSync(join(folder, UNSENT_FEED))
}

/** Prepares the gateway if necessary, and starts it. The process ends with this one at the latest. */
export async function startDevGateway(
  folder: string,
  signal?: AbortSignal,
  launch = startChild,
): Promise<DevGateway> {
  await prepareGateway(folder)
  const config = pathIn(folder)
  const args = ['gateway', '--config', config, '--json']
  const child = await launch('gateway', args, folder, { signal, tied: true })
  const { member, portal, fhir } = child.ready as Pick<DevGateway, 'member' | 'portal' | 'fhir'>
  return { member, portal, fhir, token: readIn(folder, 'gateway-token'), config, child }
}
