// The network of `stele up` for a test: a node, a custodian and a gateway for each member, and the
// sample people.
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { startDevGateway } from '../../../cli/demo/sample-gateways.ts'
import { SampleNetwork } from '../../../cli/demo/sample-network.ts'
import { createClient } from '../../../client/create-client.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { buildPortalIfChanged } from '../../../host/portal-build.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { openWallet } from '../../../keystore/wallet-store.ts'
import { eventually } from '../dev.ts'
import { copyEnrolledFolder } from './enrolled-folder.ts'
import '../home.ts'
import { ServiceHosts } from './service-hosts.ts'
import { shared } from '../runner/shared.ts'

const read = (path) => readFileSync(path, 'utf8').trim()

/** A file with the output of `stele up --json`. It saves starting a network for each try of a test. */
const RUNNING = process.env['STELE_TEST_UP']

/**
 * A service that a test kills needs a process of its own. The first two gateways always have one,
 * and these files need more.
 */
const KILLED = {
  'crashes.long.test.ts': ['gateway 3', 'node 4'],
  'features.browser.ts': ['gateway 4'],
  'round-kills.long.test.ts': ['gateway 3'],
  'staff.browser.ts': ['node 1', 'node 2', 'node 4'],
  'studies.long.test.ts': ['gateway 3', 'gateway 4'],
}

/** The command line names every file of a group, also those that have not begun. */
function killedServices() {
  const args = read('/proc/self/cmdline').split('\0')
  return ['gateway 1', 'gateway 2', ...args.flatMap((arg) => KILLED[basename(arg)] ?? [])]
}

const isServing = (child) =>
  child.isRunning ?? (child.process.exitCode === null && child.process.signalCode === null)

/** Another process may have the id by now. */
function isRunning({ pid, config }) {
  try {
    return read(`/proc/${pid}/cmdline`).includes(config)
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return false
    throw error
  }
}

/** Keeps the nodes and custodians, and starts the gateways from the present sources. */
function running(file) {
  const { keys, people, nodes, gateways: first } = JSON.parse(read(file))
  const gateways = []
  const folders = nodes.map(({ name }) => join(keys, name))
  return {
    directory: keys,
    nodes: nodes.map((node, i) => ({ ...node, folder: folders[i] })),
    people,
    gateways,
    async start() {
      const alive = () => first.filter(isRunning)
      for (const { pid } of alive()) process.kill(pid)
      await buildPortalIfChanged()
      await eventually(async () => alive().length === 0, Boolean)
      gateways.push(...(await Promise.all(folders.map((folder) => startDevGateway(folder)))))
    },
    stop: () => Promise.all(gateways.map(({ child }) => child.stop())),
    removeFolder() {},
  }
}

/**
 * A network that no other file shares. A `directory` is kept, and can be started again.
 * Without `hosts`, each service has a process of its own.
 *
 * The nodes do two thirds of the work of a write, so a file should ask for as few `members` as it
 * needs. The first is City Hospital, with Ana, Ben, Adler and Weber. The second is Lakeside Clinic,
 * with Rao and Moreau. The third is St Brigid, with Castellano, Novak and Ana's second chart.
 */
export async function startOwnNetwork(t, { directory, members = 4, hosts } = {}) {
  const network = RUNNING === undefined ? new SampleNetwork(directory) : running(RUNNING)
  let institutions = []
  t.teardown(async () => {
    await Promise.all(institutions.map((each) => each.close()))
    await hosts?.end()
    await network.stop()
    network.removeFolder()
  })
  const { signal } = new AbortController()
  // Heartbeats at the usual rate take a third of a core from the test.
  const consensus = { tickMs: 300, electionTicks: 7 }
  const options = { members, consensus, signal, onProgress: () => {}, onWarning: console.error }
  const isNew = !existsSync(join(network.directory, 'genesis.json'))
  if (isNew) await copyEnrolledFolder(network.directory, options)
  const launch = hosts?.start
  await network.start({ ...options, launch, configure: hosts?.prepare })
  const folderOf = (member) => network.nodes[member - 1].folder
  const urls = network.nodes.map(({ rpc }) => rpc)
  institutions = await Promise.all(
    network.nodes.map(({ folder }) => {
      const config = loadCustodianConfig(join(folder, 'custodian.yaml'))
      return openInstitution(config, read(config.passphraseFile), urls)
    }),
  )
  const { chain, transport } = institutions[0].client
  const gateway = (member = 1) => network.gateways[member - 1]

  /** A sample person's wallet, and a client and the id of their first account. */
  async function person(name) {
    const { wallet: path, passphraseFile } = network.people.find((each) => each.name === name)
    const wallet = await openWallet(path, read(passphraseFile))
    const account = wallet.account(0)
    return { wallet, id: account.id, client: createClient({ chain, transport, account }) }
  }

  /** Stops a gateway, sets top-level keys of its configuration, and starts it in the same process. */
  async function reopenGateway(member, changes = {}) {
    const { child, config } = gateway(member)
    await (child.canReuseProcess ? child.stopService() : child.stop())
    for (const [key, value] of Object.entries(changes)) await setYamlValue(config, [key], value)
    network.gateways[member - 1] = await startDevGateway(folderOf(member), undefined, launch)
  }

  /** Kills a gateway with SIGKILL, and starts it again. With `changes`, it is only reopened. */
  async function restartGateway(member, changes) {
    if (changes === undefined) gateway(member).child.process.kill('SIGKILL')
    await reopenGateway(member, changes)
  }

  const configs = network.gateways.map(({ config }) => readFileSync(config, 'utf8'))
  /** Gives each gateway that an earlier file has stopped or reconfigured its first configuration. */
  async function restoreGateways() {
    for (const [i, { config, child }] of network.gateways.entries()) {
      if (isServing(child) && readFileSync(config, 'utf8') === configs[i]) continue
      writeFileSync(config, configs[i])
      await reopenGateway(i + 1)
    }
  }

  /** One FHIR request with the development token. `path` is relative to the base, or a full URL. */
  async function fhir(member, method, path, body, headers = {}) {
    const { fhir: base, token } = gateway(member)
    const isRaw = body === undefined || typeof body === 'string' || body instanceof Uint8Array
    const response = await fetch(path.startsWith('http') ? path : `${base}/${path}`, {
      method,
      body: isRaw ? body : JSON.stringify(body),
      headers: {
        authorization: `Bearer ${token}`,
        ...(body !== undefined && { 'content-type': 'application/fhir+json' }),
        ...headers,
      },
    })
    const text = await response.text()
    const isJson = /[/+]json/.test(response.headers.get('content-type') ?? '') && text !== ''
    const { status } = response
    return { status, headers: response.headers, text, json: isJson ? JSON.parse(text) : undefined }
  }

  const institution = (member = 1) => institutions[member - 1]
  const byMember = { folderOf, gateway, institution, reopenGateway, restartGateway, fhir }
  return { network, chain, transport, person, launch, restoreGateways, ...byMember }
}

const startOrJoin = shared(startOwnNetwork)

/**
 * `t` needs only `teardown`. Members are numbered from 1. The files of a group in runner/jobs.ts get
 * the same network, with what the earlier ones left on its ledger.
 */
export async function startSampleNetwork(t, { members = 4 } = {}) {
  const net = await startOrJoin(t, { members, hosts: new ServiceHosts(killedServices()) })
  if (RUNNING === undefined)
    assert.equal(net.network.nodes.length, members, 'the files of a group ask for the same members')
  await net.restoreGateways()
  return net
}
