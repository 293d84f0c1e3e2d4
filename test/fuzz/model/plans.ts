// Planned departures, and the keys that open a departed member's charts to its successor.

function passCustody(facts, departed, successor) {
  facts.successors.set(departed, successor)
  facts.recoveries.delete(successor)
}

function followPlan(facts, { events: { planAdvanced } }) {
  if (planAdvanced === undefined || planAdvanced.stage === 'dealing') return
  const { change, terms } = facts.proposals.get(planAdvanced.proposal)
  const { member } = change.value
  if (terms.successor !== null && !facts.successors.has(member))
    passCustody(facts, member, terms.successor)
  if (planAdvanced.stage === 'leaving') facts.changes.push({ ...change, height: facts.height + 1n })
}

export const PLAN_EFFECTS = {
  'membership.vote'(facts, sent) {
    const { member, args, events } = sent
    const { change, terms } = facts.proposals.get(args.ballot.proposal)
    const departed = change.value.member
    if (terms?.successor === member && args.ballot.vote === 'yes')
      facts.successionKeys.set(`${departed} ${member}`, args.ballot.text)
    if (terms?.successor && !terms.isPlanned && events.decided?.state === 'passed')
      passCustody(facts, departed, terms.successor)
    followPlan(facts, sent)
  },
  'membership.confirmDealt': followPlan,
  'membership.acceptRisk': followPlan,
  'charts.nameSuccessionKey': (facts, { member, args }) =>
    facts.successionKeys.set(`${args.departed} ${member}`, args.key),
  'charts.endSuccession': (facts, { args }) => facts.endedSuccessions.add(args.departed),
}

/** Whether the custodian may use this key on a chart that it has inherited. */
export function inSuccession(facts, { account, patient, readerKey }) {
  if (account.kind !== 'institution' || account.member !== facts.custodianOf(patient.member))
    return false
  let departed = patient.member
  while (facts.successors.has(facts.successors.get(departed)))
    departed = facts.successors.get(departed)
  return (
    !facts.endedSuccessions.has(departed) &&
    facts.successionKeys.get(`${departed} ${account.member}`) === readerKey
  )
}
