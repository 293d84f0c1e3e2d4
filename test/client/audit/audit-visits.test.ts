import * as fc from 'fast-check'
import t from 'tap'
import { visitText } from '../../../cli/support/text/audit-text.ts'
import { groupVisits } from '../../../client/index.ts'
import { WHOLE_CHART } from '../../../primitives/calls/charts/chart-requests.ts'

const id = (n) => new Uint8Array(32).fill(n)
const DETAILS = { who: 'Dr Rao', device: '', reason: 'follow-up' }

function entry(minute, slots, { decision = {}, opened = {}, ...rest } = {}) {
  const asked = { record: WHOLE_CHART, sections: [0, 1], action: 'read', purpose: 'TREAT' }
  const parties = { request: id(minute), requester: id(2), subject: id(1) }
  return {
    timeMs: minute * 60_000,
    decision: { ...asked, ...parties, decision: 'permit', ...decision },
    opened: { capacity: 'self', localPurpose: null, packs: [{ pack: id(9), slots }], ...opened },
    bundle: {},
    details: DETAILS,
    detailsState: 'open',
    requester: null,
    count: slots.length,
    records: slots.map((n) => ({ record: id(n), version: 1, type: 'Condition' })),
    ...rest,
  }
}
const LISTING = { decision: { sections: [0] } }
const OTHERS = [
  { decision: { requester: id(3) } },
  { decision: { subject: id(3) } },
  { decision: { purpose: 'HRESCH' } },
  { decision: { decision: 'deny' } },
  { decision: { action: 'export' } },
  { opened: { capacity: 'emergency' } },
  { opened: { localPurpose: id(4) } },
  { details: { ...DETAILS, reason: 'curious' } },
  { details: undefined, detailsState: 'invalid' },
  { search: id(5) },
  { timeMs: undefined },
  { outage: { sinceMs: 0, reportedMs: 1e9, isFlagged: false } },
]

t.test('a visit ends with a pause, and joins only decisions of one kind', async (t) => {
  const sizes = (...entries) => groupVisits(entries).map(({ decisions }) => decisions.length)
  t.same(sizes(entry(46, []), entry(30, []), entry(15, [], LISTING), entry(0, [])), [1, 3])
  for (const other of OTHERS) t.same(sizes(entry(2, []), entry(1, [], other), entry(0, [])), [2, 1])
})

t.test('a visit counts each record once, and tells read from listed', async (t) => {
  const entries = [entry(2, [1, 2]), entry(1, [2, 3]), entry(0, [1, 2, 3, 4, 5], LISTING)]
  const textOf = (list) => visitText(groupVisits(list)[0], id(1))
  t.match(
    textOf(entries),
    /read 3 conditions for treatment, and listed 2 more\.\n.*3 requests.*, proven/,
  )
  t.match(
    textOf(entries.map((each) => ({ ...each, records: [] }))),
    /read 3 records.*listed 2 more/,
  )
  t.match(textOf([entry(1, []), entries[2]]), 'listed 5 conditions for treatment.')
  t.match(textOf([entries[0], entry(1, [], { bundle: undefined })]), 'allowed, not final')
})

t.test('a record keeps the highest level at which the visit read it', async (t) => {
  const entries = [...'NRN'].map((confidentiality, at) =>
    entry(2 - at, [1], { records: [{ record: id(1), version: 1, confidentiality }] }),
  )
  t.match(groupVisits(entries), [{ count: 1, records: [{ confidentiality: 'R' }] }])
})

t.test('no decision and no record is hidden', async (t) => {
  const one = fc.tuple(
    fc.nat(90),
    fc.uniqueArray(fc.nat(9)),
    fc.oneof(fc.constantFrom({}, LISTING), fc.constantFrom(...OTHERS)),
  )
  const names = (parts) =>
    parts.flatMap(({ records }) => records.map(({ record }) => record[0])).sort()
  const holds = (list) => {
    const entries = list.toSorted((a, b) => b[0] - a[0]).map((each) => entry(...each))
    const visits = groupVisits(entries)
    const shown = visits.flatMap(({ decisions }) => decisions)
    return (
      shown.length === entries.length &&
      entries.every((each) => shown.includes(each)) &&
      visits.every(
        (each) => `${names([each, each.listed])}` === `${[...new Set(names(each.decisions))]}`,
      )
    )
  }
  await t.resolves(
    fc.assert(fc.property(fc.array(one, { maxLength: 30, size: 'max' }), holds), { seed: 1 }),
  )
})
