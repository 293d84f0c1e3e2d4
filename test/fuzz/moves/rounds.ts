// Rounds of packs, with repeated, stale and foreign charts among their items.
import { roundArgs } from '../../helpers/round-args.ts'
import { times } from '../draw.ts'
import { entryOf, newEntries, packOf, recordsOf } from './charts.ts'
import { often, patient } from './choices.ts'

export const rounds = {
  'charts.registerRound': often(2, (s, d) => {
    const drafts = times(1 + d.below(4), () => {
      const subject = patient(s, d)
      const again = d.some(recordsOf(s, subject).slice(0, 12), 0.15).map(({ id }) => entryOf(d, id))
      return packOf(s, d, subject, [...newEntries(d, subject, 1 + d.below(2)), ...again])
    })
    const [{ by, done }] = drafts
    const sign = (node, message) =>
      s.signedByNodes(() => message).find((each) => each.node === node).signature
    const from = { chain: s.chain, secret: d.bytes(), member: by.member, sign }
    const packs = drafts.map(({ args }) => args)
    return { by, args: roundArgs(packs, from), done }
  }),
}
