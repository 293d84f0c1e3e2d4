// Which elements are logical references, which records they find, and what a write stores of them.
import { deepStrictEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import {
  dropResolved,
  logicalReferencesIn,
  resolvedMembers,
} from '../../../gateway/fhir/read/logical-references.ts'
import { firstRivals, Names, onlyTarget } from '../../../interop/fhir/record-references.ts'
import { servedOf } from '../../../gateway/fhir/read/served.ts'

const identifier = { system: 'urn:example:numbers', value: '1' }
const typesIn = (json) => logicalReferencesIn(json).map(({ type }) => type)

t.test('only a Reference without a reference is logical', async (t) => {
  const dose = {
    resourceType: 'MedicationAdministration',
    context: { identifier },
    request: { identifier },
    device: [{ identifier, type: 'http://hl7.org/fhir/StructureDefinition/Device' }],
    partOf: [{ identifier }, { identifier, reference: '#a' }, { identifier: {} }],
  }
  t.strictSame(typesIn(dose), ['Encounter', 'MedicationRequest', 'Device', undefined])
  t.same(typesIn({ resourceType: 'Bundle', entry: [{ resource: dose }] }), [])
  t.same(
    typesIn({ payment: { identifier, type: {} }, insurance: [{ identifier, focal: true }] }),
    [],
  )
})

t.test('an identifier finds one record, or none', async (t) => {
  const as = (code) => ({ ...identifier, type: { coding: [{ code }] } })
  function find(wanted, ...records) {
    const targets = records.map((more, at) => {
      const json = { resourceType: 'DocumentReference', id: `r${at}`, ...more }
      const bytes = Buffer.from(JSON.stringify(json))
      return servedOf({ record: Uint8Array.of(at), descriptor: {}, bytes }).target
    })
    const [sought] = logicalReferencesIn({ focus: { identifier: wanted } })
    return onlyTarget(new Names(targets).withIdentifier('DocumentReference', sought.identifier))
      ?.sourceId
  }
  const plain = { identifier: [identifier] }
  const letter = { masterIdentifier: identifier }
  t.equal(find(identifier, { ...plain, ...letter }), 'r0')
  t.equal(find(identifier, plain, letter), undefined)
  t.equal(find({ value: '1' }, plain), undefined)
  t.equal(find({ ...identifier, system: 'urn:example:other' }, plain), undefined)
  t.equal(find(identifier, { ...plain, status: 'entered-in-error' }, plain), 'r1')
  t.equal(find(identifier, { ...letter, relatesTo: [{ target: { identifier } }] }, letter), 'r1')
  t.equal(find(as('PLAC'), { identifier: [as('FILL')] }, { identifier: [as('PLAC')] }), 'r1')
})

t.test('the first rivals decide as all of them would, whichever record cites', async (t) => {
  const targets = Array.from({ length: 10 }, (_, at) => ({ id: `r${at}`, isVoid: at > 4 }))
  const target = fc.constantFrom(...targets)
  const property = fc.property(fc.array(target), target, (found, citing) => {
    const decide = (rivals) => onlyTarget(rivals.filter((each) => each !== citing))
    equal(decide(firstRivals(found)), decide(found))
  })
  await t.resolves(fc.assert(property, { seed: 176, numRuns: 1000 }))
  t.equal(firstRivals(targets).length, 6)
})

t.test('a write undoes what serving has added', async (t) => {
  const extension = fc.array(fc.record({ url: fc.string() }), { minLength: 1 })
  const holder = fc.record(
    { identifier: fc.constant(identifier), display: fc.string(), extension },
    { requiredKeys: ['identifier'] },
  )
  const property = fc.property(fc.array(holder), fc.boolean(), (focus, needsId) => {
    const json = structuredClone({ focus })
    const found = logicalReferencesIn(json)
    equal(found.length, focus.length)
    for (const { holder } of found) Object.assign(holder, resolvedMembers(holder, 'Goal/a'))
    dropResolved(json, () => needsId)
    const expected = focus.map((each) => ({ ...each, ...(needsId && { reference: 'Goal/a' }) }))
    deepStrictEqual(json.focus, structuredClone(expected))
  })
  await t.resolves(fc.assert(property, { seed: 176 }))
})
