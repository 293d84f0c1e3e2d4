// What the custodian checks itself before it gives a key in an outage, even if its node lies.
import { randomBytes } from 'node:crypto'
import t from 'tap'
import { Journal } from '../../custodian/outage/journal.ts'
import { OutageKeyGiver } from '../../custodian/outage/key-giver.ts'
import { KnownHeight } from '../../custodian/outage/known-height.ts'
import { outageReadId } from '../../primitives/calls/outages.ts'
import { array, encode, fixedBytes, struct } from '../../primitives/codec.ts'
import { detailsHash, detailsSchema } from '../../privacy/audit-details.ts'
import { openPageKeys, sealReadDetails } from '../../privacy/outage-messages.ts'
import { descriptorKeyOf } from '../../privacy/packs/pack-format.ts'
import { createSealKeyPair, seal } from '../../privacy/seal.ts'
import { testDirectory } from '../helpers/directory.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'
import { signedRead, switchOutageReads } from '../helpers/worlds/outage-world.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

const random = { bytes: (length) => new Uint8Array(randomBytes(length)) }
const MASTER_KEY = random.bytes(32)
const KEY = random.bytes(32)
const DETAILS = {
  salt: random.bytes(32),
  details: { who: 'Dr Ode', device: '', reason: 'found unconscious' },
  auditors: [],
}

async function custodianOf(t, { isOn = true } = {}) {
  const world = new ConsentWorld()
  const reader = world.staff('own doctor', 'physician', 1)
  if (isOn) switchOutageReads(world)
  const { chain, client: proving, show } = provingNode(world)
  show(5)
  const sealKeys = createSealKeyPair(random)
  const readerKeys = createSealKeyPair(random)
  const nowMs = Number(world.timeMs)
  const status = { reading: 'open', untilMs: nowMs + 1 }
  const client = {
    ...proving,
    nowMs: () => nowMs,
    signer: () => ({ ...proving.signer(), sealKeys }),
    callSigned: async (method, ...rest) =>
      method === 'outage_status' ? status : proving.callSigned(method, ...rest),
  }
  const directory = testDirectory(t)
  const pack = world.fresh()
  const kept = { subject: world.patient.account, pack, entries: [{ slot: 3, key: KEY }] }
  async function start(add) {
    const journal = new Journal(directory, MASTER_KEY)
    await journal.open()
    const known = new KnownHeight(directory, { client, member: 1 })
    await known.open()
    const packs = { getIntact: async () => kept }
    const parts = {
      client,
      member: 1,
      packs,
      known,
      journal: add ? { add } : journal,
      signal: new AbortController().signal,
    }
    return { journal, known, giver: new OutageKeyGiver(parts) }
  }
  async function orderOf(actor = reader, changes = {}, details = DETAILS) {
    const own = {
      readerKey: readerKeys.publicKey,
      detailsHash: detailsHash(DETAILS.salt, DETAILS.details),
      selectionHash: world.fresh(),
    }
    const read = signedRead({ ...world, chain: chain.id, fresh: () => world.fresh() }, actor, {
      ...own,
      ...changes,
    })
    const grant = {
      bases: [pack],
      packs: [{ pack, root: pack, dealing: pack, slots: [3] }],
      more: false,
    }
    const judged = { read, readAtMs: world.timeMs, sinceMs: 0n, emergency: null, grant }
    return {
      judged,
      details: await sealReadDetails(chain.id, read.body, details, sealKeys.publicKey),
    }
  }
  const keysIn = (sealed, { judged }) =>
    openPageKeys(chain.id, judged.read.body, sealed, readerKeys.secretKey)
  function sealTo(body, plaintext) {
    const about = {
      request: outageReadId(chain.id, body),
      record: body.subject,
      readerKey: body.readerKey,
    }
    const context = { kind: 'question', chain: chain.id, version: 0, section: 0, ...about }
    return seal(sealKeys.publicKey, context, plaintext)
  }
  return { world, reader, status, sealTo, show, start, orderOf, keysIn, ...(await start()) }
}

t.test('a read is on disk when its keys leave, and is never answered twice', async (t) => {
  const { giver, start, orderOf, keysIn } = await custodianOf(t)
  const order = await orderOf()
  const outcomes = await Promise.allSettled([giver.release(order), giver.release(order)])
  t.strictSame(outcomes.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected'])
  t.same(await keysIn(outcomes.find(({ value }) => value).value, order), [[KEY]])
  const restarted = await start()
  const [{ id }, ...others] = restarted.journal.entries
  t.same(await restarted.journal.read(id), { judged: order.judged, details: DETAILS })
  t.strictSame(others, [])
  await t.rejects(restarted.giver.release(order), /answered before/)
})

t.test('no key leaves if the journal cannot be written', async (t) => {
  const { start, orderOf } = await custodianOf(t)
  const { giver } = await start(() => Promise.reject(new Error('the disk is full')))
  await t.rejects(giver.release(await orderOf()), /the disk is full/)
})

t.test('a reader gets only the part that she signed for, and only of that patient', async (t) => {
  const { world, reader, giver, orderOf, keysIn } = await custodianOf(t)
  const keysFor = async (changes) => {
    const order = await orderOf(reader, changes)
    return keysIn(await giver.release(order), order)
  }
  t.same(await keysFor({ part: 'descriptor' }), [[descriptorKeyOf(KEY)]])
  t.same(await keysFor({ subject: world.enroll(1, 'patient', 'other').account }), [null])
})

t.test(
  'it refuses without the switch, the outage, or a fresh signature of its own reader',
  async (t) => {
    const { world, reader, status, giver, journal, orderOf } = await custodianOf(t)
    const good = await orderOf()
    const { body, signature } = good.judged.read
    const otherKey = {
      body: { ...body, readerKey: createSealKeyPair(random).publicKey },
      signature,
    }
    const orders = {
      'has not signed': { ...good, judged: { ...good.judged, read: otherKey } },
      'not signed by an account of this': await orderOf(world.doctor),
      'signed by an account': await orderOf(world.patient),
      'is not signed by an account': await orderOf(world.hospital),
      'by an account of this institution': await orderOf({
        ...world.hospital,
        account: reader.account,
      }),
      'not signed just now': await orderOf(reader, { timeMs: world.timeMs - 61_000n }),
      'not those that were signed': await orderOf(
        reader,
        {},
        { ...DETAILS, salt: random.bytes(32) },
      ),
    }
    for (const [message, order] of Object.entries(orders))
      await t.rejects(giver.release(order), new RegExp(message))
    status.untilMs--
    await t.rejects(giver.release(good), /reports no outage/, 'by its own clock, the time is up')
    Object.assign(status, { reading: 'healthy', untilMs: Infinity })
    await t.rejects(giver.release(good), /reports no outage/)
    t.strictSame(journal.entries, [])
    const off = await custodianOf(t, { isOn: false })
    await t.rejects(off.giver.release(await off.orderOf()), /has not turned on/)
  },
)

t.test(
  'a node cannot bring back a block in which the switch was on, or the reader active',
  async (t) => {
    const { world, reader, show, known, start, orderOf } = await custodianOf(t)
    const earlier = new Map(world.state.entries)
    const order = await orderOf()
    world.send(world.hospital, 'identity', 'suspend', { account: reader.account })
    show(8)
    await t.rejects((await start()).giver.release(order), /not signed by an account/)
    switchOutageReads(world, false)
    show(9)
    await known.refresh()
    world.state.entries.clear()
    for (const [key, value] of earlier) world.state.entries.set(key, value)
    show(5)
    await known.refresh()
    await t.rejects((await start()).giver.release(order), { code: 'CUSTODIAN_PROOF_STALE' })
  },
)

t.test('details that could never be deposited get no keys', async (t) => {
  const { giver, journal, orderOf, sealTo } = await custodianOf(t)
  const { judged } = await orderOf()
  const loose = struct({
    salt: fixedBytes(32),
    details: detailsSchema,
    auditors: array(fixedBytes(32), { max: 8 }),
  })
  const withAuditor = (key) =>
    sealTo(judged.read.body, encode(loose, { ...DETAILS, auditors: [key] }))
  await t.rejects(giver.release({ judged, details: await withAuditor(new Uint8Array(32)) }), {
    code: 'CODEC_VALUE_INVALID',
  })
  t.strictSame(journal.entries, [])
  await giver.release({ judged, details: await withAuditor(createSealKeyPair(random).publicKey) })
  t.equal(journal.size, 1)
})
