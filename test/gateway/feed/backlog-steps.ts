// A hospital is lost with acknowledged messages in its queue, and others read a chart that it keeps.
// It needs a network of four members.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startNode } from '../../../cli/devnet/dev-network.ts'
import { allReady } from '../../../cli/devnet/ready.ts'
import { readChart } from '../../../client/actions/all.ts'
import { openChart } from '../../../client/actions/open-chart.ts'
import { chartBundle } from '../../../client/charts/bundle.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { readText } from '../../../host/yaml.ts'
import { OVERDUE_MS } from '../../../node/records/queue-backlogs.ts'
import { queueTimes, queueTimesFile } from '../../../node/records/queue-times.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { newNumber, pid, resultOf } from '../../helpers/clients/feed.ts'
import { eventually } from '../../helpers/dev.ts'
import { DETAILS } from '../../helpers/networks/chart-network.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { spawnStele } from '../../helpers/stele.ts'
import { startStalledGateway } from './queued-steps.ts'

const KEEPER = 1
const READER = 2
const HOLDER = 4
const HL7 = { 'content-type': 'x-application/hl7-v2+er7' }
const WARNING = /city-hospital has had unapplied messages since 2\d{3}-[\d:T-]+Z/

/** Stops a member's node, and returns the function that starts it again. */
async function stopNode({ network, launch }, member) {
  const { nodes, directory } = network
  const { name, child } = nodes[member - 1]
  await child.stop()
  return async () => {
    nodes[member - 1] = await startNode(member, name, directory, undefined, true, launch)
    assert.ok(await allReady(nodes, 120_000))
  }
}

/** Makes one holder believe that the queue has waited for long. The others must learn it from there. */
async function ageQueue(net) {
  const file = queueTimesFile(net.network.nodes[HOLDER - 1].data)
  const readTimes = async () => decode(queueTimes, readFileSync(file))
  await eventually(readTimes, (times) => times.some(({ owner }) => owner === KEEPER))
  const startAgain = await stopNode(net, HOLDER)
  const times = await readTimes()
  const [oldest] = times.find(({ owner }) => owner === KEEPER).marks
  oldest.sinceMs -= BigInt(OVERDUE_MS)
  writeFileSync(file, encode(queueTimes, times))
  await startAgain()
  return Number(oldest.sinceMs)
}

/** Has member 1 acknowledge a message, and lose its gateway. Returns since when the message waits. */
async function leaveUnapplied(t, net, message) {
  const passphrase = readText(join(net.folderOf(KEEPER), 'passphrase')).trim()
  const { context, send } = await startStalledGateway(net, passphrase)
  t.teardown(() => context.stop())
  t.equal(await send('development', message), 'AA')
  await context.stop()
  return ageQueue(net)
}

export async function checkBacklogWarning(t, net) {
  const patient = await enrolPatient(net, KEEPER, null)
  const elsewhere = await enrolPatient(net, 3, null)
  const number = newNumber()
  const identifiers = [{ system: 'urn:stele:hl7v2:authority:North', value: number.split('^')[0] }]
  const identity = toIdentity({ identifiers, names: ['Ada Ives'], birthDates: ['1961-02-03'] })
  await net.institution(KEEPER).door.claimIdentity(patient.subject, identity, 'confirm')
  const result = (value) => resultOf(pid(number, 'Ives^Ada', '19610203'), value)
  await net.fhir(KEEPER, 'POST', '$ingest', result(10), HL7)
  const get = (path) => net.fhir(READER, 'GET', path)
  const search = async () => {
    const { entry } = (await get(`Observation?patient=${patient.id}`)).json
    const resources = entry.map(({ resource }) => resource)
    const values = resources.flatMap(({ valueQuantity }) => valueQuantity?.value ?? [])
    return { id: resources[0].id, values: values.sort(), issues: resources.at(-1).issue }
  }
  const { id, ...before } = await search()
  t.strictSame(before, { values: [10], issues: undefined }, "it is in the gateway's cache now")

  const sinceMs = await leaveUnapplied(t, net, result(11))
  const restoreKeeper = await stopNode(net, KEEPER)

  const warned = await eventually(search, ({ issues }) => issues !== undefined)
  const issue = { severity: 'warning', code: 'incomplete', diagnostics: WARNING }
  t.match(warned, { values: [10], issues: [issue] }, 'a search')
  t.match((await get(`Observation/${id}`)).headers.get('warning'), WARNING, 'a read')
  const inEmergency = { 'x-purpose-of-use': 'BTG' }
  const urgent = await net.fhir(READER, 'GET', `Observation/${id}`, undefined, inEmergency)
  t.match(urgent.headers.get('warning'), WARNING, 'a read without a read session')
  for (const operation of ['$summary', '$everything'])
    t.match(await get(`Patient/${patient.id}/${operation}`), { status: 200, text: WARNING })
  t.match((await get(`Patient/${patient.id}/$summary`)).headers.get('warning'), WARNING)
  const none = await get(`Condition?patient=${patient.id}`)
  t.match(none, { status: 200, text: WARNING }, 'an empty result')
  t.notMatch((await get(`Patient?_id=${elsewhere.id}`)).text, WARNING, "another hospital's chart")
  const denied = await net.fhir(3, 'GET', `Observation?patient=${patient.id}`)
  t.notMatch(denied.text, WARNING, 'a reader without a consent does not learn who keeps her')

  const { client } = await net.person('rao')
  const use = { purpose: 'TREAT', details: DETAILS }
  const read = () => readChart(client, { subject: patient.subject, ...use })
  const unapplied = [{ source: { member: KEEPER, name: 'city-hospital' }, sinceMs }]
  const chart = await eventually(read, (each) => each.unapplied !== undefined)
  t.strictSame(chart.unapplied, unapplied, 'the SDK')
  t.match(Buffer.from(chartBundle(chart)).toString(), WARNING, 'a download')
  const opened = await openChart(client, { accounts: [{ subject: patient.subject }], ...use })
  t.strictSame(opened.chart.unapplied, unapplied, 'what the portal opens')
  const { wallet, passphraseFile } = net.network.people.find(({ name }) => name === 'rao')
  const command = await spawnStele([
    ...['chart', '--subject', patient.id, '--reason', 'follow-up'],
    ...['--wallet', wallet, '--passphrase-file', passphraseFile],
    ...['--rpc', net.network.nodes[READER - 1].rpc],
  ])
  t.match(command, { code: 5, stderr: WARNING }, 'the command line')

  await restoreKeeper()
  await net.reopenGateway(KEEPER)
  const after = await eventually(search, ({ issues }) => issues === undefined)
  t.same(after.values, [10, 11], 'the warning ends once the queue is applied')
  await eventually(read, (each) => each.unapplied === undefined)
}
