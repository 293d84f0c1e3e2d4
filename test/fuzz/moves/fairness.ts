// One party against another: used references and bills, a party's own disputes, a table that nobody
// judges, and a site that fills a trial. The model is in ../model/fairness.ts.
import { releaseRequests, releases } from '../../../contracts/anonymization/tables.ts'
import { claims as claimRows } from '../../../contracts/claims/tables.ts'
import { monthAt } from '../../../contracts/coin/months.ts'
import { siteEntries, trials as trialRows } from '../../../contracts/trials/tables.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { DAY } from '../scene.ts'
import { inTurn, often, recent } from './choices.ts'
import { claims } from './payments.ts'
import { datasets, trials } from './research.ts'

/** Few values, so that the calls meet. */
const oneOfFew = (d, what) => bytes32(`${what} ${d.below(3)}`)

export const paying = {
  'a reference is used again'(s, d) {
    const terms = { amount: d.of(1n, 1n, 2n), reference: oneOfFew(d, 'reference') }
    const { id: to, member: buyer } = s.institution(d.of(3, 3, 4))
    const [call, args] = d.of(
      ['coin.transfer', { to }],
      ['coin.hold', { to, service: bytes32('service'), days: 2 }],
      ['coin.burn', {}],
      ['coin.confirmPurchase', { buyer }],
    )
    s.send({ call, by: s.institution(d.of(1, 2)), args: { ...terms, ...args } })
  },
  'a bill comes to the pool again'(s, d) {
    const by = s.institution(1)
    const account = d.pick(s.accounts('coin')).id
    s.send({ call: 'coin.confirmFee', by, args: { account, month: monthAt(s.now) } })
    const args = { account, provider: d.of(2, 3), amount: 5n, cost: oneOfFew(d, 'bill') }
    s.send({ call: 'coin.payFromPool', by, args })
  },
  'a claim is submitted': often(0.3, inTurn(claims, ['claims.submit'])),
  'a party disputes, and the payer rejects'(s, d) {
    const { id: claim } = recent(s, d, 'claim')
    const row = s.reader.get(claimRows, claim)
    const [by, payer] = [d.of(row.provider, row.payer), row.payer].map((n) => s.institution(n))
    for (let left = d.of(1, 1, 3); left > 0; left--) {
      s.send({ call: 'claims.dispute', by, args: { claim, reason: 'not-mine' } })
      s.send({ call: 'claims.resolve', by: payer, args: { claim, upheld: false } })
    }
  },
}

function settleAndAttest(s, d, release) {
  const { request } = s.reader.get(releases, release)
  s.send({ call: 'coin.settleReward', by: s.institution(d.of(1, 4)), args: { request } })
  if (d.chance(0.3)) return
  for (const member of [1, 2, 3, 4]) {
    const args = { release, verdict: 'sound' }
    s.send({ call: 'anonymization.attest', by: s.institution(member), args })
  }
}

export const researching = {
  'a rewarded table is not judged in time'(s, d) {
    const steps = (...names) => inTurn(datasets, names)(s, d)
    steps('anonymization.define', 'anonymization.request', 'coin.offerReward')
    const request = d.pick(s.all('data request').slice(-1)).id
    const { until } = s.reader.get(releaseRequests, request)
    if (d.chance(0.5)) s.wait(29n * DAY)
    steps(...Array(4).fill('anonymization.select'), 'anonymization.release')
    const release = d.pick(s.all('release').slice(-1)).id
    const endMs = d.of(until, s.reader.get(releases, release).timeMs + 7n * DAY, until + 400n * DAY)
    if (endMs > s.now + 2n) s.wait(endMs - s.now - d.of(1n, 2n))
    settleAndAttest(s, d, release)
  },
  'a trial starts': often(0.5, inTurn(trials, ['trials.register', 'trials.amend'])),
  'a site enters a form': often(3, inTurn(trials, ['trials.consent', 'trials.entry'])),
  // In place of tens of thousands of calls.
  'a site has entered many forms'(s, d) {
    const { id, name } = d.pick(s.all('trial').slice(-2))
    const row = s.reader.get(trialRows, id)
    const site = d.of(...row.sites)
    const { protocol } = s.facts
    const own = s.reader.get(siteEntries, id, site) ?? 0
    const count = d.of(49_999 - row.entries, 24_999 - own)
    if (count <= 0) return
    s.log.push(`preset ${count} more entries of member ${site} in ${name}`)
    s.replicas.preset(trialRows, [id], { ...row, entries: row.entries + count })
    if (protocol >= 3) s.replicas.preset(siteEntries, [id, site], own + count)
    s.checks.fairness.addEntries(toHex(id), site, count, protocol)
  },
}
