// Imports one patient's export under several sources, from files and by `$import`.
import { randomUUID } from 'node:crypto'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { planImport } from '../../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'

export async function importUnderOtherSources(t, { fhir, hospital, chartOf }) {
  const identifier = [{ system: 'urn:test:mrn', value: randomUUID() }]
  const patient = { resourceType: 'Patient', id: 'twice', identifier, birthDate: '1961-02-03' }
  const { id } = (await fhir(1, 'POST', 'Patient', patient)).json
  const about = { subject: { reference: 'Patient/twice' }, status: 'active', intent: 'order' }
  const drug = (name, more) => ({
    resourceType: 'MedicationRequest',
    id: name,
    ...about,
    medicationCodeableConcept: { text: name },
    ...more,
  })
  const numbered = (value) => ({ identifier: [{ system: 'urn:test:order', value }] })
  const coded = (code) => ({
    medicationCodeableConcept: { coding: [{ system: 'urn:test', code }] },
  })
  const secret = drug('secret', { ...numbered('9'), meta: { security: [{ code: 'R' }] } })
  const stopped = drug('a', { ...numbered('7'), status: 'stopped' })
  const linesFor = (resources) => [patient, ...resources].map((it) => JSON.stringify(it)).join('\n')
  async function put(value, resources, onDoubled = undefined) {
    const open = () => ReadableStream.from([Buffer.from(linesFor(resources))])
    const options = { labeller: createLabeller(), spool: memorySpool() }
    const plan = await planImport([{ name: 'file.ndjson', open }], options)
    return importFhir(hospital, plan, { source: { ...IMPORTER, value }, flush: false, onDoubled })
  }
  const count = async () => (await chartOf({ id }, 'MedicationRequest')).length
  await put('ehr', [drug('a', numbered('7')), drug('b'), drug('c', coded('1')), drug('17'), secret])
  const before = await count()

  const stop = (warning) => Promise.reject(new Error(warning))
  for (const [name, resource] of Object.entries({
    identifier: { ...stopped, id: 'other' },
    content: { ...drug('b'), id: 'other' },
    'id without a code': drug('b', { status: 'stopped' }),
    'id and code': drug('c', { ...coded('1'), status: 'stopped' }),
  }))
    await t.rejects(put('new', [resource], stop), /1 of the resources of one patient/, name)
  const bulk = (prefer) =>
    fhir(1, 'POST', '$import', linesFor([stopped]), {
      'content-type': 'application/fhir+ndjson',
      prefer,
    })
  t.match((await bulk('handling=strict')).text, 'again without handling=strict')
  t.equal(await count(), before, 'nothing is stored')

  t.same((await put('ehr', [stopped])).warnings, [], 'the same source')
  t.same((await put('lab', [drug('c', coded('2'))])).warnings, [], 'only the same id')
  t.same((await put('lab', [drug('d', { id: '17' })])).warnings, [], 'only a counted id')
  t.same((await put('lab', [secret])).warnings, [], 'a restricted record')
  t.match(await put('new', [stopped]), { counts: { newVersions: 0 }, warnings: [/twice/] })
  t.same((await put('new', [stopped])).warnings, [], 'once it has its own records')
  t.match((await bulk('')).text, 'now stored twice')
  t.notMatch((await bulk('handling=strict')).text, 'another source')
}
