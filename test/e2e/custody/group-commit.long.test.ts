// Writes that share a round or its requests, with refused writes, faulty holders and older nodes among them.
import t from 'tap'
import { openChartPage, requestChart } from '../../../client/actions/index.ts'
import { storeEntries } from '../../../client/actions/store-entries.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { withTransport } from '../../../client/create-client.ts'
import { dealings, packs } from '../../../contracts/charts/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import { systemRandom as random } from '../../../host/system.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { until } from '../../helpers/cluster.ts'
import { eventually } from '../../helpers/dev.ts'
import { startedVaults, startServingNodes } from '../../helpers/networks/serving-nodes.ts'
import { enrolInRounds } from '../records/enrolment-steps.ts'

t.setTimeout(290_000)
const { cluster, institutions, enrol, grant } = await startChartNetwork(t, 4, startServingNodes)
const [own, , , last] = cluster.nodes
const vaults = startedVaults.slice(-4)
const [doctor, stranger] = await Promise.all([enrol(2, 'clinician'), enrol(2, 'patient')])
const patients = await Promise.all(Array.from({ length: 6 }, () => enrol(1, 'patient')))
await Promise.all(patients.map((patient) => grant(patient, doctor)))
const written = new Map([...patients, stranger].map((patient) => [patient, []]))
const refuse = (code) => Promise.reject(new SteleError({ code, message: 'refused by the test' }))

// A holder that is left behind costs further calls, so a pause of this process must not look like one.
const LONG_MS = 120_000
const { stragglers } = own.charts.network
const { usual: usualMs } = stragglers.patienceMs
stragglers.patienceMs.usual = LONG_MS
const { sync } = own.parts.network
const timed = sync.request.bind(sync)
const request = (node, method, body, options) =>
  timed(node, method, body, { ...options, timeoutMs: LONG_MS })
sync.request = request

/** A client with a group of its own, which lists its calls. `instead` may answer them. */
function withRounds(instead = () => {}, base = institutions[0]) {
  const [node] = base.transport.nodes()
  const calls = []
  const transport = {
    name: node.name,
    nodes: () => [transport],
    bytes: (...args) => node.bytes(...args),
    request(method, params, options) {
      calls.push(method)
      const send = () => node.request(method, params, options)
      return instead(method, send, params) ?? send()
    },
  }
  return { client: withTransport(base, transport), calls }
}

/** The same before protocol 4. */
function watched(instead, base) {
  const { client, calls } = withRounds((method, ...rest) => {
    if (method !== 'chart_round') return instead?.(method, ...rest)
    calls.pop()
    return refuse('UPGRADE_VOTE_MISSING')
  }, base)
  return { client, calls }
}

const NO_STORE = { keepPack: async () => {} }

async function write(client, patient, revision = written.get(patient).length, keyStore = NO_STORE) {
  const content = random.bytes(200)
  const labels = {
    class: 'clinical',
    confidentiality: 'N',
    summary: false,
    internal: false,
    tags: [],
  }
  const entry = {
    ...labels,
    record: idInChart(patient.id, random.bytes(16)),
    version: 1,
    descriptor: random.bytes(20),
    content,
  }
  const input = { subject: patient.id, custodian: 1, revision, kinds: [], entries: [entry] }
  const [stored] = await storeEntries(client, input, keyStore)
  written.get(patient).push(toHex(content))
  await until(() => own.parts.world.height >= stored.height)
  const reader = readerOf(own.parts.world.view())
  const holders = reader.get(dealings, stored.pack).current.holders.map(({ node }) => node)
  return { ...stored, holders, copies: reader.get(packs, stored.pack).nodes }
}

const writeAll = (client) => Promise.all(patients.map((patient) => write(client, patient)))
const distinct = (stored, field) => [...new Set(stored.map((each) => String(each[field])))]

/** Lists what the institution's node asks of holders. `instead` may answer for them. */
function watchPeers(t, instead = () => {}) {
  const asked = []
  t.teardown(() => void (sync.request = request))
  sync.request = (node, method, ...rest) => {
    const send = (name = method) => request(node, name, ...rest)
    if (!['round', 'stage', 'shares', 'vault'].includes(method)) return send()
    asked.push(`${method} ${node}`)
    return instead(method, send, node) || send()
  }
  return asked
}

async function read(client, patient) {
  const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
  const { entries } = await openChartPage(client, await requestChart(client, asked))
  return entries.map(({ body }) => toHex(body.content.value)).sort()
}

const crowd = await Promise.all(Array.from({ length: 58 }, () => enrol(1, 'patient')))
for (const patient of crowd) written.set(patient, [])

t.test(
  'a round of 1, 16 or 64 writes has two calls, one dealing and one transaction',
  async (t) => {
    // The node waits only briefly for a commit. On a busy machine, a second wait is no further step.
    const patiently = async (send) => ((await send()).round ? send() : patiently(send))
    const { client, calls } = withRounds((method, send) =>
      method === 'chart_commit' ? patiently(send) : undefined,
    )
    await write(client, patients[0])
    t.equal(calls.splice(0)[0], 'chart_holders')
    const asked = watchPeers(t)
    for (const count of [1, 16, 64]) {
      const some = [...patients, ...crowd].slice(0, count)
      const stored = await Promise.all(some.map((patient) => write(client, patient)))
      t.same(calls.splice(0), ['chart_round', 'chart_commit'])
      t.same(asked.splice(0), ['round 2', 'round 3', 'round 4'])
      t.equal(distinct(stored, 'transaction').length, 1)
      t.same(distinct(stored, 'holders'), ['1,2,3,4'])
      t.ok(stored.every(({ copies }) => copies.length === 3 && copies.includes(1)))
    }
  },
)

t.test('a new patient is one item of a round, and one account after any fault', (t) =>
  enrolInRounds(t, withRounds),
)

t.test('an item that the key store, the holders or the contract refuse fails alone', async (t) => {
  const { client } = withRounds()
  const failing = { isConcurrent: true, keepPack: () => refuse('KEY_STORE_DAMAGED') }
  const othersDone = Promise.withResolvers()
  const slow = { isConcurrent: true, keepPack: () => othersDone.promise }
  const [stored] = await Promise.all([
    Promise.all([2, 3].map((i) => write(client, patients[i]))).finally(othersDone.resolve),
    t.rejects(write(client, patients[0], undefined, failing), { code: 'KEY_STORE_DAMAGED' }),
    t.rejects(write(client, stranger), { code: 'CLIENT_HOLDERS_TOO_FEW' }),
    t.rejects(write(client, patients[1], 99), { details: { result: 'CHART_CHANGED' } }),
    t.resolves(write(client, patients[4], undefined, slow)),
  ])
  t.equal(distinct(stored, 'transaction').length, 1)
})

t.test("a round's lost answer doubles nothing, and keeps each item's result", async (t) => {
  const { client } = withRounds((method, send) =>
    method === 'chart_commit' ? send().then(() => refuse('CLIENT_UNREACHABLE')) : undefined,
  )
  const [stored] = await Promise.all([
    writeAll(client),
    t.rejects(write(client, crowd[0], 99), { details: { result: 'CHART_CHANGED' } }),
  ])
  t.equal(distinct(stored, 'transaction').length, 1)
})

t.test('a round with a false receipt or other voters reaches no transaction', async (t) => {
  const changes = [
    ({ voters }) => voters.push(5),
    ({ receipts }) => (receipts[0].signature = '11'.repeat(64)),
  ]
  for (const change of changes) {
    const { client, calls } = withRounds((method, send) =>
      method === 'chart_round' ? send().then((answer) => (change(answer), answer)) : undefined,
    )
    t.same((await write(client, patients[0])).holders, [1, 2, 3, 4])
    t.notOk(calls.includes('chart_commit'))
  }
})

t.test('a holder that misses a round gets its shares from the others', async (t) => {
  watchPeers(t, (_, __, node) => node === 4 && refuse('P2P_UNREACHABLE'))
  const stored = await writeAll(withRounds().client)
  t.equal(distinct(stored, 'transaction').length, 1)
  t.same([distinct(stored, 'holders'), distinct(stored, 'copies')], [['1,2,3,4'], ['1,2,3']])
  for (const { pack } of stored) await eventually(() => last.charts.store.get(pack), Boolean)
})

t.test('one patient of a round is erased, and the others keep their entries', async (t) => {
  const { client } = withRounds()
  const [leaving] = crowd
  await grant(leaving, doctor)
  const stored = await Promise.all([leaving, ...patients].map((each) => write(client, each)))
  t.equal(distinct(stored, 'transaction').length, 1)
  t.same(await read(doctor.client, leaving), written.get(leaving).sort())
  const countHeld = async ({ pack }) => {
    const { blob } = readerOf(own.parts.world.view()).get(packs, pack)
    const held = [
      ...cluster.nodes.map(({ charts }) => charts.store.get(pack)),
      ...vaults.map(({ store }) => store.has(blob)),
    ]
    return (await Promise.all(held)).filter(Boolean).length
  }
  const args = { subject: leaving.id }
  await sendAndWait(leaving.client, { contract: 'charts', call: 'eraseAll', args })
  await eventually(
    () => countHeld(stored[0]),
    (count) => count === 0,
  )
  for (const each of stored.slice(1)) t.equal(await countHeld(each), 7, 'four shares, three copies')
  t.same(await read(doctor.client, patients[0]), written.get(patients[0]).sort())
})

t.test('a lone write takes two calls, and so do six at once', async (t) => {
  const { client, calls } = watched()
  await write(client, patients[0])
  await write(client, patients[0])
  t.same(calls.splice(0), ['chart_holders', 'chart_stage', 'tx_send', 'chart_stage', 'tx_send'])
  const asked = watchPeers(t)
  const stored = await writeAll(client)
  t.same(calls, ['chart_stage', 'chart_commit'])
  t.same(asked, ['stage 2', 'stage 3', 'stage 4'])
  t.same([distinct(stored, 'transaction').length, distinct(stored, 'height').length], [6, 1])
  t.same(distinct(stored, 'holders'), ['1,2,3,4'])
  t.ok(stored.every(({ copies }) => copies.length === 3 && copies.includes(1)))
})

t.test('a write that holders, admission or the contract refuse fails alone', async (t) => {
  const { client } = watched(async (method, send) => {
    const answer = await send()
    if (method === 'chart_stage') answer.items[0].copies[0].signature = '11'.repeat(64)
    return answer
  })
  await Promise.all([
    t.rejects(write(client, patients[0]), { code: 'TX_PROOF_INVALID' }),
    t.rejects(write(client, stranger), { code: 'CLIENT_HOLDERS_TOO_FEW' }),
    t.rejects(write(client, patients[1], 99), { details: { result: 'CHART_CHANGED' } }),
    t.resolves(write(client, patients[2])),
  ])
})

t.test('a lost answer doubles nothing', async (t) => {
  const { client, calls } = watched((method, send) =>
    method === 'chart_commit' ? send().then(() => refuse('CLIENT_UNREACHABLE')) : undefined,
  )
  await writeAll(client)
  t.equal(calls.filter((method) => method === 'tx_send').length, 6)
})

t.test('after a change of voters or of a key, the keys are dealt again', async (t) => {
  const changes = [
    ({ voters }) => voters.push(5),
    ({ items }) => (items[0].shares.receipts[3].signature = '11'.repeat(64)),
  ]
  for (const change of changes) {
    const { client, calls } = watched((method, send) =>
      method === 'chart_stage' ? send().then((answer) => (change(answer), answer)) : undefined,
    )
    t.same((await write(client, patients[0])).holders, [1, 2, 3, 4])
    t.same(calls, ['chart_holders', 'chart_stage', 'chart_holders', 'chart_deal', 'tx_send'])
  }
})

t.test('an older node gets the released calls', async (t) => {
  const isNew = (method) => ['chart_stage', 'chart_commit'].includes(method)
  const { client, calls } = watched((method) =>
    isNew(method) ? refuse('RPC_METHOD_UNKNOWN') : undefined,
  )
  await writeAll(client)
  await write(client, patients[0])
  t.same(calls.filter(isNew), ['chart_stage'])
})

t.test('an older peer gets the released messages', async (t) => {
  watchPeers(t, (method, send, node) => node === 4 && method === 'stage' && send('unknown'))
  t.same(distinct(await writeAll(watched().client), 'holders'), ['1,2,3,4'])
})

t.test("a peer's false storage receipt never reaches a transaction", async (t) => {
  // The answer begins with that receipt, if this node was chosen to keep the blob.
  const forge = (bytes) => (bytes.length > 128 ? bytes.fill(1, 20, 30) : bytes)
  watchPeers(t, (method, send) => method === 'stage' && send().then(forge))
  const { client, calls } = watched()
  await write(client, patients[0])
  t.ok(calls.includes('vault_commit'))
})

t.test('writes pass a hung holder, which takes shares again once it answers', async (t) => {
  const { client, calls } = watched()
  await write(client, patients[0])
  const woken = Promise.withResolvers()
  const asked = watchPeers(t, (_, send, node) => node === 4 && woken.promise.then(() => send()))
  stragglers.patienceMs.usual = usualMs
  const stored = [...(await writeAll(client)), ...(await writeAll(client))]
  stragglers.patienceMs.usual = LONG_MS
  t.same([distinct(stored, 'holders'), distinct(stored, 'copies')], [['1,2,3,4'], ['1,2,3']])
  t.equal(asked.filter((each) => each === 'stage 4').length, 1)
  woken.resolve()
  await until(() => !stragglers.has(last.id))
  const { pack } = await write(client, patients[0])
  t.ok(await last.charts.store.get(pack))
  t.notOk(calls.slice(calls.lastIndexOf('chart_stage')).includes('chart_keep'))
})

t.test('bad base64 is refused, and an unknown patient is passed over', async (t) => {
  const id = toHex(random.bytes(32))
  const stage = (blob) =>
    institutions[0].callSigned('chart_stage', {
      packs: [{ subject: id, pack: id, shares: [{ node: 1, sealed: 'AAAA' }], blob }],
    })
  for (const blob of ['', 'AA!A', 'A'.repeat(700_000)])
    await t.rejects(stage(blob), { code: 'RPC_PARAMS_INVALID' })
  t.same((await stage('AAAA')).items, [{ shares: { receipts: [], refusals: [] }, copies: [] }])
})

t.test('another hospital reads each acknowledged write once, also as hex', async (t) => {
  const older = watched(
    (method, _, params) =>
      method === 'chart_entries' && params().encoding ? refuse('RPC_PARAMS_INVALID') : undefined,
    doctor.client,
  )
  for (const [i, patient] of patients.entries()) {
    const { client } = i === 0 ? older : doctor
    t.same(await read(client, patient), written.get(patient).sort())
  }
})
