// Which orders count as unconfirmed, and how the summary shows them.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { MASKED } from '../../../client/charts/record-names.ts'
import { markIfUnchecked, unconfirmedWriter } from '../../../clinical/order-marks.ts'
import { bundleEntries, ipsOf } from '../../../clinical/summary/ips.ts'
import { summarize } from '../../../clinical/summary/summarize.ts'
import { checkContent } from '../../../gateway/fhir/write/rules/app-content.ts'
import { rulesFor } from '../../../gateway/fhir/write/rules/write-rules.ts'
import { attributeToWriter, withoutAttribution } from '../../../gateway/fhir/write/rules/orders.ts'
import { computeFingerprints } from '../../../institution/tombstones/fingerprints.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { ROLES } from '../../../primitives/calls/attributes.ts'

const practitioner = (...names) => ({
  resourceType: 'Practitioner',
  id: 'p',
  name: names.map((text) => ({ text })),
})
const DIRECTORY = {
  'Practitioner/toth': practitioner('Imre Toth'),
  'Practitioner/rao': practitioner('Asha Rao'),
  'PractitionerRole/toth': {
    resourceType: 'PractitionerRole',
    practitioner: { reference: 'Practitioner/toth' },
  },
}
const person = (name, role) => ({
  name,
  role,
  reference: `Practitioner/${role}`,
  findProvider: async (reference) => DIRECTORY[reference],
})
const doctor = person('Dr Imre Tóth', 'physician')
const nurse = person('Tove Aalto', 'nurse')
const MARK = 'Unconfirmed order, written by Tove Aalto'

const order = { status: 'active', intent: 'order', authoredOn: '2025-03-01' }
const code = { text: 'Not for resuscitation' }
const drug = {
  resourceType: 'MedicationRequest',
  ...order,
  medicationCodeableConcept: { text: 'Oxycodone' },
}
const dnr = { resourceType: 'ServiceRequest', ...order, code }
const observed = { resourceType: 'Observation', status: 'final', code }
/** Each with the element that names its giver. */
const ORDERS = [
  [drug, 'requester'],
  [{ ...drug, intent: 'plan' }, 'recorder'],
  [dnr, 'requester'],
  [{ ...dnr, code: { text: 'CT of the head' } }, 'requester'],
  [{ resourceType: 'Flag', status: 'active', code }, 'author'],
  [{ resourceType: 'Condition', code }, 'asserter'],
  [{ resourceType: 'CarePlan', status: 'active', intent: 'proposal', title: code.text }, 'author'],
  [observed, 'performer'],
]
const DOCTOR = [
  undefined,
  { display: 'Toth, Imre, MD' },
  { reference: 'https://city.example/fhir/Practitioner/physician' },
  { reference: 'Practitioner/toth' },
  { reference: 'PractitionerRole/toth' },
]
const OTHERS = [
  { display: 'Dr Asha Rao' },
  { display: 'Imre Toth for Asha Rao' },
  { reference: 'Practitioner/physician', display: 'Asha Rao' },
  { reference: 'Practitioner/rao', display: 'Imre Toth' },
  { reference: 'Practitioner/unknown' },
  { identifier: { value: '7' }, display: 'Imre Toth' },
]
const isUnconfirmed = async (...args) =>
  unconfirmedWriter(await attributeToWriter(...args)) !== undefined

t.test('an order is confirmed only in her own name and within her role', async (t) => {
  const inputs = [ORDERS, [...DOCTOR, ...OTHERS], [doctor, nurse]].map((all) =>
    fc.constantFrom(...all),
  )
  async function holds([base, element], party, writer) {
    const sent = { ...base, ...(party && { [element]: element === 'performer' ? [party] : party }) }
    const isValid = writer === doctor && DOCTOR.includes(party)
    const stored = await attributeToWriter(sent, writer)
    const strict = await attributeToWriter(sent, writer, { refuseUnconfirmed: true }).catch(
      ({ status }) => status,
    )
    assert.equal(unconfirmedWriter(stored), isValid ? undefined : writer.name)
    assert.deepEqual(strict, isValid ? stored : 403)
    if (party && !isValid) assert.deepEqual([stored[element]].flat(), [{ display: writer.name }])
    assert.deepEqual(withoutAttribution(stored), sent)
    assert.deepEqual(computeFingerprints(stored, []), computeFingerprints(sent, []))
  }
  await fc.assert(fc.property(...inputs, holds), { seed: 150, numRuns: 500 })

  t.notOk(await isUnconfirmed(drug, nurse, { medicines: ['nurse'] }))
  t.notOk(await isUnconfirmed({ ...drug, intent: 'proposal' }, nurse))
  t.ok(await isUnconfirmed({ ...drug, intent: 'proposal', requester: OTHERS[0] }, nurse))
  t.notOk(await isUnconfirmed({ ...observed, code: { text: 'Pain' }, performer: OTHERS }, nurse))
  const citing = (...names) => ({
    ...drug,
    requester: { reference: '#p' },
    contained: [practitioner(...names)],
  })
  t.notOk(await isUnconfirmed(citing('Imre Toth'), doctor))
  t.ok(await isUnconfirmed(citing('Asha Rao', 'Imre Toth'), doctor))
  const report = await attributeToWriter(
    { resourceType: 'DiagnosticReport', contained: [observed] },
    nurse,
  )
  t.same([report, ...report.contained].map(unconfirmedWriter), [nurse.name, nurse.name])
})

t.test('the summary and its IPS show the mark, also beside a confirmed order', async (t) => {
  const options = { nowMs: Date.parse('2025-03-05') }
  const entries = (all) => all.map((json, at) => ({ json, source: 'City', record: `${at}` }))
  const later = [drug, dnr].map((each) => ({ ...each, authoredOn: '2025-03-02' }))
  const marked = await Promise.all(later.map((each) => attributeToWriter(each, nurse)))
  for (const confirmed of [[], [drug, dnr]]) {
    const chart = entries([...confirmed, ...marked])
    for (const records of [chart, bundleEntries(ipsOf(chart, options), 'IPS')]) {
      const { medicines, codeStatus } = summarize(records, options)
      t.match([medicines[0].text, codeStatus[0].text], [MARK, MARK])
      const unmarked = [...medicines, ...codeStatus].filter(({ flags }) =>
        flags.every(({ words }) => words !== MARK),
      )
      t.equal(unmarked.length, confirmed.length)
    }
  }
})

t.test("an application's order from an earlier release was never checked", async (t) => {
  const earlier = { ...drug, meta: { tag: [{ system: 'urn:stele:application', code: 'pad' }] } }
  const stored = [earlier, await attributeToWriter(earlier, doctor), drug]
  t.strictSame(
    stored.map((each) => unconfirmedWriter(markIfUnchecked(each, 'Tove'))),
    ['Tove', undefined, undefined],
  )
})

t.test('the names in the marks close no order to an emergency', async (t) => {
  const labeller = createLabeller()
  const sent = { ...dnr, requester: { display: 'Dr Rao, HIV team' } }
  const levelOf = (json) => labeller.judge(json.resourceType, json).confidentiality
  for (const role of Object.keys(ROLES))
    t.equal(
      levelOf(await attributeToWriter(sent, person('Tove, HIV team', role))),
      levelOf(sent),
      role,
    )
})

t.test("a nurse can complete a physician's order, and change nothing else unmarked", async (t) => {
  const strict = { refuseUnconfirmed: true }
  const changes = [
    { intent: 'proposal' },
    { status: 'draft' },
    { status: 'completed', priority: 'stat' },
  ]
  const cases = [drug, dnr].flatMap((json) => changes.map((change) => [json, change]))
  cases.push([dnr, { status: 'completed' }], [observed, { code: { text: 'Pain' } }])
  for (const [json, change] of cases) {
    const next = { ...json, ...change }
    const marked = await attributeToWriter(next, nurse, {}, { json })
    for (const replaced of [{ json }, { json: marked }, { json: undefined, isInSummary: true }]) {
      t.ok(await isUnconfirmed(next, nurse, {}, replaced))
      t.notOk(await isUnconfirmed(next, doctor, {}, replaced))
      await t.rejects(attributeToWriter(next, nurse, strict, replaced), { status: 403 })
    }
  }
  const json = await attributeToWriter({ ...drug, requester: DOCTOR[3] }, doctor)
  const done = { ...withoutAttribution(json), status: 'completed' }
  const { meta, ...stored } = await attributeToWriter(done, nurse, strict, { json })
  t.same([stored, meta.tag.map(({ display }) => display)], [done, [nurse.name]])
  t.ok(await isUnconfirmed(done, nurse, {}, { json: { ...json, status: 'draft' } }))
})

t.test(
  'a nurse can record whether an advance directive exists, but not what it decides',
  async (t) => {
    const asked = { ...observed, code: { text: 'Advance directive' } }
    const coded = (system, value) => ({ coding: [{ system, code: value }] })
    for (const [isOrder, answer] of [
      [false, { valueBoolean: true }],
      [false, { valueString: 'Yes, copy on file' }],
      [false, { code: coded('http://loinc.org', '75320-2'), valueCodeableConcept: { text: 'No' } }],
      [true, { valueString: 'Let her go' }],
      [true, { valueCodeableConcept: coded('http://snomed.info/sct', '304253006') }],
      [true, { valueBoolean: true, note: [code] }],
      [true, { valueBoolean: true, code: { text: 'Advance directive: DNR' } }],
      [true, { valueString: 'No', code: { text: 'CPR status' } }],
    ])
      t.equal(await isUnconfirmed({ ...asked, ...answer }, nurse), isOrder, JSON.stringify(answer))
  },
)

t.test('no person can write a placeholder, but she can send back a masked name', async (t) => {
  const forged = { ...observed, code: { text: `[urn:stele:name-of:${'a'.repeat(64)}]` } }
  const masked = { resourceType: 'Procedure', reasonReference: [{ _display: MASKED }] }
  t.throws(() => checkContent(forged, false), { status: 403 })
  t.doesNotThrow(() => checkContent(masked, false))
  const client = { signer: () => ({ id: new Uint8Array(32) }) }
  const caller = { client, grant: { profile: { kind: 'clinician', ...nurse } } }
  for (const isRelay of [false, true]) {
    const writes = [forged, masked].map((resource) => ({
      write: { resource, type: resource.resourceType },
    }))
    const admitted = await rulesFor({ context: { config: {} }, caller, isRelay }).admit(writes)
    t.same(
      admitted.map(({ refusal }) => refusal?.status),
      [403, undefined],
    )
  }
})
