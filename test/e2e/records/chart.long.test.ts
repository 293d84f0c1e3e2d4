// Reading charts on four nodes and one custodian, through the SDK and the command line.
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import {
  certifyAttribute,
  enrolAccount,
  grantConsentEverywhere,
  listAudit,
  listPatients,
  readChart,
  readChartPages,
  requestChart,
  registerRecord,
  revokeConsent,
  revokeConsentEverywhere,
  sendAndWait,
  sendPatientNote,
  watchChart,
} from '../../../client/actions/index.ts'
import { compileConsent, RESOURCE_TYPE_SYSTEM } from '../../../client/consent-choices.ts'
import { createClient } from '../../../client/create-client.ts'
import { clientError } from '../../../client/errors.ts'
import { encodeDescriptor } from '../../../client/packs/descriptor.ts'
import { readPages } from '../../../client/packs/read-pages.ts'
import { webRandom } from '../../../client/platform.ts'
import { webSocket } from '../../../client/transports/web-socket.ts'
import { createWallet } from '../../../client/wallet.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { CustodianDoorClient } from '../../../custodian-api/socket-client.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { decodeTransaction } from '../../../primitives/transaction.ts'
import { shareAnswer } from '../../../privacy/packs/share-messages.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { observation, storeResources } from '../../helpers/inputs/chart-resources.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { startCustodianHere } from '../../helpers/networks/custodian-here.ts'
import { eventually } from '../../helpers/dev.ts'
import { servingNodes } from '../../helpers/networks/serving-nodes.ts'

t.setTimeout(290_000)

const network = await startChartNetwork(t, 4, servingNodes({ apart: [0] }))
const { cluster, chain, institutions, clientOf, enrol, grant } = network
const [hospital] = institutions
const [first] = cluster.nodes
const folder = dirname(cluster.genesis)

const configPath = join(first.folder, 'custodian.yaml')
const config = loadCustodianConfig(configPath)
const custodian = await startCustodianHere(first.folder)
const door = new CustodianDoorClient({ socket: config.socket })
const stopCustodian = () => (door.close(), custodian.stop())
t.teardown(stopCustodian)

const line = new CommandLine(folder, { STELE_PASSPHRASE: 'secret' })
t.teardown(() => line.stop())
const nodes = ['--genesis', cluster.genesis, '--rpc', ...cluster.nodes.map(({ rpc }) => rpc)]
const as = (name, ...args) => line.run(...args, '--wallet', `${name}.json`, ...nodes)
writeFileSync(join(folder, 'asking.json'), JSON.stringify(DETAILS))
const asRao = (...args) => as('rao', ...args, '--details', 'asking.json')

/** A person with a wallet file and one account at each of `members`. */
async function person(file, kind, members) {
  const wallet = createWallet({ chain: chain.id })
  const accounts = []
  // A card that was never enrolled.
  if (file === 'synthea') wallet.addRelation(4)
  for (const member of members) {
    const { index } = wallet.addRelation(member)
    const keys = wallet.keys(index)
    const { account: id } = await enrolAccount(institutions[member - 1], { kind, keys })
    wallet.setAccount(index, id, { checked: true })
    const tags = createTagDictionary(wallet.relations[index].tagKey)
    accounts.push({ id, member, tags, client: clientOf({ id, ...keys }, member) })
  }
  await saveWallet(join(folder, `${file}.json`), wallet, 'secret', { cost: KEYSTORE_TEST_COST })
  return { wallet, accounts, ...accounts[0] }
}

const rao = await person('rao', 'clinician', [2])
const role = { attribute: 'role', value: 'physician', untilMs: Date.now() + 86_400_000 }
await certifyAttribute(institutions[1], { account: rao.id, ...role })

const asking = ({ id }, more) => ({ subject: id, purpose: 'TREAT', details: DETAILS, ...more })
const store = (patient, resources, member = 1) =>
  storeResources(institutions[member - 1], member, patient, resources)
const contents = (list) =>
  list
    .map(({ bytes }) => toHex(bytes))
    .sort()
    .join('\n')
const many = (count) => Array.from({ length: count }, (_, i) => observation(`c${i}`, '2020'))
const condition = () => observation('38341003', '2019-05-05', { resourceType: 'Condition' })
const toRao = { grantee: { account: rao.id }, purposes: ['TREAT'], days: 30 }
const patient = async (resources, choices) => {
  const enrolled = await enrol(1, 'patient')
  const records = await store(enrolled, resources)
  return { ...enrolled, records, ...(await grant(enrolled, rao, choices)) }
}

async function storeFormatOne({ id, tags }, { descriptor, bytes, confidentiality }) {
  const source = { system: 'urn:test', value: 'ward' }
  const meanings = [{ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value: descriptor.resourceType }]
  const input = {
    subject: id,
    tags,
    descriptor: encodeDescriptor(descriptor),
    sections: [{ plaintext: bytes, class: 'clinical', confidentiality, meanings }],
    custodians: [1],
    provenance: { activity: 'import', author: source, source, recordedAtMs: Date.now() },
  }
  return (await registerRecord(hospital, input, { keep: (entry) => door.keep(entry) })).record
}

async function withdraw({ id: subject }, records) {
  const args = { subject, records, reason: 'duplicate' }
  await sendAndWait(hospital, { contract: 'charts', call: 'withdraw', args })
}

/** The same client, with every request passing through `around(method, params, send)`. */
function through(client, around) {
  const wrap = (inner) => ({
    name: inner.name,
    nodes: () => inner.nodes().map(wrap),
    bytes: (...args) => around('bytes', {}, () => inner.bytes(...args)),
    close: () => inner.close(),
    request: (method, params, options) =>
      around(method, typeof params === 'function' ? params() : params, () =>
        inner.request(method, params, options),
      ),
  })
  return createClient({ transport: wrap(client.transport), chain, account: client.account })
}

/** Reads a chart, and keeps the answers. How often a receipt is polled for depends on timing alone. */
async function observed(input) {
  const answers = []
  const client = through(rao.client, async (method, _, send) => {
    const answer = await send()
    answers.push({ method, answer })
    return answer
  })
  const chart = await readChart(client, input)
  const methods = answers.map(({ method }) => method).filter((m) => !/^tx_(?!send)/.test(m))
  const answerTo = (wanted) => answers.findLast(({ method }) => method === wanted).answer
  return { chart, methods: methods.sort(), answerTo }
}

/** A busy node makes the client repeat a request, so this looks for a reading without repeats. */
async function observedCalmly(input) {
  for (let tries = 1; ; tries++) {
    const seen = await observed(input)
    const others = seen.methods.filter((method) => method !== 'chain_proof')
    const isCalm =
      new Set(others).size === others.length && seen.methods.length - others.length <= 2
    if (isCalm || tries === 4) return seen
  }
}

const decisionsOn = async ({ client }, count) =>
  (
    await eventually(
      async () => (await listAudit(client)).entries,
      (all) => all.length >= count,
    )
  ).map(({ decision }) => decision.decision)

t.test('a chart of any size takes one decision and the same requests; then pages', async (t) => {
  const few = many(3)
  const lots = many(700)
  const small = await patient(few)
  const large = await patient(lots)
  const a = await observedCalmly(asking(small))
  const b = await observedCalmly(asking(large))
  t.same(contents(a.chart.resources), contents(few))
  t.same(contents(b.chart.resources), contents(lots))
  t.same(b.methods, a.methods)
  t.equal(b.methods.filter((method) => method === 'tx_send').length, 1)
  t.match(a.chart.resources[0], { version: 1, format: 2, source: { member: 1, name: first.name } })

  const more = many(1400)
  await store(large, more)
  const paged = await readChart(rao.client, asking(large))
  t.equal(paged.requests.length, 2)
  t.same(contents(paged.resources), contents([...lots, ...more]))
  const pages = await Array.fromAsync(readChartPages(rao.client, asking(large)))
  t.match(pages, [
    { resources: { length: 2048 }, requests: { length: 1 } },
    { requests: { length: 1 } },
  ])
  t.same(contents(pages.flatMap(({ resources }) => resources)), contents(paged.resources))
  const tooLarge = { code: 'CLIENT_CHART_TOO_LARGE' }
  await t.rejects(readChart(rao.client, asking(large), { pagesMax: 1 }), tooLarge)
  await t.rejects(readChart(rao.client, asking(small), { bytesMax: 200 }), tooLarge)

  for (const atOnce of [1, 2]) {
    const counts = { decided: 0, deposited: 0 }
    const failing = readPages(
      rao.client,
      asking(large),
      {},
      {
        atOnce,
        onDecided: () => counts.decided++,
        open: async ({ next }) => {
          counts.deposited++
          throw new Error(next ? 'first page' : 'last page')
        },
      },
    )
    await t.rejects(failing.next(), { message: 'first page' })
    t.same(counts, { decided: atOnce, deposited: atOnce }, 'a failure abandons no deposit')
  }
})

t.test("the reader's view is the same whether or not anything is withheld", async (t) => {
  const shown = many(5)
  const secret = () => observation('secret', '2024', { confidentiality: 'R' })
  // Both packs draw the same random slots, so that the sizes of their proofs can be compared.
  const ranks = new Uint8Array(randomBytes(4096))
  const random = { ...webRandom, bytes: (n) => (n === 4096 ? ranks : webRandom.bytes(n)) }
  const importer = createClient({ ...hospital, random })
  const [bare, full] = await Promise.all([enrol(1, 'patient'), enrol(1, 'patient')])
  await storeResources(importer, 1, bare, shown)
  const hidden = Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? condition() : secret()))
  const records = await storeResources(importer, 1, full, [...shown, ...hidden, ...many(1)])
  await withdraw(full, records.slice(-1))
  await store(full, [condition()])
  await storeFormatOne(full, secret())
  await withdraw(full, [await storeFormatOne(full, many(1)[0])])

  const shareSizes = []
  const viewOf = async (subject) => {
    await grant(subject, rao, { types: ['Observation'], confidentialityMax: 'N' })
    const { chart, methods, answerTo } = await observedCalmly(asking(subject))
    const { receipt, opened } = await requestChart(rao.client, asking(subject))
    shareSizes.push(...answerTo('chart_shares').answers.map((hex) => hex.length / 2))
    return {
      ...chart,
      requests: chart.requests.length,
      resources: chart.resources
        .map(({ subject: _, record: _id, ...rest }) => rest)
        .sort((a, b) => a.descriptor.id.localeCompare(b.descriptor.id)),
      methods,
      cost: decode(receiptSchema, receipt.bundle.receipt).cost,
      opened: { more: opened.more, slots: opened.packs.map(({ slots }) => slots) },
      bases: opened.bases.length,
      older: answerTo('chart_records'),
      ciphertext: answerTo('chart_entries').packs.map(({ length }) => length),
    }
  }
  const without = await viewOf(bare)
  const beside = await viewOf(full)
  t.same(contents(beside.resources), contents(shown))
  t.not(beside.cost, undefined)
  t.strictSame(beside, without)
  // A holder's random coordinate takes one byte or two.
  t.ok(Math.max(...shareSizes) - Math.min(...shareSizes) <= 1)
})

t.test('a narrow question fetches only its bodies, also without the right to query', async (t) => {
  const wanted = observation('718-7', '2023-02-01')
  const others = [observation('718-7', '2021-01-01'), observation('2345-7', '2024'), condition()]
  const subject = await patient([wanted, ...others], { actions: ['read'] })
  const filter = { codes: [{ system: 'LOINC', code: '718-7' }], latest: true }
  const { chart, answerTo } = await observed(asking(subject, filter))
  t.same(contents(chart.resources), contents([wanted]))
  const whole = await observed(asking(subject))
  t.ok(answerTo('chart_entries').packs[0].length < whole.answerTo('chart_entries').packs[0].length)
  const none = await readChart(rao.client, asking(subject, { since: '2030' }))
  t.same([none.resources, none.requests.length], [[], 1])

  const listed = await as('rao', 'record', 'list', '--subject', toHex(subject.id), '--json')
  t.same(
    JSON.parse(listed.stdout)
      .map((r) => r.record)
      .sort(),
    subject.records.map(toHex).sort(),
  )
  t.same(await decisionsOn(subject, 5), Array(5).fill('permit'))

  await revokeConsent(subject.client, subject.consent)
  const refused = await as('rao', 'record', 'list', '--subject', toHex(subject.id))
  t.match(refused, { code: 1, stderr: /RPC_NOT_FOUND/ })
  await t.rejects(readChart(rao.client, asking(subject)), { code: 'CLIENT_ACCESS_DENIED' })
})

t.test('an entry that is closed after the decision costs one more request', async (t) => {
  const stored = many(2)
  const subject = await patient(stored)
  let closing
  const client = through(rao.client, async (method, _, send) => {
    if (method === 'vault_mailbox_put') await (closing ??= withdraw(subject, [subject.records[0]]))
    return send()
  })
  const chart = await readChart(client, asking(subject), { keyWaitMs: 1_000 })
  t.same([contents(chart.resources), chart.requests.length], [contents([stored[1]]), 2])

  let bent
  const damaging = through(rao.client, async (method, _, send) => {
    const result = await send()
    if (method !== 'chart_shares' || bent !== undefined) return result
    bent = { ...decode(shareAnswer, fromHex(result.answers[0])), signature: new Uint8Array(64) }
    return { ...result, answers: result.answers.with(0, toHex(encode(shareAnswer, bent))) }
  })
  const { faults } = await readChart(damaging, asking(subject))
  t.same(faults, [{ node: bent.node, code: 'SHARE_UNSIGNED' }])
})

t.test('a subscription fires for permitted changes only, and ends with the consent', async (t) => {
  const subject = await patient(many(1), { types: ['Observation'] })
  const transport = webSocket(`${first.rpc.replace('http', 'ws')}/ws`)
  t.teardown(() => transport.close())
  const client = createClient({ transport, chain, account: rao.client.account })
  const topic = { subject: subject.id, purpose: 'TREAT' }
  const watch = async (options, reader = client) => {
    const seen = { cursors: [] }
    const onEvent = (_, cursor) => seen.cursors.push(cursor)
    await watchChart(reader, topic, { onEvent, onError: (e) => (seen.error = e) }, options)
    return seen
  }
  const until = (holds) => eventually(async () => holds(), Boolean)
  const live = await watch()
  await store(subject, many(1))
  await until(() => live.cursors.length > 0)

  await store(subject, [condition()])
  await storeFormatOne(subject, condition())
  // A stale cursor fires at once, with the present one.
  const resumed = await watch({ after: '0'.repeat(32) })
  await until(() => resumed.cursors.length > 0)
  t.same(resumed.cursors, live.cursors, 'withheld records change nothing')

  await storeFormatOne(subject, many(1)[0])
  await until(() => live.cursors.length > 1)
  await revokeConsent(subject.client, subject.consent)
  await until(() => live.error)
  t.same([live.error.code, live.cursors.length], ['CHART_NOT_PERMITTED', 2])
  await t.rejects(watch(), { code: 'CHART_NOT_PERMITTED' })
})

const synthea = corpusPath('fhir/synthea')
const withCorpus = { skip: synthea === undefined && CORPUS_ABSENT }

t.test(
  'an imported Synthea patient comes back whole, with its references',
  withCorpus,
  async (t) => {
    const { id, wallet } = await person('synthea', 'patient', [1])
    await door.keepRelation(id, wallet.relations[1].tagKey)
    const file = join(synthea, readdirSync(synthea).sort()[0])
    const put = ['record', 'put', '--config', configPath, '--subject', toHex(id), '--fhir', file]
    t.match(await line.run(...put), { code: 0 })
    t.match(await as('synthea', 'chart', '--out', 'own.json'), { code: 0, stderr: '' })
    const own = (path) =>
      readBundle(readFileSync(path))
        .filter(({ resourceType }) => !/^(Practitioner|Organization|Location)/.test(resourceType))
        .map(({ reference, bytes }) => `${reference} ${toHex(sha256(bytes))}`)
        .sort()
        .join('\n')
    t.equal(own(join(folder, 'own.json')), own(file))
    const { stdout } = await as('synthea', 'chart', '--code', 'LOINC|8302-2', '--latest')
    t.match(
      stdout,
      /^DATE.*\n\d{4}-\d\d-\d\d +Observation +8302-2 +Body Height +[\d.]+ cm +\S+ +\(imported\)\n$/,
    )
  },
)

t.test('a filter does not hide that a report withdrew its result', async (t) => {
  const citing = (resourceType, element, { descriptor: cited }, status) => {
    const made = observation('24323-8', '2021-01-01', { resourceType })
    const json = { resourceType, id: made.descriptor.id, status }
    json[element] = [{ reference: `Observation/${cited.id}` }]
    return { ...made, bytes: new TextEncoder().encode(JSON.stringify(json)) }
  }
  const result = observation('718-7', '2021-01-01')
  const panel = citing('Observation', 'hasMember', result, 'final')
  const report = citing('DiagnosticReport', 'result', panel, 'entered-in-error')
  const { id } = await patient([result, panel, report])
  const { stdout } = await asRao('chart', '--subject', toHex(id), '--code', '718-7', '--json')
  t.match(JSON.parse(stdout), {
    count: 1,
    requests: { length: 2 },
    resources: [{ value: /^Its report was withdrawn/ }],
  })
})

t.test('format 1 records stand beside packed ones, or are counted as missing', async (t) => {
  const packed = observation('718-7', '2021-01-01')
  const scan = {
    descriptor: { resourceType: 'DocumentReference', codes: [], title: 'Scan\x1b[2J' },
    bytes: new Uint8Array(randomBytes(1_200_000)),
    confidentiality: 'N',
  }
  const subject = await patient([packed, scan], { types: ['Observation', 'DocumentReference'] })
  // This consent opens no packed entry, so the chart's decision does not name it.
  await grant(subject, rao, { types: ['Condition'] })
  const older = [observation('718-7', '2022-01-01'), observation('2345-7', '2018'), condition()]
  for (const each of older) await storeFormatOne(subject, each)
  const patiently = { keyWaitMs: 60_000 }
  const latest = asking(subject, { codes: [{ code: '718-7' }], latest: true })
  t.same(contents((await readChart(rao.client, latest, patiently)).resources), contents([older[0]]))

  const named = ['chart', '--subject', toHex(subject.id)]
  t.match(await asRao(...named, '--wait', '60', '--out', 'all.json'), { code: 0 })
  const written = readFileSync(join(folder, 'all.json'))
  for (const { bytes } of [packed, ...older]) t.ok(written.includes(bytes))
  const { data } = JSON.parse(written).entry.at(-1).resource.content[0].attachment
  t.ok(Buffer.from(data, 'base64').equals(scan.bytes))
  t.match(await asRao(...named, '--out', 'all.json'), { code: 1, stderr: /OUTPUT_EXISTS/ })

  await stopCustodian()
  // Five decisions for the narrow question, and four for the whole chart.
  const before = 9
  const partial = await asRao(...named, '--wait', '2')
  t.match(partial, {
    code: 5,
    stdout: /718-7.*13\.5 g\/dL/,
    stderr: /3 older records from .* missing/,
  })
  t.notMatch(partial.stdout, '\x1b')
  t.equal((await decisionsOn(subject, before + 2)).length, before + 2, 'only one was requested')
})

t.test("an institution's directory opens without a consent", async (t) => {
  const entry = observation('gp', '2020', { resourceType: 'Practitioner', confidentiality: 'U' })
  await store({ id: hospital.account.id, tags: rao.tags }, [entry])
  t.match(await as('rao', 'chart', '--directory', '1'), { code: 0, stdout: /Practitioner/ })
})

const noteFiles = (consent) =>
  cluster.nodes.map((node) =>
    join(loadConfig(join(node.folder, 'config.yaml')).dataDir, 'notes', toHex(consent)),
  )
const heldBy = (consent, count) => {
  const files = noteFiles(consent)
  return eventually(
    async () => files.filter(existsSync).length,
    (held) => held === count,
  )
}
const inForce = async ({ client }) => {
  const params = { patient: toHex(client.account.id), consistency: 'linearizable' }
  const { items } = await client.callSigned('consent_list', params)
  return items.filter(({ status }) => status === 'active').length
}
const named = async (match) => (await listPatients(rao.client, { match })).patients

t.test('one patient, two hospitals', async (t) => {
  const ana = await person('ana', 'patient', [1, 3])
  const stored = [observation('718-7', '2020-01-01'), observation('718-7', '2024-01-01')]
  for (const [i, each] of ana.accounts.entries()) await store(each, [stored[i]], each.member)
  const counts = () => Promise.all(ana.accounts.map(inForce))
  const granting = ['consent', 'grant', '--account', toHex(rao.id), '--purpose', 'TREAT']

  const single = await as('ana', ...granting, '--days', '2')
  t.match(single, { code: 0, stdout: /^[0-9a-f]{64}\n$/, stderr: /covers only your account/ })
  t.same([await counts(), await named()], [[1, 0], []], 'without the option, as in 0.1.0')
  await revokeConsent(ana.client, fromHex(single.stdout.trim()))

  // The second account's transactions do not get through.
  let attempts = 0
  const failing = through(ana.client, (method, params, send) => {
    const isLost =
      method === 'tx_send' &&
      toHex(decodeTransaction(fromHex(params.transaction), chain.id).body.account) ===
        toHex(ana.accounts[1].id)
    if (!isLost) return send()
    attempts++
    throw clientError('CLIENT_UNREACHABLE', { retryable: true })
  })
  const choices = { ...toRao, types: ['Observation'] }
  const partial = await grantConsentEverywhere(failing, ana.wallet, choices)
  t.match(partial, {
    complete: false,
    accounts: [{ error: undefined }, { error: { code: 'CLIENT_UNREACHABLE' } }],
  })
  t.ok(attempts > 1, 'it was retried')
  t.match(await named(), [{ name: '', accounts: { length: 1 }, unconfirmed: 1 }])

  await line.run(
    'wallet',
    'name',
    'Ana Lúcia Silva',
    '--born',
    '1980-04-12',
    '--wallet',
    'ana.json',
  )
  const everywhere = ['--type', 'Observation', '--days', '30', '--all-hospitals', '--json']
  const finished = JSON.parse((await as('ana', ...granting, ...everywhere)).stdout)
  const consents = finished.accounts.map((each) => fromHex(each.consents[0]))
  t.same([finished.complete, await counts()], [true, [1, 1]])
  t.same(consents[0], partial.accounts[0].consents[0])
  t.match((await as('rao', 'patients')).stdout, /Ana Lúcia Silva +1980-04-12 +\S+, \S+ /)

  await heldBy(consents[1], 4)
  const [a, b] = consents.map((consent) => readFileSync(noteFiles(consent)[0]))
  t.equal(a.length, b.length)
  t.notOk(a.includes(ana.accounts[1].id) || b.includes(ana.id) || a.includes('Silva'))
  t.same((await ana.client.callSigned('note_list', {})).items, [], 'only for the grantee')

  const merged = await asRao('chart', 'ana', 'lucia', '--out', 'ana-chart.json', '--json')
  t.match(JSON.parse(merged.stdout), { complete: true, count: 2, requests: { length: 2 } })
  const { entry } = JSON.parse(readFileSync(join(folder, 'ana-chart.json'), 'utf8'))
  t.same(
    entry.map((e) => e.extension[0].valueReference.identifier.value),
    ['3', '1'],
  )
  const newest = await asRao('chart', '--patient', 'Silva', '--latest', '--json')
  t.match(JSON.parse(newest.stdout), { count: 1, resources: [{ source: { member: 3 } }] })
  t.match(JSON.parse((await as('ana', 'chart', '--json')).stdout), { count: 2 }, 'her own chart')

  // A second Ana Silva names the first one's account as her own.
  const namesake = await patient([condition()])
  const claim = { grantee: rao.id, holder: { name: 'Ana Silva' }, accounts: [namesake.id, ana.id] }
  await sendPatientNote(namesake.client, { ...claim, consent: namesake.consent })
  t.same(
    (await named('ana silva')).map(({ accounts }) => accounts.length),
    [2, 1],
  )
  t.match(await asRao('chart', 'Ana Silva'), { code: 2, stderr: /2 of your patients match/ })
  const byId = await asRao('chart', toHex(namesake.id).slice(0, 16), '--json')
  t.match(JSON.parse(byId.stdout), { count: 1 })
  const foreign = sendPatientNote(namesake.client, { ...claim, consent: consents[0] })
  await t.rejects(foreign, { code: 'NOTE_REFUSED' })

  // Only the first hospital has a consent for this action.
  await grant(ana, rao, { actions: ['reshare'] })
  const half = await asRao('chart', '--subject', 'Lúcia', '--action', 'reshare')
  const failure = new RegExp(`nothing from ${cluster.nodes[2].name} .*CLIENT_ACCESS_DENIED`)
  t.match(half, { code: 5, stdout: /2020-01-01/, stderr: failure })

  const stuck = await revokeConsentEverywhere(
    failing,
    ana.wallet,
    { consent: consents[0] },
    { attempts: 1, waitMs: 5_000 },
  )
  t.match(stuck, {
    complete: false,
    accounts: [{ consents: { length: 1 } }, { consents: { length: 0 } }],
  })
  const revoking = ['consent', 'revoke', toHex(consents[0])]
  t.match(await as('ana', ...revoking), { code: 0, stderr: /still in force at 1 other hospital/ })
  const revoked = await as('ana', ...revoking, '--all-hospitals')
  t.match(revoked, {
    code: 0,
    stdout: /nothing left to revoke[^]*revoked/,
    stderr: /1 other consent/,
  })
  t.same([await counts(), await named('Lúcia')], [[1, 0], []])
  t.match(await as('ana', 'consent', 'revoke', '--account', toHex(rao.id)), { code: 0 })
  t.same(await counts(), [0, 0])
  const listed = await as('ana', 'consent', 'list', '--all-hospitals', '--json')
  t.same(
    JSON.parse(listed.stdout).map(({ relation }) => relation),
    [0, 0, 0, 1],
  )
})

t.test('notes outlive a node, and end everywhere with their consent', async (t) => {
  const noted = async (name) => {
    const subject = await enrol(1, 'patient')
    const { consent } = await grant(subject, rao)
    await sendPatientNote(subject.client, { consent, grantee: rao.id, holder: { name } })
    await heldBy(consent, 4)
    return { ...subject, consent }
  }
  const [kept, revoked, erased, expiring] = await Promise.all(
    ['Bo Kept', 'Bo Revoked', 'Bo Erased', 'Bo Expired'].map(noted),
  )
  // The SDK grants whole days. An end that has passed before its block is refused, so try again.
  const endSoon = () => {
    const terms = compileConsent(toRao, expiring.tags, Date.now())
    const until = BigInt(Date.now() + 3_000)
    const args = { seq: 2n, consent: expiring.consent, replaces: 1, ...terms, until }
    return sendAndWait(expiring.client, { contract: 'consent', call: 'amend', args })
  }
  await eventually(endSoon, Boolean)

  await cluster.kill(0)
  await revokeConsent(revoked.client, revoked.consent)
  await sendAndWait(erased.client, {
    contract: 'charts',
    call: 'eraseAll',
    args: { subject: erased.id },
  })
  const late = await person('late', 'patient', [2])
  const sent = await grantConsentEverywhere(late.client, late.wallet, toRao, {
    holder: { name: 'Bo Late' },
  })
  await heldBy(revoked.consent, 1)
  await cluster.restart(0, { isApart: false })
  await heldBy(sent.accounts[0].consents[0], 4)
  for (const { consent } of [revoked, erased, expiring]) await heldBy(consent, 0)
  t.same(
    (await named('bo')).map(({ name }) => name),
    ['Bo Kept', 'Bo Late'],
  )
  t.equal(await heldBy(kept.consent, 4), 4)

  const toClinic = { ...toRao, grantee: { member: 4 } }
  const { complete, accounts } = await grantConsentEverywhere(late.client, late.wallet, toClinic)
  t.same([complete, noteFiles(accounts[0].consents[0]).filter(existsSync)], [true, []])
})
