// Held messages on a network: their order, the staff's decisions, kills, and a lost disk.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import {
  listWaitingErasures,
  skipErasureDelay,
} from '../../../client/actions/erasure/waiting-erasures.ts'
import * as feed from '../../../client/portal/feed.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { readHeld } from '../../../custodian/server/held-messages.ts'
import { CustodianKeys, openMasterKey } from '../../../custodian/stores/master-key.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { startAfresh } from '../../../gateway/start-afresh.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { sendChartCall } from '../../../institution/writes/chart-writes.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { isInternalOf, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { eventually } from '../../helpers/dev.ts'
import {
  newClerk,
  newNumber,
  pid,
  resultOf,
  sendAll,
  settledQueue,
} from '../../helpers/clients/feed.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const HELD = 'AA MESSAGE_HELD'
const SENDER = 'LAB at North'

const net = await startSampleNetwork(t, { members: 1 })
const { fhir, folderOf, gateway, institution, person, reopenGateway, restartGateway } = net
const [port] = await freePorts(1)
await restartGateway(1, { mllp: { port, client: 'development' } })
const { client: office, door } = institution()
const adler = await person('adler')
const staff = [adler.client, { member: 1, portal: gateway().portal }]
const send = (...messages) => sendAll(port, ...messages)
const ingest = (...messages) =>
  fhir(1, 'POST', '$ingest', messages.join('\r'), { 'content-type': 'x-application/hl7-v2+er7' })

/** Earlier files may have left messages of other senders. */
const held = async () =>
  (await settledQueue(...staff)).items.filter(({ sender }) => sender === SENDER)
const decide = async (choice, account) =>
  feed.decideHeldMessage(...staff, (await held())[0].id, { choice, ...(account && { account }) })
const accountOf = async (text) => toHex((await door.searchPatients(text.split('^')[0]))[0].account)
async function valuesOf(account) {
  const { json } = await fhir(1, 'GET', `Observation?patient=${account}`)
  return json.entry.map(({ resource }) => resource.valueQuantity.value).sort((a, b) => a - b)
}
async function entryOf(id) {
  const { chart } = await getChartLog(office, office.signer().id)
  const entry = chart.entries.find(
    (each) => isInternalOf('held', each) && toHex(each.key).endsWith(id),
  )
  return { entry, record: recordIdOf(chart, entry) }
}
async function erase(account) {
  const passphrase = readFileSync(join(folderOf(1), 'passphrase'), 'utf8').trim()
  const { governance } = await readKeys(
    join(folderOf(1), 'governance.json'),
    'governance',
    passphrase,
  )
  const { transaction } = await sendChartCall(office, 'eraseAll', { subject: fromHex(account) })
  await skipErasureDelay(office, transaction, { governanceKey: governance })
  await eventually(
    () => door.tagKey(fromHex(account)),
    (key) => key === undefined,
  )
}

const north = newNumber()
const south = newNumber('South')
const other = newNumber()
const ida = (numbers) => pid(numbers, 'Marlowe^Ida', '19610203')
const uma = pid(other, 'Petrakis^Uma', '19750607')
const doubtful = resultOf(pid(north, 'Okonkwo^Rita', '19990909'), 2)
/** The id of the first message that left the queue. */
let applied
const correction = (value) => resultOf(ida(south), value, { order: 'order-3', status: 'C' })

t.test('a doubt holds that patient under all her numbers, and nobody else', LONG, async (t) => {
  const both = await ingest(resultOf(ida(`${north}~${south}`), 1), resultOf(uma, 10))
  t.equal(both.text.match(/stored [1-9]\d* new versions/g).length, 2, 'a body of two patients')
  const cut = await ingest(resultOf(uma, 11), doubtful, resultOf(uma, 99))
  t.match(cut, { status: 409, text: /only up to the message at line 5/ })
  t.same(await held(), [], '$ingest holds no doubt')

  t.same(await send(doubtful, `${doubtful}\r`, resultOf(uma, 12)), [HELD, HELD, 'AA'])
  t.same(await send(resultOf(ida(south), 3), correction(4)), [HELD, HELD])
  t.match(await ingest(correction(5)), { status: 202, text: /held for review/ })
  t.same(await valuesOf(await accountOf(north)), [1])
  t.same(await valuesOf(await accountOf(other)), [10, 11, 12])

  const [{ text }] = await exchange(port, framed(doubtful))
  t.notMatch(text, /Marlowe|Okonkwo|1961-?02/, 'an acknowledgement names nobody')

  const [first, ...rest] = await held()
  t.hasStrict([first, rest.length], [{ controlId: '2', state: 'doubt', behind: 3 }, 0])
  const shown = await feed.getHeldMessage(...staff, first.id)
  t.match(shown, { text: /Okonkwo/, candidates: [{ names: ['Ida Marlowe'] }] })
  t.notMatch(JSON.stringify(shown), /Glucose/)
})

t.test('acknowledgements, the page and the metrics say what was not charted', LONG, async (t) => {
  const training = resultOf(uma, 98).replace('|P|', '|T|')
  const booking = resultOf(uma, 97).replace('ORU^R01', 'SIU^S12')
  t.same(await send(training, booking), ['AR HL7_PROCESSING_ID', 'AA MESSAGE_NOT_CHARTED'])
  t.equal((await ingest(resultOf(uma, 96), training)).status, 422)
  t.same(await valuesOf(await accountOf(other)), [10, 11, 12])
  const { items } = await feed.listFeedSenders(...staff)
  const errors = { HL7_PROCESSING_ID: { count: 2 }, PATIENT_MISMATCH: { count: 1 } }
  t.hasStrict(
    items.find(({ name }) => name === SENDER),
    { held: 4, lastHour: 14, errors },
  )
  const { admin } = loadGatewayConfig(gateway().config)
  const metrics = await (await fetch(`http://127.0.0.1:${admin.port}/metrics`)).text()
  t.match(metrics, /messages_total\{sender="other",outcome="MESSAGE_HELD"\} 6/)
})

t.test(
  "the queue outlives the gateway's folder, and a decision outlives a kill",
  LONG,
  async (t) => {
    const [{ id }] = await held()
    applied = id
    gateway().child.process.kill('SIGKILL')
    await gateway().child.exited
    rmSync(join(folderOf(1), 'gateway'), { recursive: true })
    rmSync(join(folderOf(1), 'read-back-clients.json'))
    const passphrase = readFileSync(join(folderOf(1), 'passphrase'), 'utf8').trim()
    await startAfresh(loadGatewayConfig(gateway().config), passphrase)
    await restartGateway(1)
    t.same(await send(correction(6), doubtful), [HELD, HELD])
    t.hasStrict(await held(), [{ id, state: 'doubt', behind: 4 }])

    const account = await accountOf(north)
    await t.rejects(decide('patient', toHex(adler.id)), { code: 'GATEWAY_NO_PATIENT' })
    await decide('patient', account)
    await restartGateway(1)
    t.same(await held(), [])
    t.same(await valuesOf(account), [1, 2, 6])
    const { json: found } = await fhir(1, 'GET', `Observation?patient=${account}`)
    const { resource: last } = found.entry.find(({ resource }) => resource.status === 'corrected')
    const { json: history } = await fhir(1, 'GET', `Observation/${last.id}/_history`)
    t.same(
      history.entry.map(({ resource }) => resource.valueQuantity.value),
      [6, 5, 4, 3],
      'in order, and each once',
    )
    const by = { account: toHex(adler.id), name: 'Kim Adler' }
    t.hasStrict((await feed.listHeldDecisions(...staff)).items[0], { controlId: '2', account, by })
    t.same(await door.readHeld({ records: [(await entryOf(id)).record], isContent: true }), [])
    const waiting = await listWaitingErasures(office, 1)
    t.notOk(
      waiting.some(({ subject }) => toHex(subject) === toHex(office.signer().id)),
      'no alarm',
    )
  },
)

t.test('a discarded message stays out, and a new patient gets her own chart', LONG, async (t) => {
  const account = await accountOf(other)
  const wrong = resultOf(pid(other, 'Test^Tess', '20000101'), 20) + `\rZPD|${'x'.repeat(2 ** 20)}`
  const vera = pid(other, 'Szabolcs^Vera', '19400404')
  t.same(await send(wrong, resultOf(vera, 21), resultOf(vera, 22)), [HELD, HELD, HELD])
  t.match(
    await feed.getHeldMessage(...staff, (await held())[0].id),
    { text: /ZPD\|…$/ },
    'a large one',
  )
  await decide('discard')
  t.match(await held(), [{ controlId: '21', state: 'doubt' }])
  t.same(await send(wrong), ['AA MESSAGE_SETTLED'])
  await decide('new')
  t.same(await held(), [])
  t.same(await valuesOf(await accountOf('Szabolcs')), [21, 22])
  t.same(await valuesOf(account), [10, 11, 12])
})

t.test('a message that fails stays visible, until its patient is erased', LONG, async (t) => {
  const number = newNumber()
  const wen = pid(number, 'Halloran^Wen', '19820808')
  const wrong = resultOf(pid(number, 'Brandt^Xenia', '19330303'), 31)
  t.same(await send(resultOf(wen, 30), wrong, resultOf(wen, 32)), ['AA', HELD, HELD])
  const account = await accountOf(number)

  const settings = join(folderOf(1), 'custodian.yaml')
  const before = readFileSync(settings)
  await setYamlValue(
    settings,
    ['senders'],
    [{ name: 'North lab', application: 'LAB', processingIds: ['T'] }],
  )
  await reopenGateway(1).finally(() => writeFileSync(settings, before))
  await decide('patient', account)
  const [failed] = await held()
  t.match(failed, { controlId: '31', state: 'failed', reason: /MSH-11/, behind: 1 })

  await erase(account)
  await reopenGateway(1)
  await eventually(held, ({ length }) => length === 0)
  t.match((await feed.listHeldDecisions(...staff)).items, [
    { choice: 'erased' },
    { choice: 'erased' },
  ])
  t.same(await door.searchPatients('Halloran'), [], 'her message did not enrol her again')
  t.not((await entryOf(failed.id)).entry.state, 'live')
})

t.test("a doubtful message outlasts the erasure of its number's owner", LONG, async (t) => {
  const number = newNumber()
  const owner = pid(number, 'Sayer^Vic', '19440404')
  const stranger = pid(number, 'Lund^Yara', '20010101')
  t.same(await send(resultOf(owner, 40), resultOf(stranger, 41), resultOf(stranger, 42)), [
    'AA',
    HELD,
    HELD,
  ])
  await erase(await accountOf(number))
  await reopenGateway(1)
  for (const controlId of ['41', '42']) {
    const [first] = await held()
    t.match(first, { controlId })
    t.match(await feed.getHeldMessage(...staff, first.id), { text: /Lund/ })
    await decide('new')
  }
  await eventually(held, ({ length }) => length === 0)
  t.same(await valuesOf(await accountOf('Lund')), [41, 42])
})

t.test("the custodian's method for held messages and marks opens nothing else", LONG, async (t) => {
  const own = office.signer().id
  const recordsOf = ({ entries }) => entries.map(({ key }) => idInChart(own, key))
  const { chart } = await getChartLog(office, own)
  const entries = chart.entries.filter(
    (each) => !(isInternalOf('held', each) || isInternalOf('mark', each)) || each.state !== 'live',
  )
  const records = recordsOf({ entries: entries.slice(-256) })
  t.same(await door.readHeld({ records, isContent: true }), [])

  // A node that gives a patient's log as the institution's, with her backups renamed.
  const subject = await accountOf(north)
  const [copy, renamed] = ['copy', 'held'].map((text) => toHex(Buffer.from(text)))
  async function callSigned(method, params, options) {
    if (method !== 'chart_changes') return office.callSigned(method, params, options)
    const answer = await office.callSigned(method, { ...params, subject }, options)
    return { ...answer, rows: answer.rows.map((row) => row.replaceAll(copy, renamed)) }
  }
  const client = { ...office, callSigned }
  const config = loadCustodianConfig(join(folderOf(1), 'custodian.yaml'))
  const passphrase = readFileSync(config.passphraseFile, 'utf8').trim()
  const masterKey = await openMasterKey(config.keystore, passphrase)
  const { packs } = new CustodianKeys({ directory: config.dataDir }, masterKey)
  const asked = { records: recordsOf((await getChartLog(client, own)).chart), isContent: true }
  t.same(await readHeld({ client, packs }, asked), [])
  const fooled = { getIntact: async (pack) => ({ ...(await packs.get(pack)), subject: own }) }
  t.notSame(await readHeld({ client, packs: fooled }, asked), [], 'only the key file tells')
})

t.test('a clerk files a message only with a candidate or the same person', LONG, async (t) => {
  const clerk = [await newClerk(institution()), staff[1]]
  const file = async (account) =>
    feed.decideHeldMessage(...clerk, (await held())[0].id, { choice: 'patient', account })
  const numbers = [newNumber(), newNumber()]
  const ada = (born) => pid(numbers[0], 'Quill^Ada', born)
  const bea = (number, born) => pid(number, 'Rooke^Bea', born)
  const people = [
    ada('19500505'),
    bea(numbers[1], '19660606'),
    bea(numbers[0], '19660606'),
    ada('19050505'),
    bea(numbers[0], '19660607'),
  ]
  const answers = await send(...people.map((each, at) => resultOf(each, 60 + at)))
  t.same(answers, ['AA', 'AA', HELD, HELD, HELD])
  const [ofAda, ofBea] = await Promise.all(numbers.map(accountOf))
  await t.rejects(file(await accountOf(north)), { code: 'PATIENT_MISMATCH' })
  await file(ofBea)
  await file(ofAda)
  await t.rejects(file(ofBea), { message: /only an administrator/ })
  await decide('patient', ofBea)
  t.same(await held(), [])
  t.same(await valuesOf(ofAda), [60, 63])
  t.same(await valuesOf(ofBea), [61, 62, 64])
})

t.test('guesses at a birth date count behind a held message too', LONG, async (t) => {
  const number = newNumber()
  const guess = (day, value) => resultOf(pid(number, 'Tamm^Cleo', `1977070${day}`), value)
  await send(...[9, 1, 2, 3, 4, 5, 9].map((day, at) => guess(day, 70 + at)))
  for (let n = 0; n < 5; n++) await decide('discard')
  await decide('retry')
  t.match(await held(), [{ controlId: '76', reason: /too often/ }], 'although the date is right')
  await decide('patient', await accountOf(number))
  t.same(await held(), [])
  t.same(await valuesOf(await accountOf(number)), [70, 76])
})

t.test('a message has the rights that its sender had and still has', LONG, async (t) => {
  const { clients } = loadGatewayConfig(gateway().config)
  const pair = (name, id) => {
    const numbers = [newNumber(), newNumber()]
    const [kept, retired] = numbers.map((number) => pid(number, name, '19700707'))
    return {
      both: [resultOf(kept, 50), resultOf(retired, 51)],
      wrong: resultOf(pid(numbers[0], 'Test^Tess', '20000101'), 52),
      merge: `MSH|^~\\&|LAB|North|||20260101||ADT^A40|${id}|P|2.5.1\r${kept}\rMRG|${numbers[1]}`,
    }
  }
  const early = pair('Aldous^Zoe', 53)
  const late = pair('Birch^Noa', 54)
  t.same(await send(...early.both, early.wrong, early.merge), ['AA', 'AA', HELD, HELD])
  await restartGateway(1, { clients: [{ ...clients[0], scopes: 'system/*.c' }] })
  await decide('discard')
  t.match(await held(), [{ controlId: '53', reason: /may not merge/ }], 'a right that it lost')
  await decide('discard')
  const [header, zoe] = early.merge.split('\r')
  const reborn = `${header.replace('A40', 'A08')}\r${zoe.replace('19700707', '19710707')}`
  t.same(await send(reborn), [HELD])
  t.match(await held(), [{ reason: /may not correct/ }])
  await decide('discard')
  t.same(await send(...late.both, late.merge), ['AA', 'AA', HELD])
  t.match(await held(), [{ controlId: '54', reason: /may not merge/ }])

  await restartGateway(1, { clients })
  const { record } = await entryOf((await held())[0].id)
  const [{ bytes }] = await door.readHeld({ records: [record], isContent: false })
  const account = fromHex(JSON.parse(Buffer.from(bytes).toString()).by.writerAccount)
  const identity = (call, args) => sendAndWait(office, { contract: 'identity', call, args })
  await identity('suspend', { account })
  await decide('retry')
  t.match(await held(), [{ state: 'failed', reason: /suspended/ }])
  await identity('resume', { account, without: [] })
  await decide('retry')
  t.match(await held(), [{ state: 'doubt', reason: /may not merge/ }], 'one that it gained')
  await decide('discard')
})

t.test("an applied message's key is destroyed when a later erasure is due", LONG, async (t) => {
  const { entry } = await entryOf(applied)
  await eventually(
    () => door.packNotes(entry.pack.pack),
    ({ length }) => length === 0,
  )
  t.equal((await entryOf(applied)).entry.state, 'erased')
})
