// A final permit yields fewer than t shares once the revocation of its consent is final.
// The reader here asks every holder directly, in the instant that any node finds it final.
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { requestChart, sendAndWait, storeEntries } from '../../../client/actions/index.ts'
import { buildTransaction } from '../../../client/transaction.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { until } from '../../helpers/cluster.ts'
import { releaseRegardless } from '../../helpers/faults/dishonest-holder.ts'
import { startServingNodes } from '../../helpers/networks/serving-nodes.ts'
import { bySize } from '../../helpers/runner/size.ts'

const THRESHOLD = 3
/** Each lane is a patient. Four cases of five rounds make 100 races, or 1,000 at full size. */
const LANES = bySize({ usual: 5, full: 50 })
const ROUNDS = 5
const ATTEMPTS_MAX = 1_000

t.setTimeout(290_000)
const { cluster, chain, institutions, enrol } = await startChartNetwork(t, 4, startServingNodes)
const { nodes } = cluster
const many = (count, make) => Promise.all(Array.from({ length: count }, (_, i) => make(i)))
const doctors = await many(2 * ROUNDS, () => enrol(2, 'clinician'))
const patients = await many(LANES, async () => {
  const patient = { ...(await enrol(1, 'patient')), seq: 0n }
  await until(() =>
    nodes.every(({ parts }) => parts.book.get(toHex(patient.id))?.height <= parts.world.height),
  )
  const entry = {
    record: idInChart(patient.id, patient.client.random.bytes(16)),
    version: 1,
    descriptor: utf8Bytes('note'),
    content: utf8Bytes('made up'),
    class: 'clinical',
    confidentiality: 'N',
    summary: false,
    internal: false,
    tags: [],
  }
  const input = { subject: patient.id, custodian: 1, revision: 0, kinds: [], entries: [entry] }
  await storeEntries(institutions[0], input, { keepPack: async () => {} })
  return patient
})

const honest = nodes.map(({ charts }) => charts.holder.release.bind(charts.holder))
const withDishonest = (...ids) =>
  nodes.map((node, i) => (ids.includes(node.id) ? releaseRegardless(node) : honest[i]))

/** A consent of its own for each doctor, and a final permit under it. */
async function permitsOf(patient, readers) {
  const permits = []
  for (const doctor of readers) {
    const args = {
      seq: (patient.seq += 1n),
      grantee: { kind: 'account', value: doctor.id },
      from: 0n,
      until: BigInt(Date.now() + 3_600_000),
      requires: [],
      classes: [],
      confidentialityMax: 'N',
      purposes: ['TREAT'],
      actions: ['read'],
    }
    const grant = { contract: 'consent', call: 'grant', args }
    const { id: consent } = await sendAndWait(patient.client, grant, { until: 'committed' })
    const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
    const { request, decision } = await requestChart(doctor.client, asked)
    if (decision.decision !== 'permit') throw new Error('the consent gave no permit')
    permits.push({ patient, consent, request })
  }
  return permits
}

/** On a busy machine a holder may get the permit or its details late, and asks for a retry. */
async function patiently(release, request) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await release(request)
    } catch (error) {
      if (error.code !== 'RELEASE_REFUSED' || !error.retryable) throw error
      if (attempt === ATTEMPTS_MAX) throw new Error(`still refused: ${error.details.reason}`)
    }
    await sleep(50)
  }
}

/** Revokes through `entry`. Resolves with the answers of all holders to the first final moment. */
async function race({ patient: own, consent, request }, holders, entry) {
  const args = { seq: (own.seq += 1n), consent }
  const call = {
    chain: chain.id,
    account: own.client.signer(),
    contract: 'consent',
    call: 'revoke',
  }
  const revocation = buildTransaction({ ...call, args }, own.client)
  const id = toHex(revocation.id)
  const final = Promise.withResolvers()
  const watches = nodes.map(({ parts: { book, finality } }) =>
    book.watch(id, () => {
      const seen = book.get(id)
      if (seen?.status === 'committed' && seen.height <= finality.finalHeight) final.resolve()
    }),
  )
  const { admission, relay, driver } = entry.parts
  relay.relay((await admission.admit(revocation.bytes)).transaction)
  driver.kick()
  await final.promise
  for (const unwatch of watches) unwatch()
  return Promise.all(holders.map((release) => outcomeOf(release, request)))
}

const outcomeOf = (release, request) =>
  patiently(release, request).then(
    ({ held }) => (held[0] ? 'share' : 'none held'),
    (error) => {
      if (error.code !== 'RELEASE_REFUSED') throw error
      return error.details.reason
    },
  )

const sharesIn = (answers) => answers.filter((answer) => answer === 'share').length

/** Runs each lane's races in turn, and all lanes at once. Returns the answers of every race. */
async function raceAll(t, lanes, holders, entries) {
  const results = []
  await many(LANES, async (lane) => {
    for (const [round, permit] of lanes[lane].entries()) {
      results.push(await race(permit, holders, entries[(lane + round) % entries.length]))
    }
  })
  t.equal(results.length, LANES * ROUNDS)
  t.equal(results.filter((answers) => sharesIn(answers) >= THRESHOLD).length, 0, 'races lost')
  const reasons = new Set(results.flat())
  reasons.delete('share')
  t.same([...reasons], ['BASIS_GONE'], 'the revocation is why holders refuse')
  return results
}

const lanesOf = (readers) => many(LANES, (lane) => permitsOf(patients[lane], readers))
const someDoctors = doctors.slice(0, ROUNDS)

t.test("without a revocation, or without the holders' check, a permit yields t", async (t) => {
  const [permit] = await permitsOf(patients[0], doctors.slice(0, 1))
  t.equal(sharesIn(await many(4, (i) => outcomeOf(honest[i], permit.request))), 4)
  t.ok(sharesIn(await race(permit, withDishonest(1, 2, 3), nodes[0])) >= THRESHOLD)
})

t.test('with four honest nodes', async (t) => {
  await raceAll(t, await lanesOf(someDoctors), honest, nodes)
})

t.test('with one node that gives shares regardless', async (t) => {
  const results = await raceAll(t, await lanesOf(someDoctors), withDishonest(3), nodes)
  t.ok(results.every((answers) => answers[2] === 'share'))
})

t.test('with one node cut off, and then with a dishonest one as well', async (t) => {
  const lanes = await lanesOf(doctors)
  const [cutOff] = nodes.filter(({ parts }) => parts.driver.status.role !== 'leader')
  const others = nodes.filter((node) => node !== cutOff)
  // Every node has every permit and its details, so that the cut takes away only the revocations.
  // A reader's node brings details to a slow member later, and it may be the node that is cut off.
  await many(LANES, async (lane) => {
    for (const { request } of lanes[lane]) await many(4, (i) => patiently(honest[i], request))
  })
  await cutOff.parts.network.stop()
  for (const [half, holders] of [honest, withDishonest(others[0].id)].entries()) {
    const part = lanes.map((permits) => permits.slice(half * ROUNDS, (half + 1) * ROUNDS))
    const results = await raceAll(t, part, holders, others)
    t.same([...new Set(results.map(sharesIn))], [1 + half], 'only the faulty nodes give shares')
  }
})
