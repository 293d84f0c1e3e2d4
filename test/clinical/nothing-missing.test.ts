// Generated charts, whose records share misleading codes and contradict each other.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { summarize } from '../../client/summary/index.ts'

const options = { nowMs: Date.UTC(2026, 11, 15) }
const one = fc.constantFrom
const DRUGS = ['Warfarin', 'Insulin glargine', 'Insulin lispro', 'Oxycodone', 'Zorbex']
/** A type, the list of its active records, and names that are all of different things. */
const KINDS = [
  ['AllergyIntolerance', 'allergies', ['Latex', 'Birds', 'Penicillin', 'Amoxicillin']],
  ['Condition', 'allergies', ['Allergy to sulfa', 'Egg allergy']],
  ['MedicationRequest', 'medicines', DRUGS],
  ['MedicationStatement', 'medicines', DRUGS],
  ['Flag', 'alerts', ['Difficult airway', 'MRSA', 'Risk of falls']],
  ['ServiceRequest', 'codeStatus', ['DNR', 'Full code']],
  ['Device', 'implants', ['Pacemaker', 'Coronary stent', 'Ureteral stent']],
  ['AllergyIntolerance', undefined, ['No known allergies']],
  ['Condition', undefined, ['Pregnancy', 'Stroke', 'Gout']],
  ['Procedure', undefined, ['Removal of pacemaker', 'Caesarean section']],
] as const
const CODINGS = [
  { system: 'http://fdasis.nlm.nih.gov', code: 'Unknown' },
  { system: 'urn:hospital:class', code: '17' },
  { system: 'http://www.whocc.no/atc', code: 'A10A' },
  { system: 'http://www.nlm.nih.gov/research/umls/rxnorm', code: '424242' },
  { system: 'http://snomed.info/sct', code: '111088007' },
]

const record = one(...KINDS).chain(([type, list, names]) =>
  fc.record({
    type: one(type),
    list: one(list),
    name: one(...names),
    source: one('North', 'South', 'West'),
    coding: fc.subarray(CODINGS, { maxLength: 2 }),
    status: one('active', 'active', 'active', 'inactive', 'stopped', 'entered-in-error'),
    date: one(undefined, '1999', '2026-10-04', '2026-10-04T10:00:00Z'),
    place: fc.nat(),
  }),
)

function entryOf({ type, name, source, coding, status, date, place }, at) {
  const key = type.startsWith('Medication')
    ? 'medicationCodeableConcept'
    : type === 'Device'
      ? 'type'
      : 'code'
  const json = {
    resourceType: type,
    patient: { reference: 'Patient/1' },
    [key]: { text: name, coding },
    [type.endsWith('Request') ? 'authoredOn' : 'recordedDate']: date,
    ...(/Allergy|Condition/.test(type)
      ? { clinicalStatus: { coding: [{ code: status }] } }
      : { status }),
  }
  return { json, source, record: `r${at}`, place }
}

t.test('all that is current has a line under its own name, in any order of records', async (t) => {
  const property = fc.property(fc.array(record, { maxLength: 30, size: 'max' }), (records) => {
    const entries = records.map(entryOf)
    const summary = summarize(entries, options)
    for (const [at, { list, name, status }] of records.entries()) {
      if (!list || status !== 'active') continue
      const line = summary[list].find((each) => each.records.some((its) => its.record === `r${at}`))
      assert.equal(line?.name, name)
    }
    assert.deepEqual(
      summarize(
        entries.toSorted((a, b) => a.place - b.place),
        options,
      ),
      summary,
    )
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
})
