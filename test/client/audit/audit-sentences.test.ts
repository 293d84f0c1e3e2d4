// The words of an audit entry, and that nothing a requester types can pass for more than a quotation.
import * as fc from 'fast-check'
import t from 'tap'
import { entryText, openedEntryText } from '../../../cli/support/text/audit-text.ts'
import { auditSentence } from '../../../client/audit/sentence.ts'
import { WHOLE_CHART } from '../../../primitives/calls/charts/chart-requests.ts'

const id = (n) => new Uint8Array(32).fill(n)
const PATIENT = id(1)
const DOCTOR = id(2)
const AUDITOR = id(3)
const RAO = {
  kind: 'clinician',
  member: 2,
  memberName: 'lakeside',
  institution: 'Lakeside Clinic',
  directory: 'verified',
  name: 'Dr Rao',
  title: 'Head of cardiology',
  left: false,
  role: 'physician',
}
const some = (length, type, changes = {}) =>
  Array.from({ length }, () => ({
    record: id(9),
    version: 1,
    type,
    class: 'clinical',
    confidentiality: 'N',
    internal: false,
    storedAt: 0,
    state: 'current',
    reason: null,
    ...changes,
  }))

function facts({ records = some(1, 'Observation'), decision = {}, requester = {}, ...rest } = {}) {
  return {
    decision: {
      request: id(7),
      requester: DOCTOR,
      subject: PATIENT,
      record: WHOLE_CHART,
      sections: [0, 1],
      action: 'read',
      purpose: 'TREAT',
      decision: 'permit',
      ...decision,
    },
    requester: requester && { ...RAO, ...requester },
    count: records.length,
    records,
    ...rest,
  }
}
const say = (changes, viewer = PATIENT) => auditSentence(facts(changes), viewer)
const BY_RAO = 'Dr Rao, physician at Lakeside Clinic,'

t.test('what was opened', async (t) => {
  const medications = [...some(9, 'MedicationRequest'), ...some(3, 'MedicationStatement')]
  const kinds = ['AllergyIntolerance', 'Claim', 'Encounter', 'Goal', 'NutritionOrder', 'Procedure']
  const cases = [
    [
      { records: [...some(7, 'Condition'), ...medications, ...some(52, 'Observation')] },
      'read 71 records (52 test results, 12 medications, 7 conditions) for treatment.',
    ],
    [{ decision: { record: id(9) } }, 'read 1 test result for treatment.'],
    [{ records: some(2048, 'Observation') }, 'read 2,048 test results for treatment.'],
    [{ decision: { action: 'query', sections: [0] } }, 'listed 1 test result for treatment.'],
    [{ decision: { sections: [0], purpose: 'HRESCH' } }, 'listed 1 test result for research.'],
    [{ decision: { action: 'reshare' } }, 'was allowed to pass on 1 test result for treatment.'],
    [
      { records: kinds.flatMap((type) => some(2, type)) },
      'read 12 records (2 allergies, 2 bills, 2 nutrition order records, 2 procedures, 2 treatment goals, 2 others) for treatment.',
    ],
    [
      { records: [...some(2, null), ...some(1, null, { class: 'imaging', confidentiality: 'R' })] },
      'read 3 records (2 clinical records at level N, 1 imaging record at level R) for treatment.',
    ],
    [{ count: 3 }, 'read 3 records (1 test result, 2 others) for treatment.'],
    [{ records: [], count: 3 }, 'read 3 records for treatment.'],
    [{ records: [] }, 'was allowed to read your chart for treatment, but no record matched.'],
    [{ records: [], count: null }, 'was allowed to read your chart for treatment.'],
    [
      { decision: { decision: 'deny', purpose: 'HMARKT' } },
      'asked to read your chart for marketing, and was refused.',
    ],
    [
      { decision: { decision: 'deny', record: id(9), action: 'export' } },
      'asked to export a record for treatment, and was refused.',
    ],
  ]
  for (const [changes, expected] of cases) t.equal(say(changes), `${BY_RAO} ${expected}`)
})

t.test('who asked', async (t) => {
  const cases = [
    [{ role: null }, 'Dr Rao at Lakeside Clinic'],
    [{ name: null, role: 'privacy-officer' }, 'An unnamed privacy officer at Lakeside Clinic'],
    [{ name: null, role: null }, 'An unnamed clinician account at Lakeside Clinic'],
    [{ kind: 'patient', name: null, role: null }, 'A patient of Lakeside Clinic'],
    [null, 'Account 020202020202'],
  ]
  for (const [requester, expected] of cases)
    t.equal(say({ requester }), `${expected} read 1 test result for treatment.`)

  const own = { requester: PATIENT, purpose: 'PATRQT' }
  t.equal(say({ decision: own }), 'You read 1 test result.')
  t.equal(say({ decision: own }, AUDITOR), 'The patient read 1 test result.')
  t.equal(
    say({ decision: { ...own, decision: 'deny' } }),
    'You asked to read your chart, and were refused.',
  )
})

t.test('a recovery, and a claim to be one', async (t) => {
  const opened = { capacity: 'recovery' }
  const records = [...some(2, 'Observation'), ...some(1, null, { internal: true })]
  t.equal(
    say({ opened, records, requester: { kind: 'institution' } }),
    'Lakeside Clinic, as your custodian, recovered the keys of 3 records (2 test results, 1 internal note).',
  )
  t.equal(
    say({ opened, decision: { decision: 'deny' } }, AUDITOR),
    `${BY_RAO} asked to recover the keys of the patient's chart, and was refused.`,
  )
})

const entry = (rest) => {
  const base = facts()
  return {
    ...base,
    height: 5,
    timeMs: 0,
    bundle: {},
    sentence: auditSentence(base, PATIENT),
    ...rest,
  }
}

t.test('typed text stays one quoted line', async (t) => {
  const pieces = ['\x1b[2J', '\x9b', '\n', '\r', '\u2028', '\u202e', '"', '\\', ' ', 'a', '\x07']
  const text = fc.array(fc.constantFrom(...pieces), { minLength: 1 }).map((each) => each.join(''))
  const staysQuoted = fc.property(text, text, (who, reason) => {
    const typed = entry({ detailsState: 'open', details: { who, device: '', reason } })
    const lines = entryText(typed).split('\n')
    return (
      lines.length === 3 &&
      /^ {2}in their own words: name "(\\.|[^"\\])*", reason "(\\.|[^"\\])*"$/.test(lines[2]) &&
      !/[\p{Cc}\p{Cf}\p{Zl}]/u.test(lines.join('') + openedEntryText(typed).replaceAll('\n', ''))
    )
  })
  await t.resolves(fc.assert(staysQuoted, { seed: 1, numRuns: 200 }))

  const details = { who: '', device: '', reason: 'x'.repeat(2000) }
  t.match(entryText(entry({ detailsState: 'open', details })), /reason "x{60}…"$/)
  t.match(openedEntryText(entry({ detailsState: 'open', details })), /reason "x{2000}"/)
})

t.test('missing details, proofs and records are said', async (t) => {
  t.match(entryText(entry({ detailsState: 'absent' })), /allowed, proven\n {2}details missing/)
  t.match(entryText(entry({ detailsState: 'invalid' })), /details invalid/)
  t.match(
    entryText(entry({ detailsState: 'not-for-us', bundle: undefined })),
    /not final\n.*sealed/,
  )
  const pruned = entry({ detailsState: 'absent', bundle: undefined, timeMs: undefined, count: 2 })
  t.match(entryText(pruned), /^block 5 .*\n.*not proven \(block pruned\)/)
  t.match(openedEntryText(pruned), /This list is incomplete/)
})

t.test('emergencies and family are marked, and a refused capacity is only a claim', async (t) => {
  const sentence = (changes) => auditSentence(facts(changes), PATIENT)
  const parent = { requester: { kind: 'patient' }, opened: { capacity: 'guardian' } }
  const emergency =
    'Dr Rao, physician at Lakeside Clinic, in a declared emergency (break-glass), read 1 test result.'
  t.equal(sentence({ opened: { capacity: 'emergency' } }), emergency)
  t.equal(sentence({ capacity: 'emergency' }), emergency, 'a format 1 read')
  t.equal(
    sentence({ ...parent, capacity: 'representative' }),
    'A patient of Lakeside Clinic, as your legal representative, read 1 test result.',
  )
  t.match(sentence({ ...parent, capacity: 'guardian' }), ', as your guardian, read')
  t.match(
    sentence({ ...parent, capacity: 'emergency' }),
    ', as your guardian or representative, read',
    'a node cannot contradict the receipt',
  )
  t.match(
    sentence({ ...parent, decision: { decision: 'deny' } }),
    ', claiming to be your guardian or representative, asked',
  )
})
