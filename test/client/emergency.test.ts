// The parts of break-glass that need no network: input checks, history, text and a patient's choices.
import t from 'tap'
import { emergencyChartText } from '../../cli/support/emergency-text.ts'
import { breakGlass } from '../../client/actions/break-glass.ts'
import { emergenciesOf } from '../../client/emergency/history.ts'
import { bytes32 } from '../helpers/contract-world.ts'

const [id, ana, rao, weber] = ['id', 'ana', 'rao', 'weber'].map(bytes32)

t.test('bad input is refused before anything is declared', async (t) => {
  const details = { who: 'Dr Rao', device: '', reason: 'unconscious' }
  const cases = [
    ['details.reason', { details: { ...details, reason: ' \u200b.' } }],
    ['details.reason', { details: { ...details, reason: 'x'.repeat(2001) } }],
    ['details.who', { details: { ...details, who: undefined } }],
    ['subjects', { subjects: [] }],
    ['subjects', { subjects: [ana.subarray(1)] }],
    ['since', { since: 'yesterday' }],
  ]
  for (const [path, change] of cases) {
    await t.rejects(breakGlass(undefined, { subjects: [ana], details, ...change }), {
      code: 'CLIENT_CALL_INVALID',
      details: { path },
    })
  }
})

t.test('a review counts once, and not on the word of one node', async (t) => {
  const parties = { emergency: id, subject: ana, clinician: rao }
  const notice = (name, timeMs, event, more) => {
    const common = { kind: `emergency.${name}`, timeMs, asOfficer: false, disputed: false }
    return { ...common, event: { ...parties, ...event }, ...more }
  }
  const declared = notice('declared', 10, { until: 100n, reviewDueMs: 500n })
  const reviewed = notice('reviewed', 30, { reviewer: weber, outcome: 'unjustified' })
  const notices = [{ ...declared, asOfficer: true }, declared, notice('extended', 20)]
  t.match(emergenciesOf([...notices, { ...reviewed, disputed: true }]), {
    length: 1,
    0: { asOfficer: true, full: true, untilMs: 100, reviews: { length: 0 } },
  })
  t.match(emergenciesOf([...notices, reviewed, reviewed]), [
    { untilMs: 30, reviews: { length: 1 } },
  ])
})

t.test('an empty summary says unknown, not none', async (t) => {
  t.match(
    emergencyChartText([]),
    /Allergies: unknown[^]*Medication: unknown[^]*Conditions: unknown/,
  )
})
