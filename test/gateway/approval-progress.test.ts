// Where a request stands, given its petitions and the time.
import t from 'tap'
import { FIRST_APPROVAL_MS, measureProgress } from '../../gateway/portal/approvals/progress.ts'

const petition = (state, readyMs = null) => ({
  id: Uint8Array.of(1),
  state,
  readyMs,
  approvals: [],
  needed: 2,
})
const measure = (request, petitions = [], nowMs = 0) =>
  measureProgress({ createdMs: 0, ...request }, petitions, nowMs)

t.test('without a petition', async (t) => {
  t.equal(measure({}).state, 'code')
  t.equal(measure({ sentBy: 2 }).state, 'collecting')
  t.equal(measure({ confirmedBy: 'a' }, [], FIRST_APPROVAL_MS - 1).state, 'collecting')
  t.equal(measure({ confirmedBy: 'a' }, [], FIRST_APPROVAL_MS).state, 'expired')
  t.equal(measure({ hadPetition: true }).state, 'stopped', 'a veto is not forgotten')
})

t.test('the furthest petition counts, in either order and however late', async (t) => {
  const cases = [
    [[petition('void'), petition('completed', 1)], { state: 'completed' }],
    [[petition('void', 1), petition('collecting')], { state: 'collecting' }],
    [[petition('waiting', 9), petition('waiting', 4)], { state: 'waiting', readyMs: 4 }],
    [[petition('expired'), petition('ready', 2)], { state: 'waiting', readyMs: 2 }],
    [[petition('expired'), petition('void')], { state: 'stopped' }],
  ]
  for (const [petitions, expected] of cases)
    for (const ordered of [petitions, petitions.toReversed()])
      t.match(measure({}, ordered, 2 * FIRST_APPROVAL_MS), expected)
})
