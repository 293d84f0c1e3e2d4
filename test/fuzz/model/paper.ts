// What officers record for a patient, after docs/reference/spec/consent.md.
import { demand } from '../finding.ts'
import { hashOf } from './hash.ts'
import { areTwoPeople } from './persons.ts'

const CLOSING = ['refusal', 'stop', 'closeCurrent']
const isDeny = ({ effect }) => effect === 'deny'

function end(facts, kind, id) {
  const before = facts.consents.get(id)
  if (before === undefined) return
  const { active, exclusive, rules } = before.terms
  demand(kind === 'lift' || !isDeny(rules[0]), 'authority', () => `a ${kind} ended a refusal`)
  const hasLimits = active && facts.now < rules[0].until && (exclusive || rules.some(isDeny))
  if (kind === 'stop' && hasLimits) before.stoppedAt ??= facts.height
  else facts.consents.delete(id)
}

function enact(facts, sent, { kind, parts }, officers) {
  const copies = []
  for (const [at, { patient, terms, ends }] of parts.entries()) {
    const account = facts.accounts.get(patient)
    const isOwn = account.keys.size === 0 && facts.custodianOf(account.member) === sent.member
    demand(isOwn, 'authority', () => "officers chose for a claimed account, or another member's")
    for (const id of ends) end(facts, kind, id)
    if (terms === null) continue
    const mayWrite = officers.length === 2 || terms.rules.every(isDeny)
    demand(mayWrite, 'authority', () => 'one officer recorded a permit')
    const id = at === 0 ? sent.id : hashOf('paper-copy', Buffer.from(sent.id + patient, 'hex'))
    const copy = { id, patient, author: patient, terms, height: facts.height, officers, copies }
    copies.push(copy)
    facts.consents.set(id, copy)
    account.consentedAt = facts.height
  }
}

export const PAPER_EFFECTS = {
  'consent.recordChoice'(facts, sent) {
    if (CLOSING.includes(sent.args.kind)) enact(facts, sent, sent.args, [sent.by])
    else facts.proposals.set(sent.id, sent)
  },
  'consent.decideChoice'(facts, sent) {
    const first = facts.proposals.get(sent.args.choice)
    facts.proposals.delete(sent.args.choice)
    if (!sent.args.approves) return
    const isSecond = first !== undefined && areTwoPeople(facts, sent.by, first.by)
    demand(isSecond, 'authority', () => 'a choice took effect without a second officer')
    enact(facts, sent, first.args, [first.by, sent.by])
  },
}
