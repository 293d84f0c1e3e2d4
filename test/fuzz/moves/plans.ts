// Planned changes of members, and successions without a delay.
import { successionKeys } from '../../../contracts/charts/tables.ts'
import {
  riskAcceptanceBytes,
  successionKeyBytes,
} from '../../../primitives/calls/planned-change.ts'
import { DAY } from '../scene.ts'
import { institution, lead, often, patient, recent } from './choices.ts'
import { ballot, changeOf, voters } from './governance.ts'

function proposal(s, d) {
  const by = institution(s, d)
  const { member } = s.custodian(patient(s, d))
  const isRemoval = s.roster.members.length > 2 && d.chance(0.7)
  const change = isRemoval ? { kind: 'remove', value: { member } } : changeOf(s, d, by)
  const terms = {
    isPlanned: d.chance(0.7),
    successor: isRemoval ? d.of(null, ...s.roster.members) : null,
  }
  return {
    call: 'membership.proposeWithTerms',
    by,
    args: { change, until: s.now + DAY, terms },
    isExact: true,
    done: ({ id }) => s.add('plan', { id, member, ...terms }),
  }
}

/** Has a member try its key on every chart, whoever keeps it. */
function tryEverywhere(s, by, key) {
  for (const subject of s.accounts('patient'))
    lead(s, by, subject, 'HOPERAT', 'recovery').readerKey = key
}

export const planning = {
  'membership.proposeWithTerms': often(0.1, proposal),
  'the members plan a change'(s, d) {
    const draft = proposal(s, d)
    const { id, code } = s.send(draft)
    for (const by of code === 'OK' ? voters(s) : []) {
      const key = d.bytes()
      if (by.member === draft.args.terms.successor) tryEverywhere(s, by, key)
      if (
        s.send({ call: 'membership.vote', by, args: ballot(s, by, id, 'yes', key) }).events.decided
      )
        return
    }
  },
  'membership.confirmDealt': often(3, (s, d) => ({
    by: s.custodian(patient(s, d)),
    args: { proposal: recent(s, d, 'plan').id, height: s.replicas.height },
  })),
  'membership.acceptRisk'(s, d) {
    const { id, member } = recent(s, d, 'plan')
    const by = institution(s, d)
    const signature = s.governanceKey(by.member).sign(riskAcceptanceBytes(s.chain, id, member))
    return { by, args: { proposal: id, member, signature } }
  },
  'charts.nameSuccessionKey'(s, d) {
    const departed = recent(s, d, 'plan').member
    const by = institution(s, d)
    const number = (s.reader.get(successionKeys, departed, by.member)?.number ?? 0) + 1
    const named = { departed, number, key: d.bytes() }
    const signature = s.governanceKey(by.member).sign(successionKeyBytes(s.chain, named))
    return { by, args: { ...named, signature }, done: () => tryEverywhere(s, by, named.key) }
  },
  'charts.endSuccession': often(0.5, (s, d) => ({
    by: institution(s, d),
    args: { departed: d.pick([...s.facts.successors.keys()]) },
  })),
}
