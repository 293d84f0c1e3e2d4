// Goal: public exports are accepted as they are, counted right, and neither leak nor close everything.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const options = { labeller: createLabeller() }
const bulk = corpusPath('fhir-bulk')
const synthea = corpusPath('fhir/synthea')
const countTypes = (resources: Iterable<{ resourceType: string }>) =>
  Object.fromEntries(
    [...Map.groupBy(resources, ({ resourceType }) => resourceType)].map(([type, all]) => [
      type,
      all.length,
    ]),
  )

t.test('the bulk export', { skip: bulk === undefined && CORPUS_ABSENT }, async (t) => {
  const counts = JSON.parse(readFileSync(join(bulk!, 'counts.json'), 'utf8'))
  await withImportPlan([bulk!], options, (plan) => {
    t.same(countTypes(plan.summaries()), counts.resources)
    t.equal(plan.patients.length, Object.keys(counts.perPatient).length)
    const telling = plan.patients.flatMap((patient) => {
      const resources = plan.resourcesOf(patient)
      t.same(countTypes(resources), counts.perPatient[patient.sourceIds[0]!])
      const ofType = (type: string) =>
        resources
          .filter(({ resourceType }) => resourceType === type)
          .map(({ confidentiality, bytes }) => ({
            confidentiality,
            json: JSON.parse(Buffer.from(bytes).toString()),
          }))
      const restricted = ofType('Condition')
        .filter(({ confidentiality }) => confidentiality !== 'N')
        .map(({ json }) => json.code.text.toLowerCase().replace(/ \(\w+\)$/, ''))
      return ofType('DocumentReference').filter(({ json }) => {
        const note = Buffer.from(json.content[0].attachment.data, 'base64').toString().toLowerCase()
        return restricted.some((condition) => note.includes(condition))
      })
    })
    t.ok(telling.length > 500, `${telling.length} notes name a restricted condition`)
    t.equal(telling.filter(({ confidentiality }) => confidentiality === 'N').length, 0)
  })
})

t.test('the Synthea bundles', { skip: synthea === undefined && CORPUS_ABSENT }, async (t) => {
  await withImportPlan([synthea!], { ...options, isPreview: true }, (plan) => {
    t.equal(plan.patients.length, 19)
    for (const type of ['Observation', 'Immunization']) {
      const all = [...plan.summaries()].filter(({ resourceType }) => resourceType === type)
      const open = all.filter(({ confidentiality }) => confidentiality === 'N')
      t.ok(open.length / all.length >= 0.85, `${open.length} of ${all.length} ${type}s stay N`)
    }
  })
})
