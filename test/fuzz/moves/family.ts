// Representatives, guardians and their petitions, and break-glass.
import { familyOf } from '../../../contracts/guardians/read.ts'
import { keyChanges, petitions } from '../../../contracts/guardians/tables.ts'
import { petitionState } from '../../../primitives/calls/guardians.ts'
import { times } from '../draw.ts'
import { DAY, HOUR, keysOf, MINUTE, same } from '../scene.ts'
import { level } from './charts.ts'
import { anyOf, lead, often, patient, PEOPLE, recent, until } from './choices.ts'

const relative = (s, d) => anyOf(s, d, ...PEOPLE)
const joins = (s, d, account, subject) =>
  lead(s, account, subject, d.of('FAMRQT', 'PWATRNY'), 'guardian')

/** Those who could make or approve a petition with this aim. */
function petitioners(s, subject, kind) {
  const { circle, representatives } = familyOf(s.reader, subject.id)
  if (kind === 'handover') return representatives.map(({ account }) => s.account(account))
  if (circle !== null) return circle.guardians.map((id) => s.account(id))
  const officers = s
    .accounts('auditor')
    .filter(({ member }) => member === s.custodian(subject).member)
  return kind === 'recovery' ? officers : []
}

const stateOf = (s, { id, subject }) =>
  petitionState(s.reader.get(petitions, id), familyOf(s.reader, subject.id), s.now)

const petitionIn = (s, d, ...states) =>
  recent(s, d, 'petition', (each) => states.includes(stateOf(s, each)))

function expectReady(s, { events: { approved } }) {
  if (approved?.readyMs) s.expect(approved.readyMs)
}

export const family = {
  'guardians.appoint': often(2, (s, d) => {
    const by = patient(s, d)
    const account = relative(s, d)
    const args = { seq: s.seq(by), representative: account.id, until: until(s, d) }
    return { by, args, done: () => joins(s, d, account, by) }
  }),
  'guardians.dismiss': often(0.5, (s, d) => {
    const subject = patient(s, d)
    const account = d.pick(petitioners(s, subject, 'handover'))
    const by = d.of(subject, account)
    return { by, args: { seq: s.seq(by), subject: subject.id, representative: account.id } }
  }),
  'guardians.name': often(0.7, (s, d) => {
    const by = patient(s, d)
    const guardians = [...new Set(times(d.of(1, 2, 3, 9), () => relative(s, d)))]
      .filter((each) => each !== by)
      .slice(0, 8)
    const circle = {
      guardians: guardians.map(({ id }) => id),
      threshold: 1 + d.below(Math.min(3, guardians.length)),
      accessDelayMs: d.of(5n * MINUTE, HOUR),
      recoveryDelayMs: d.of(DAY, 2n * DAY),
      confidentialityMax: level(d),
    }
    const args = { seq: s.seq(by), circle: guardians.length > 0 && d.chance(0.9) ? circle : null }
    return { by, args, done: () => guardians.forEach((each) => joins(s, d, each, by)) }
  }),
  'guardians.attest'(s, d) {
    const subject = patient(s, d)
    return { by: s.custodian(subject), args: { subject: subject.id, attested: d.chance(0.8) } }
  },
  'guardians.petition': often(4, (s, d) => {
    const subject = patient(s, d)
    const kind = d.of(
      'access',
      'access',
      'recovery',
      'recovery',
      'takeover',
      'takeover',
      'handover',
    )
    const value = ['recovery', 'handover'].includes(kind) ? keysOf(`${kind} ${s.step}`) : {}
    function done(result) {
      s.add('petition', { id: result.id, subject, kind })
      expectReady(s, result)
    }
    return {
      by: d.pick(petitioners(s, subject, kind)),
      args: { subject: subject.id, aim: { kind, value } },
      done,
    }
  }),
  'guardians.approve': often(4, (s, d) => {
    const { id, subject, kind } = petitionIn(s, d, 'collecting', 'waiting')
    const { approvals } = s.reader.get(petitions, id)
    const isSilent = (account) => !approvals.some((each) => same(each, account.id))
    const by = d.prefer(petitioners(s, subject, kind), isSilent)
    return { by, args: { petition: id }, done: (result) => expectReady(s, result) }
  }),
  'guardians.complete': often(4, (s, d) => ({
    by: anyOf(s, d, ...PEOPLE),
    args: { petition: petitionIn(s, d, 'ready').id },
  })),
  'guardians.confirm': often(0.5, (s, d) => {
    const by = d.prefer(s.accounts('patient'), ({ id }) => s.reader.get(keyChanges, id))
    return { by, args: { height: s.reader.get(keyChanges, by.id)?.height ?? 0n } }
  }),
  'guardians.veto': often(0.3, (s, d) => ({ by: patient(s, d), args: {} })),
}

export const emergencies = {
  'emergency.declare': often(3, (s, d) => {
    const by = anyOf(s, d, 'clinician')
    const subject = patient(s, d)
    function done({ id }) {
      s.add('emergency', { id, by, subject })
      lead(s, by, subject, 'BTG', 'emergency')
      s.expect(s.now + 4n * HOUR)
    }
    return { by, args: { subject: subject.id }, done }
  }),
  'emergency.extend'(s, d) {
    const { id, by } = recent(s, d, 'emergency')
    return { by, args: { emergency: id } }
  },
  'emergency.review': often(4, (s, d) => {
    const emergency = recent(s, d, 'emergency', ({ isReviewed }) => !isReviewed)
    const parties = [emergency.by, emergency.subject].map((each) => s.custodian(each).member)
    return {
      by: d.prefer(s.accounts('auditor'), ({ member }) => parties.includes(member)),
      args: { emergency: emergency.id, outcome: d.chance(0.7) ? 'justified' : 'unjustified' },
      done: () => (emergency.isReviewed = true),
    }
  }),
}
