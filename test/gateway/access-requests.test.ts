// Whom a clinician's request reaches, and its limits, with the custodian's real patient store.
import t from 'tap'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { findByNumber } from '../../custodian/search/exact-lookup.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { AccessRequestStore } from '../../gateway/portal/staff/access-requests-store.ts'
import { toHex } from '../../primitives/bytes.ts'
import { expireValues } from '../helpers/time/sweeps.ts'

// Each request syncs the disk, which is slow on a busy machine.
t.setTimeout(0)
const SLOW = { timeout: 600_000 }
const DAY_MS = 86_400_000
const MRN = 'urn:example:mrn'
const masterKey = new Uint8Array(32).fill(1)
const ACCOUNTS = [0xaa, 0xbb].map((byte) => new Uint8Array(32).fill(byte))
const [ANA, BEN] = ACCOUNTS.map(toHex)

async function setUp(t) {
  const directory = t.testdir()
  const clock = { ms: Date.UTC(2030, 0, 1, 12) }
  const patients = new PatientStore({ directory }, masterKey)
  await patients.start()
  for (const [i, name] of ['Ana Silva', 'Ben Okafor'].entries()) {
    const identifiers = [
      { system: MRN, value: `MRN-${i}` },
      { system: `urn:example:${i}`, value: 'both' },
    ]
    await patients.claim(ACCOUNTS[i], toIdentity({ identifiers, names: [name] }), 'add')
  }
  const custodian = {
    findAccounts: (identity) => patients.find(identity),
    findByNumber: (number) => findByNumber(patients, number),
    searchPatients: (text) => patients.search(text),
    identity: async (account) => (await patients.read(account)).identity,
  }
  const config = { dataDir: directory, file: (path) => path }
  const institution = { custodian, client: { nowMs: () => clock.ms } }
  const start = () => new GatewayContext(config, { institution, masterKey })
  const context = start()
  const store = new AccessRequestStore(context)
  let count = 0
  async function queue(asker, identifier = { system: MRN, value: 'MRN-0' }) {
    const id = String(count++)
    await store.accept(asker, { id, terms: { identifier }, auth: '' })
    return id
  }
  async function send(asker, identifier) {
    const id = await queue(asker, identifier)
    await store.deliver(asker)
    return id
  }
  const idsOf = async (patient) => (await store.list(patient)).map(({ id }) => id)
  return { store, context, start, clock, custodian, queue, send, idsOf }
}

t.test('only an exact identifier of one patient reaches that patient', SLOW, async (t) => {
  const { send, idsOf } = await setUp(t)
  for (const value of ['Ana Silva', 'silva', ANA.slice(0, 8), 'MRN', 'both', `${MRN}|MRN-0`])
    await send('rao', { value })
  await send('rao', { system: 'urn:example:other', value: 'MRN-0' })
  t.strictSame([await idsOf(ANA), await idsOf(BEN)], [[], []])
  const forAna = await send('rao', { value: ' mrn-0 ' })
  const forBen = await send('rao', { system: 'urn:example:1', value: 'both' })
  t.strictSame([await idsOf(ANA), await idsOf(BEN)], [[forAna], [forBen]])
})

t.test(
  'a number with a label reaches its patient, as the search box finds her',
  SLOW,
  async (t) => {
    const { send, idsOf } = await setUp(t)
    await send('rao', { value: 'NHS no. MRN-7' })
    const forBen = await send('rao', { value: 'Patient number MRN-1' })
    t.strictSame([await idsOf(ANA), await idsOf(BEN)], [[], [forBen]])
  },
)

t.test('a newer request replaces the older, and a refusal holds for a week', SLOW, async (t) => {
  const { store, clock, send, idsOf } = await setUp(t)
  await send('rao')
  const id = await send('rao')
  await store.close(BEN, { id, declined: true })
  t.strictSame(await idsOf(ANA), [id])
  await store.close(ANA, { id, declined: true })
  await send('rao')
  t.strictSame(await idsOf(ANA), [])
  clock.ms += 7 * DAY_MS
  t.strictSame([await send('rao')], await idsOf(ANA))
})

t.test('a clinician has 50 requests a day, and a patient 20 open ones', SLOW, async (t) => {
  const { store, clock, queue, send, idsOf } = await setUp(t)
  for (let n = 0; n < 50; n++) await queue('rao', { system: MRN, value: `unknown ${n}` })
  await store.deliver('rao')
  await t.rejects(queue('rao'), { code: 'GATEWAY_RATE_LIMITED' })
  clock.ms += DAY_MS
  await send('rao')
  for (let n = 0; n < 20; n++) await send(`clinician ${n}`)
  t.equal((await idsOf(ANA)).length, 20)
})

t.test('a request outlasts a stopped custodian and a restart, but not 30 days', SLOW, async (t) => {
  const { store, context, start, clock, custodian, queue, idsOf } = await setUp(t)
  const { findAccounts } = custodian
  custodian.findAccounts = () => Promise.reject(new Error('down'))
  const id = await queue('rao')
  await t.rejects(store.deliver('rao'), /down/)
  custodian.findAccounts = findAccounts
  await new AccessRequestStore(start()).deliverAll()
  clock.ms += 30 * DAY_MS - 1
  t.strictSame(await idsOf(ANA), [id])
  clock.ms += 1
  t.capture(Date, 'now', () => clock.ms)
  await expireValues(context)
  for (const name of ['open', 'sent']) {
    const files = await context.store(`access-requests-${name}`)
    t.strictSame(await Array.fromAsync(files.entries()), [])
  }
})
