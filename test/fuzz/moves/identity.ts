// Accounts, keys, attributes, suspension and read-back.
import {
  nextApprovalNumber,
  newestKeyOf,
  READ_BACK,
} from '../../../contracts/identity/read-back.ts'
import { persons } from '../../../contracts/identity/persons.ts'
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import { ENROLLED_KINDS } from '../../../primitives/calls/index.ts'
import { linkApproval, NO_LINKS, PERSON_KINDS } from '../../../primitives/calls/persons.ts'
import { readBackApprovalBytes } from '../../../primitives/calls/read-back.ts'
import { keysOf } from '../scene.ts'
import { anyOf, institution, lead, often, patient, until } from './choices.ts'

export const GROUPS = ['ward', 'on-call'].map(groupId)

export const enrolment = (s, by, kind, name) => ({
  call: 'identity.enroll',
  by,
  args: { kind, ...keysOf(name) },
  done: ({ id, args, by: { member } }) => s.add('account', { name, id, kind: args.kind, member }),
})

/** A call about an account, by its own institution. */
const about = (s, account, args = {}) => ({
  by: s.custodian(account),
  args: { account: account.id, ...args },
})

const isSuspended = (s) => (account) => s.row(account).suspended && account.kind !== 'institution'
const signKeysOf = (s, account) =>
  s.row(account).signKeys.map(({ key }) => ({ kind: 'sign', value: key }))

export const accounts = {
  'identity.enroll'(s, d) {
    const kind = d.of(...ENROLLED_KINDS)
    return enrolment(s, institution(s, d), kind, `${kind}-${s.step}`)
  },
  'identity.enrollUnclaimed': (s, d) => ({
    by: institution(s, d),
    args: { sealKey: d.bytes() },
    done: ({ id, by: { member } }) =>
      s.add('account', { name: `unclaimed-${s.step}`, id, kind: 'patient', member }),
  }),
  'consent.carryOptOut'(s, d) {
    const account = d.prefer(s.accounts('patient'), (each) => s.row(each).signKeys.length === 0)
    return { by: about(s, account, {}).by, args: { patient: account.id } }
  },
  'identity.claim'(s, d) {
    const account = d.prefer(s.accounts('patient'), (each) => s.row(each).signKeys.length === 0)
    return about(s, account, keysOf(`claim ${s.step}`))
  },
  'identity.certify': often(3, (s, d) => {
    const attribute = d.of('role', 'role', 'licence', 'licence', 'specialty', 'organisation')
    const value = attribute === 'role' ? d.of(1, 1, 2, 4, 5, 12, 13) : d.of(1, 1, 2, 3)
    return about(s, anyOf(s, d), { attribute, value, until: until(s, d) })
  }),
  'identity.decertify': (s, d) =>
    about(s, anyOf(s, d, 'clinician', 'auditor'), { attribute: d.of('role', 'licence') }),
  'identity.setGroup': (s, d) =>
    about(s, anyOf(s, d), { group: d.of(...GROUPS), until: d.chance(0.8) ? until(s, d) : 0n }),
}

export const theft = {
  'identity.addKey'(s, d) {
    const by = anyOf(s, d)
    const { signKey, sealKey } = keysOf(`added ${s.step}`)
    const key = d.chance(0.7) ? { kind: 'sign', value: signKey } : { kind: 'seal', value: sealKey }
    return { by, args: { seq: s.seq(by), key } }
  },
  'identity.removeKey'(s, d) {
    const by = d.prefer(s.accounts(), (each) => signKeysOf(s, each).length > 1)
    return { by, args: { seq: s.seq(by), key: d.pick(signKeysOf(s, by).map(named)).key } }
  },
  'identity.suspend': often(2, (s, d) => about(s, d.chance(0.5) ? patient(s, d) : anyOf(s, d))),
  'identity.resume': often(4, (s, d) => {
    const account = d.prefer(s.accounts(), isSuspended(s))
    return about(s, account, { without: d.chance(0.5) ? signKeysOf(s, account).slice(1) : [] })
  }),
}

const named = (key, at) => ({ name: String(at), key })

const system = (s, d) => (d.chance(0.8) ? d.pick(s.accounts('service')) : anyOf(s, d))

export const readBack = {
  'identity.approveReadBack': often(3, (s, d) => {
    const account = system(s, d)
    const number = nextApprovalNumber(s.reader, account.id)
    const approval = { account: account.id, number, newestKey: newestKeyOf(s.row(account)) }
    const message = readBackApprovalBytes(s.chain, account.member, approval)
    const signer = s.governanceKey(d.rarely(0.1, () => institution(s, d).member, account.member))
    return about(s, account, { ...approval, signature: signer.sign(message) })
  }),
  'join the read-back group': often(4, (s, d) => {
    const account = system(s, d)
    const done = () => {
      for (const each of s.accounts('patient'))
        if (s.custodian(each).member === account.member)
          lead(s, account, each, 'TREAT', 'custodian')
    }
    const args = { group: READ_BACK, until: until(s, d) }
    s.send({ call: 'identity.setGroup', ...about(s, account, args), done })
  }),
  'identity.withdrawReadBack': often(0.5, (s, d) => about(s, system(s, d))),
  'identity.endCarryOver': often(0.3, (s, d) => ({ by: institution(s, d), args: {} })),
}

const staff = (s, d) => anyOf(s, d, ...PERSON_KINDS)
const linksOf = (s, { id }) => s.reader.get(persons, id) ?? NO_LINKS

export function approvalOf(s, call, list) {
  const named = list.map((each) => ({ account: each.id, revision: linksOf(s, each).revision }))
  return s.governanceKey(list[0].member).sign(linkApproval(s.chain, call, named))
}

export function linking(s, account, other, approval) {
  // Each account of a person now tries what the other had a reason to read.
  function done() {
    for (const { by, subject, purpose, capacity } of s.all('lead').slice(-20)) {
      if (by === account || by === other)
        lead(s, by === other ? account : other, subject, purpose, capacity)
    }
  }
  return { call: 'identity.link', ...about(s, account, { other: other.id, approval }), done }
}

const linkedStaff = (s, d) =>
  d.prefer(s.accounts(...PERSON_KINDS), (each) => linksOf(s, each).links.length > 0)

export const links = {
  'identity.link': often(2, (s, d) => {
    const account = staff(s, d)
    const other = d.prefer(
      s.accounts(...PERSON_KINDS),
      (each) => each.member === account.member && each !== account,
    )
    return linking(
      s,
      account,
      other,
      d.chance(0.4) ? approvalOf(s, 'link', [account, other]) : null,
    )
  }),
  'identity.confirmLink'(s, d) {
    const by = linkedStaff(s, d)
    const other = d.pick(linksOf(s, by).links.flatMap(({ account }) => s.account(account) ?? []))
    return { by, args: { other: other.id, confirmed: d.chance(0.8) } }
  },
  'identity.unlink'(s, d) {
    const account = linkedStaff(s, d)
    return about(s, account, {
      approval: d.chance(0.5) ? approvalOf(s, 'unlink', [account]) : null,
    })
  },
  'identity.setSignIn': (s, d) => about(s, staff(s, d), { matched: d.chance(0.5) }),
}
