// Audit entries as FHIR AuditEvents and as an accounting of disclosures.
import { parse } from 'csv-parse/sync'
import * as fc from 'fast-check'
import t from 'tap'
import { auditEventOf, disclosureOf, formatAudit } from '../../../client/index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { WHOLE_CHART } from '../../../primitives/calls/charts/chart-requests.ts'

const id = (n) => new Uint8Array(32).fill(n)
const PATIENT = id(1)
const DOCTOR = id(2)
const TIME_MS = Date.UTC(2026, 2, 1, 10, 5)
const record = (type, confidentiality = 'N') => ({ type, class: 'clinical', confidentiality })

const entry = ({ decision = {}, requester = {}, capacity = 'self', ...rest } = {}) => ({
  chain: id(9),
  height: 12,
  timeMs: TIME_MS,
  bundle: {},
  decision: {
    request: id(7),
    requester: DOCTOR,
    subject: PATIENT,
    record: WHOLE_CHART,
    sections: [0, 1],
    action: 'read',
    purpose: 'TREAT',
    decision: 'permit',
    basis: id(5),
    until: BigInt(TIME_MS + 300_000),
    ...decision,
  },
  opened: { capacity, bases: [id(5)] },
  requester: requester && {
    kind: 'clinician',
    member: 2,
    institution: 'Lakeside Clinic',
    name: 'Dr Rao',
    role: 'physician',
    ...requester,
  },
  source: { member: 1, institution: 'City Hospital' },
  details: { who: 'Rao', device: '', reason: 'follow-up' },
  count: 3,
  records: [record('Observation'), record('Observation'), record('Condition', 'R')],
  ...rest,
})
const DENIED = { decision: { decision: 'deny' }, count: 0, records: [] }
const file = async (entries, format) =>
  (await Array.fromAsync(formatAudit(entries, format))).join('')

/** Whether FHIR's JSON form allows the value: nothing empty, null or padded, and no control characters. */
function isFhirJson(value) {
  if (typeof value === 'string') return /^\S(?:.*\S)?$/s.test(value) && !/\p{Cc}/u.test(value)
  if (typeof value === 'boolean') return true
  return Object.keys(value ?? {}).length > 0 && Object.values(value).every(isFhirJson)
}

t.test('a read says who read what of whom, why, and on which consent', async (t) => {
  t.match(auditEventOf(entry()), {
    id: toHex(id(7)),
    type: { code: '110110' },
    action: 'R',
    recorded: '2026-03-01T10:05:00.000Z',
    outcome: '0',
    purposeOfEvent: [{ coding: [{ code: /^TREAT$/ }] }],
    agent: [
      {
        who: { identifier: { value: toHex(DOCTOR) } },
        name: 'Dr Rao',
        requestor: true,
        policy: [`urn:stele:basis:${toHex(id(5))}`],
      },
      { who: { display: 'Lakeside Clinic' }, requestor: false },
      { who: { display: 'City Hospital' }, role: [{ coding: [{ code: 'CST' }] }] },
    ],
    entity: [
      { what: { type: 'Patient', identifier: { value: toHex(PATIENT) } } },
      { what: { identifier: { value: toHex(id(7)) } } },
      {
        securityLabel: [{ code: 'N' }],
        detail: [{ valueString: 'Observation' }, { type: 'class' }, { valueString: '2' }],
      },
      {
        securityLabel: [{ code: 'R' }],
        detail: [{ valueString: 'Condition' }, { type: 'class' }, { valueString: '1' }],
      },
    ],
  })
  const denied = auditEventOf(entry(DENIED))
  t.same([denied.outcome, denied.agent[0].policy], ['4', undefined])
})

t.test('break-glass has the DICOM codes', async (t) => {
  const system = 'http://dicom.nema.org/resources/ontology/DCM'
  t.match(auditEventOf(entry({ capacity: 'emergency', decision: { purpose: 'BTG' } })), {
    type: { system, code: '110113' },
    subtype: [{ system, code: '110127' }],
  })
})

t.test('guardians and representatives have their role, unless they were refused', async (t) => {
  const family = (capacity, changes) => ({
    ...entry({ capacity: 'guardian', ...changes }),
    capacity,
  })
  const roleOf = (each) => auditEventOf(each).agent[0].role[0]
  t.match(roleOf(family('guardian')), { coding: [{ code: 'GUARD' }] })
  t.match(roleOf(family('representative')), { coding: [{ code: 'RESPRSN' }] })
  t.same(roleOf(family('family', DENIED)), { text: 'claimed to be a guardian or representative' })
  t.equal(disclosureOf(family('representative')).capacity, 'representative')
})

t.test('the accounting has only what was opened to someone else', async (t) => {
  const others = [
    DENIED,
    { count: 0, records: [] },
    { decision: { requester: PATIENT } },
    { capacity: 'recovery' },
  ]
  t.same(parse(await file([...others, {}].map(entry), 'csv'), { columns: true }), [
    {
      date: '2026-03-01T10:05:00.000Z',
      recipient: 'Dr Rao, physician at Lakeside Clinic',
      description:
        'Dr Rao, physician at Lakeside Clinic, read 3 records (2 test results, 1 condition) for treatment.',
      purpose: 'treatment',
      purpose_code: 'TREAT',
      capacity: 'direct',
      stated_reason: 'follow-up',
      recipient_account: toHex(DOCTOR),
      patient_account: toHex(PATIENT),
      patient_institution: 'City Hospital',
      request: toHex(id(7)),
      proof: 'proven',
    },
  ])
})

t.test(
  'an entry of a pruned block stays in the export, and says that its time is not exact',
  async (t) => {
    t.match(disclosureOf(entry({ bundle: undefined, timeMs: undefined })), {
      date: '2026-03-01T10:10:00.000Z',
      proof: 'block pruned, time approximate',
    })
  },
)

t.test('files are well-formed with no entry, one or several', async (t) => {
  t.same(JSON.parse(await file([], 'fhir')), { resourceType: 'Bundle', type: 'collection' })
  t.match(await file([], 'csv'), /^date,recipient,description,purpose,[a-z_,]+\r\n$/)
  const bare = {
    requester: null,
    source: null,
    details: undefined,
    opened: undefined,
    count: null,
    records: [],
  }
  const entries = [entry(), entry({ ...bare, decision: { request: id(8) } })]
  const bundle = JSON.parse(await file(entries, 'fhir'))
  t.ok(isFhirJson(bundle))
  t.equal(new Set(bundle.entry.map(({ fullUrl }) => fullUrl)).size, 2)
  t.same(
    (await file(entries, 'ndjson'))
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line)),
    bundle.entry.map(({ resource }) => resource),
  )
})

t.test('names and reasons stay text in a spreadsheet and in FHIR', async (t) => {
  const pieces = [
    '=A',
    '+A',
    '-A',
    '@A',
    '\uff1dA',
    ' ',
    '\t',
    '\r\n',
    '"',
    ',',
    ';',
    '<b>',
    '&',
    '\x1b',
    '\u202e',
    'a',
  ]
  const text = fc.array(fc.constantFrom(...pieces), { maxLength: 5 }).map((each) => each.join(''))
  const property = fc.property(text, text, async (name, reason) => {
    const typed = entry({
      requester: { name, institution: name },
      source: { member: 1, institution: name },
      details: { who: reason, device: reason, reason },
    })
    const csv = await file([typed], 'csv')
    const rows = parse(csv)
    const cells = [
      ...rows[1],
      ...csv
        .split(';')
        .slice(1)
        .map((cell) => cell.replace(/^"+/, '')),
    ]
    const event = auditEventOf(typed)
    return (
      rows.length === 2 &&
      cells.every((cell) => !/^\s*[=+\-@\uff1d]/.test(cell)) &&
      isFhirJson(event) &&
      /^<div [^>]*>(?:[^<>&]|&#\d+;)+<\/div>$/.test(event.text.div)
    )
  })
  await t.resolves(fc.assert(property, { seed: 23, numRuns: 300 }))
})
