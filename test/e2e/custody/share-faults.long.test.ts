// Reads of a chart while one node is faulty, and what the disks of members give away.
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { openChartPage, requestChart, storeEntries } from '../../../client/actions/index.ts'
import { packs } from '../../../contracts/charts/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { combineKeys, releaseShares } from '../../../privacy/packs/key-shares.ts'
import { descriptorKeyOf, openEntry, verifyServedPack } from '../../../privacy/packs/pack-format.ts'
import { shareStoreKey } from '../../../privacy/packs/share-messages.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { until } from '../../helpers/cluster.ts'
import { eventually } from '../../helpers/dev.ts'
import { releaseRegardless } from '../../helpers/faults/dishonest-holder.ts'
import { startServingNodes } from '../../helpers/networks/serving-nodes.ts'
import { watchTasksHere, whileSettled } from '../../helpers/time/settled.ts'
import { hurryTasks } from '../../helpers/time/short-waits.ts'

t.setTimeout(290_000)
watchTasksHere(t)
hurryTasks(t, /^the key shares could not be checked/)
const { cluster, institutions, enrol, grant } = await startChartNetwork(t, 4, startServingNodes)
const { nodes } = cluster
/** The doctor asks this node first. */
const faulty = nodes[1]
const [patient, doctor] = await Promise.all([enrol(1, 'patient'), enrol(2, 'clinician')])
await grant(patient, doctor)

const entries = Array.from({ length: 20 }, (_, i) => ({
  record: idInChart(patient.id, new Uint8Array(randomBytes(16))),
  version: 1,
  descriptor: utf8Bytes(`made-up descriptor ${i}`),
  content: utf8Bytes(`made-up finding ${i}`),
  class: 'clinical',
  confidentiality: 'N',
  summary: false,
  internal: false,
  tags: [],
}))
const contents = entries.map(({ content }) => toHex(content)).sort()
let kept
const [{ height }] = await storeEntries(
  institutions[0],
  { subject: patient.id, custodian: 1, revision: 0, kinds: [], entries },
  { keepPack: async (keys) => void (kept = keys) },
)
await until(() => nodes.every(({ parts }) => parts.world.height >= height))

async function read(options) {
  const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
  const page = await openChartPage(doctor.client, await requestChart(doctor.client, asked), options)
  return {
    contents: page.entries.map(({ body }) => toHex(body.content.value)).sort(),
    faults: page.faults,
  }
}

/** A read needs only the first three answers, so the others wait for that of the faulty node. */
function answerFirst(t, release) {
  const answered = Promise.withResolvers()
  t.capture(faulty.charts.holder, 'release', (request) =>
    release(request).finally(() => setImmediate(answered.resolve)),
  )
  for (const { holder } of nodes.filter((node) => node !== faulty).map(({ charts }) => charts)) {
    const honest = holder.release.bind(holder)
    t.capture(holder, 'release', (request) => answered.promise.then(() => honest(request)))
  }
}

const flipped = (bytes, at) => bytes.map((byte, i) => (i === at ? byte ^ 1 : byte))
const wrongShares = (node) =>
  releaseRegardless(node, (released) => ({ ...released, shares: flipped(released.shares, 40) }))

t.test('a node that signs a wrong share is named, and the other three suffice', async (t) => {
  answerFirst(t, wrongShares(faulty))
  t.same(await read(), { contents, faults: [{ node: 2, code: 'SHARE_WRONG' }] })
})

t.test('with two such nodes the error names both', async (t) => {
  for (const node of nodes.slice(2)) t.capture(node.charts.holder, 'release', wrongShares(node))
  await t.rejects(read({ keyWaitMs: 0 }), {
    code: 'CLIENT_SHARES_TOO_FEW',
    details: {
      answered: 2,
      needed: 3,
      faults: [3, 4].map((node) => ({ node, code: 'SHARE_WRONG' })),
    },
  })
})

t.test('a node that serves wrong ciphertext is passed over', async (t) => {
  const load = faulty.charts.packs.load.bind(faulty.charts.packs)
  const calls = t.capture(faulty.charts.packs, 'load', async (...args) => {
    const { root, serve } = await load(...args)
    const altered = (slots, part) => {
      const served = serve(slots, part)
      const [{ body }] = verifyServedPack({ pack: kept.pack, root, slots }, part, served)
      return flipped(served, Buffer.from(served).indexOf(body.value))
    }
    return { root, serve: altered }
  })
  t.same((await read()).contents, contents)
  t.equal(calls().length, 1, 'it was asked')
})

const sharesFolder = ({ parts }) => {
  const parent = join(parts.config.dataDir, 'shares')
  return join(parent, readdirSync(parent)[0])
}
const filesUnder = (folder) =>
  readdirSync(folder, { recursive: true })
    .map((name) => join(folder, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())

/** What members decrypt with their share files and node keys, given all the ciphertext. */
async function decryptedBy(members, part) {
  const { pack } = kept
  const slots = kept.entries.map(({ slot }) => slot)
  const { parts, charts } = nodes[0]
  const stored = await charts.packs.load(pack, readerOf(parts.world.view()).get(packs, pack), 1)
  const served = verifyServedPack(
    { pack, root: stored.root, slots },
    part,
    stored.serve(slots, part),
  )
  const shares = []
  for (const member of members) {
    const key = shareStoreKey(member.keys.attestation)
    for await (const { sets } of new ShareStore({ directory: sharesFolder(member) }, key).all()) {
      shares.push(...sets.map(({ set, roots }) => releaseShares(set, roots, part, slots)))
    }
  }
  const keys = await combineKeys(shares)
  return served.flatMap((entry, i) => {
    try {
      const { descriptor, body } = openEntry(pack, entry, part, keys[i])
      return [toHex(body?.content.value ?? descriptor)]
    } catch (error) {
      if (error.code !== 'PACK_DAMAGED') throw error
      return []
    }
  })
}

t.test('the disks and keys of two members decrypt nothing, and those of three all', async (t) => {
  for (const [i, first] of nodes.entries()) {
    for (const second of nodes.slice(i + 1)) {
      for (const part of ['descriptor', 'body']) {
        t.same(await decryptedBy([first, second], part), [], `${first.id}, ${second.id}: ${part}`)
      }
    }
  }
  t.same((await decryptedBy(nodes.slice(1), 'body')).sort(), contents)
  t.equal((await decryptedBy(nodes.slice(1), 'descriptor')).length, entries.length)

  // The reads above have passed through these nodes, and must have left nothing behind.
  const secrets = [
    utf8Bytes('made-up'),
    ...kept.entries.flatMap(({ key }) => [key, descriptorKeyOf(key)]),
  ]
  await whileSettled(() => {
    for (const { id, folder } of nodes.slice(1)) {
      const disk = Buffer.concat(filesUnder(folder).map((path) => readFileSync(path)))
      const holds = (bytes) => disk.includes(Buffer.from(bytes)) || disk.includes(toHex(bytes))
      t.ok(holds(kept.pack), `the search finds what member ${id} does store`)
      t.equal(secrets.filter(holds).length, 0, `member ${id} stores no key or plaintext`)
    }
  })
})

t.test('a box counts once it is delivered, and a reader does not wait for that', async (t) => {
  const [hospital] = institutions
  const other = await enrol(1, 'patient')
  await grant(other, doctor)
  const fail = () => Promise.reject(new Error('the node is away'))
  const held = nodes.map(({ charts }) => t.capture(charts.handoff, 'pass', async () => {}))
  for (const method of ['accept', 'acceptRound']) t.capture(nodes[2].charts.holder, method, fail)
  const entry = { ...entries[0], record: idInChart(other.id, new Uint8Array(16)) }
  const input = { subject: other.id, custodian: 1, revision: 0, kinds: [], entries: [entry] }
  const [{ pack, height }] = await storeEntries(hospital, input, { async keepPack() {} })
  const { groups } = await hospital.callSigned('custody_status', { consistency: 'linearizable' })
  t.same(
    [groups[0].holders, groups[0].live],
    [
      [1, 2, 3, 4],
      [1, 2, 4],
    ],
  )
  const untilWithoutSpare = (count) =>
    eventually(
      async () => (await fetch(`${nodes[0].metrics}/metrics`)).text(),
      (text) => text.includes(`\nstele_packs_without_spare ${count}\n`),
    )
  await untilWithoutSpare(1)

  await until(() => nodes.every(({ parts }) => parts.world.height >= height))
  const { store } = nodes[0].charts
  const ownShares = await store.get(pack)
  await store.delete(pack)
  const { items } = await hospital.callSigned('custody_damage', { pack: toHex(pack) })
  t.same(items[0].awaited, [3], 'nobody may give the pack up meanwhile')
  const asked = { subject: other.id, purpose: 'TREAT', details: DETAILS }
  const page = await openChartPage(doctor.client, await requestChart(doctor.client, asked))
  t.equal(toHex(page.entries[0].body.content.value), toHex(entry.content))
  await store.update(pack, () => ownShares)
  for (const each of held) each.restore()
  await untilWithoutSpare(0)
})

t.test('the details of a denial reach a second member, also if none takes a copy', async (t) => {
  const stranger = await enrol(2, 'clinician')
  const { sync } = faulty.parts.network
  const send = sync.request.bind(sync)
  const lost = new SteleError({ code: 'P2P_TIMED_OUT', message: 'no answer', retryable: true })
  t.capture(sync, 'request', (node, method, ...rest) =>
    method === 'vault' ? Promise.reject(lost) : send(node, method, ...rest),
  )
  const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
  const { decision } = await requestChart(stranger.client, asked)
  const list = () =>
    patient.client.callSigned('vault_mailbox_list', { request: toHex(decision.request) })
  t.match(await eventually(list, ({ items }) => items.length > 0), {
    items: [{ kind: /^details$/ }],
  })
})

t.test('a node that has lost its shares is named', async (t) => {
  const { holder } = faulty.charts
  for (const path of filesUnder(sharesFolder(faulty))) rmSync(path)
  answerFirst(t, holder.release.bind(holder))
  t.same(await read(), { contents, faults: [{ node: 2, code: 'SHARE_MISSING' }] })
})
