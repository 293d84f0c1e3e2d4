// Requests for records, by those who have or had a reason to read, and by anyone else.
import { CAPACITIES } from '../../../primitives/calls/charts/chart-requests.ts'
import { ACTIONS } from '../../../primitives/calls/index.ts'
import { firstHalf } from '../../../primitives/calls/charts/pack-labels.ts'
import { CLASSES, recordsOf } from './charts.ts'
import { anyOf, often, patient, PURPOSES } from './choices.ts'
import { STUDY } from './consent.ts'

/** The kind of reason is drawn first, so that a rare kind is tried as often as a common one. */
export function askerOf(s, d) {
  const leads = s.all('lead')
  const capacity = d.pick(new Set(leads.map((each) => each.capacity)))
  const fitting = leads.filter((each) => each.capacity === capacity)
  const known = d.pick(d.chance(0.5) ? fitting.slice(-4) : fitting)
  if (d.chance(0.75)) return known
  const changes = [
    { by: anyOf(s, d) },
    { subject: d.chance(0.7) ? patient(s, d) : anyOf(s, d) },
    { purpose: d.of(...PURPOSES) },
    { capacity: d.of(...CAPACITIES) },
  ]
  return Object.assign({}, known, ...d.some(changes))
}

const useOf = (d, { subject, purpose, readerKey }) => ({
  subject: subject.id,
  action: d.rarely(0.15, () => d.of(...ACTIONS), 'read'),
  purpose,
  readerKey: readerKey ?? d.bytes(),
  detailsHash: d.bytes(),
})

export function chartRequest(s, d, asker) {
  const own = recordsOf(s, asker.subject)
  const selection = {
    classes: d.rarely(0.1, () => [d.of(...CLASSES)], []),
    keys: d.rarely(0.15, () => d.some(own).map(({ id }) => firstHalf(id)), []),
    changedAfter: d.rarely(0.05, () => s.replicas.height / 2n, 0n),
    after: d.rarely(0.05, () => ({ pack: d.pick(s.all('pack')).id, slot: d.below(3) }), null),
  }
  const part = d.chance(0.85) ? 'body' : 'descriptor'
  const localPurpose = d.chance(0.05) ? STUDY : null
  const args = { ...useOf(d, asker), selection, part, localPurpose, capacity: asker.capacity }
  return { call: 'access.requestChart', by: asker.by, args }
}

export const reading = {
  'access.requestChart': often(3, (s, d) => chartRequest(s, d, askerOf(s, d))),
  'access.request'(s, d) {
    const asker = askerOf(s, d)
    const record = d.prefer(s.all('record'), ({ subject }) => subject === asker.subject).id
    const sections = d.of([0], [1], [0, 1], [0, 1])
    return {
      by: asker.by,
      args: { ...useOf(d, asker), record, version: d.of(0, 0, 0, 1, 2), sections },
    }
  },
}
