// What happens between the acknowledgement of queued messages and their charting. It needs a network
// of four members. A gateway in this process queues them and ends, and the real one takes over.
import { join } from 'node:path'
import { sendAndWait, setDirective } from '../../../client/actions/all.ts'
import { skipErasureDelay, undoErasure } from '../../../client/actions/erasure/waiting-erasures.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { decideHeldMessage, listFeedSenders } from '../../../client/portal/feed.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { callerOf } from '../../../gateway/auth/caller.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { gatewayKeyOf } from '../../../gateway/database/key.ts'
import { BatchApplier, FeedQueue } from '../../../gateway/feed/queue.ts'
import { findOldestOverdue, ReviewQueue } from '../../../gateway/feed/review-queue.ts'
import { senderGrant } from '../../../gateway/mllp/listener.ts'
import { receive } from '../../../gateway/mllp/receive.ts'
import { readText } from '../../../host/yaml.ts'
import { registerPatient } from '../../../institution/identity/account.ts'
import { sendChartCall } from '../../../institution/writes/chart-writes.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { noMetrics, silentLogger } from '../../../primitives/ports.ts'
import { eventually } from '../../helpers/dev.ts'
import { newNumber, pid, queuedCount, resultOf, settledQueue } from '../../helpers/clients/feed.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'

const SYSTEM = 'urn:stele:hl7v2:authority:North'
const HL7 = { 'content-type': 'x-application/hl7-v2+er7' }

function newPerson(family) {
  const number = newNumber()
  const identifiers = [{ system: SYSTEM, value: number.split('^')[0] }]
  const identity = toIdentity({ identifiers, names: [`Ada ${family}`], birthDates: ['1961-02-03'] })
  return { number, identity, pid: pid(number, `${family}^Ada`, '19610203') }
}

/** Takes the place of member 1's gateway, and charts nothing. */
export async function startStalledGateway(net, passphrase) {
  await net.gateway().child.stopService()
  const config = loadGatewayConfig(net.gateway().config)
  const context = new GatewayContext(config, {
    institution: { ...net.institution(1), senders: [{ acknowledge: 'queued' }] },
    rpc: net.network.nodes[0].rpc,
    masterKey: await gatewayKeyOf(config, passphrase),
    logger: silentLogger,
  })
  context.service(BatchApplier).apply = () => Promise.reject(new Error('stalled'))
  context.service(FeedQueue).start(noMetrics)
  async function send(client, text) {
    const frame = { bytes: Buffer.from(text) }
    const [ack] = await Array.fromAsync(receive(context, senderGrant(config, { client }), frame))
    return /MSA\|(\w+)/.exec(Buffer.from(ack).toString())[1]
  }
  return { context, send }
}

/** By its date, this result is care after an erasure of today. */
function newCare(person, value) {
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10).replaceAll('-', '')
  return resultOf(person.pid, value).replaceAll('20250301', tomorrow)
}

async function openHospital(net) {
  const hospital = net.institution(1)
  const { client: office, door: custodian } = hospital
  const fileOf = (name) => join(net.folderOf(1), name)
  const passphrase = readText(fileOf('passphrase')).trim()
  const { governance } = await readKeys(fileOf('governance.json'), 'governance', passphrase)
  const ingest = (...messages) => net.fhir(1, 'POST', '$ingest', messages.join('\r'), HL7)
  async function valuesOf({ identity }) {
    const [account] = await custodian.findAccounts(identity)
    const { json } = await net.fhir(1, 'GET', `Observation?patient=${toHex(account)}`)
    return (json.entry ?? []).map(({ resource }) => resource.valueQuantity.value).sort()
  }
  return { hospital, office, custodian, passphrase, governance, ingest, valuesOf }
}

/** One patient's erasure becomes final, and the other's is undone. */
export async function checkErasureDelay(t, net) {
  const { office, custodian, passphrase, governance, ingest, valuesOf } = await openHospital(net)
  const [erased, restored] = ['Gale', 'Hart'].map(newPerson)
  await ingest(resultOf(erased.pid, 10), resultOf(restored.pid, 10))
  const { context, send } = await startStalledGateway(net, passphrase)
  t.teardown(() => context.stop())
  const applier = context.service(BatchApplier)
  const stalled = applier.apply
  const review = context.service(ReviewQueue)
  const theirs = async () => review.held.filter(({ heading }) => heading.sender === 'LAB at North')
  for (const [person, endDelay] of [
    [erased, skipErasureDelay],
    [restored, undoErasure],
  ]) {
    applier.apply = stalled
    t.equal(await send('development', newCare(person, 21)), 'AA')
    const [subject] = await custodian.findAccounts(person.identity)
    const { transaction } = await sendChartCall(office, 'eraseAll', { subject })
    applier.apply = BatchApplier.prototype.apply
    for (const text of [resultOf(person.pid, 10), newCare(person, 22)])
      t.equal(await send('development', text), 'AA')
    await eventually(theirs, (held) => held.length === 3 && held[0].failure !== undefined)
    t.equal(findOldestOverdue(await theirs()), undefined, 'the wait raises no alert')
    await endDelay(office, transaction, { governanceKey: governance })
    await eventually(
      () => review.sweep().then(theirs),
      (held) => held.length === 0,
    )
  }
  await context.stop()
  await net.reopenGateway(1)
  t.same(await valuesOf(erased), [22], 'only the new care that came after the erasure')
  t.same(await valuesOf(restored), [10, 21, 22], 'nobody has to press Try again')
}

export async function checkQueuedMessages(t, net) {
  const { hospital, office, custodian, passphrase, governance, ingest, valuesOf } =
    await openHospital(net)
  const names = ['Aldous', 'Aldous', 'Birch', 'Cole', 'Dunn', 'Eze', 'Frost']
  const [former, renumbered, erased, returned, refusing, doubted, late] = names.map(newPerson)
  const wallet = await enrolPatient(net, 1, null)
  await custodian.claimIdentity(wallet.subject, refusing.identity, 'confirm')
  await ingest(resultOf(erased.pid, 10), resultOf(returned.pid, 10))
  const { clients } = loadGatewayConfig(net.gateway().config)
  await net.reopenGateway(1, {
    clients: [...clients, { id: 'lab', name: 'Lab', scopes: 'system/*.c' }],
  })

  const { context, send } = await startStalledGateway(net, passphrase)
  t.teardown(() => context.stop())
  const messages = [
    ...[11, 12, 13, 12].map((value) => resultOf(former.pid, value)),
    resultOf(former.pid, 14, { order: 'order-11', status: 'C' }),
    `MSH|^~\\&|REG|North|||20250302||ADT^A47|15|P|2.5.1\r${renumbered.pid}\rMRG|${former.number}`,
    ...[erased, returned].flatMap((person) => [newCare(person, 21), newCare(person, 22)]),
    ...[31, 32].map((value) => resultOf(refusing.pid, value)),
    resultOf(doubted.pid, 41),
    resultOf(pid(doubted.number, 'Okonkwo^Rita', '19990909'), 42),
    ...[43, 44].map((value) => resultOf(doubted.pid, value)),
  ]
  for (const text of messages) t.equal(await send('development', text), 'AA')
  for (const text of [newCare(erased, 23), resultOf(late.pid, 51)])
    t.equal(await send('lab', text), 'AA')
  t.equal(await send('lab', resultOf('', 52)), 'AE', 'a bad message is refused')
  const lab = await callerOf(context, senderGrant(context.config, { client: 'lab' }))
  const { id: account } = lab.client.signer()
  await sendAndWait(office, { contract: 'identity', call: 'suspend', args: { account } })
  t.equal(await send('lab', resultOf(late.pid, 53)), 'AR', 'and so is a suspended sender')
  t.equal(context.service(FeedQueue).status().queued, messages.length + 2)
  await context.stop()

  const codes = [{ system: 'http://loinc.org', code: '2345-7' }]
  const rule = { effect: 'deny', actions: ['collect'], codes }
  await setDirective(wallet.client, compileDirective(rule, wallet.tags, Date.now()))
  for (const { identity } of [erased, returned]) {
    const [subject] = await custodian.findAccounts(identity)
    const { transaction } = await sendChartCall(office, 'eraseAll', { subject })
    await skipErasureDelay(office, transaction, { governanceKey: governance })
    await eventually(
      () => custodian.tagKey(subject),
      (key) => key === undefined,
    )
  }
  await registerPatient(hospital, returned.identity)

  // No sender has the setting here. Both writes use a number that only a queued message gives.
  await net.reopenGateway(1)
  const reading = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Pulse' },
    subject: { reference: `Patient?identifier=${SYSTEM}|${renumbered.number.split('^')[0]}` },
    valueQuantity: { value: 17 },
  }
  const writes = [ingest(resultOf(renumbered.pid, 16)), net.fhir(1, 'POST', 'Observation', reading)]
  t.match(await Promise.all(writes), [{ status: 200 }, { status: 201 }])
  await eventually(
    () => queuedCount(net.gateway()),
    (count) => count === 0,
  )
  t.same(await valuesOf(former), [12, 13, 14, 16, 17])
  t.same(
    await custodian.findAccounts(renumbered.identity),
    await custodian.findAccounts(former.identity),
  )
  t.same(await custodian.findAccounts(erased.identity), [], 'an erased patient stays erased')
  t.same(await valuesOf(returned), [], 'her new account gets nothing from before')
  t.same(await valuesOf(refusing), [])
  t.same(await valuesOf(doubted), [41])

  const staff = [(await net.person('adler')).client, { member: 1, portal: net.gateway().portal }]
  const { notCharted } = (await listFeedSenders(...staff)).items.find(
    ({ name }) => name === 'LAB at North',
  )
  t.match(notCharted, { MESSAGE_ERASED: { count: 5 }, MESSAGE_NOT_COLLECTED: { count: 2 } })
  const held = (await settledQueue(...staff)).items
    .filter(({ sender }) => sender === 'LAB at North')
    .sort((a, b) => a.controlId - b.controlId)
  t.match(held, [
    { controlId: '42', state: 'doubt', behind: 2 },
    { controlId: '51', state: 'failed', reason: /suspended/ },
  ])
  await sendAndWait(office, {
    contract: 'identity',
    call: 'resume',
    args: { account, without: [] },
  })
  await decideHeldMessage(...staff, held[0].id, { choice: 'discard' })
  await decideHeldMessage(...staff, held[1].id, { choice: 'retry' })
  await settledQueue(...staff)
  t.same([await valuesOf(doubted), await valuesOf(late)], [[41, 43, 44], [51]])
}
