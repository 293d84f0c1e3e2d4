// Merges of patient accounts, with the wallets' answers.
import { mergeRowOf } from '../../../contracts/identity/merges/tables.ts'
import { often, patient } from './choices.ts'

const revisionOf = (s, { id }) => mergeRowOf(s.reader, id).revision

function pairOf(s, d) {
  const one = patient(s, d)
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

export const merging = {
  'identity.merge': (s, d) => onPair(s, pairOf(s, d)),
  'identity.unmerge': often(0.5, (s, d) => onPair(s, pairOf(s, d))),
  'identity.answerMerge': (s, d) => answer(s, pairOf(s, d), d.chance(0.8)),
  'identity.releaseRefusals'(s, d) {
    const by = patient(s, d)
    return { by, args: { account: by.id, revision: revisionOf(s, by), approval: null } }
  },
  'an agreed merge'(s, d) {
    const pair = pairOf(s, d)
    s.send({ call: 'identity.merge', ...onPair(s, pair) })
    for (const each of [pair, pair.toReversed()])
      s.send({ call: 'identity.answerMerge', ...answer(s, each, true) })
  },
}
