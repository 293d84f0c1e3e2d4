// The search contract and the disclosure of hits, on a chain in memory.
import assert from 'node:assert/strict'
import t from 'tap'
import { memberSpending, nameSpending } from '../../../contracts/search/tables.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { ROLES } from '../../../primitives/calls/attributes.ts'
import { foundEvent, SEARCH_BUDGETS, SEARCH_LIMITS } from '../../../primitives/calls/search.ts'
import { decode } from '../../../primitives/codec.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { ruleOf } from '../../helpers/worlds/consent-world.ts'
import { decisionOf } from '../../helpers/contract-world.ts'
import { SearchWorld } from '../../helpers/worlds/search-world.ts'

const LOOKUP = { kind: 'patient', fields: ['identifier'] }
const EMERGENCY = { kind: 'emergency', fields: ['identifier'], purpose: 'BTG' }

function scene() {
  const world = new SearchWorld()
  world.store(['lab', 'other', { name: 'psy', confidentiality: 'R' }])
  const send = (hit, by = world.doctor) =>
    world.call(by, 'access', 'requestHit', {
      ...hit,
      readerKey: world.fresh(),
      detailsHash: world.fresh(),
    })
  /** The names that the ledger discloses, or the code of its refusal. */
  const disclose = (hit, by) => {
    const { code, events } = send(hit, by)
    if (code !== 'OK') return events.length === 0 ? code : 'a refusal with events'
    const entries = decode(foundEvent, events[2].data).keys.map((key) => ({ key }))
    return world.named({ entries, decision: { subject: world.patient.account } }, world.names)
  }
  return { world, send, disclose }
}

t.test('the ledger discloses only consented hits, each as an audit entry', async (t) => {
  const { world, send, disclose } = scene()
  const hit = world.handle(world.search(), ['lab', 'psy'])
  t.equal(disclose(hit), 'HIT_CLOSED')
  const consent = world.grant()
  t.same(disclose(hit), ['lab'])
  t.match(decisionOf(send(hit)), {
    subject: world.patient.account,
    requester: world.doctor.account,
    action: 'query',
    sections: [0],
    basis: consent,
  })
  t.equal(disclose(world.handle(world.search(), [])), 'HIT_CLOSED', 'no keys is not all keys')
  world.revoke(consent)
  t.equal(disclose(hit), 'HIT_CLOSED')
})

t.test('a handle serves one open search of one account, for patients of that index', async (t) => {
  const { world, disclose } = scene()
  world.grant({ grantee: { kind: 'member', value: 2 } })
  const first = world.search()
  const second = world.search()
  const hit = world.handle(first, ['lab'])
  t.equal(disclose({ ...hit, search: second.search }), 'HIT_INVALID')
  t.equal(disclose({ ...hit, handle: hit.handle.toReversed() }), 'HIT_INVALID')
  t.equal(disclose(hit, world.staff('colleague')), 'HIT_INVALID')
  const foreign = world.enroll(2, 'patient', 'foreign').account
  t.equal(disclose(world.handle(world.search(world.doctor, EMERGENCY), [], foreign)), 'HIT_CLOSED')
  t.same(disclose(hit), ['lab'])
  world.wait(first.until - world.timeMs)
  t.equal(disclose(hit), 'HIT_INVALID')
})

t.test('policy and the daily budget decide a search', async (t) => {
  const { world } = scene()
  t.equal(world.search(world.staff('clerk', 'clerk'), { purpose: 'PATRQT' }).outcome, 'forbidden')
  const researcher = world.staff('researcher', 'researcher')
  t.equal(world.search(researcher, { purpose: 'HRESCH' }).outcome, 'permit')
  t.equal(world.search(researcher, LOOKUP).outcome, 'forbidden')
  t.equal(world.search(world.doctor, { ...LOOKUP, kind: 'enrolment' }).outcome, 'forbidden')
  t.equal(world.search(researcher, { fields: ['identifier'] }), 'SEARCH_INVALID')
  const ten = { ...LOOKUP, fields: Array.from({ length: 10 }, () => 'identifier') }
  for (let used = 10; used <= SEARCH_BUDGETS.patient.account; used += 10)
    t.equal(world.search(world.doctor, ten).remaining, SEARCH_BUDGETS.patient.account - used)
  t.equal(world.search(world.doctor, LOOKUP).outcome, 'budget-spent')
  t.equal(world.search(world.doctor, EMERGENCY).outcome, 'permit', 'emergencies have their own')
  world.wait(DAY_MS)
  t.equal(world.search(world.doctor, LOOKUP).outcome, 'permit')
})

function enrolSystem(world, label) {
  const system = world.enroll(2, 'service', label)
  world.certify(2, system.account, 'role', ROLES.physician, world.timeMs + 365n * DAY_MS)
  return system
}

/** Looks patients up until the account has nothing left, and returns how many it was permitted. */
function spendAll(world, actor) {
  let permitted = 0
  let left = world.search(actor, LOOKUP)
  for (let terms = 1; left.outcome === 'permit';) {
    permitted += terms
    terms = Math.max(1, Math.min(left.remaining, SEARCH_LIMITS.termsMax))
    left = world.search(actor, { ...LOOKUP, fields: Array(terms).fill('identifier') })
  }
  assert.deepEqual([left.outcome, left.remaining], ['budget-spent', 0])
  return permitted
}

t.test("systems have a hospital's day of lookups, and leave some to its people", async (t) => {
  const world = new SearchWorld()
  const [first, second, third] = ['a', 'b', 'c'].map((label) => enrolSystem(world, label))
  t.equal(world.search(first).remaining, 1_999, 'a search for records has its usual budget')
  t.same(
    [first, second, third].map((system) => spendAll(world, system)),
    [10_000, 10_000, 0],
  )
  t.equal(spendAll(world, world.doctor), 100)
  t.equal(spendAll(world, third), 0, "also once the count is beyond the systems' limit")

  const spent = world.reader.get(memberSpending, 2, 'patient')
  writerOf(world.state).put(memberSpending, [2, 'patient'], { ...spent, terms: 24_990 })
  t.equal(spendAll(world, world.staff('colleague')), 10, 'the institution has 25,000 in all')
  t.match(world.search(world.doctor, EMERGENCY), { outcome: 'permit', remaining: 19 })
  world.wait(DAY_MS)
  t.match(world.search(third, LOOKUP), { outcome: 'permit', remaining: 9_999 })
})

t.test('before protocol 6, a system has the lookups of a person', async (t) => {
  const world = new SearchWorld({ v: 5 })
  t.equal(spendAll(world, enrolSystem(world, 'a')), 100)
  const spent = world.reader.get(memberSpending, 2, 'patient')
  writerOf(world.state).put(memberSpending, [2, 'patient'], { ...spent, terms: 4_990 })
  t.equal(spendAll(world, world.doctor), 10, 'and the institution has 5,000')
})

t.test('a patient is found under a consent, or in an emergency unless opted out', async (t) => {
  const { world, disclose } = scene()
  const find = (kind) => disclose(world.handle(world.search(world.doctor, kind), ['lab']))
  t.same([find(LOOKUP), find(EMERGENCY)], ['HIT_CLOSED', []])
  world.grant()
  world.direct([ruleOf('deny', { purposes: ['BTG'] })])
  t.same([find(LOOKUP), find(EMERGENCY)], [[], 'HIT_CLOSED'])
  world.call(world.hospital, 'charts', 'eraseAll', { subject: world.patient.account })
  t.equal(find(LOOKUP), 'HIT_CLOSED')
})

t.test('a clinician finds by name only a patient who shares with her', async (t) => {
  const { world, disclose } = scene()
  t.equal(world.searchPatientByName(), 'INDEX_CHANGED', 'the key of names must be dealt')
  world.deal({ withNames: true })
  const find = () => disclose(world.handle(world.searchPatientByName(), []))
  t.equal(find(), 'HIT_CLOSED')
  world.grant()
  t.same(find(), [], 'the hit opens no record')
  const others = [EMERGENCY, { kind: 'enrolment' }, { kind: 'records', fields: ['code'] }]
  for (const changes of [...others, { purpose: 'HRESCH' }])
    t.equal(world.searchPatientByName(world.doctor, changes), 'SEARCH_INVALID')
  t.equal(world.searchByName(world.doctor, LOOKUP), 'SEARCH_INVALID', 'the older call is unchanged')

  const system = enrolSystem(world, 'a')
  t.equal(world.search(system, LOOKUP).outcome, 'permit')
  for (const caller of [system, world.institution(2), world.patient]) {
    const denied = world.searchPatientByName(caller)
    t.equal(denied.outcome, 'forbidden')
    t.equal(disclose(world.handle(denied, []), caller), 'HIT_INVALID')
  }
  t.equal(world.reader.get(nameSpending, 2).terms, 2, 'a denial spends nothing')
})

t.test("names spend a clinician's lookups, and an institution has 5,000 of them", async (t) => {
  const world = new SearchWorld()
  world.deal({ withNames: true })
  t.has(world.searchPatientByName(), { outcome: 'permit', remaining: 99 })
  t.equal(spendAll(world, world.doctor), 99)
  t.has(world.searchPatientByName(), { outcome: 'budget-spent', remaining: 0 })

  const colleague = world.staff('colleague')
  const spent = world.reader.get(nameSpending, 2)
  writerOf(world.state).put(nameSpending, [2], { ...spent, terms: 4_999 })
  const two = { fields: ['identifier', 'identifier'] }
  t.has(world.searchPatientByName(colleague, two), { outcome: 'budget-spent', remaining: 1 })
  t.has(world.searchPatientByName(colleague), { outcome: 'permit', remaining: 0 })
  t.has(world.searchPatientByName(colleague), { outcome: 'budget-spent' })
  t.has(world.search(colleague, LOOKUP), { outcome: 'permit', remaining: 98 }, 'numbers go on')
  t.has(world.searchByName(colleague), { outcome: 'permit', remaining: 19 }, 'so do emergencies')
  world.wait(DAY_MS)
  t.has(world.searchPatientByName(colleague), { outcome: 'permit', remaining: 99 })
})

t.test('before protocol 6, only an emergency finds a patient by name', async (t) => {
  const world = new SearchWorld({ v: 5 })
  world.deal({ withNames: true })
  t.equal(world.searchPatientByName(), 'CALL_UNKNOWN')
  t.equal(world.searchByName().outcome, 'permit')
})

t.test('keys need a quorum of holders, and new keys start an empty index', async (t) => {
  const { world } = scene()
  for (const bad of [
    { nodes: [1, 2] },
    { nodes: [1, 1, 2] },
    { nodes: [1, 2, 9] },
    { threshold: 1 },
  ])
    t.equal(world.deal(bad), 'KEY_DEALING_INVALID')
  const targets = [{ member: 1, dealing: 1, segments: [...world.index.segments] }]
  t.same([world.deal(), world.index.segments.length], ['OK', 1])
  t.equal(world.search(world.doctor, { targets }), 'INDEX_CHANGED')
  t.same([world.deal({ key: 'second' }), world.index.segments], ['OK', []])
})

t.test('a merge replaces segments, which stay searchable for a while', async (t) => {
  const { world } = scene()
  const retires = [...world.index.segments]
  t.equal(world.publish({ nodes: [1] }), 'SEGMENT_NOT_STORED')
  t.equal(world.publish({ revision: 0 }), 'INDEX_CHANGED')
  t.equal(world.publish({ retires: [world.fresh(16)] }), 'INDEX_CHANGED')
  t.same([world.publish({ retires }), world.index.segments.length], ['OK', 1])
  const targets = [{ member: 1, dealing: 1, segments: retires }]
  t.equal(world.search(world.doctor, { targets }).outcome, 'permit')
  world.wait(SEARCH_LIMITS.retiredMs)
  t.equal(world.search(world.doctor, { targets }), 'INDEX_CHANGED')
})

t.test('a claim needs an enrolment search, and only the patient answers it', async (t) => {
  const { world, disclose } = scene()
  const clinic = world.institution(2)
  const hit = world.handle(world.search(clinic, { ...LOOKUP, kind: 'enrolment' }), [])
  const claim = (by, args) => world.send(by, 'search', 'claim', args)
  t.equal(disclose(hit, clinic), 'HIT_CLOSED')
  t.equal(claim(world.doctor, world.handle(world.search(), [])).code, 'SEARCH_NOT_OPEN')
  const { id } = claim(clinic, hit)
  t.equal(claim(clinic, hit).code, 'CLAIM_PENDING')
  const answer = (by) => world.send(by, 'search', 'answer', { claim: id, answer: 'disputed' }).code
  t.same([answer(clinic), answer(world.patient)], ['CLAIM_UNKNOWN', 'OK'])
  t.equal(claim(clinic, hit).code, 'OK')
})

t.test('parts need receipts and new ids, and belong to one segment', async (t) => {
  const world = new SearchWorld()
  const send = (call, args) =>
    world.send(world.hospital, 'search', call, { revision: world.index.revision, ...args }).code
  const segment = world.stored()
  const part = world.stored()
  const other = world.index.segments[0]
  const unstored = world.stored(undefined, { nodes: [1] })
  const assemble = (asOf) => send('assemble', { segment, retires: [], asOf })
  t.equal(assemble(0), 'INDEX_CHANGED', 'no draft')
  t.equal(send('stage', { draft: segment.id, part: unstored }), 'SEGMENT_NOT_STORED')
  for (const draft of [other, part.id]) t.equal(send('stage', { draft, part }), 'INDEX_CHANGED')
  t.equal(send('stage', { draft: segment.id, part }), 'OK')
  t.same([assemble(99), assemble(0)], ['INDEX_CHANGED', 'OK'])
  t.same(world.index.segments, [segment.id, other])
  const amend = (changes) =>
    send('amend', { segment, former: world.fresh(16), part: null, drops: part.id, ...changes })
  for (const changes of [
    { segment: world.stored(other) },
    { former: other },
    { drops: other },
    { part },
  ])
    t.equal(amend(changes), 'INDEX_CHANGED')
  t.same(
    [amend({ part: unstored }), amend(), amend()],
    ['SEGMENT_NOT_STORED', 'OK', 'INDEX_CHANGED'],
  )
})
