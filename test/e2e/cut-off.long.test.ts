// Goal: a hospital whose node has no link to the leader goes on working through its peers, when the
// lead cannot move to a node that reaches everybody.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import t from 'tap'
import { certifyAttribute, readChart, storeEntries } from '../../client/actions/all.ts'
import { breakGlass } from '../../client/actions/emergency/break-glass.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import { createClient } from '../../client/create-client.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { http } from '../../client/transports/http.ts'
import { findOutage } from '../../client/transports/outage.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { checkNode } from '../../institution/core/health-checks.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { createCluster, lead, until } from '../helpers/cluster.ts'
import { testDirectory } from '../helpers/directory.ts'
import { additionOf, decide, newcomer, officeOf, settled } from '../helpers/governance.ts'
import { DETAILS } from '../helpers/networks/chart-network.ts'
import { startDamagedNetwork } from '../helpers/networks/damaged-network.ts'
import { servingNodes } from '../helpers/networks/serving-nodes.ts'
import { enrolPatient, observationsAt } from '../helpers/scenes/gateway-patient.ts'
import { Mesh } from '../nemesis/mesh.ts'

t.setTimeout(0)
const LONG = { timeout: 180_000 }
const LEADER = 4

async function routeThroughMesh(members) {
  const opened = await Mesh.open(new Map(members.map(({ member, node }) => [member, node.p2p])))
  for (const { member, config } of members) {
    const routes = [...opened.routes.get(member)].map(
      ([to, port]) => `${to}=/ip4/127.0.0.1/tcp/${port}`,
    )
    await setYamlValue(config, ['p2p', 'routes'], routes)
  }
  return opened.mesh
}
let mesh
const configure = async (members) => (mesh = await routeThroughMesh(members))
const net = await startDamagedNetwork(t, servingNodes({ configure }))
const { nodes, chain } = net
const [{ parts, folder, passphrase, rpc, metrics }] = nodes
const { detour } = parts
// Every client of the hospital knows only its own node.
const config = loadCustodianConfig(join(folder, 'custodian.yaml'))
const hospital = await openInstitution(config, passphrase)
const transport = http(rpc)
t.teardown(() => Promise.all([hospital.close(), transport.close(), mesh.close()]))
const scene = { chain, transport, fhir: net.fhir, institution: () => hospital }

const doctor = await net.enrol(1, 'clinician')
const licence = { attribute: 'licence', value: 'active', untilMs: Date.now() + 86_400_000 }
await certifyAttribute(net.institutions[0], { account: doctor.id, ...licence })
const doctorHere = createClient({ chain, transport, account: doctor.client.account })

const cut = (a, b) => (from, to) => (from === a && to === b ? { refused: true } : undefined)
const lose = (a, b) => (from, to) => (from === a && to === b ? { blocked: true } : undefined)
const read = (consistency) => hospital.client.callSigned('chart_erasures', { consistency })

/** A new patient of the leader's hospital, with one record. */
async function chartElsewhere() {
  const patient = await net.enrol(LEADER, 'patient')
  const subject = patient.id
  const record = idInChart(subject, new Uint8Array(randomBytes(16)))
  const entry = {
    record,
    version: 1,
    confidentiality: 'N',
    content: utf8Bytes('allergic to penicillin'),
    descriptor: utf8Bytes('{}'),
    class: 'clinical',
    summary: true,
    internal: false,
    tags: [],
  }
  const change = { subject, custodian: LEADER, revision: 0, kinds: [], entries: [entry] }
  await storeEntries(net.institutions[LEADER - 1], change, { keepPack: async () => {} })
  return { patient, subject, records: [toHex(record)] }
}
const recordsOf = ({ resources }) => resources.map(({ record }) => toHex(record))

async function checkHospitalWorks(t) {
  await until(() => detour.via !== 0, 60_000)
  t.equal(parts.leadership.directLeader, 0)
  t.equal((await read('local')).asOf.stale, undefined, 'its answers are not stale')
  t.equal((await fetch(new URL('/readyz', metrics))).status, 200, 'its node is ready')
  t.match(await checkNode(hospital.client), { ok: true }, 'its custodian and gateway are ready')

  const { id } = await enrolPatient(scene, 1, null)
  const observation = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Pulse' },
    subject: { reference: `Patient/${id}` },
  }
  const written = await net.fhir(1, 'POST', 'Observation', observation)
  t.equal(written.status, 201, 'a record is written')
  for (const member of [1, 2]) {
    const found = await observationsAt(net, member, `Observation?patient=${id}`)
    t.same(
      found.map((each) => each.id),
      [written.json.id],
      `and read at member ${member}`,
    )
  }

  const { patient, subject, records } = await chartElsewhere()
  const { height } = nodes[LEADER - 1].parts.world
  const { asOf } = await read('linearizable')
  t.ok(asOf.height >= height, 'a linearizable read has what the leader had committed')
  const emergency = await breakGlass(doctorHere, { subjects: [subject], details: DETAILS })
  t.same(recordsOf(emergency), records, 'break-glass opens a chart of the unreached hospital')
  await net.grant(patient, doctor)
  const chart = await readChart(doctorHere, { subject, purpose: 'TREAT', details: DETAILS })
  t.same(recordsOf(chart), records, 'and so does a consent')
  t.equal(parts.outage.current, undefined, 'it reports no outage')
  t.equal(parts.leadership.directLeader, 0, 'all without a link to the leader')
}

async function heal() {
  mesh.disturbances = []
  const isWhole = ({ parts }) =>
    parts.leadership.directLeader !== 0 && parts.leadership.unreached.length === 0
  await until(() => nodes.every(isWhole), 60_000)
}

await t.test('two cut links', LONG, async (t) => {
  await lead({ nodes }, LEADER - 1)
  await until(() => nodes.every(({ parts }) => parts.leadership.directLeader === LEADER))
  mesh.disturbances = [cut(1, LEADER), cut(2, 3)]
  await checkHospitalWorks(t)

  // A new term leaves a no-op, which the hospital gets only with the next block.
  const { term } = nodes[LEADER - 1].parts.driver.status
  for (const { parts } of nodes.slice(0, -1)) parts.leadership.mayCampaign = () => false
  mesh.disturbances = [cut(1, LEADER), cut(2, 3), cut(2, LEADER), cut(3, LEADER)]
  await until(() => nodes.every(({ parts }) => parts.detour.isStale), 60_000)
  t.equal(
    (await read('local')).asOf.stale,
    true,
    'it is stale while its peers have no leader either',
  )
  await t.rejects(detour.readIndex(), { code: 'NO_LEADER' })
  mesh.disturbances = [cut(1, LEADER), cut(2, 3)]
  await until(() => detour.via !== 0, 60_000)
  for (const { parts } of nodes) delete parts.leadership.mayCampaign
  assert.ok(nodes[LEADER - 1].parts.driver.status.term > term)
  await t.resolves(read('linearizable'), 'a read does not wait for the no-op')
  await t.resolves(enrolPatient(scene, 1, null), 'it follows the chain into the new term')
})

await t.test('the leader does not hear the hospital', LONG, async (t) => {
  await heal()
  await lead({ nodes }, LEADER - 1)
  await until(() => nodes.every(({ parts }) => parts.leadership.directLeader === LEADER))
  mesh.disturbances = [lose(1, LEADER), cut(2, 3)]
  await checkHospitalWorks(t)
})

await t.test('what cannot work without the other nodes says so', LONG, async (t) => {
  await heal()
  const { patient, subject, records } = await chartElsewhere()
  await net.grant(patient, doctor)
  const readBy = (client) => readChart(client, { subject, purpose: 'TREAT', details: DETAILS })
  const everywhere = fallback(nodes.map(({ rpc }) => http(rpc)))
  const doctorAnywhere = createClient({ chain, transport: everywhere, account: doctorHere.account })
  const down = { code: 'CLIENT_NETWORK_DOWN', retryable: true, details: { lacks: 'commits' } }
  const freeze = (frozen) => (from, to) =>
    frozen.includes(from) || frozen.includes(to) ? { blocked: true } : undefined

  mesh.disturbances = [freeze([1])]
  await t.rejects(readBy(doctorHere), down, 'a node that is cut off says so')
  t.equal(await findOutage(everywhere), undefined, 'but the network is not down')
  t.same(recordsOf(await readBy(doctorAnywhere)), records, 'and another node serves the read')

  await heal()
  mesh.disturbances = [freeze([3, 4])]
  // The request is sent before the nodes have noticed anything.
  const sent = { account: doctor.id, ...licence, untilMs: licence.untilMs + 1 }
  const change = certifyAttribute(net.institutions[0], sent).catch((error) => error)
  await Promise.all([
    t.rejects(readBy(doctorAnywhere), down, 'a read under a consent'),
    t.rejects(breakGlass(doctorHere, { subjects: [subject], details: DETAILS }), down),
    t.rejects(read('linearizable'), down),
  ])
  const unknown = await change
  t.match(unknown, { ...down, message: /outcome is unknown/ }, 'a change is not called failed')
  await t.resolves(read('local'), 'what a node can answer alone goes on')

  await heal()
  t.equal(await findOutage(everywhere), undefined)
  t.same(recordsOf(await readBy(doctorHere)), records, 'the outage ends with its cause')
  await t.resolves(waitForReceipt(doctorHere, fromHex(unknown.details.id)), 'the change is made')
})

await t.test('after healing, the hospital follows the leader again', LONG, async (t) => {
  await heal()
  await net.enrol(1, 'patient')
  await net.cluster.catchUp()
  t.equal(detour.via, 0)
  const { committedIndex } = parts.driver.status
  await until(() => nodes.every(({ parts }) => parts.driver.status.appliedIndex >= committedIndex))
  const logOf = ({ parts: { ledger } }) =>
    ledger
      .entries(1, committedIndex + 1, Infinity)
      .map(({ index, term, hash }) => `${index} ${term} ${hash && toHex(hash)}`)
  for (const other of nodes.slice(1)) t.same(logOf(nodes[0]), logOf(other), 'the logs are equal')
})

await t.test('a node that is cut off follows a change of voters', LONG, async (t) => {
  const directory = testDirectory(t)
  const cluster = await createCluster(directory, 4, {
    consensus: { tickMs: 100, electionTicks: 10 },
  })
  const mesh = await routeThroughMesh(cluster.files.members)
  t.teardown(() => cluster.stop().finally(() => mesh.close()))
  const all = await Promise.all([0, 1, 2, 3].map((i) => cluster.startNode(i)))
  const [cutOff] = all
  for (const { parts } of all.slice(0, -1)) parts.leadership.prefersNotToLead = true
  await lead(cluster, LEADER - 1)
  mesh.disturbances = [cut(1, LEADER), cut(2, 3)]

  const offices = await Promise.all([1, 2, 3].map((member) => officeOf(cluster, member)))
  const fifth = await newcomer(directory, 5, 5)
  await decide(cutOff, cluster.files.chain, offices, additionOf(fifth.card))
  const { parts } = await fifth.start(cluster)
  parts.leadership.prefersNotToLead = true
  await until(() => cutOff.parts.driver.status.configuration.voters.length === 5)
  t.equal(await settled(cutOff, cluster.enrolment()), 'OK')
  const { height } = cutOff.parts.executor.tip
  await until(() => cutOff.parts.finality.finalHeight >= height)
  t.equal(cutOff.parts.finality.newestCertificate.signatures.length >= 4, true, 'by the new voters')
  t.equal(cutOff.parts.leadership.directLeader, 0)
})
