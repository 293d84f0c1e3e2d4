// An operator's view of one institution: custodian, gateway, `stele doctor` and a new address.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { LAUNCHER, startChild } from '../../cli/devnet/children.ts'
import { startNode } from '../../cli/devnet/dev-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { allReady } from '../../cli/devnet/ready.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { masterKeyOf } from '../../custodian/stores/master-key.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { gatewayKeyOf } from '../../gateway/gateway.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { toHex } from '../../primitives/bytes.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { startCustodianHere } from '../helpers/networks/custodian-here.ts'
import { eventually } from '../helpers/dev.ts'
import { storeFirstPack } from '../helpers/scenes/first-pack.ts'
import { servingNodes } from '../helpers/networks/serving-nodes.ts'
import { shortenRecoveryDelay } from '../helpers/time/short-waits.ts'

t.setTimeout(0)
shortenRecoveryDelay(t)
const SLOW = { timeout: 600_000 }
const directory = shortFolder(t)
const network = await servingNodes({ apart: [2] })(directory, 3)
const [own, , third] = network.nodes
const { folder } = own
const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
const [custodianPort, gatewayPort, fhirPort, newPort] = await freePorts(4)
const path = join(folder, 'custodian.yaml')
await setYamlValue(path, ['admin', 'port'], custodianPort)
const config = loadCustodianConfig(path)
const hospital = await openInstitution(config, passphrase)
const shell = new CommandLine(directory)
const running = [network, shell, { stop: () => hospital.close() }]
t.teardown(() => Promise.all(running.map((each) => each.stop())))
await allReady(network.nodes, SLOW.timeout)

async function get(port, path) {
  const response = await fetch(`http://127.0.0.1:${port}${path}`)
  return `${response.status} ${await response.text()}`
}
const probed = (port, pattern, path = '/readyz') =>
  eventually(
    () => get(port, path),
    (text) => pattern.test(text),
  )
/** One line for each finding, once `pattern` matches them. */
async function doctor(pattern, ...args) {
  const ask = async () => {
    // Each run connects to every node, and a node resets the eleventh connection of a second.
    await sleep(250)
    const { code, stdout } = await shell.run('doctor', '--config', folder, '--json', ...args)
    const lines = JSON.parse(stdout).findings.map((each) => Object.values(each).join(' | '))
    return { code, text: lines.join('\n') }
  }
  return eventually(ask, ({ text }) => pattern.test(text))
}
const governing = ({ folder }) => [
  ...['--config', join(folder, 'custodian.yaml')],
  ...['--governance', join(folder, 'governance.json'), '--json'],
]
let custodian
async function startOwnCustodian() {
  running.push((custodian = await startCustodianHere(folder)))
  await probed(custodianPort, /^200 ready\n$/)
}
await startOwnCustodian()
const patient = await storeFirstPack(hospital)
const tagKey = await hospital.door.tagKey(patient)

t.test('the gateway is ready while its custodian runs, and counts no path', SLOW, async (t) => {
  const file = join(folder, 'gateway.yaml')
  const fhir = { port: fhirPort, url: `http://127.0.0.1:${fhirPort}` }
  const settings = { version: 1, custodian: 'custodian.yaml', fhir, admin: { port: gatewayPort } }
  writeFileSync(file, JSON.stringify(settings))
  await gatewayKeyOf(loadGatewayConfig(file), passphrase, KEYSTORE_TEST_COST)
  const gateway = await startChild('gateway', ['gateway', '--config', file, '--json'], folder)
  running.push(gateway)
  await probed(gatewayPort, /^200 ready\n$/, '/healthz')
  await get(fhirPort, `/fhir/Patient/${toHex(patient)}?name=Silva`)
  const counted = /^stele_gateway_requests_total\{listener="fhir",status="4xx"\} 1$/m
  t.notMatch(await probed(gatewayPort, counted, '/metrics'), new RegExp(`${toHex(patient)}|Silva`))

  const healthy = await doctor(/^(?![^]*\| fail \|)[^]*shares \| warn \| readable packs: 1;/)
  t.equal(healthy.code, 0)
  for (const check of ['node', 'custodian', 'gateway', 'clock', 'permissions', 'peers', 'versions'])
    t.match(healthy.text, new RegExp(`^${check} \\| ok`, 'm'))

  await custodian.stop()
  t.match(await probed(gatewayPort, /^503/), /\[-\]custodian CUSTODIAN_UNREACHABLE/)
  t.match(await get(gatewayPort, '/metrics'), 'service="gateway",check="custodian"} 0')
  t.equal(await get(gatewayPort, '/livez'), '200 ok\n')
  await gateway.stop()
  rmSync(file)
})

t.test('a custodian without folder and key file is not ready until recovery', SLOW, async (t) => {
  rmSync(config.dataDir, { recursive: true })
  rmSync(config.keystore)
  t.equal((await doctor(/custodian \| fail \| has lost its key store.*custody recover/)).code, 3)

  await masterKeyOf(config, passphrase, KEYSTORE_TEST_COST)
  const stdio = ['ignore', 'pipe', 'ignore']
  const child = spawn(LAUNCHER, ['custodian', '--config', path], { stdio })
  const exited = once(child, 'exit')
  const stop = () => (child.kill(), exited)
  running.push({ stop })
  t.match(String(await once(child.stdout, 'data')), /runs, but is not ready/)
  const missing = /^503 [^]*keys CUSTODIAN_KEYS_MISSING.* stele custody recover/
  await probed(custodianPort, missing)
  t.match(await get(custodianPort, '/metrics'), /^stele_custodian_keys_missing 1$/m)
  const refused = { retryable: true, details: { reason: 'CUSTODIAN_KEYS_MISSING' } }
  await probed(custodianPort, /patients the custodian lacks patients/)
  await t.rejects(hospital.door.searchPatients('Silva'), refused)
  await t.rejects(storeFirstPack(hospital), refused)
  await stop()

  // A restart does not hide the loss. Only the operator can accept it.
  running.push((custodian = await startCustodian(folder)))
  t.equal(custodian.ready.ready, false)
  await probed(custodianPort, missing)
  await custodian.stop()
  const accept = ['custody', 'accept-loss', '--config', path]
  t.match((await shell.run(...accept)).stderr, /second account; add --yes/)
  t.equal((await shell.run(...accept, '--yes')).code, 0)
  await startOwnCustodian()
  await storeFirstPack(hospital)
  await custodian.stop()

  const recovered = await shell.run('custody', 'recover', ...governing(own))
  t.match(JSON.parse(recovered.stdout), { state: /^complete$/, packs: 1 })
  await startOwnCustodian()
  t.same(await hospital.door.tagKey(patient), tagKey)

  renameSync(join(config.dataDir, 'keys'), join(directory, 'away'))
  t.match(await get(custodianPort, '/readyz'), /^503 [^]*CUSTODIAN_KEYS_GONE/)
  renameSync(join(directory, 'away'), join(config.dataDir, 'keys'))
})

t.test('a node moves to another address and keeps its keys', SLOW, async (t) => {
  const address = `/ip4/127.0.0.1/tcp/${newPort}`
  const file = join(third.folder, 'config.yaml')
  await network.kill(2)
  await setYamlValue(file, ['p2p', 'listen'], [address])
  const down = await doctor(/shares \| fail \| packs with too few share holders to be read: 2/)
  t.match(down.text, /peers \| fail \| node 3 \(north-lab\) accepts no connection .*ECONNREFUSED/)

  const other = createServer().listen(newPort, '127.0.0.1')
  await once(other, 'listening')
  const taken = await startNode(3, third.name, directory).catch((error) => error.details.error)
  t.match(taken.message, `cannot listen for peers on ${address}: another process uses the port`)
  await new Promise((done) => other.close(done))
  await network.restart(2)
  await allReady(network.nodes, SLOW.timeout)
  await doctor(/peers \| warn \| node 3 .* although it is running .*stele member move/)

  const move = (to) => shell.run('member', 'move', '--address', to, ...governing(third))
  for (const wrong of ['example.org:9000', '/ip4/0.0.0.0/tcp/9000'])
    t.match(await move(wrong), { code: 2, stdout: /USAGE_ADDRESS/ })
  const { proposal } = JSON.parse((await move(address)).stdout)
  t.match(await shell.run('member', 'vote', proposal, ...governing(own)), {
    stdout: /"state":"passed"/,
  })
  await doctor(new RegExp(`peers \\| ok \\| node 3 .* at ${address}[^]*readable packs: 2`))
  t.match(await move(address), { code: 2, stdout: /already lists/ })
  await storeFirstPack(hospital)
  t.equal(network.nodes[2].child.process.exitCode, null, 'the node keeps running')
})

t.test('with its node down, the doctor still checks the clock and the peers', SLOW, async (t) => {
  await network.stopNode(0)
  t.match(await probed(custodianPort, /^503/), /\[-\]node CLIENT_UNREACHABLE/)
  const { code, text } = await doctor(/node \| fail \| is not running/, '--rpc', third.rpc)
  t.equal(code, 3)
  t.match(text, /^clock \| ok \| within 5 s of 1 of 1/m)
  t.match(text, `peers | ok | node 3 accepts connections at /ip4/127.0.0.1/tcp/${newPort}`)
  t.match(text, /^shares \| skipped/m)
})
