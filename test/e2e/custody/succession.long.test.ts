// Member 4 leaves its patients to member 3, which leaves them to member 1. Member 2 reads them.
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import t from 'tap'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { fetchTagKey } from '../../../client/actions/fetch-tag-key.ts'
import { finishRecovery } from '../../../client/actions/family/finish-recovery.ts'
import {
  findPatient,
  getChartLog,
  grantConsent,
  sendAndWait,
} from '../../../client/actions/index.ts'
import { createClient, createTagDictionary, createWallet } from '../../../client/index.ts'
import { collectConfirmations } from '../../../client/packs/erasure-receipts.ts'
import {
  createInvitation,
  decideHeldMessage,
  listAccessRequests,
  parsePortalLink,
  readAccountHistory,
  redeemInvitation,
} from '../../../client/portal/index.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { openKeyReader } from '../../../custodian/stores/read-keys.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ballotBytes } from '../../../primitives/calls/membership.ts'
import { successionKeyBytes } from '../../../primitives/calls/planned-change.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { CallRelay } from '../../helpers/faults/call-relay.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { skipDelay } from '../../helpers/scenes/erasure.ts'
import {
  newClerk,
  newNumber,
  pid,
  resultOf,
  sendAll,
  settledQueue,
} from '../../helpers/clients/feed.ts'
import { enrolPatient, observationsAt } from '../../helpers/scenes/gateway-patient.ts'
import { passphraseOf } from '../../helpers/institutions.ts'
import { startOwnNetwork } from '../../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../../helpers/networks/service-hosts.ts'
import { startKeptChart } from './keeper-steps.ts'
import { keepCodeAtLeaver } from './code-steps.ts'
import { appointBeforeLeaving } from './appointment-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const LINEARIZABLE = { consistency: 'linearizable' }
const HELD = 'AA MESSAGE_HELD'

// The node of a member that leaves ends its process.
const net = await startOwnNetwork(t, { hosts: new ServiceHosts(['node 3', 'node 4']) })
const { fhir, folderOf, institution } = net
const cli = new CommandLine(net.network.directory)
t.teardown(() => cli.stop())
const [port3, port4] = await freePorts(2)
await net.reopenGateway(3, { mllp: { port: port3, client: 'development' } })
await net.reopenGateway(4, { mllp: { port: port4, client: 'development' } })

const configOf = (member) => join(folderOf(member), 'custodian.yaml')
const portalOf = (member) => ({ member, portal: net.gateway(member).portal })
const send = (member, contract, call, args) =>
  sendAndWait(institution(member).client, { contract, call, args })
const membership = () => institution(1).client.call('cluster_membership', {})
const untilObstacle = (member, pattern) =>
  eventually(
    () => institution(member).door.planObstacle(),
    (text) => pattern.test(text),
  )
const ingest = (member, message) =>
  fhir(member, 'POST', '$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
const accountsOf = async (member, name) =>
  (await institution(member).door.searchPatients(name)).map(({ account }) => toHex(account))
const valuesOf = async (member, id) =>
  (await observationsAt(net, member, `Observation?patient=${id}`))
    .map(({ valueQuantity }) => valueQuantity.value)
    .sort((a, b) => a - b)
const write = (member, { id }, value, more = {}) =>
  fhir(member, 'POST', 'Observation', {
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: 'urn:example:tests', code: 'inherited' }] },
    subject: { reference: `Patient/${id}` },
    valueQuantity: { value },
    ...more,
  })

async function signAsGovernance(member, message) {
  const path = join(folderOf(member), 'governance.json')
  const { governance } = await readKeys(path, 'governance', passphraseOf(folderOf(member)))
  return createSigner(governance).sign(message)
}

/** The members with lower numbers vote, and the successor's ballot names `key`. */
async function voteOnDeparture(member, successor, key) {
  const { id: proposal } = await send(1, 'membership', 'proposeWithTerms', {
    change: { kind: 'remove', value: { member } },
    until: BigInt(Date.now() + DAY_MS),
    terms: { isPlanned: true, successor },
  })
  for (const voter of [1, 2, 3].filter((each) => each < member)) {
    const text = voter === successor ? key : null
    const ballot = { proposal, vote: 'yes', reason: 'agreed', text }
    const signature = await signAsGovernance(voter, ballotBytes(net.chain.id, ballot))
    await send(voter, 'membership', 'vote', { ballot, signature })
  }
}

async function eraseAll(member, id) {
  const { id: erasure } = await send(member, 'charts', 'eraseAll', { subject: fromHex(id) })
  await skipDelay(institution(member).client, folderOf(member), erasure)
  return erasure
}

const untilConfirmed = (member, erasure) =>
  eventually(
    () => collectConfirmations(institution(member).client, erasure, {}),
    ({ row }) => row.custodians.includes(member),
  )

async function restartCustodian(member) {
  const { custodians } = net.network
  await custodians[member - 1].stop()
  custodians[member - 1] = await startCustodian(folderOf(member), undefined, net.launch)
  return custodians[member - 1].ready
}

async function run(...args) {
  const { code, stderr } = await cli.run(...args, '--config', configOf(4))
  if (code !== 0) throw new Error(stderr)
}

const kept = await startKeptChart(t, net, 4)
const testInheritedAppointments = await appointBeforeLeaving(net, 4)
const ivyNumber = newNumber()
const ivy = pid(ivyNumber, 'Inherited^Ivy', '19700101')
const erin = pid(newNumber(), 'Early^Erin', '19710202')
const dora = pid(newNumber(), 'During^Dora', '19720303')
const olga = pid(newNumber(), 'Own^Olga', '19730404')
const [wanda, leaverClerk, heirClerk] = await Promise.all([
  enrolPatient(net, 4, null),
  newClerk(institution(4)),
  newClerk(institution(3)),
  sendAll(port4, resultOf(ivy, 1), resultOf(erin, 2), resultOf(dora, 3)),
  sendAll(port3, resultOf(olga, 4)),
])
const [[ivyId], [erinId], [doraId]] = await Promise.all(
  ['Ivy', 'Erin', 'Dora'].map((name) => accountsOf(4, name)),
)
const [olgaId] = await accountsOf(3, 'Olga')
const olgasWallet = createWallet({ chain: net.chain.id })
olgasWallet.addRecovery(3)
const asOlga = { kind: 'patient', name: 'Olga Own', birthDate: '1973-04-04', account: olgaId }
const { token } = parsePortalLink((await createInvitation(heirClerk, portalOf(3), asOlga)).link)
await redeemInvitation(portalOf(3), { token, birthDate: asOlga.birthDate }, olgasWallet.keys(0))
const identifier = [{ system: 'urn:example:numbers', value: 'wanda' }]
await fhir(4, 'PUT', `Patient/${wanda.id}`, { resourceType: 'Patient', id: wanda.id, identifier })
const { json: visit } = await fhir(4, 'POST', 'Encounter', {
  resourceType: 'Encounter',
  meta: {
    security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
  },
  status: 'finished',
  class: { code: 'AMB' },
  subject: { reference: `Patient/${wanda.id}` },
})
await write(4, wanda, 1)
const testInheritedCode = await keepCodeAtLeaver(net, 4, wanda)
const erinErasure = await eraseAll(4, erinId)
const unsaved = { tagKey: new Uint8Array(randomBytes(32)) }

t.test('a large chart opens while its keeper is away', LONG, kept.testOutages)

t.test('a leaving member confirms only when nothing would be lost with it', LONG, async (t) => {
  const formatOne = ['record', 'put', '--subject', wanda.id, '--file', configOf(4), '--format', '1']
  await run(...formatOne)
  t.same(await sendAll(port4, resultOf(pid(ivyNumber, 'Other^Otto', '19990909'), 5)), [HELD])
  await voteOnDeparture(4, 3, new Uint8Array(randomBytes(32)))
  await untilObstacle(4, /stele record repack --all/)
  await t.rejects(run(...formatOne), /would not reach its successor/)
  await run('record', 'repack', '--subject', wanda.id)
  await untilObstacle(4, /held messages/)

  const sealKey = wanda.client.signer().sealKeys.publicKey
  unsaved.subject = (await send(4, 'identity', 'enrollUnclaimed', { sealKey })).id
  await institution(4).door.keepRelation(unsaved.subject, unsaved.tagKey)
  const { items } = await settledQueue(leaverClerk, portalOf(4))
  await decideHeldMessage(leaverClerk, portalOf(4), items[0].id, { choice: 'discard' })
  await eventually(membership, ({ plan }) => plan.stage === 'succession')
})

t.test('from the moment that custody passes, it acknowledges nothing', LONG, async (t) => {
  const refused = { status: 503, text: /passed to/ }
  t.match(await write(4, wanda, 2), refused)
  t.match(await ingest(4, resultOf(pid(newNumber(), 'New^Nina', '19800101'), 6)), refused)
  t.match(await sendAll(port4, resultOf(ivy, 7)), [/^AR/])
  await t.rejects(enrolPatient(net, 4, null), { code: 'CUSTODIAN_LEAVING', message: /member 3/ })
})

const relay = new CallRelay(t, folderOf(3))

t.test(
  'a successor without the key serves its own patients, and names the cure',
  LONG,
  async (t) => {
    await relay.relayCustodian()
    const { metrics } = await restartCustodian(3)
    const cure = /another key than .*stele custody vote-successor --departed 4 --successor 3/
    const ready = await eventually(
      () => fetch(`${metrics}/readyz?verbose`),
      ({ ok }) => ok,
    )
    t.match(await ready.text(), cure)
    t.match(await write(3, wanda, 3), { status: 503, text: cure })
    await t.rejects(enrolPatient(net, 3, null), { retryable: true, message: cure })
    const acks = await sendAll(port3, resultOf(ivy, 8), resultOf(erin, 2), resultOf(olga, 9))
    t.same(acks, [HELD, HELD, 'AA'])
    t.same(await valuesOf(2, wanda.id), [1], 'readers do not wait')
  },
)

t.test('with the key it restores the charts, and an erasure meanwhile holds', LONG, async (t) => {
  const { client, door } = institution(3)
  const { chart } = await getChartLog(client, fromHex(doraId))
  // The nodes release the keys, but the custodian gets them only after it has seen her erasure.
  const released = Promise.withResolvers()
  let waiting = 0
  relay.intercept = async ({ names }, forward) => {
    const answer = await forward()
    if (!names.includes('chart_shares')) return answer
    waiting++
    await released.promise
    return answer
  }
  const named = { departed: 4, number: 2, key: await door.successionKey({ departed: 4 }) }
  const signature = await signAsGovernance(3, successionKeyBytes(net.chain.id, named))
  await send(3, 'charts', 'nameSuccessionKey', { ...named, signature })
  await eventually(
    async () => waiting,
    (count) => count >= 5,
  )
  t.match(await write(3, wanda, 3), { status: 503, text: /1 of 8 charts are restored/ })
  relay.calls.length = 0
  const doraErasure = await eraseAll(3, doraId)
  const isNoticed = ({ names, params }) =>
    names.includes('chart_erasures') && params.consistency === 'linearizable'
  await eventually(async () => relay.calls.some(isNoticed), Boolean)
  t.same(await sendAll(port3, resultOf(olga, 10)), ['AA'])
  released.resolve()

  await eventually(membership, ({ voters, underWay }) => voters.length === 3 && underWay === null)
  await Promise.all([erinErasure, doraErasure].map((each) => untilConfirmed(3, each)))
  const folder = await openKeyReader(loadCustodianConfig(configOf(3)), passphraseOf(folderOf(3)))
  for (const { pack } of chart.entries) t.equal(await folder.packs.getIntact(pack.pack), undefined)
  t.equal(await door.tagKey(fromHex(doraId)), undefined)
  t.equal(await door.tagKey(institution(4).client.signer().id), undefined, 'it is no patient')
  t.same(await door.tagKey(unsaved.subject), unsaved.tagKey)
})

t.test('the successor proposes the records of an inherited chart', LONG, kept.testProposals)

t.test(
  'held messages find her account, and a second successor inherits it all',
  LONG,
  async (t) => {
    // The queue tries again when it starts, and otherwise twice a minute.
    await net.reopenGateway(3)
    await eventually(
      () => settledQueue(heirClerk, portalOf(3)),
      ({ total }) => total === 0,
    )
    await voteOnDeparture(3, 1, await institution(1).door.successionKey({ departed: 3 }))
    await eventually(membership, ({ voters, underWay }) => voters.length === 2 && underWay === null)
    const { groups } = await institution(1).client.callSigned('custody_status', LINEARIZABLE)
    t.ok(groups.every(({ threshold, live }) => threshold === 2 && live.length === 2))

    t.equal((await ingest(1, resultOf(ivy, 11))).status, 200)
    t.same(await accountsOf(1, 'Ivy'), [ivyId])
    t.same(await valuesOf(1, ivyId), [1, 8, 11])
    for (const resent of [resultOf(erin, 2), resultOf(dora, 3)])
      t.match((await ingest(1, resent)).text, /not stored: the patient's records were erased/)
    const inVisit = { encounter: { reference: `Encounter/${visit.id}` } }
    t.equal((await write(1, wanda, 4, inVisit)).status, 201)
    t.same(await valuesOf(1, wanda.id), [1, 4])
    t.same(await valuesOf(2, wanda.id), [1], 'the restricted visit still closes its new records')
  },
)

t.test('other hospitals find her, and their portals lead her to the successor', LONG, async (t) => {
  await eventually(
    () => institution(1).door.index('flush'),
    ({ busy, waiting }) => !busy && waiting === 0,
  )
  async function typesIn(member, path) {
    const { json, text } = await fhir(member, 'GET', path)
    return json.entry?.map(({ resource }) => resource.resourceType) ?? text
  }
  for (const member of [1, 2])
    t.same(await typesIn(member, 'Patient?identifier=urn:example:numbers|wanda'), ['Patient'])
  t.same(await typesIn(2, 'Observation?code=urn:example:tests|inherited'), ['Observation'])
  const details = { who: 'Dr Rao', device: 'ward', reason: 'care' }
  const { client } = await net.person('rao')
  const found = await findPatient(client, { identifier: 'urn:example:numbers|wanda', details })
  t.match(found, { complete: true, accounts: [{ subject: wanda.subject }] })

  const { departed } = await eventually(
    async () => (await fetch(`${net.gateway(2).portal}/settings.json`)).json(),
    (settings) => settings.departed?.length === 2,
  )
  t.match(departed, [
    { member: 3, successor: 1 },
    { member: 4, successor: 1 },
  ])
  t.same(await listAccessRequests(wanda.client, portalOf(1)), [])
  await t.rejects(listAccessRequests(wanda.client, portalOf(2)), { code: 'GATEWAY_FORBIDDEN' })
})

t.test('her code and address follow her through both successions', LONG, (t) =>
  testInheritedCode(t, { successor: 1, other: 2 }),
)
t.test('so do appointments, with their names, proofs and age limits', LONG, (t) =>
  testInheritedAppointments(t, { successor: 1, other: 2 }),
)
t.test('the successor still tells a patient who invited her', LONG, async (t) => {
  const { chain, transport } = institution(1).client
  const id = fromHex(olgaId)
  const client = createClient({ chain, transport, account: { id, ...olgasWallet.keys(0) } })
  const { changes } = await readAccountHistory(
    client,
    portalOf(1),
    [id],
    new AbortController().signal,
  )
  t.same(
    changes.map(({ notice }) => [notice.kind, notice.event.actor]),
    [['staff.claimed', heirClerk.signer().id]],
  )
})

t.test('an inherited patient joins at the successor, and shares her chart', LONG, async (t) => {
  const birthDate = '1970-01-01'
  const invitee = { kind: 'patient', name: 'Ivy Inherited', birthDate, account: ivyId }
  const { link } = await createInvitation(await newClerk(institution(1)), portalOf(1), invitee)
  const wallet = createWallet({ chain: net.chain.id })
  wallet.addRecovery(1)
  const secret = { token: parsePortalLink(link).token, birthDate }
  const account = await redeemInvitation(portalOf(1), secret, wallet.keys(0))
  t.equal(toHex(account), ivyId)
  const { chain, transport } = institution(1).client
  await finishRecovery(createClient({ chain, transport }), wallet, { account, member: 1 })
  const patient = createClient({ chain, transport, account: wallet.account(0) })
  const dictionary = createTagDictionary(await fetchTagKey(patient))
  await grantConsent(patient, { grantee: { member: 2 }, purposes: ['TREAT'], days: 2 }, dictionary)
  t.same(await valuesOf(2, ivyId), [1, 8, 11])
})
