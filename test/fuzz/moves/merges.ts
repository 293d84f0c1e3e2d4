// Merges of patient accounts, with the wallets' answers.
import { directives } from '../../../contracts/consent/directives.ts'
import { mergeRowOf } from '../../../contracts/identity/merges/tables.ts'
import { levels, ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { anyOf, often, patient, recent } from './choices.ts'
import { direction, grantWidely, rulesFor } from './consent.ts'
import { chartRequest } from './reading.ts'

const revisionOf = (s, { id }) => mergeRowOf(s.reader, id).revision

function pairOf(s, d) {
  const hasNeighbour = (own) =>
    s.accounts('patient').some((each) => each !== own && each.member === own.member)
  const one = d.prefer(s.accounts('patient'), hasNeighbour)
  const other = d.prefer(
    s.accounts('patient'),
    (each) => each !== one && each.member === one.member,
  )
  return d.chance(0.5) ? [one, other] : [other, one]
}

const onPair = (s, [from, into]) => ({
  by: s.custodian(from),
  args: { from: from.id, into: into.id },
})
const answer = (s, [by, other], agrees) => ({
  by,
  args: { revision: revisionOf(s, by), other: other.id, agrees },
})

function agreeOn(s, pair) {
  s.send({ call: 'identity.merge', ...onPair(s, pair) })
  for (const each of [pair, pair.toReversed()])
    s.send({ call: 'identity.answerMerge', ...answer(s, each, true) })
}

export const merging = {
  'identity.merge': (s, d) => onPair(s, pairOf(s, d)),
  'identity.unmerge': often(0.5, (s, d) => onPair(s, pairOf(s, d))),
  'identity.spareMerged': often(0.2, (s, d) => {
    const subject = patient(s, d)
    return { by: s.custodian(subject), args: { account: subject.id } }
  }),
  'identity.answerMerge': (s, d) => answer(s, pairOf(s, d), d.chance(0.8)),
  'identity.releaseRefusals'(s, d) {
    const by = patient(s, d)
    return { by, args: { account: by.id, revision: revisionOf(s, by), approval: null } }
  },
  'identity.restateRefusals'(s, d) {
    const pair = pairOf(s, d)
    const [refusal, copy] = pair.map((owner) => {
      const { id } = recent(
        s,
        d,
        'consent',
        ({ subject, grantee }) => subject === owner && !grantee,
      )
      return { id, version: s.reader.get(directives, id)?.version ?? 1 }
    })
    return { by: pair[0], args: { items: [{ refusal, copy }] } }
  },
  'a grant at one account, and a directive at another': often(2, (s, d) => {
    const [open, other] = pairOf(s, d)
    const account = anyOf(s, d, 'clinician')
    grantWidely(s, d, open, account)
    const refusal = ruleOf('deny', { labels: levels(d.of('N', 'R')) })
    const terms = termsOf(d.chance(0.5) ? [refusal] : rulesFor(s, d, account))
    const signedBy = (by) => ({ id: s.send(direction(s, by, by, terms)).id, version: 1 })
    const signed = signedBy(other)
    if (d.chance(0.5)) agreeOn(s, [open, other])
    if (d.chance(0.3)) {
      const items = [{ refusal: signed, copy: signedBy(open) }]
      s.send({ call: 'identity.restateRefusals', by: other, args: { items } })
    }
    s.send(chartRequest(s, d, { by: account, subject: open, purpose: 'TREAT', capacity: 'self' }))
    // Refusals that pile up would close both accounts, and hide what either inherits.
    const args = { seq: s.seq(other), consent: signed.id }
    if (d.chance(0.7)) s.send({ call: 'consent.revoke', by: other, args })
  }),
  'an agreed merge': (s, d) => agreeOn(s, pairOf(s, d)),
}
