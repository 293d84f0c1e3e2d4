/** The labeller on public Synthea data: it closes what notes spell out, and leaves routine data open. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const bulk = corpusPath('fhir-bulk')
const synthea = corpusPath('fhir/synthea')
const skip = bulk && synthea ? false : CORPUS_ABSENT
const labeller = createLabeller()
const isClosed = (resource) =>
  'RV'.includes(labeller.judge(resource.resourceType, resource).confidentiality)
const files = (folder, ending) =>
  readdirSync(folder)
    .filter((name) => name.endsWith(ending))
    .map((name) => readFileSync(join(folder, name)))

t.test('the corpus', { skip }, async (t) => {
  const exported = files(bulk, '.gz').flatMap((bytes) =>
    gunzipSync(bytes)
      .toString()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  )
  const bundled = files(synthea, '.json').flatMap((bytes) =>
    JSON.parse(bytes).entry.map(({ resource }) => resource),
  )
  const ofType = (resources, ...types) =>
    resources.filter(({ resourceType }) => types.includes(resourceType))
  const all = [...exported, ...bundled]

  const restricted = new Set(
    ofType(all, 'Condition')
      .filter(isClosed)
      .map(({ code }) => code.coding[0].display.toLowerCase()),
  )
  t.ok(restricted.size >= 8)
  t.strictSame(
    [...restricted].filter(
      (text) => !isClosed({ resourceType: 'Binary', data: btoa(`History of ${text}.`) }),
    ),
    [],
    'the words cover each restricted condition',
  )
  const telling = ofType(exported, 'DocumentReference').filter(({ content }) =>
    [...restricted].some((text) => atob(content[0].attachment.data).toLowerCase().includes(text)),
  )
  t.ok(telling.length > 900)
  t.ok(telling.every(isClosed), 'no note that names one stays open')

  for (const type of ['Observation', 'Immunization']) {
    const resources = ofType(bundled, type)
    t.ok(
      resources.filter(isClosed).length < resources.length * 0.15,
      `most of type ${type} stay open`,
    )
  }
  t.equal(
    ofType(all, 'Patient', 'Immunization', 'Organization', 'Practitioner', 'Location').filter(
      isClosed,
    ).length,
    0,
  )
})
