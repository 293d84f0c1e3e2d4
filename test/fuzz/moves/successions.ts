// A hospital inherits charts, and its read-back system meets what the patients have refused it.
import {
  nextApprovalNumber,
  newestKeyOf,
  READ_BACK,
} from '../../../contracts/identity/read-back.ts'
import { readBackApprovalBytes } from '../../../primitives/calls/read-back.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { DAY } from '../scene.ts'
import { lead, often, patient } from './choices.ts'
import { consenting, direction, rulesFor } from './consent.ts'
import { ballot, voters } from './governance.ts'

const hospital = (member) => ({ kind: 'member', value: member })
const systemsBeside = (s, { member }) =>
  s.accounts('service').filter((each) => each.member !== member)

function allowReadBack(s, system) {
  const by = s.institution(system.member)
  const number = nextApprovalNumber(s.reader, system.id)
  const approval = { account: system.id, number, newestKey: newestKeyOf(s.row(system)) }
  const message = readBackApprovalBytes(s.chain, system.member, approval)
  const signature = s.governanceKey(system.member).sign(message)
  s.send({ call: 'identity.approveReadBack', by, args: { ...approval, signature } })
  const joining = { account: system.id, group: READ_BACK, until: s.now + 3650n * DAY }
  s.send({ call: 'identity.setGroup', by, args: joining })
}

export const inheriting = {
  'a hospital inherits the charts of another': often(0.3, (s, d) => {
    const keeper = s.custodian(patient(s, d))
    const system = d.pick(s.roster.members.length > 2 ? systemsBeside(s, keeper) : [])
    const change = { kind: 'remove', value: { member: keeper.member } }
    const terms = { isPlanned: false, successor: system.member }
    const args = { change, until: s.now + DAY, terms }
    const proposer = s.institution(system.member)
    const { id, code } = s.send({ call: 'membership.proposeWithTerms', by: proposer, args })
    if (code !== 'OK') return
    const vote = (by) => ({
      call: 'membership.vote',
      by,
      args: ballot(s, by, id, 'yes', d.bytes()),
    })
    voters(s).some((by) => s.send(vote(by)).events.decided)
    allowReadBack(s, system)
    for (const subject of s.accounts('patient')) lead(s, system, subject, 'TREAT', 'custodian')
  }),
  'she refuses a hospital'(s, d) {
    const subject = patient(s, d)
    const system = d.pick(systemsBeside(s, subject))
    const [root, ...exceptions] = rulesFor(s, d, system)
    const rules = d.chance(0.8)
      ? [{ ...root, actors: [hospital(system.member)] }, ...exceptions]
      : [ruleOf('deny'), ruleOf('permit', { actors: [hospital(subject.member)] })]
    s.send(direction(s, subject, subject, termsOf(rules)))
  },
  'she lifts a refusal'(s, d) {
    const draft = consenting['consent.revokeFor'](s, d)
    s.send({ ...draft, call: d.of('consent.revokeFor', 'consent.liftLimits') })
  },
}
