// The model's accounts: keys, suspension, and what their own institution says about them.
import { demand } from '../finding.ts'
import { hashOf } from './hash.ts'

const READ_BACK = hashOf('staff-group', 'urn:stele:read-back').slice(0, 32)

export const newAccount = (kind, member, signKey) => ({
  kind,
  member,
  suspended: false,
  keys: new Set(signKey === undefined ? [] : [signKey]),
  /** name → { value, until } */
  attributes: new Map(),
  /** group → until */
  groups: new Map(),
  /** account → `linked`, `confirmed` or `former` */
  links: new Map(),
  replaces: new Set(),
  /** The signing keys that read-back was approved with. */
  approvedKeys: undefined,
})

export function attributeOf(facts, account, name) {
  const found = account.attributes.get(name)
  return found !== undefined && facts.now < found.until ? found.value : undefined
}

export const isInGroup = (facts, account, group) => facts.now < (account.groups.get(group) ?? 0n)

/** An account that joined under protocol 2 is carried over. A further key ends an approval. */
export const mayReadBack = (facts, account) =>
  isInGroup(facts, account, READ_BACK) &&
  (facts.protocol < 3 ||
    (!facts.departed.has(account.member) &&
      account.approvedKeys?.isSupersetOf(account.keys) === true))

export function carryOverReadBack(facts) {
  for (const account of facts.accounts.values()) {
    if (!account.groups.has(READ_BACK) || account.kind === 'institution') continue
    Object.assign(account, { approvedKeys: new Set(account.keys), isCarriedOver: true })
  }
}

/** The account that a call of its institution changes. Once that has left, others may step in. */
export function ruled(facts, { call, by, member, args }, isOpenToOthers = false) {
  const account = facts.accounts.get(args.account)
  const hasInherited =
    facts.protocol >= 5 &&
    account.kind === 'patient' &&
    facts.custodianOf(account.member) === member
  const isOwn =
    account.member === member ||
    hasInherited ||
    (isOpenToOthers && facts.departed.has(account.member))
  const isAllowed = facts.accounts.get(by).kind === 'institution' && isOwn
  demand(isAllowed, 'authority', () => `${call} changed an account of another institution`)
  return account
}

export const IDENTITY_EFFECTS = {
  'identity.enroll': (facts, { id, member, args }) =>
    facts.accounts.set(id, {
      ...newAccount(args.kind, member, args.signKey),
      inviter: facts.invitedKeys.get(`${member} ${args.sealKey}`),
    }),
  'identity.enrollUnclaimed': (facts, { id, member }) =>
    facts.accounts.set(id, newAccount('patient', member)),
  'identity.claim'(facts, sent) {
    const { keys } = ruled(facts, sent)
    demand(keys.size === 0, 'authority', () => 'an account was claimed twice')
    keys.add(sent.args.signKey)
    const account = ruled(facts, sent)
    // Protocol 2 records no time of a claim (docs/reference/operations/older-releases.md).
    if (facts.protocol >= 3) account.handedOverMs = facts.now
  },
  'identity.addKey'(facts, { by, args: { key } }) {
    if (key.kind === 'sign') facts.accounts.get(by).keys.add(key.value)
  },
  'identity.removeKey': (facts, { by, args }) => facts.accounts.get(by).keys.delete(args.key.value),
  'identity.certify'(facts, { member, args }) {
    const account = facts.accounts.get(args.account)
    if (account.member === member) account.attributes.set(args.attribute, args)
  },
  'identity.decertify'(facts, { member, args }) {
    const account = facts.accounts.get(args.account)
    if (account.member === member) account.attributes.delete(args.attribute)
  },
  'identity.suspend'(facts, sent) {
    ruled(facts, sent, true).suspended = true
  },
  'identity.resume'(facts, sent) {
    const account = ruled(facts, sent, true)
    account.suspended = false
    for (const { value } of sent.args.without) account.keys.delete(value)
  },
  'identity.setGroup': (facts, sent) =>
    ruled(facts, sent).groups.set(sent.args.group, sent.args.until),
  'identity.approveReadBack'(facts, sent) {
    const account = ruled(facts, sent)
    Object.assign(account, { approvedKeys: new Set(account.keys), isCarriedOver: false })
  },
  'identity.withdrawReadBack'(facts, sent) {
    ruled(facts, sent).approvedKeys = undefined
  },
  'identity.endCarryOver'(facts, { member }) {
    for (const account of facts.accounts.values())
      if (account.member === member && account.isCarriedOver) account.approvedKeys = undefined
  },
  'coin.open'(facts, { member, args: { signKey, sealKey } }) {
    const id = hashOf('coin-account', Buffer.from(signKey + sealKey, 'hex'))
    facts.accounts.set(id, newAccount('coin', member, signKey))
  },
  'credentials.present'(facts, { args: { claim }, events: { presented } }) {
    const account = newAccount('anonymous', claim.issuer, claim.signKey)
    for (const [slot, name] of ['role', 'specialty', 'organisation', 'licence'].entries()) {
      const value = claim.disclosed[slot]
      if (value) account.attributes.set(name, { value, until: presented.until })
    }
    facts.accounts.set(presented.account, account)
  },
}
