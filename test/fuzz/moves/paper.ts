// Choices that officers record for a patient who has no device.
import { liveDirectives } from '../../../contracts/consent/directives.ts'
import { listPaperAccounts } from '../../../contracts/consent/paper/officers.ts'
import { termsOf } from '../../helpers/worlds/consent-world.ts'
import { anyOf, lead, often, recent } from './choices.ts'
import { rulesFor } from './consent.ts'
import { ROLES } from '../../../primitives/calls/attributes.ts'
import { DAY } from '../scene.ts'
import { accounts } from './identity.ts'

/** Most often a member of her hospital's staff, who is made an officer first. */
function officerFor(s, d, subject) {
  const officer = d.prefer(
    s.accounts('clinician', 'auditor', 'researcher'),
    ({ member }) => member === subject.member,
  )
  if (officer.kind !== 'auditor' && d.chance(0.8)) {
    const role = { attribute: 'role', value: ROLES.administrator, until: s.now + 365n * DAY }
    s.send({
      call: 'identity.certify',
      by: s.institution(officer.member),
      args: { account: officer.id, ...role },
    })
  }
  return officer
}

const isUnclaimed = (s, account) => s.row(account).signKeys.length === 0

function unclaimedPatient(s, d) {
  if (!s.accounts('patient').some((each) => isUnclaimed(s, each))) {
    const by = s.institution(anyOf(s, d, 'clinician').member)
    s.send({ call: 'identity.enrollUnclaimed', ...accounts['identity.enrollUnclaimed'](s, d), by })
  }
  return d.prefer(s.accounts('patient'), (each) => isUnclaimed(s, each))
}

export const onPaper = {
  'consent.recordChoice': often(3, (s, d) => {
    const subject = unclaimedPatient(s, d)
    const reader = anyOf(s, d, 'clinician')
    const rules = rulesFor(s, d, reader)
    const adding = rules[0].effect === 'permit' ? 'consent' : 'refusal'
    const kind = d.chance(0.6) ? adding : d.of('stop', 'lift', 'closeCurrent', 'openCurrent')
    const share = { stop: 0.6, lift: 0.6, consent: 0.1 }[kind] ?? 0
    const group = listPaperAccounts(s.reader, subject.id)
    const parts = (group.length > 0 ? group : [subject.id]).map((patient) => ({
      patient,
      terms: kind === adding ? termsOf(rules) : null,
      ends: d.some(liveDirectives(s.reader, patient), share).map(({ id }) => id),
    }))
    lead(s, reader, subject, 'TREAT')
    const done = ({ id }) => s.add(kind === 'refusal' ? 'consent' : 'paper', { id, subject })
    return { by: officerFor(s, d, subject), args: { kind, parts }, done }
  }),
  'consent.decideChoice': often(3, (s, d) => {
    const { id, subject } = recent(s, d, 'paper')
    const by = officerFor(s, d, subject)
    lead(s, by, subject, 'TREAT')
    return { by, args: { choice: id, approves: d.chance(0.9) } }
  }),
}
