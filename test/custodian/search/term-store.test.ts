// The terms that a custodian derives, keeps and destroys.
import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { recordTerms } from '../../../custodian/search/item-terms.ts'
import { encodeBlock, decodeItems } from '../../../custodian/search/patient-block.ts'
import { TermCatalog } from '../../../custodian/search/term-catalog.ts'
import { TermStore } from '../../../custodian/search/term-store.ts'
import { concatBytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { PATIENT_KEY } from '../../../privacy/search/segment.ts'
import { testDirectory } from '../../helpers/directory.ts'

const filled = (length, value) => new Uint8Array(length).fill(value)
const ana = filled(32, 1)
const ben = filled(32, 2)
const id = filled(16, 9)
const item = (subject, key, value) => ({
  subject,
  key,
  version: 1,
  date: '2024-03',
  flagged: false,
  terms: [{ field: 'code', value }],
})
const first = item(ana, filled(16, 3), '|é1')
const second = item(ana, filled(16, 4), '|a2')
const patient = item(ana, PATIENT_KEY, 'mrn|1')
const other = item(ben, filled(16, 3), '|b1')
const blocks = () => [encodeBlock(ana, 1, [patient, first, second]), encodeBlock(ben, 1, [other])]
const ofFirst = { subject: ana, all: false, records: [concatBytes(first.key, filled(16, 1))] }

async function open(directory) {
  const store = new TermStore(directory, filled(32, 7))
  await store.start((error) => t.error(error))
  return store
}
const valuesIn = async (store) =>
  (await store.blocks(id)).flatMap(decodeItems).map(({ terms }) => terms[0].value)

t.test('an erasure destroys its terms only, and the mark outlasts a restart', async (t) => {
  const directory = testDirectory(t)
  const store = await open(directory)
  await store.add(id, blocks())
  t.same(decodeItems(blocks()[0]), [patient, first, second])
  await store.erase([{ ...ofFirst, records: [filled(32, 8)] }])
  t.equal(store.get(id).stale, false, 'a record that is not indexed changes nothing')
  await store.erase([ofFirst])
  const again = await open(directory)
  t.match(again.get(id), { stale: true, records: 2 })
  t.same(await valuesIn(again), ['mrn|1', '|a2', '|b1'])
  await again.erase([{ subject: ana, all: true, records: [] }])
  t.same(await valuesIn(again), ['|b1'])
})

t.test('terms that were read before an erasure are not written after it', async (t) => {
  const store = await open(testDirectory(t))
  await store.reading(async () => {
    await store.erase([ofFirst])
    await store.add(id, blocks())
  })
  t.same(await valuesIn(store), ['mrn|1', '|a2', '|b1'])
  t.equal(store.get(id).stale, true, 'its segment has them, so it must be rewritten')
})

t.test('a record has the terms of its type, codes, components, drug and category', async (t) => {
  const concept = (code) => ({ coding: [{ system: 'urn:s', code }] })
  const termsOf = (resourceType, content) =>
    recordTerms({ resourceType, codes: [{ system: 'urn:s', code: 'a' }] }, utf8Bytes(content))
      .terms.map(({ field, value }) => `${field} ${value}`)
      .filter((term) => !term.includes(' |'))
  const resource = JSON.stringify({
    resourceType: 'Observation',
    category: [concept('vital')],
    component: [{ code: concept('b') }, { code: concept('a') }, null],
    medicationCodeableConcept: concept('drug'),
  })
  t.same(termsOf('Observation', resource), [
    'date any',
    'type Observation',
    'category urn:s|vital',
    'code urn:s|a',
    'code urn:s|drug',
    'code urn:s|b',
  ])
  for (const content of [resource, '%PDF', 'null'])
    t.same(termsOf('Binary', content), ['date any', 'type Binary', 'code urn:s|a'])
})

t.test('a start reads only the files that its catalog does not know as they are', async (t) => {
  const directory = testDirectory(t)
  const catalog = join(directory, 'terms.db')
  const copy = join(directory, 'copy')
  let store = await open(directory)
  await store.add(id, blocks())
  await store.add(filled(16, 8), [encodeBlock(ben, 1, [other])])
  const entered = t.capture(TermCatalog.prototype, 'put', TermCatalog.prototype.put)
  async function restart(meanwhile) {
    await store.close()
    meanwhile()
    entered()
    store = await open(directory)
    return [entered().length, (await store.held(ana, 'versions')).length]
  }
  t.same(await restart(() => rmSync(catalog)), [2, 1], 'a folder of release 0.2.0')
  t.same(await restart(() => copyFileSync(catalog, copy)), [0, 1])
  await store.erase([{ subject: ana, all: true, records: [] }])
  t.same(await restart(() => copyFileSync(copy, catalog)), [1, 0], 'a kill after the file')
})
