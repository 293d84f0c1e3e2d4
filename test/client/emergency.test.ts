// The parts of break-glass that need no network: input checks, history, text and a patient's choices.
import t from 'tap'
import { findWarnings } from '../../cli/commands/patient/patient-find.ts'
import { emergencyChartText } from '../../cli/commands/emergency/emergency-text.ts'
import { breakGlass } from '../../client/actions/emergency/break-glass.ts'
import { emergenciesOf } from '../../client/emergency/history.ts'
import { identityConflictOf } from '../../client/emergency/identity-conflict.ts'
import { emergencyRequestFilter } from '../../client/emergency/requests.ts'
import { bytes32 } from '../helpers/contract-world.ts'

const [id, ana, rao, weber] = ['id', 'ana', 'rao', 'weber'].map(bytes32)

t.test('bad input is refused before anything is declared', async (t) => {
  const details = { who: 'Dr Rao', device: '', reason: 'unconscious' }
  const cases = [
    ['details.reason', { details: { ...details, reason: ' \u200b.' } }],
    ['details.reason', { details: { ...details, reason: 'x'.repeat(2001) } }],
    ['details.who', { details: { ...details, who: undefined } }],
    ['subjects', { subjects: [] }],
    ['subjects', { subjects: [ana.subarray(1)] }],
    ['since', { since: 'yesterday' }],
  ]
  for (const [path, change] of cases) {
    await t.rejects(breakGlass(undefined, { subjects: [ana], details, ...change }), {
      code: 'CLIENT_CALL_INVALID',
      details: { path },
    })
  }
})

t.test('a review counts once, and not on the word of one node', async (t) => {
  const parties = { emergency: id, subject: ana, clinician: rao }
  const notice = (name, timeMs, event, more) => {
    const common = { kind: `emergency.${name}`, timeMs, asOfficer: false, disputed: false }
    return { ...common, event: { ...parties, ...event }, ...more }
  }
  const declared = notice('declared', 10, { until: 100n, reviewDueMs: 500n })
  const reviewed = notice('reviewed', 30, { reviewer: weber, outcome: 'unjustified' })
  const notices = [{ ...declared, asOfficer: true }, declared, notice('extended', 20)]
  t.match(emergenciesOf([...notices, { ...reviewed, disputed: true }]), {
    length: 1,
    0: { asOfficer: true, full: true, untilMs: 100, reviews: { length: 0 } },
  })
  t.match(emergenciesOf([...notices, reviewed, reviewed]), [
    { untilMs: 30, reviews: { length: 1 } },
  ])
})

t.test("an emergency's requests end where the clinician's next emergency begins", async (t) => {
  const first = { id, subject: ana, clinician: rao, sinceMs: 10, untilMs: 100 }
  const second = { ...first, id: bytes32('second'), sinceMs: 50, untilMs: 140 }
  const ofColleague = { ...first, id: bytes32('third'), clinician: weber, sinceMs: 15 }
  const entry = (timeMs, change, more) => {
    const decision = { requester: rao, subject: ana, purpose: 'BTG', decision: 'permit' }
    return { timeMs, decision: { ...decision, basis: bytes32('consent'), ...change }, ...more }
  }
  const cases = [
    ['a read under it', entry(20, { basis: id }), true],
    ['a read that rests on a consent', entry(20), true],
    ['a refused request', entry(20, { decision: 'deny' }), true],
    ['an earlier request', entry(5), false],
    ['a read under the next one', entry(60, { basis: second.id }), false],
    ['an ordinary read', entry(20, { purpose: 'TREAT' }), false],
    ["a colleague's read", entry(20, { requester: weber }), false],
    ['a read of a merged account', entry(20, { subject: bytes32('merged') }), false],
    ['a read during an outage', entry(20, {}, { outage: { reportedMs: 30 } }), false],
  ]
  const includes = emergencyRequestFilter(first, [first, ofColleague, second])
  for (const [name, each, expected] of cases) t.equal(includes(each), expected, name)
  t.same([entry(99), entry(100)].map(emergencyRequestFilter(first, [first])), [true, false])
})

t.test('an empty summary says unknown, not none', async (t) => {
  t.match(
    emergencyChartText([]),
    /Allergies: unknown[^]*Conditions: unknown[^]*Medication: unknown/,
  )
})

const stored = (subject, json) => ({
  subject,
  record: id,
  source: { member: 1, name: subject === ana ? 'city' : 'lake' },
  descriptor: { resourceType: json.resourceType, codes: [], title: json.code?.text },
  bytes: Buffer.from(JSON.stringify(json)),
})
const silva = { given: ['Ana'], family: 'Silva' }
const patient = (subject, more) =>
  stored(subject, { resourceType: 'Patient', name: [silva], birthDate: '1984-06-02', ...more })
const allergy = (subject, text) =>
  stored(subject, { resourceType: 'AllergyIntolerance', code: { text } })

t.test('accounts conflict if a name or a birth date differs', async (t) => {
  for (const [other, fields] of [
    [{}, undefined],
    [{ name: [{ text: 'SILVA, Ána' }], birthDate: '1984' }, undefined],
    [{ name: [{ given: ['Ana'], family: 'Lima' }, silva] }, undefined],
    [{ name: [null, 7], birthDate: 7 }, undefined],
    [{ name: [{ given: ['Eva'], family: 'Silva' }] }, ['name']],
    [{ name: [{ given: ['Ana', 'Rita'], family: 'Silva' }] }, undefined],
    [{ name: [{ given: ['Ana', 'Rita'], family: 'Silva' }], birthDate: '1984' }, ['name']],
    [{ name: [{ given: ['Rita', 'Ana'], family: 'Silva' }] }, ['name']],
    [{ birthDate: '1984-06-03' }, ['birthDate']],
    [{ name: [{ text: '王伟' }], birthDate: '1950' }, ['name', 'birthDate']],
  ])
    t.strictSame(identityConflictOf([patient(ana), patient(weber, other)])?.fields, fields)
  t.equal(identityConflictOf([patient(ana), patient(ana, { birthDate: '1950' })]), null)
})

t.test("different people's records are printed apart, under a warning", async (t) => {
  const other = patient(weber, { name: [{ text: 'Bo Weber' }] })
  const resources = [allergy(weber, 'latex'), patient(ana), other, allergy(ana, 'iodine')]
  const parts = emergencyChartText(resources, identityConflictOf(resources)).split('===== Account')
  t.match(parts, [/DIFFERENT PEOPLE/, /Bo Weber[^]*latex/, /Ana Silva[^]*iodine/])
  t.notMatch(parts[1], /iodine|Silva/)
  t.notMatch(parts[2], /latex|Weber/)
  t.match(
    emergencyChartText([patient(ana), allergy(weber, 'latex')]),
    /No personal details .* at lake/,
  )
})

t.test('a lookup warns of accounts at different hospitals', async (t) => {
  const found = (...members) => {
    const accounts = members.map((member) => ({ source: { member } }))
    return findWarnings({ accounts, failed: [], unindexed: [], faults: [], remaining: null })
  }
  t.same(found(1), [])
  t.match(found(1, 2), [/different people; check each name/])
})
