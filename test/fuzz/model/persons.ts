// The model's links between the accounts of one member of staff (contracts/identity/README.md).
import { demand } from '../finding.ts'
import { ruled } from './identity.ts'

const STAFF = ['clinician', 'researcher', 'auditor']

const linked = ({ links }) => [...links].flatMap(([id, state]) => (state === 'former' ? [] : [id]))

/** The accounts whose refusals hold for this one: itself, and all that are or were linked to it. */
export const ofPerson = (facts, id) => [id, ...facts.accounts.get(id).links.keys()]

/** The accounts whose consents hold for this one, itself included. */
export const lendersOf = (facts, id) =>
  ofPerson(facts, id).filter(
    (other) =>
      other === id ||
      (facts.accounts.get(id).links.get(other) === 'confirmed' &&
        (!facts.accounts.get(other).suspended || facts.accounts.get(id).replaces.has(other))),
  )

/** A sign-in that nobody has matched could be any colleague who has no sign-in yet. */
export function couldBe(facts, account, id) {
  const other = facts.accounts.get(id)
  return (
    account.signIn === 'unmatched' &&
    other?.member === account.member &&
    STAFF.includes(other.kind) &&
    [id, ...linked(other)].every((each) => facts.accounts.get(each).signIn === undefined)
  )
}

function lineOf(facts, id) {
  const { kind, inviter } = facts.accounts.get(id)
  return inviter && STAFF.includes(kind) ? [id, ...lineOf(facts, inviter)] : [id]
}

/** An invited account counts as its inviter until it is confirmed. */
export const areTwoPeople = (facts, one, other) =>
  !lineOf(facts, one)
    .flatMap((id) => ofPerson(facts, id))
    .some((id) => lineOf(facts, other).includes(id))

export const PERSON_EFFECTS = {
  'identity.noteInviter': (facts, { member, args }) =>
    facts.invitedKeys.set(`${member} ${args.sealKey}`, args.inviter),
  'identity.confirmPerson'(facts, { by, args: { account, approval } }) {
    const mayConfirm = approval !== null || areTwoPeople(facts, by, account)
    demand(mayConfirm, 'authority', () => 'an officer confirmed an account that he could hold')
    facts.accounts.get(account).inviter = undefined
  },
  'identity.link'(facts, sent) {
    const pair = [sent.args.account, sent.args.other]
    const all = new Set(
      pair.flatMap((id) => [id, ...linked(ruled(facts, { ...sent, args: { account: id } }))]),
    )
    for (const id of all) {
      const account = facts.accounts.get(id)
      account.signIn &&= 'matched'
      for (const other of all) {
        if (other === id || account.links.get(other) === 'confirmed') continue
        const isApproved = sent.args.approval !== null && pair.includes(id) && pair.includes(other)
        account.links.set(other, isApproved ? 'confirmed' : 'linked')
      }
    }
    if (facts.protocol < 5 || sent.args.approval === null) return
    for (const [id, other] of [pair, pair.toReversed()])
      if (facts.accounts.get(other).suspended) facts.accounts.get(id).replaces.add(other)
  },
  'identity.confirmLink': (facts, { by, args }) =>
    facts.accounts.get(args.other).links.set(by, args.confirmed ? 'confirmed' : 'linked'),
  'identity.unlink'(facts, sent) {
    const { account: id, approval } = sent.args
    function cut(account, others) {
      const wasLinked = linked(account).length > 0
      for (const other of others)
        if (approval === null) account.links.set(other, 'former')
        else account.links.delete(other)
      if (wasLinked && linked(account).length === 0) account.signIn &&= 'unmatched'
    }
    const others = [...ruled(facts, sent).links.keys()]
    for (const other of others) cut(facts.accounts.get(other), [id])
    cut(facts.accounts.get(id), others)
  },
  'identity.setSignIn'(facts, sent) {
    const account = ruled(facts, sent)
    account.signIn = sent.args.matched || linked(account).length > 0 ? 'matched' : 'unmatched'
  },
}
