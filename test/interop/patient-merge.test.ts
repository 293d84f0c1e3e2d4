// The Patient that results from several sources.
import * as fc from 'fast-check'
import t from 'tap'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { mergePatient } from '../../interop/updates/patient.ts'
import { patientMessage, patientOf } from '../helpers/inputs/patient-messages.ts'

function apply(stored, [event, minute, fields = {}, ...more]) {
  const all = { 3: '1^^^OAK^MR', 5: 'Marlow^Ida', 7: '19800102', ...fields }
  const pid = Array.from({ length: 28 }, (_, at) => all[at + 3] ?? '').join('|')
  const [conversion] = convertMessage(patientMessage(event, minute, pid, ...more)).conversions
  return mergePatient(stored, patientOf(conversion), conversion.patient)
}
const details = { 8: 'F', 11: '^^Leek', 13: '555-1', 14: '555-2', 29: '20240430' }
const full = apply(undefined, ['A04', 10, details, `PD1${'|'.repeat(12)}Y`, 'NK1|1|Marlow^Jo'])

t.test('what says nothing new changes nothing', async (t) => {
  for (const message of [
    ['R01', 20],
    ['A02', 20, details],
    ['A02', 20, { 7: '1980', 8: 'U', 30: 'Y' }],
    ['R01', 20, { 5: 'Marlow^I', 11: '^^Stone', 13: '""', 30: 'N' }],
    ['A08', 5, { 5: 'Doe^Jane', 11: '""', 30: 'N' }],
  ])
    t.equal(apply(full, message), full, JSON.stringify(message))
})

t.test('registration changes and clears single fields', async (t) => {
  const next = apply(full, ['A08', 20, { 3: 'R1^^^REGION^PI', 5: 'Brook^Ida', 11: '""', 13: '""' }])
  t.match(next, {
    meta: { security: [{ code: 'R' }] },
    identifier: [{ value: '1' }, { value: 'R1' }],
    name: [{ family: 'Brook' }, { family: 'Marlow', use: 'old' }],
    telecom: [{ value: '555-2' }],
    deceasedDateTime: '2024-04-30',
    contact: full.contact,
  })
  t.notOk(next.address)
  t.equal(apply(next, ['R01', 30, details]), next)
  t.notOk(apply(next, ['A08', 30, { 30: 'N' }]).deceasedDateTime)
})

t.test(
  'a late message undoes neither a repeated field nor a Patient without sources',
  async (t) => {
    const next = apply(full, ['A08', 30, { ...details, 13: '555-3' }])
    t.equal(apply(next, ['A08', 20, { 11: '^^Stone' }]), next)
    const earlier = { ...full, meta: { lastUpdated: full.meta.lastUpdated } }
    t.equal(apply(earlier, ['A08', 5, { 11: '^^Stone' }]), earlier)
  },
)

t.test('an update that has overtaken the mistake which it undoes still wins', async (t) => {
  for (const event of ['A08', 'A31']) {
    const next = apply(full, [event, 30, details])
    t.same({ ...next, meta: full.meta }, full)
    t.equal(apply(next, [event, 20, { 11: '^^Stone' }]), next)
    t.equal(apply(next, [event, 30, details]), next)
  }
})

t.test('a retired number stays retired', async (t) => {
  const next = apply(full, ['A47', 20, { 3: '2^^^OAK^MR' }, 'MRG|1^^^OAK^MR'])
  t.match(next.identifier, [{ value: '2' }, { value: '1', use: 'old' }])
  t.same(apply(next, ['A08', 30]).identifier, next.identifier)
})

t.test('a FHIR update drops only what FHIR has written', async (t) => {
  const bare = { resourceType: 'Patient', meta: full.meta, gender: 'other' }
  const added = mergePatient(full, { ...bare, active: true }, { fhir: 'create' })
  t.match(added, { gender: 'female', active: true })
  t.same(mergePatient(added, bare, { fhir: 'update' }), { ...full, gender: 'other' })
})

t.test('the order of arrival does not decide a field, and a resend changes nothing', async (t) => {
  const messages = ['A08', 'R01', 'A31', 'A02', 'R01'].map((event, at) => [
    event,
    at,
    { 3: `${at}^^^OAK`, 11: at === 2 ? '""' : `^^Town${at}` },
  ])
  const holds = (order) => {
    const result = order.reduce(apply, undefined)
    const inOrder = order.toSorted((a, b) => a[1] - b[1]).reduce(apply, undefined)
    return (
      result.address?.[0].city === inOrder.address?.[0].city &&
      result.identifier.length === order.length &&
      order.reduce(apply, result) === result
    )
  }
  await t.resolves(
    fc.assert(fc.property(fc.shuffledSubarray(messages, { minLength: 1 }), holds), { seed: 63 }),
  )
})

t.test('a gateway and a custodian of release 0.4.0 read the same source', async (t) => {
  const released = (sender, minute, registers) => ({
    sender,
    registers,
    leads: true,
    time: `2024-05-01T10:${minute}:00Z`,
  })
  const named = (family) => ({ resourceType: 'Patient', name: [{ family }] })
  const registered = mergePatient(undefined, named('Marlow'), released('DESK,', 10, true))
  const copied = mergePatient(registered, named('Stale'), released('LAB,', 20, false))
  t.equal(copied.name[0].family, 'Marlow', "a department's copy does not replace registration's")

  const [{ patient }] = convertMessage(patientMessage('A04', 10, '1^^^OAK^MR')).conversions
  t.has(patient, { registers: true, leads: true, announcesChange: false })
})
