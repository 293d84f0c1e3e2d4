// Rounds of packs, with repeated, stale, foreign and new charts among their items.
import { accounts } from '../../../contracts/identity/accounts.ts'
import { newcomerId } from '../../../primitives/calls/charts/newcomers.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { roundArgs } from '../../helpers/worlds/round-args.ts'
import { times } from '../draw.ts'
import { entryOf, newEntries, packOf, recordsOf } from './charts.ts'
import { often, patient } from './choices.ts'

/** Moves the draft to a patient whom the round enrols. Some enrolments have expired. */
function withNewcomer(s, d, { by, args }) {
  const validUntil = d.of(0n, 2n ** 60n, 2n ** 60n)
  const signer = Uint8Array.of(1, ...d.bytes())
  const newcomer = { signer, sealKey: d.bytes(), validUntil, salt: d.bytes(16) }
  const id = newcomerId(s.chain, by.id, newcomer)
  const account = { name: `newcomer-${s.step}`, id, kind: 'patient', member: by.member }
  return {
    args: {
      ...args,
      subject: id,
      revision: d.of(0, 0, 1),
      pack: idInChart(id, d.bytes(16)),
      newcomer,
    },
    done: () => s.reader.get(accounts, id) && s.add('account', account),
  }
}

export const rounds = {
  'charts.registerRound': often(2, (s, d) => {
    const drafts = times(1 + d.below(4), () => {
      const subject = patient(s, d)
      const again = d.some(recordsOf(s, subject).slice(0, 12), 0.15).map(({ id }) => entryOf(d, id))
      return packOf(s, d, subject, [...newEntries(d, subject, 1 + d.below(2)), ...again])
    })
    const [{ by, done }] = drafts
    const added = times(d.below(2), () => withNewcomer(s, d, drafts[0]))
    const sign = (node, message) =>
      s.signedByNodes(() => message).find((each) => each.node === node).signature
    const from = { chain: s.chain, secret: d.bytes(), member: by.member, sign }
    const packs = [...drafts, ...added].map(({ args }) => args)
    return {
      by,
      args: roundArgs(packs, from),
      done: () => [{ done }, ...added].forEach((each) => each.done()),
    }
  }),
}
