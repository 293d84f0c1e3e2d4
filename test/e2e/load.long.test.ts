// On four nodes, a patient and one member's accounts send the most expensive requests that they can,
// before and after the vote for protocol 3. Another hospital writes, break-glass works, the leader stays.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { upgradeProtocol } from '../../cli/commands/member/protocol-upgrade.ts'
import { createNetwork } from '../../cli/devnet/create-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { breakGlass } from '../../client/actions/emergency/break-glass.ts'
import { appointRepresentative } from '../../client/actions/family/guardians.ts'
import {
  certifyAttribute,
  requestChart,
  setDirective,
  storeEntries,
} from '../../client/actions/index.ts'
import { buildTransaction } from '../../client/transaction.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { toHex } from '../../primitives/bytes.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { retry } from '../../primitives/async/retry.ts'
import { createSigner } from '../../primitives/signature.ts'
import { encodeDescriptor } from '../../client/packs/descriptor.ts'
import { DETAILS, startChartNetwork } from '../helpers/networks/chart-network.ts'
import { observation, storeResources } from '../helpers/inputs/chart-resources.ts'
import { termsOf } from '../helpers/worlds/consent-world.ts'
import { tagOf } from '../helpers/contract-world.ts'
import { bitTags, costlyRules } from '../helpers/worlds/costly-chart.ts'
import { callRpc, eventually, startProcesses } from '../helpers/dev.ts'
import { bySize } from '../helpers/runner/size.ts'

// The full size runs alone, with the default election timeout. The usual one shares two cores with
// another network, so it has the timeout of the other shared networks.
const SIZE = bySize({
  usual: { records: 4_500, accounts: 4, cheap: 200, electionTicks: 30 },
  full: { records: 40_000, accounts: 24, cheap: 6_250, electionTicks: 10 },
})
const SLOW = { timeout: 280_000 }
t.setTimeout(bySize({ usual: 290_000, full: 900_000 }))

async function startAtProtocol2(directory, count) {
  const ports = await freePorts(3 * count)
  const members = Array.from({ length: count }, (_, i) => {
    const [rpc, admin, p2p] = ports.slice(3 * i)
    return {
      name: `clinic-${i + 1}`,
      custodianPort: 0,
      node: { host: '127.0.0.1', rpc, admin, p2p },
    }
  })
  const plan = { network: 'load', kind: 'development', timeMs: Date.now(), protocol: 2 }
  await createNetwork({ ...plan, directory, members, cost: KEYSTORE_TEST_COST })
  for (const { name } of members) {
    const file = join(directory, name, 'config.yaml')
    await setYamlValue(file, ['consensus', 'electionTicks'], SIZE.electionTicks)
  }
  return startProcesses(directory, count)
}

const { cluster, chain, institutions, enrol } = await startChartNetwork(t, 4, startAtProtocol2)
const { nodes } = cluster
const many = (count, make) => Promise.all(Array.from({ length: count }, (_, i) => make(i)))
const fresh = (length = 32) => new Uint8Array(randomBytes(length))

async function store(member, subject, count, tagsFor) {
  const { descriptor, bytes } = observation('718-7', '2024-01-02')
  const entries = Array.from({ length: count }, (_, n) => ({
    record: idInChart(subject, fresh(16)),
    version: 1,
    descriptor: encodeDescriptor(descriptor),
    content: bytes,
    class: 'clinical',
    confidentiality: 'N',
    summary: true,
    internal: false,
    tags: tagsFor(n).map(tagOf),
  }))
  const input = { subject, custodian: member, revision: 0, kinds: ['type'], entries }
  await storeEntries(institutions[member - 1], input, { keepPack: async () => {} })
}

// Member 1 keeps the costly chart. Member 2 enrols the accounts that flood, and the physician too.
const [patient, second, injured] = await many(3, (i) => enrol(i < 2 ? 1 : 3, 'patient'))
const [physician, ...flooding] = await many(1 + SIZE.accounts, () => enrol(2, 'clinician'))
const licence = { attribute: 'licence', value: 'active', untilMs: Date.now() + 86_400_000 }
for (const { id } of [physician, ...flooding])
  await certifyAttribute(institutions[1], { account: id, ...licence })
await store(1, patient.id, SIZE.records, bitTags)
await store(3, injured.id, 2, () => [])
await appointRepresentative(patient.client, { representative: second.id })
const actors = [
  { kind: 'account', value: second.id },
  { kind: 'member', value: 2 },
]
for (let i = 0; i < 4; i++) await setDirective(patient.client, termsOf(costlyRules(actors)))

const AS_FAMILY = { capacity: 'guardian', purpose: 'FAMRQT' }

function signed({ client }, contract, call, args) {
  const transaction = buildTransaction(
    { chain: chain.id, account: client.signer(), contract, call, args },
    client,
  )
  return toHex(transaction.bytes)
}
const costly = (sender) =>
  signed(sender, 'access', 'requestChart', {
    subject: patient.id,
    selection: { classes: [], keys: [], changedAfter: 0n, after: null },
    part: 'body',
    action: 'read',
    localPurpose: null,
    readerKey: fresh(),
    detailsHash: fresh(),
    ...(sender === second ? AS_FAMILY : { capacity: 'self', purpose: 'TREAT' }),
  })

/** The result, or the data of the error. */
async function send(node, params) {
  const response = await fetch(`${node.rpc}/rpc`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tx_send', params }),
  })
  const { result, error } = await response.json()
  return result ?? error.data
}

async function leadership() {
  const all = await Promise.all(nodes.map(({ rpc }) => callRpc(rpc, 'cluster_status')))
  return all.map(({ leader, term }) => ({ leader, term }))
}

/** Runs what honest people do while `senders` flood every node. Returns the flood's answers. */
async function underFlood(t, senders) {
  const before = await leadership()
  const answers = new Set()
  const stop = new AbortController()
  const floods = senders.map(async (sender) => {
    for (let round = 0; !stop.signal.aborted; round++) {
      const sent = await many(16, (i) =>
        send(nodes[(round + i) % 4], { transaction: costly(sender) }),
      )
      for (const { status, code } of sent) answers.add(status ?? code)
      await sleep(1_000)
    }
  })
  try {
    await sleep(1_500)
    const startMs = performance.now()
    const other = await enrol(4, 'patient')
    const written = await storeResources(institutions[3], 4, other, [
      observation('2345-7', '2024-02-03'),
    ])
    t.equal(written.length, 1, 'another hospital writes')
    const writtenMs = performance.now()
    const chart = await breakGlass(physician.client, { subjects: [injured.id], details: DETAILS })
    t.equal(chart.resources.length, 2, 'a physician of the flooding member breaks the glass')
    t.comment(`enrolment and write: ${Math.round(writtenMs - startMs)} ms`)
    t.comment(`break-glass: ${Math.round(performance.now() - writtenMs)} ms`)
  } finally {
    stop.abort()
    await Promise.all(floods)
  }
  t.same(await leadership(), before, 'the leader stays')
  return answers
}

t.test('a request over the cost is refused by name, and its account waits', SLOW, async (t) => {
  const [{ leader }] = await leadership()
  const follower = nodes.find(({ id }) => id !== leader)
  const waiting = { wait: 'committed', timeoutMs: 30_000 }
  const sixteen = Array.from({ length: 16 }, () => costly(second))
  const answers = await many(16, (i) => send(follower, { transaction: sixteen[i], ...waiting }))
  t.same(
    new Set(answers.map(({ code }) => code)),
    new Set(['TX_COST_TOO_HIGH', 'ACCOUNT_THROTTLED']),
  )
  const throttled = answers.filter(({ code }) => code === 'ACCOUNT_THROTTLED')
  t.ok(throttled.every(({ retryable, retryAfterMs }) => retryable && retryAfterMs > 0))

  const refused = sixteen[answers.findIndex(({ code }) => code === 'TX_COST_TOO_HIGH')]
  for (const node of nodes) {
    const line = new RegExp(`TX_COST_TOO_HIGH.*${toHex(second.id)}`)
    await eventually(
      async () => readFileSync(join(node.folder, 'node.log'), 'utf8'),
      (log) => line.test(log),
    )
    t.match(await send(node, { transaction: refused }), {
      code: 'TX_COST_TOO_HIGH',
      retryable: false,
    })
  }
  const asked = { subject: patient.id, details: DETAILS, ...AS_FAMILY }
  await t.rejects(
    requestChart(second.client, asked),
    { code: 'TX_COST_TOO_HIGH' },
    'the SDK waits out the throttle',
  )
})

t.test('requests that are dropped hold nobody up', SLOW, async (t) => {
  t.ok((await underFlood(t, [second, ...flooding])).has('ACCOUNT_THROTTLED'))
})

t.test('after the vote the chart is readable, and its readers hold nobody up', SLOW, async (t) => {
  for (const [i, { folder }] of nodes.entries()) {
    const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
    const { governance } = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
    const voter = {
      client: institutions[i],
      member: i + 1,
      governanceKey: async () => createSigner(governance),
    }
    // A node that still executes the last of the flood may not report its status in time.
    await retry(() => upgradeProtocol(voter, { wait: false, onProgress: () => {} }), {
      when: (error) => error.code === 'UPGRADE_NODES_NOT_READY',
      attempts: 10,
    })
  }
  const asked = { subject: patient.id, details: DETAILS, purpose: 'TREAT' }
  t.equal((await requestChart(physician.client, asked)).decision.decision, 'permit')

  // New accounts, so that no throttle from before spares the network.
  const readers = await many(SIZE.accounts, () => enrol(2, 'clinician'))
  for (const { id } of readers) await certifyAttribute(institutions[1], { account: id, ...licence })
  const cheap = () => signed(readers[0], 'identity', 'suspend', { account: fresh() })
  const burst = async () => {
    for (let sent = 0; sent < SIZE.cheap; sent += 50)
      await many(50, () => send(nodes[1], { transaction: cheap() }))
  }
  const [answers] = await Promise.all([underFlood(t, [second, ...readers]), burst()])
  t.ok(answers.has('pending'))
})
