// A production hospital whose gateway uses TLS: takeover, renewal, and a new operator key.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, cpSync, existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t from 'tap'
import { startChild } from '../../cli/devnet/children.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { keysFromSeeds } from '../../client/account.ts'
import { erasePatient } from '../../client/actions/erasure/erase.ts'
import { createClient } from '../../client/create-client.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { newSeed } from '../../keystore/keys.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { eventually } from '../helpers/dev.ts'
import { registerClient } from '../helpers/clients/fhir-clients.ts'
import { startProduction } from '../helpers/networks/production.ts'
import { spawnStele } from '../helpers/stele.ts'

t.setTimeout(0)
const SLOW = { timeout: 600_000 }
const SYSTEM = 'https://hospital.example/mrn'
const ports = await freePorts(3)
const urls = ports.slice(0, 2).map((port) => `https://127.0.0.1:${port}`)
const ADD = 'custody add-gateway gateway-2 --config custodian.yaml --out remote'

/** One for each site, by its folder. */
const shells = new Map()
t.teardown(() => Promise.all(shells.values().map((shell) => shell.stop())))

async function stele({ folder, passphrase }, line) {
  if (!shells.has(folder))
    shells.set(folder, new CommandLine(folder, { STELE_PASSPHRASE: passphrase }))
  const { code, stdout, stderr } = await shells.get(folder).run(...line.split(' '))
  if (code !== 0) throw new Error(`${line}: exit ${code}\n${stdout}${stderr}`)
  return stdout + stderr
}

const net = await startProduction(t, shortFolder(t), {
  members: 2,
  serving: [1],
  isHere: (_member, role) => role === 'node',
  async configure({ site, configOf }) {
    mkdirSync(loadCustodianConfig(configOf(1, 'custodian')).dataDir, { recursive: true })
    await stele(site(), `${ADD} --url ${urls.join(' ')}`)
    await setYamlValue(configOf(1, 'gateway'), ['custodian'], 'remote/custodian.yaml')
    // The test network approves the read-back client with the key beside this file.
    copyFileSync(
      join(site().folder, 'governance.json'),
      join(site().folder, 'remote/governance.json'),
    )
  },
})
const site = net.site()
const at = (file) => join(site.folder, file)
const read = (file) => readFileSync(at(file), 'utf8')
const until = (ask, isDone) => eventually(ask, isDone, 120_000)
const logged = (name, text) =>
  until(
    async () => read(`${name}.log`),
    (log) => log.includes(text),
  )
const { dataDir, keystore, statusTokenFile } = loadCustodianConfig(at('custodian.yaml'))
const openRemote = () =>
  openInstitution(loadCustodianConfig(at('remote/custodian.yaml')), site.passphrase)
const desk = await openRemote()
t.teardown(() => desk.close())

const query = (value) => `Patient?identifier=${SYSTEM}|${value}`
const put = (value, headers) => {
  const person = { identifier: [{ system: SYSTEM, value }], name: [{ family: `Test${value}` }] }
  return net.fhir(1, 'PUT', query(value), { resourceType: 'Patient', ...person }, headers)
}
const stored = new Map()

/** As a sender does, it repeats only after a 503. */
async function store(value) {
  const { status, json, text } = await until(
    () => put(value),
    (each) => each.status !== 503,
  )
  if (status >= 300) throw new Error(text)
  stored.set(value, json.id)
}

async function checkStored(t) {
  for (const [value, id] of stored) {
    const { json } = await net.fhir(1, 'GET', query(value))
    t.same(
      json.entry?.map(({ resource }) => resource.id),
      [id],
      `${value} is there once`,
    )
  }
}

function newPatient() {
  const keys = keysFromSeeds(newSeed(), newSeed())
  const signKey = ed25519KeyId(keys.signer.publicKey)
  return { keys, card: { signKey, sealKey: keys.sealKeys.publicKey, tagKey: newSeed() } }
}

t.test('a standby takes over, and loses no patient and no erasure', SLOW, async (t) => {
  copyFileSync(at('custodian.yaml'), at('standby.yaml'))
  const set = (key, value) => setYamlValue(at('standby.yaml'), key.split('.'), value)
  await set('listen.port', ports[1])
  await set('admin.port', ports[2])
  await set('keystore', keystore)
  await set('dataDir', 'copy')
  cpSync(join(dataDir, 'keys'), at('copy/keys'), { recursive: true })
  const atSite = { cwd: site.folder, env: { STELE_PASSPHRASE: site.passphrase } }
  const rival = await spawnStele(['custodian', '--config', 'standby.yaml'], atSite)
  t.match(rival, { code: 1, stderr: /CUSTODIAN_OTHER_ACTIVE/ })

  await set('dataDir', 'mount')
  const args = ['custodian', '--config', at('standby.yaml'), '--standby', '--json']
  const standby = startChild('standby', args, site.folder, { tied: true, timeoutMs: SLOW.timeout })
  await logged('standby', 'not mounted')
  t.equal((await fetch(`http://127.0.0.1:${ports[2]}/readyz`)).status, 503)
  const headers = { authorization: `Bearer ${readFileSync(statusTokenFile, 'utf8').trim()}` }
  const metrics = await (await fetch(`http://127.0.0.1:${ports[2]}/metrics`, { headers })).text()
  t.same(metrics.match(/^stele_service_\w+/gm), ['stele_service_info'], 'it raises no alert')
  const { keys, card } = newPatient()
  const { account } = await enrol(desk, 'patient', card)
  await desk.door.backUp(account)
  await store('A')

  const writes = ['B', 'C', 'D', 'E'].map(store)
  await Promise.race(writes)
  net.child(1, 'custodian').process.kill('SIGSTOP')
  t.equal((await put('F')).status, 503, 'while it is frozen')
  const { chain, transport } = net
  await erasePatient(createClient({ chain, transport, account: { id: account, ...keys } }))
  await net.kill(1, 'custodian')
  t.notOk(existsSync(at('mount')), 'the standby has made no store of its own')
  renameSync(dataDir, at('mount'))
  const movedAt = Date.now()
  site.children.custodian = await standby
  site.ports.custodian = ports[2]
  await Promise.all([...writes, store('F')])
  t.comment(`writes were stored ${Date.now() - movedAt} ms after the folder moved`)
  t.equal(await desk.door.tagKey(account), undefined, 'erased while no custodian worked')
  await checkStored(t)
  const patients = await desk.door.findInSystem(SYSTEM)
  t.equal(patients.length, stored.size, 'no second account')
})

t.test('SIGHUP renews certificates, and shuts a removed gateway out', SLOW, async (t) => {
  const before = read('link/custodian.pem')
  await stele(site, ADD.replace('custodian.yaml', 'standby.yaml'))
  t.not(read('link/custodian.pem'), before)
  const serialOf = (file) => new X509Certificate(read(file)).serialNumber
  const list = async (names) => {
    await setYamlValue(at('standby.yaml'), ['listen', 'gateways'], names)
    net.child(1, 'custodian').process.kill('SIGHUP')
    await logged('standby', `"gateways":${JSON.stringify(names)}`)
  }
  await list([])
  t.equal((await put('G')).status, 503)
  await list(['gateway-2'])
  net.child(1, 'gateway').process.kill('SIGHUP')
  await logged('gateway', serialOf('remote/gateway.pem'))
  const cert = read('remote/gateway.pem')
  const ca = read('link/ca.pem')
  const socket = connect({ host: '127.0.0.1', port: ports[1], cert, key: cert, ca })
  await once(socket, 'secureConnect')
  t.equal(socket.getPeerCertificate().serialNumber, serialOf('link/custodian.pem'))
  socket.destroy()
  await store('G')
})

t.test('both services follow the documented rotation of the operator key', SLOW, async (t) => {
  const page = readFileSync('docs/operators/keys.md', 'utf8').split('## Rotate the operator key')[1]
  const words = { OFFLINE: '.', MEMBER: 1, NAME: site.name, NODE: 1 }
  const [card, propose, vote, list, publish] = page
    .replaceAll(/secrets\/\S+/g, 'passphrase')
    .replaceAll(/[A-Z]{4,}/g, (word) => words[word] ?? word)
    .match(/(?<=^ +stele ).*/gm)
  const newcomer = await registerClient(net, 1)
  const interrupted = newPatient().card
  const keepEnrolment = (kept) =>
    desk.door.keepEnrolment(kept).then(() => Promise.reject(new Error('cut')))
  const door = { enrolment: async () => undefined, keepEnrolment }
  await t.rejects(enrol({ ...desk, door }, 'patient', interrupted), /cut/)

  await stele(site, card)
  const [proposal] = /[0-9a-f]{64}/.exec(await stele(site, propose))
  await stele(net.site(2), vote.replace('PROPOSAL', proposal))
  for (const role of ['custodian', 'gateway'])
    await until(
      () => net.probe(1, role),
      ({ status, text }) => status === 503 && /operator key/.test(text),
    )
  const refused = { status: 503, text: /operator key/ }
  t.match(await put('H'), refused)
  t.match(await net.fhir(1, 'GET', query('A')), refused)

  copyFileSync(at('new/operator.json'), at('remote/operator.json'))
  await logged('gateway', 'the new operator key is in use')
  t.match(await put('H'), refused, 'the custodian still has the old key')
  copyFileSync(at('new/operator.json'), at('operator.json'))
  await net.ready(1, 'custodian')
  await until(
    () => net.probe(1, 'gateway'),
    ({ text }) => /\[-\]writes .*stele staff publish/.test(text),
  )
  await store('H')
  await t.rejects(newcomer.signIn(), /temporarily_unavailable.*stele staff publish/)
  t.match(await stele(site, list), /Interface engine/)
  await stele(site, publish)
  await net.ready(1, 'gateway')
  t.equal((await put('I', await newcomer.signIn())).status, 201)
  await checkStored(t)
  const renewed = await openRemote()
  t.teardown(() => renewed.close())
  t.match(await enrol(renewed, 'patient', interrupted), { isNew: true })
})
