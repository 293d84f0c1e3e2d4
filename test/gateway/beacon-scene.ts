// A node, a custodian and a gateway in this process, with clients that ask the Beacon over HTTP.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { Custodian } from '../../custodian/custodian.ts'
import { masterKeyOf } from '../../custodian/stores/master-key.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { gatewayKeyOf, startGateway } from '../../gateway/gateway.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { buildPortalIfChanged } from '../../host/portal-build.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { startServingNodes } from '../helpers/networks/serving-nodes.ts'
import { custodianAddOns, gatewayAddOns } from '../helpers/networks/add-ons.ts'

export const HMB = 'DUO:0000006'
const CLIENTS = {
  university: { scopes: 'system/Beacon.s', beacon: { commercial: false, meets: ['IRB'] } },
  company: { scopes: 'system/Beacon.s', beacon: { commercial: true } },
  unregistered: { scopes: 'system/*.cruds' },
  unscoped: { scopes: 'system/Patient.rs', beacon: { commercial: false } },
}

export async function startScene(t) {
  await buildPortalIfChanged()
  const directory = shortFolder(t)
  const network = await startServingNodes(join(directory, 'n'), 1)
  const [{ folder, passphrase, rpc }] = network.nodes
  const log = []
  const write = (fields, phrase) => log.push(`${phrase} ${inspect(fields, { depth: 8 })}`)
  const logger = { debug: write, info: write, warn: write, error: write }
  const configPath = join(folder, 'custodian.yaml')
  const config = loadCustodianConfig(configPath)
  const settings = {
    config,
    genesis: readGenesis(network.genesis),
    operator: await readKeys(config.operator, 'operator', passphrase),
    masterKey: await masterKeyOf(config, passphrase, KEYSTORE_TEST_COST),
  }
  const hospital = await openInstitution(config, passphrase)
  const shell = new CommandLine(directory)
  const [portal, fhir] = (await freePorts(2)).map((port) => ({
    port,
    url: `http://127.0.0.1:${port}`,
  }))
  const clients = Object.entries(CLIENTS).map(([id, rest]) => {
    writeFileSync(join(folder, `${id}.token`), `token-of-${id}`)
    return { id, name: id, tokenFile: `${id}.token`, ...rest }
  })
  const scene = { directory, folder, hospital, log, portal: { member: 1, portal: portal.url } }
  const stop = async () => {
    await scene.gateway?.stop()
    await scene.custodian?.stop()
  }
  t.teardown(async () => {
    await Promise.all([shell.stop(), hospital.close(), stop()])
    await network.stop()
  })
  scene.restart = async (beacon) => {
    await stop()
    scene.custodian = new Custodian(settings, { addOns: await custodianAddOns(), logger })
    await scene.custodian.start()
    const path = join(folder, 'gateway.yaml')
    writeFileSync(
      path,
      JSON.stringify({
        version: 1,
        custodian: configPath,
        institutions: [{ member: 1, node: rpc }],
        portal,
        fhir,
        clients,
        beacon,
      }),
    )
    await gatewayKeyOf(loadGatewayConfig(path), passphrase, KEYSTORE_TEST_COST)
    scene.gateway = await startGateway(loadGatewayConfig(path), {
      passphrase,
      logger,
      addOns: await gatewayAddOns(),
    })
  }
  scene.run = (...args) => shell.run(...args, '--config', configPath)
  scene.put = async (...args) => {
    const { code, stdout, stderr } = await scene.run('genome', 'put', '--json', ...args)
    if (code !== 0) throw new Error(stdout + stderr)
    return Object.fromEntries(
      stdout
        .trim()
        .split('\n')
        .map(JSON.parse)
        .map((each) => [each.sample, each]),
    )
  }
  scene.enrol = async () => {
    const { chain, transport } = hospital.client
    const wallet = stele.createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(1)
    const { account } = await stele.enrolAccount(hospital.client, {
      kind: 'patient',
      keys: wallet.keys(0),
    })
    wallet.setAccount(0, account)
    await hospital.door.keepRelation(account, tagKey)
    return {
      account,
      client: stele.createClient({ chain, transport, account: wallet.account(0) }),
      tags: wallet.tags(0),
    }
  }
  scene.http = async (path, client, body) => {
    // A kept connection would be closed by a restart.
    const headers = {
      connection: 'close',
      ...(client && { authorization: `Bearer token-of-${client}` }),
    }
    const response = await fetch(`${fhir.url}/beacon${path}`, {
      headers,
      ...(body && { method: 'POST', body }),
    })
    return { status: response.status, json: await response.json() }
  }
  scene.ask = (parameters, client = 'university') => {
    const query = new URLSearchParams({
      filters: HMB,
      requestedGranularity: 'count',
      ...parameters,
    })
    return scene.http(`/g_variants?${query}`, client)
  }
  scene.count = async (parameters, client) => {
    const { json } = await scene.ask(parameters, client)
    if (json.error) throw new Error(json.error.errorMessage)
    return json.responseSummary.numTotalResults
  }
  await scene.restart({ noise: false })
  return scene
}
