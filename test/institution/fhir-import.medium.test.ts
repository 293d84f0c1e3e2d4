// Imports through a real custodian socket, against a node in memory.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { importResources } from '../../institution/writes/record-import.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { FakeNode, refused, seed } from '../client/fake-node.ts'
import { ccda, problem, section } from '../helpers/inputs/ccda.ts'
import { openDoor } from '../helpers/custodian-door.ts'

const A = seed(3)
const B = seed(4)
const TAG_KEY = seed(9)
const SOURCE = { system: 'urn:test', value: 'ward' }
const mrn = (value) => ({ system: 'urn:test:mrn', value })
const about = (resourceType, id, more = {}, patient = '1') => ({
  resourceType,
  id,
  subject: { reference: `Patient/${patient}` },
  ...more,
})
const label = (code, lastUpdated) => ({ meta: { security: [{ code }], lastUpdated } })
const citing = (reference) => ({ supportingInfo: [{ reference }] })

async function open(t, otherParts = {}) {
  const { client: door, folder } = await openDoor(t)
  for (const account of [A, B]) await door.keepRelation(account, TAG_KEY)
  const node = new FakeNode()
  node.height = 1
  node.intercept = (method, { subject }) =>
    method === 'record_list'
      ? { items: node.records.filter((each) => each.subject === subject) }
      : undefined
  const chain = chainFromGenesis(node.genesis)
  const account = institutionAccount(chain.id, 1, seed(1))
  const client = createClient({ transport: node, chain, account })
  let files = 0
  const plan = (values, use) => {
    const path = join(folder, `${++files}.ndjson`)
    const isText = typeof values === 'string'
    writeFileSync(path, isText ? values : values.map((value) => JSON.stringify(value)).join('\n'))
    return withImportPlan([path], { labeller: createLabeller() }, use)
  }
  const run = async (values, options = {}) => {
    const stored = []
    const onStored = (subject, { id, resourceType, confidentiality }, { version }) =>
      stored.push(
        `${subject[0] === A[0] ? '' : 'B '}${id ?? resourceType} ${version}${confidentiality}`,
      )
    const given = { subject: A, source: SOURCE, onStored, ...options }
    const result = await plan(values, (each) =>
      importFhir(Object.create({ ...otherParts, client, door, member: 1 }), each, given),
    )
    const open = result.stillOpen.map(({ resource, needed }) => `${resource} ${needed}`)
    return { ...result, stored: stored.sort(), open }
  }
  /** Stores under the names of release 0.1.0, and tells the custodian nothing but keys. */
  const runAsRelease = (values) =>
    plan(values, (each) => {
      const resources = each.allResources().map(({ former, ...one }) => ({ ...one, ...former }))
      const scope = { subject: A, tags: createTagDictionary(TAG_KEY), source: SOURCE }
      const given = { ...scope, custodian: 1, resources }
      return importResources({ client, keyStore: door }, given, () => {})
    })
  return { door, node, run, runAsRelease }
}

t.test('an import uses `door`, which a program may have replaced in a copy', async (t) => {
  const { run } = await open(t, { custodian: {} })
  const { stored } = await run([about('Condition', 'dx')])
  t.same(stored, ['dx 1N'])
})

t.test('a label passes through a record of an earlier import, and across sources', async (t) => {
  const { run } = await open(t)
  const request = about('ServiceRequest', 'order', citing('Condition/dx'))
  await run([request])
  const later = await run([
    about('Condition', 'dx', label('R')),
    about('Observation', 'result', citing('ServiceRequest/order')),
  ])
  t.same([later.stored, later.open], [['dx 1R', 'result 1R'], ['Patient/1 ServiceRequest/order R']])
  const source = { ...SOURCE, value: 'laboratory' }
  const other = await run([about('Observation', 'lab', citing('Condition/dx'))], { source })
  t.same([other.stored, other.open], [['lab 1R'], later.open])
  const again = await run([request])
  t.same([again.stored, again.open], [['order 2R'], []])
})

t.test('a record stays listed while an outdated file cannot close it', async (t) => {
  const { run } = await open(t)
  const version = (time) =>
    about('ServiceRequest', 'order', { ...citing('Condition/dx'), ...label('N', time) })
  await run([version('2024-02-01T00:00:00Z')])
  await run([about('Condition', 'dx', label('V'))])
  const outdated = await run([version('2024-01-01T00:00:00Z')])
  t.same([outdated.stored, outdated.open], [[], ['Patient/1 ServiceRequest/order V']])
})

t.test("a Patient's label holds for later imports of that account, until forgotten", async (t) => {
  const { run, door } = await open(t)
  await run([{ resourceType: 'Patient', id: '1', ...label('V') }])
  t.same((await run([about('Observation', 'a')])).stored, ['a 1V'])
  t.same((await run([about('Observation', 'a', {}, '2')], { subject: B })).stored, ['B a 1N'])
  await door.forgetLabels(A)
  t.same((await run([about('Observation', 'b')])).stored, ['b 1N'])
})

t.test('of two imports at once, the citing resource is closed or listed', async (t) => {
  const { run } = await open(t)
  const both = await Promise.all([
    run([about('ServiceRequest', 'order', citing('Condition/dx'))]),
    run([about('Condition', 'dx', label('V'))]),
  ])
  t.ok(both[0].stored[0] === 'order 1V' || both.some(({ open }) => open.length === 1))
})

t.test('a routed patient gets the shared medications that their resources cite', async (t) => {
  const { run, door } = await open(t)
  await door.claimIdentity(A, toIdentity({ identifiers: [mrn('1')] }), 'add')
  await door.claimIdentity(B, toIdentity({ identifiers: [mrn('2')] }), 'add')
  const { stored, unrouted, warnings } = await run(
    [
      ...['1', '2', '3'].map((id) => ({ resourceType: 'Patient', id, identifier: [mrn(id)] })),
      about('MedicationRequest', 'rx', { medicationReference: { reference: 'Medication/m' } }),
      { resourceType: 'Medication', id: 'm' },
      { resourceType: 'Practitioner', id: 'doctor' },
    ],
    { subject: undefined },
  )
  t.same(stored, ['1 1N', 'B 2 1N', 'm 1N', 'rx 1N'])
  t.match(unrouted, [{ patient: { identifiers: [mrn('3')] }, accounts: { length: 0 } }])
  t.match(warnings, [/belong to no patient.*\b1\b/])
})

t.test('records of release 0.1.0 are recognised, and an overwritten one comes back', async (t) => {
  const { run, runAsRelease } = await open(t)
  const card = (occurrenceDateTime) => ({
    resourceType: 'Bundle',
    entry: [
      { fullUrl: 'resource:0', resource: { resourceType: 'Patient', name: [{ family: 'Ito' }] } },
      {
        fullUrl: 'resource:1',
        resource: {
          resourceType: 'Immunization',
          patient: { reference: 'resource:0' },
          occurrenceDateTime,
        },
      },
    ],
  })
  await runAsRelease([card('2018')])
  await runAsRelease([card('2022')])
  const first = await run([card('2022')])
  t.same(first.stored, [])
  t.match(first.warnings, [/has records but no patient details/])
  const second = await run([card('2018')])
  t.same([second.stored, second.warnings], [['Immunization 1N'], []])
})

t.test(
  'the records of a patient whose chart another institution keeps stay in format 1',
  async (t) => {
    const { node, run } = await open(t)
    const { intercept } = node
    node.intercept = (method, params) => {
      if (method !== 'chart_changes') return intercept(method, params)
      if (params.subject === toHex(A)) throw refused('RPC_NOT_FOUND')
      return { head: null, rows: [], originals: 0 }
    }
    await t.rejects(run([about('Observation', 'a')], { format: 2 }), { code: 'USAGE_SUBJECT' })
    t.same([(await run([about('Observation', 'a')])).stored, node.records.length], [['a 1N'], 1])
  },
)

t.test('a C-CDA document is stored once, and a later one adds only what is new', async (t) => {
  const { run } = await open(t)
  const levels = ({ stored }) => stored.map((each) => each.slice(-2)).sort()
  const first = ccda(section('11450-4', [problem('195967001')]))
  t.same(levels(await run(first)), ['1N', '1N', '1N'], 'the patient, the problem and the original')
  t.same(levels(await run(first)), [])
  const later = ccda(section('11450-4', [problem('195967001'), problem('86406008')]))
  t.same(levels(await run(later)), ['1V', '1V'], 'HIV under the same entry id, and its original')
})
