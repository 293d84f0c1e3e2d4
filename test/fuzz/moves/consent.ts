// Grants and directives, written by patients and by those who have acted for them.
import { directives } from '../../../contracts/consent/directives.ts'
import { consents } from '../../../contracts/consent/tables.ts'
import { localPurposeId } from '../../../primitives/calls/directives/directives.ts'
import { levels, ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { CLASSES, level, TAGS } from './charts.ts'
import { anyOf, institution, lead, often, patient, PURPOSES, recent, until } from './choices.ts'
import { GROUPS } from './identity.ts'
import { featureVote } from './governance.ts'

export const STUDY = localPurposeId('urn:example', 'study')

const purposeOf = (d) => (d.chance(0.6) ? 'TREAT' : d.of(...PURPOSES))
const reader = (s, d) => (d.chance(0.6) ? anyOf(s, d, 'clinician') : anyOf(s, d))

export const grantTerms = (s, d, grantee) => ({
  grantee,
  from: d.chance(0.9) ? s.now : s.now + 60_000n,
  until: until(s, d),
  requires: d.rarely(0.3, () => [[d.of(...TAGS)]], []),
  classes: d.rarely(0.2, () => [d.of(...CLASSES)], []),
  confidentialityMax: level(d),
  purposes: [purposeOf(d)],
  actions: d.rarely(0.2, () => [d.of('query', 'read', 'reshare', 'write')], ['query', 'read']),
})

function condition(d) {
  if (d.chance(0.5)) return levels(...new Set([level(d), level(d), level(d)]))
  if (d.chance(0.3)) return { ...levels(), classes: [d.of(...CLASSES)] }
  const doubtful = d.some(TAGS, 0.1)
  return { ...levels(), kinds: [d.of('type', 'topic')], tags: [d.of(...TAGS)], doubtful }
}

function actorFor(d, account) {
  const kind = d.of(
    'account',
    'account',
    'account',
    'member',
    'role',
    'group',
    'specialty',
    'anonymous',
  )
  const group = { member: account.member, group: d.of(...GROUPS) }
  const values = { account: account.id, member: account.member, group, anonymous: 5 }
  return { kind, value: values[kind] ?? d.of(1, 1, 2) }
}

export function rulesFor(s, d, account) {
  const rules = []
  do {
    const parent = d.below(rules.length)
    const isException = rules.length > 0 && d.chance(0.9)
    const isPermit = isException ? rules[parent].effect === 'deny' : d.chance(0.6)
    rules.push(
      ruleOf(isPermit ? 'permit' : 'deny', {
        parent,
        ...d.rarely(0.2, () => ({ until: until(s, d) })),
        actors: d.rarely(0.7, () => [actorFor(d, d.chance(0.8) ? account : reader(s, d))], []),
        actions: d.rarely(0.15, () => [d.of('query', 'read', 'collect')], []),
        purposes: d.rarely(0.35, () => [d.of(purposeOf(d), 'BTG', 'ETREAT')], []),
        localPurposes: d.rarely(0.05, () => [STUDY], []),
        labels: d.rarely(0.45, () => condition(d), null),
        filters: d.rarely(0.15, () => [condition(d)], []),
      }),
    )
  } while (rules.length < 5 && d.chance(0.45))
  return rules
}

/** The patient, or an account that has had a place in the family. */
function writerFor(s, d, subject) {
  const family = s
    .all('lead')
    .filter((each) => each.subject === subject && each.capacity === 'guardian')
  return family.length > 0 && d.chance(0.4) ? d.pick(family).by : subject
}

export const direction = (s, by, subject, terms, replaces = null) => ({
  call: 'consent.direct',
  by,
  args: { seq: s.seq(by), patient: subject.id, replaces, terms },
  done: ({ id }) => replaces ?? s.add('consent', { id, subject }),
})

export const consenting = {
  'consent.grant': often(2, (s, d) => {
    const by = patient(s, d)
    const account = reader(s, d)
    const grantee = d.chance(0.7)
      ? { kind: 'account', value: account.id }
      : { kind: 'member', value: d.chance(0.8) ? account.member : institution(s, d).member }
    const terms = grantTerms(s, d, grantee)
    function done({ id }) {
      s.add('consent', { id, subject: by, grantee })
      lead(s, account, by, terms.purposes[0])
    }
    return { by, args: { seq: s.seq(by), ...terms }, done }
  }),
  'consent.amend'(s, d) {
    const { id, subject: by, grantee } = d.pick(s.all('consent').filter((each) => each.grantee))
    const replaces = s.reader.get(consents, id).version
    return { by, args: { seq: s.seq(by), consent: id, replaces, ...grantTerms(s, d, grantee) } }
  },
  'consent.direct': often(4, (s, d) => {
    const subject = patient(s, d)
    const leads = s.all('lead').filter((each) => each.subject === subject)
    const account = leads.length > 0 && d.chance(0.5) ? d.pick(leads).by : reader(s, d)
    const terms = termsOf(rulesFor(s, d, account), {
      active: d.chance(0.95),
      exclusive: d.chance(0.1),
    })
    const own = s.all('consent').filter((each) => each.subject === subject && !each.grantee)
    const old = own.length > 0 && d.chance(0.3) ? d.pick(own).id : undefined
    const replaces = old
      ? { consent: old, version: s.reader.get(directives, old)?.version ?? 1 }
      : null
    lead(s, account, subject, terms.rules[0].purposes[0] ?? 'TREAT')
    return direction(s, writerFor(s, d, subject), subject, terms, replaces)
  }),
  'consent.revoke': often(1.5, (s, d) => {
    const { id, subject: by } = recent(s, d, 'consent')
    return { by, args: { seq: s.seq(by), consent: id } }
  }),
  'consent.revokeFor'(s, d) {
    const { id, subject } = recent(s, d, 'consent')
    const by = writerFor(s, d, subject)
    return { by, args: { seq: s.seq(by), patient: subject.id, consent: id } }
  },
}

/** A wide grant to a clinician, so that only a refusal or a limit keeps that clinician out. */
export function grantWidely(s, d, by, account) {
  const terms = grantTerms(s, d, { kind: 'account', value: account.id })
  const wide = { requires: [], classes: [], confidentialityMax: 'V', purposes: ['TREAT'] }
  s.send({ call: 'consent.grant', by, args: { seq: s.seq(by), ...terms, ...wide } })
  lead(s, account, by, 'TREAT')
}

export const stopping = {
  'a sharing is stopped beside a grant'(s, d) {
    const by = patient(s, d)
    const account = anyOf(s, d, 'clinician')
    grantWidely(s, d, by, account)
    const rules = [
      ruleOf('permit', { actors: [actorFor(d, account)] }),
      ruleOf('deny', { labels: condition(d) }),
    ]
    const { id } = s.send(direction(s, by, by, termsOf(rules)))
    s.send({ call: 'consent.revoke', by, args: { seq: s.seq(by), consent: id } })
  },
  'consent.liftLimits': consenting['consent.revokeFor'],
  'emergency.answer': often(0.2, (s, d) => {
    const patient = anyOf(s, d, 'patient')
    const by = writerFor(s, d, patient)
    return { by, args: { seq: s.seq(by), patient: patient.id, opens: d.chance(0.5) } }
  }),
  'emergency.askFirst': often(0.2, (s, d) => {
    const patient = anyOf(s, d, 'patient')
    return { by: s.custodian(patient), args: { patient: patient.id } }
  }),
  'features.voteOnRule': often(0.2, (s, d) => ({
    ...featureVote(s, anyOf(s, d, 'institution'), 'emergencyOptIn', d.chance(0.5), {}),
    call: 'features.voteOnRule',
  })),
  'identity.reportClientKey': often(0.2, (s, d) => {
    const { id, member } = anyOf(s, d, 'service')
    return { by: s.institution(member), args: { account: id } }
  }),
}

export const carrying = {
  'consent.carryRefusal'(s, d) {
    const subject = patient(s, d)
    const account = reader(s, d)
    const terms = termsOf(rulesFor(s, d, account))
    lead(s, account, subject, 'TREAT')
    return {
      by: s.custodian(subject),
      args: { patient: subject.id, origin: d.bytes(), terms, carried: 'exact' },
      done: ({ id }) => s.add('consent', { id, subject }),
    }
  },
}
