// A resource about a drug gets that drug's code tags, however it names the drug.
import t from 'tap'
import { readBundle } from '../../interop/fhir/bundle.ts'
import { meaningsOf } from '../../interop/fhir/record.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'

const concept = (code: string) => ({ coding: [{ system: 'http://www.whocc.no/atc', code }] })
const medication = (id: string, code: string) => ({
  resourceType: 'Medication',
  id,
  code: concept(code),
})
const OTHERS = [
  { fullUrl: 'urn:uuid:5e1f', resource: medication('ramipril', 'C09AA05') },
  { resource: { resourceType: 'Condition', id: 'c', code: concept('other') } },
]

function codeTags(resource: object): string[] {
  const bundle = { resourceType: 'Bundle', entry: [{ resource }, ...OTHERS] }
  const { resourceType, codes } = readBundle(Buffer.from(JSON.stringify(bundle)))[0]!
  return meaningsOf(resourceType, codes).flatMap(({ kind, value }) =>
    kind === 'code' ? value : [],
  )
}

for (const kind of ['Request', 'Administration', 'Dispense', 'Statement']) {
  t.test(`Medication${kind}`, async (t) => {
    const base = { resourceType: `Medication${kind}`, id: 'x' }
    const contained = [medication('a', 'N02BE01'), medication('b', 'B01AC06')]
    const named = (reference: string) =>
      codeTags({ ...base, contained, medicationReference: { reference } })
    t.same(codeTags({ ...base, medicationCodeableConcept: concept('C09AA05') }), ['C09AA05'])
    t.same(named('Medication/ramipril'), ['C09AA05'])
    t.same(named('urn:uuid:5e1f'), ['C09AA05'])
    t.same(named('#b'), ['B01AC06'])
    for (const other of ['Medication/absent', '#absent', 'Condition/c']) t.same(named(other), [])
  })
}

t.test('an administration keeps the tag of its category, which older consents name', async (t) => {
  const resource = {
    resourceType: 'MedicationAdministration',
    category: concept('inpatient'),
    medicationCodeableConcept: concept('C09AA05'),
  }
  t.same(codeTags(resource), ['C09AA05', 'inpatient'])
})

t.test('the Medication may be in another file, but not in another chart', async (t) => {
  const bundle = (...resources: object[]) => ({
    resourceType: 'Bundle',
    entry: resources.map((resource) => ({ resource })),
  })
  const patient = (id: string) => ({ resourceType: 'Patient', id })
  const request = (id: string) => ({
    resourceType: 'MedicationRequest',
    id,
    subject: { reference: 'Patient/p' },
    medicationReference: { reference: `Medication/${id}` },
  })
  const values = [
    patient('p'),
    request('shared'),
    request('theirs'),
    medication('shared', 'C09AA05'),
    bundle(patient('q'), medication('theirs', 'N02BE01')),
  ]
  const files = values.map((value, i) => ({
    name: `${i}.json`,
    inFolder: false,
    open: async function* () {
      yield Buffer.from(JSON.stringify(value))
    },
  }))
  const plan = await planImport(files, { labeller: createLabeller(), spool: memorySpool() })
  const codes = plan
    .resourcesOf(plan.patients[0]!)
    .map(({ id, codes }) => [id, codes.map(({ code }) => code)])
  t.same(Object.fromEntries(codes), { p: [], shared: ['C09AA05'], theirs: [] })
})
