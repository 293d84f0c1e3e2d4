// The limits of size and count: huge charts, the largest consents, floods, and full counters.
import { LIVE_CONSENTS_MAX } from '../../../contracts/consent/tables.ts'
import { DIRECTIVE_LIMITS } from '../../../primitives/calls/directives/directives.ts'
import { PACK_LIMITS } from '../../../primitives/calls/charts/pack-labels.ts'
import { levels, ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { tagOf } from '../../helpers/contract-world.ts'
import { times } from '../draw.ts'
import { newEntries, packOf, recordsOf } from './charts.ts'
import { anyOf, lead, often, patient } from './choices.ts'
import { direction, grantTerms } from './consent.ts'
import { askerOf, chartRequest } from './reading.ts'

/** Like days and codes: many entries share each tag, and no two have the same ones. */
const MANY_TAGS = times(400, (at) => tagOf(`many ${at}`))
const someTags = (d, count) => [
  ...new Set(times(count, () => MANY_TAGS[d.below(MANY_TAGS.length)])),
]

function largestTerms(d, tagCount) {
  const condition = () => ({ ...levels(), kinds: ['type'], tags: someTags(d, tagCount) })
  const effect = d.of('permit', 'deny')
  const exception = () => ruleOf(effect, { labels: condition(), filters: times(6, condition) })
  return termsOf([ruleOf('permit'), ...times(DIRECTIVE_LIMITS.rulesMax - 1, exception)])
}

export const limits = {
  'a huge import'(s, d) {
    const subject = patient(s, d)
    const packs = d.of(1, 9, 9)
    for (let i = 0; i < packs; i++) {
      const entries = newEntries(d, subject, PACK_LIMITS.slots)
      s.send(
        packOf(
          s,
          d,
          subject,
          entries.map((each) => ({ ...each, tags: someTags(d, 4) })),
        ),
      )
    }
  },
  'the largest directives'(s, d) {
    const by = patient(s, d)
    const tagCount = d.of(1, 2)
    for (let i = d.of(1, 4, 4); i > 0; i--) s.send(direction(s, by, by, largestTerms(d, tagCount)))
    lead(s, anyOf(s, d, 'clinician'), by, 'TREAT')
  },
  'the most grants for a clinician and the colleagues'(s, d) {
    const by = patient(s, d)
    const account = anyOf(s, d, 'clinician')
    const colleagues = s
      .accounts('clinician', 'researcher')
      .filter(({ member }) => member === account.member)
    const grantees = [
      { kind: 'member', value: account.member },
      ...colleagues.map(({ id }) => ({ kind: 'account', value: id })),
    ]
    for (const grantee of grantees.slice(0, 4)) {
      for (let i = 0; i <= LIVE_CONSENTS_MAX; i++) {
        const requires = times(d.of(1, 4), () => someTags(d, 32))
        const terms = { ...grantTerms(s, d, grantee), purposes: ['TREAT'], requires }
        if (s.send({ call: 'consent.grant', by, args: { seq: s.seq(by), ...terms } }).code !== 'OK')
          break
      }
    }
    lead(s, account, by, 'TREAT')
  },
  'many versions of one record': often(0.5, (s, d) => {
    const subject = patient(s, d)
    const [entry] = newEntries(d, subject, 1)
    for (let i = 0; i < 30; i++) s.send(packOf(s, d, subject, [entry]))
  }),
  'erasures that repeat an id': often(0.5, (s, d) => {
    const by = patient(s, d)
    const own = recordsOf(s, by)
    const repeated = d.pick(own.slice(-3)).id
    for (const { id } of own.slice(0, 8)) {
      const records = [id, ...times(255, () => repeated)]
      s.send({ call: 'charts.erase', by, args: { subject: by.id, records } })
    }
  }),
  'a flood of requests': often(2, (s, d) => {
    const asker = askerOf(s, d)
    s.block(times(d.of(4, 16), () => chartRequest(s, d, asker)))
  }),
}
