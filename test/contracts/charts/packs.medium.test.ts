// What the charts contract accepts into a chart, and what a chart request then opens.
import * as fc from 'fast-check'
import t from 'tap'
import { bytesToText, toHex } from '../../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../../primitives/calls/labels.ts'
import { encode } from '../../../primitives/codec.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { recheckEntries } from '../../../contracts/access/chart-decision.ts'
import { coversSection } from '../../../contracts/consent/coverage.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { keptPacks } from '../../helpers/worlds/kept-packs.ts'
import { bytes32, ContractWorld, tagOf } from '../../helpers/contract-world.ts'

const recheck = (world, { decision, opened }) =>
  recheckEntries(world.state, decision, opened, world.timeMs)
const names = (count, prefix = 'r') => Array.from({ length: count }, (_, i) => `${prefix}${i}`)

t.test('a network of protocol 1 knows neither packs nor chart requests', async (t) => {
  const old = new ContractWorld()
  const current = new ChartWorld()
  const receipt = old.call(old.institution(1), 'charts', 'registerPack', current.packArgs(['a']))
  t.equal(receipt.code, 'CONTRACT_UNKNOWN')
  const change = { kind: 'activate', value: { contract: 'charts', version: 2, height: 500n } }
  const proposed = old.call(old.institution(1), 'membership', 'propose', {
    change,
    until: old.timeMs + DAY_MS,
  })
  t.equal(proposed.code, 'ACTIVATION_INVALID', 'a vote on the new name fails as it did in 0.1.0')
})

t.test('a pack is registered only by its custodian, well formed, stored and dealt', async (t) => {
  const world = new ChartWorld()
  const good = world.packArgs(['a', 'b'])
  const code = (changes, actor = world.hospital) =>
    world.call(actor, 'charts', 'registerPack', { ...good, ...changes }).code
  t.equal(code({}, world.institution(2)), 'NOT_CUSTODIAN')
  t.equal(code({}, world.patient), 'NOT_CUSTODIAN')
  t.equal(code({ pack: bytes32('of no chart') }), 'PACK_INVALID')
  t.equal(code({ slots: [1, 1] }), 'PACK_INVALID')
  t.equal(code({ slots: [0, 512] }), 'PACK_INVALID')
  t.equal(code({ labels: world.labels(['a', 'a']) }), 'PACK_INVALID')
  t.equal(code({ labels: { ...good.labels, flags: [7, 0] } }), 'PACK_INVALID')
  t.equal(code({ labels: { ...good.labels, indexes: [[0], []] } }), 'PACK_INVALID')
  t.equal(code({ originals: [{ record: bytes32('unknown'), latest: 1 }] }), 'ORIGINAL_UNKNOWN')
  t.equal(code({ revision: 1 }), 'CHART_CHANGED')
  t.equal(code({ receipts: good.receipts.slice(1) }), 'PACK_NOT_STORED')
  t.equal(code({ size: 999n }), 'PACK_NOT_STORED')
  t.equal(code({ dealing: world.dealing(good.pack, 1, [1, 2]) }), 'DEALING_INVALID')
  t.equal(code({ dealing: world.dealing(good.pack, 1, [1, 2], 2) }), 'DEALING_INVALID')
  t.equal(code({ dealing: world.dealing(good.pack, 1, [1, 1, 2]) }), 'DEALING_INVALID')
  t.equal(code({ dealing: world.dealing(bytes32('another pack'), 1) }), 'DEALING_INVALID')
  t.equal(code({}), 'OK')
  t.equal(code({ revision: 1 }), 'PACK_INVALID', 'a pack id is used once')
})

t.test('an import of several packs becomes visible at once, or never', async (t) => {
  const world = new ChartWorld()
  world.grant()
  const part = (id, number, last) => ({ import: { id, part: number, last } })
  const abandoned = world.fresh(16)
  const id = world.fresh(16)
  const seen = (selection) =>
    world.named(world.ask(world.doctor, { selection }), ['lost', 'a', 'b'])
  t.equal(world.store(['lost'], part(abandoned, 0, false)), 'OK')
  t.equal(world.store(['a'], part(id, 0, false)), 'OK')
  t.same(seen(), [])
  const before = world.height
  t.equal(world.store(['lost'], part(abandoned, 1, true)), 'CHART_CHANGED')
  t.equal(world.store(['b'], part(id, 2, true)), 'CHART_CHANGED')
  t.equal(world.store(['b'], part(id, 1, true)), 'OK')
  t.same(seen(), ['a', 'b'])
  t.same(seen({ changedAfter: before }), ['a', 'b'], 'both count as changed when they appear')
  t.equal(keptPacks(world.reader, world.patient.account).length, 2)
})

t.test('a decision opens exactly the entries that some consent covers', async (t) => {
  const tag = fc.constantFrom('t1', 't2', 't3', 't4', 't5')
  const coarse = fc.constantFrom(...COARSE_CLASSES.slice(0, 3))
  const level = fc.constantFrom(...CONFIDENTIALITIES)
  const entry = fc.record({ tags: fc.uniqueArray(tag), class: coarse, confidentiality: level })
  const consent = fc.record({
    requires: fc.array(
      fc.uniqueArray(tag, { minLength: 1 }).map((group) => group.map(tagOf)),
      { maxLength: 4 },
    ),
    classes: fc.uniqueArray(coarse),
    confidentialityMax: level,
  })
  const cases = fc.tuple(
    fc.array(entry, { minLength: 1, maxLength: 30 }),
    fc.array(consent, { minLength: 1, maxLength: 5 }),
  )
  let opened = 0
  for (const [labels, consents] of await fc.sample(cases, { seed: 22, numRuns: 60 })) {
    const world = new ChartWorld()
    const entries = labels.map((each, i) => ({ ...each, name: `r${i}` }))
    world.store(entries)
    for (const terms of consents) world.grant(terms)
    const isCovered = (each) => {
      const section = { ...each, tags: new Set(each.tags.map((name) => bytesToText(tagOf(name)))) }
      return consents.some((terms) => coversSection(terms, section))
    }
    const expected = entries.filter(isCovered).map(({ name }) => name)
    const outcome = world.ask()
    t.same([world.named(outcome, names(30)), recheck(world, outcome)], [expected, 'ok'])
    opened += expected.length
  }
  t.ok(opened > 50, `${opened} entries were opened`)
})

t.test('a receipt does not show whether anything was withheld', async (t) => {
  const receiptWith = (withheld) => {
    const world = new ChartWorld()
    world.grant()
    world.store(['a', ...withheld.map((name) => ({ name, confidentiality: 'V' }))])
    if (withheld.length > 0) world.store([{ name: 'alone', confidentiality: 'R' }])
    const { receipt, opened } = world.ask()
    return [receipt.cost, encode(receiptSchema, receipt).length, opened.more, opened.packs.length]
  }
  t.same(receiptWith(names(300)), receiptWith([]))

  const world = new ChartWorld()
  world.grant()
  t.match(
    world.ask(),
    { decision: { decision: 'permit' }, entries: { length: 0 } },
    'an empty chart',
  )
  const stranger = world.enroll(2, 'clinician', 'stranger')
  const denied = world.ask(stranger)
  const unknown = world.ask(world.doctor, { subject: bytes32('nobody') })
  t.same([denied.decision.decision, unknown.decision.decision], ['deny', 'deny'])
  t.equal(
    encode(receiptSchema, denied.receipt).length,
    encode(receiptSchema, unknown.receipt).length,
  )
})

t.test('verbs, capacities and selections', async (t) => {
  const world = new ChartWorld()
  world.store(['a', { name: 'b', class: 'imaging' }, { name: 'state', internal: true }])
  world.grant({ actions: ['query'] })
  const seen = (...asked) => world.named(world.ask(...asked), ['a', 'b', 'state'])
  t.same(seen(world.doctor, { action: 'query', part: 'descriptor' }), ['a', 'b'])
  t.same(seen(world.doctor, { action: 'query', part: 'body' }), [])
  t.same(seen(world.doctor), [])
  t.same(seen(world.patient), ['a', 'b'], "the custodian's own entry is closed to the patient too")
  t.same(seen(world.patient, { selection: { classes: ['imaging'] } }), ['b'])
  t.same(seen(world.patient, { selection: { keys: [world.recordId('a').subarray(0, 16)] } }), ['a'])
  for (const capacity of ['self', 'custodian', 'recovery', 'emergency']) {
    t.equal(
      world.ask(world.hospital, { capacity }).decision.decision,
      'deny',
      `the operator key as ${capacity}`,
    )
  }
  t.equal(world.askOne(world.recordId('state'), {}, world.patient).decision.decision, 'deny')
  const relabel = {
    subject: world.patient.account,
    revision: world.revision,
    labels: world.labels(['state']),
  }
  t.equal(world.call(world.hospital, 'charts', 'relabel', relabel).code, 'OK')
  t.same(seen(world.patient), ['a', 'b'], 'new labels do not open it')
})

t.test("an institution's directory is open to every account, up to level U", async (t) => {
  const world = new ChartWorld()
  const subject = world.hospital.account
  t.equal(world.store([{ name: 'ward', confidentiality: 'U' }, 'closed'], { subject }), 'OK')
  t.same(world.named(world.ask(world.doctor, { subject }), ['ward', 'closed']), ['ward'])
})

t.test('a large chart is paged, and the largest page fits in an event', async (t) => {
  const world = new ChartWorld()
  for (let i = 0; i < 8; i++) world.enroll(1, 'auditor', `auditor ${i}`)
  for (let i = 0; i < 32; i++) {
    world.grant({ requires: [[tagOf(`t${i}`)]] })
    world.grant({ requires: [[tagOf(`t${32 + i}`)]], grantee: { kind: 'member', value: 2 } })
  }
  const all = []
  for (let pack = 0; pack < 100; pack++) {
    const entries = names(43, `p${pack}-`).map((name, i) => ({
      name,
      tags: [`t${(43 * pack + i) % 64}`],
    }))
    all.push(...entries.map(({ name }) => name))
    world.store(entries, { slots: entries.map((_, i) => 400 + i) })
  }
  const pages = [world.ask()]
  while (pages.at(-1).opened.more) {
    const { pack, slots } = pages.at(-1).opened.packs.at(-1)
    pages.push(world.ask(world.doctor, { selection: { after: { pack, slot: slots.at(-1) } } }))
  }
  t.same(
    pages.flatMap((page) => world.named(page, all)),
    all,
  )
  const { entries, opened, receipt } = pages[0]
  t.same(
    [entries.length, opened.packs.length, opened.bases.length],
    [PAGE_LIMITS.entriesMax, PAGE_LIMITS.packsMax, 64],
  )
  t.ok(
    receipt.events[1].data.length + 7 * 34 <= 16 * 1024,
    'also with seven more keys of the patient',
  )
})

t.test('a full chart of protocol 2 is read in the cheapest block, and erased', async (t) => {
  const world = new ChartWorld({ v: 2 })
  world.grant()
  let packs = 0
  let code = 'OK'
  for (; code === 'OK'; packs++) {
    code = world.store(
      names(500, `p${packs}-`).map((name) => ({
        name,
        tags: [name, 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'],
      })),
    )
  }
  t.equal(code, 'CHART_FULL')
  t.ok(500 * packs > 20_000, `${500 * packs} entries`)
  const args = { subject: world.patient.account, records: [world.recordId('p0-0')] }
  const outcome = world.block([world.transaction(world.hospital, 'charts', 'erase', args)])
  t.equal(outcome.receipts[0].code, 'OK')
  t.ok(outcome.cost < 2_500_000)
  t.equal(world.ask().entries.length, PAGE_LIMITS.entriesMax)
})

t.test('a permit stops holding when its consent or one of its entries changes', async (t) => {
  const subjectOf = (world) => ({ subject: world.patient.account })
  const changes = {
    BASIS_GONE: (world, consent) => [world.revoke(consent), world.grant()],
    PERMIT_ENDED: (world) => world.block([], 300_000n),
    NOT_FOUND: (world) => world.call(world.patient, 'charts', 'eraseAll', subjectOf(world)),
    'ENTRY_CLOSED by a correction': (world) => world.store([{ name: 'a', confidentiality: 'R' }]),
    'ENTRY_CLOSED by new labels': (world) =>
      world.call(world.hospital, 'charts', 'relabel', {
        ...subjectOf(world),
        revision: world.revision,
        labels: world.labels([{ name: 'a', confidentiality: 'R' }]),
      }),
    'ENTRY_CLOSED by a withdrawal': (world) =>
      world.call(world.hospital, 'charts', 'withdraw', {
        ...subjectOf(world),
        records: [world.recordId('a')],
        reason: 'duplicate',
      }),
    'ENTRY_CLOSED by an erasure': (world) =>
      world.call(world.patient, 'charts', 'erase', {
        ...subjectOf(world),
        records: [world.recordId('a')],
      }),
  }
  for (const [name, change] of Object.entries(changes)) {
    const world = new ChartWorld()
    world.store(['a', 'b'])
    const consent = world.grant()
    const permits = [world.ask(), world.askOne(world.recordId('a'))]
    t.same(
      permits.map((each) => recheck(world, each)),
      ['ok', 'ok'],
    )
    change(world, consent)
    const gone = { gone: name.split(' ')[0] }
    t.same(
      permits.map((each) => recheck(world, each)),
      [gone, gone],
      name,
    )
  }
})

t.test(
  'a correction is the next version, and the earlier one stays readable by number',
  async (t) => {
    const world = new ChartWorld()
    world.grant()
    world.store(['a', 'b'])
    const height = world.height
    world.store(['a'])
    const record = world.recordId('a')
    t.same(
      world.ask().entries.map(({ version }) => version),
      [1, 2],
    )
    t.same(
      world.named(world.ask(world.doctor, { selection: { changedAfter: height } }), ['a', 'b']),
      ['a'],
    )
    t.match(world.askOne(record), {
      decision: { decision: 'permit', version: 2 },
      entries: [{ version: 2 }],
    })
    t.match(world.askOne(record, { version: 1 }), {
      decision: { decision: 'permit' },
      entries: [{ version: 1 }],
    })
    t.equal(world.askOne(record, { version: 3 }).decision.decision, 'deny')
    t.equal(world.askOne(record, { sections: [2] }).decision.decision, 'deny')
    world.store([{ name: 'closed', confidentiality: 'V' }])
    const [missing, denied] = ['c', 'closed'].map((name) => world.askOne(world.recordId(name)))
    t.same(
      missing.receipt.events.map(({ data }) => data.length),
      denied.receipt.events.map(({ data }) => data.length),
    )
  },
)

t.test(
  'the details of a permit go to the patient and the auditors of the institution',
  async (t) => {
    const world = new ChartWorld()
    world.grant()
    const recipients = () => world.ask().opened.recipients.map(toHex)
    const keysOf = (...labels) => labels.map((label) => toHex(bytes32(`seal ${label}`)))
    const own = world.enroll(1, 'auditor', 'own')
    const foreign = world.enroll(2, 'auditor', 'foreign')
    t.same(recipients(), keysOf('patient', 'own'))
    t.equal(
      world.call(world.hospital, 'charts', 'setAuditors', { auditors: [foreign.account] }).code,
      'AUDITOR_INVALID',
    )
    world.call(world.hospital, 'identity', 'suspend', { account: own.account })
    t.same(recipients(), keysOf('patient'))
  },
)
