import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { BUNDLE_LIMITS, readBundle, type FhirResource } from '../../interop/fhir/bundle.ts'
import { requireOnePatient } from '../../interop/fhir/record.ts'
import { importResources } from '../../institution/writes/record-import.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { FakeNode, refused, seed } from '../client/fake-node.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const bundleOf = (...entry: unknown[]): Uint8Array => utf8(JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry }))

function caught(run: () => unknown): { code: string | undefined; details: Record<string, unknown> } {
  try {
    run()
  } catch (error) {
    return { code: errorCode(error), details: (error as { details: Record<string, unknown> }).details }
  }
  return { code: undefined, details: {} }
}

t.test('what is not a bundle is refused with a code, and the message never quotes the input', async (t) => {
  t.match(caught(() => readBundle(utf8('{"secret": "Priya Haddad" oops'))), { code: 'FHIR_NOT_JSON', details: { position: Number } })
  t.match(caught(() => readBundle(new Uint8Array([0xff, 0xfe, 0x00]))), { code: 'FHIR_NOT_JSON' })
  t.match(caught(() => readBundle(utf8('[]'))), { code: 'FHIR_NOT_A_BUNDLE' })
  t.match(caught(() => readBundle(utf8('"Bundle"'))), { code: 'FHIR_NOT_A_BUNDLE' })
  t.match(caught(() => readBundle(utf8('{"resourceType":"Patient"}'))), { code: 'FHIR_NOT_A_BUNDLE' })
  t.match(caught(() => readBundle(utf8('{"resourceType":"Bundle","entry":{}}'))), { code: 'FHIR_NOT_A_BUNDLE' })
  let text = ''
  try { readBundle(utf8('{"secret": "Priya Haddad" oops')) } catch (error) { text = JSON.stringify({ ...(error as object), message: String(error), cause: String((error as Error).cause) }) }
  t.notMatch(text, /Priya|Haddad|secret/)
})

t.test('a bad entry is named by its index and the rule, and the bundle is refused whole', async (t) => {
  const good = { resource: { resourceType: 'Patient', id: 'a' } }
  for (const [bad, rule] of [
    [{}, /must have a resource/], [3, /must be an object/], [{ resource: 'x' }, /resource must be an object/], [{ resource: { id: 'b' } }, /resourceType/],
    [{ resource: { resourceType: 'patient<script>' } }, /resourceType/],
  ] as const) {
    t.match(caught(() => readBundle(bundleOf(good, bad))), { code: 'FHIR_BAD_ENTRY', details: { entry: 1, rule } })
  }
  t.match(caught(() => readBundle(utf8('{"resourceType":"Bundle","entry":[{"resource":{"resourceType":"Patient"},"resource":{"resourceType":"Basic"}}]}'))), { code: 'FHIR_NOT_JSON' })
})

t.test('size, depth and entry count are bounded at their edges', async (t) => {
  const one = bundleOf({ resource: { resourceType: 'Basic', id: 'abc' } })
  t.equal(readBundle(one, { ...BUNDLE_LIMITS, bundleBytesMax: one.length }).length, 1)
  t.match(caught(() => readBundle(one, { ...BUNDLE_LIMITS, bundleBytesMax: one.length - 1 })), { code: 'FHIR_TOO_LARGE' })
  t.equal(readBundle(one, { ...BUNDLE_LIMITS, depthMax: 4 }).length, 1)
  t.match(caught(() => readBundle(one, { ...BUNDLE_LIMITS, depthMax: 3 })), { code: 'FHIR_TOO_LARGE', details: { depthMax: 3 } })
  t.match(caught(() => readBundle(one, { ...BUNDLE_LIMITS, entryCountMax: 0 })), { code: 'FHIR_TOO_LARGE', details: { entryCount: 1 } })
  t.equal(readBundle(bundleOf({ resource: { resourceType: 'Binary', data: 'A'.repeat(20 * 1024 * 1024) } })).length, 1, 'one scan does not refuse the rest')
  t.match(caught(() => readBundle(utf8('['.repeat(200_000)))), { code: 'FHIR_TOO_LARGE' }, 'deep nesting is found before anything is parsed')
})

t.test('a record keeps the sender\'s bytes: decimals, escapes and spacing survive', async (t) => {
  const inner = '{ "resourceType":"Observation", "valueQuantity": {"value": 1.20}, "note":[{"text":"a \\"}]\\\\ \\u00e9 {"}] }'
  const [resource] = readBundle(utf8(`\n{"resourceType":"Bundle", "entry" : [ {"resource" :${inner} , "fullUrl":"urn:uuid:1"} ] }\n`))
  t.equal(new TextDecoder().decode(resource?.bytes), inner)
  t.equal(resource?.reference, 'urn:uuid:1')
})

t.test('a bundle without entries is empty, not an error', async (t) => {
  t.same(readBundle(utf8('{"resourceType":"Bundle","type":"collection"}')), [])
  t.same(readBundle(utf8('{"resourceType":"Bundle","entry":[]}')), [])
})

t.test('code, date, author and subject come from the field of each type; the author falls back to the encounter', async (t) => {
  const [, , observation, condition, odd] = readBundle(bundleOf(
    { fullUrl: 'urn:uuid:p', resource: { resourceType: 'Patient', id: 'p', birthDate: '1980-01-01' } },
    { fullUrl: 'urn:uuid:e', resource: { resourceType: 'Encounter', id: 'e', subject: { reference: 'urn:uuid:p' }, participant: [{ individual: { reference: 'Practitioner/7' } }] } },
    { resource: { resourceType: 'Observation', id: 'o', subject: { reference: 'urn:uuid:p' }, encounter: { reference: 'urn:uuid:e' }, effectiveDateTime: '2020-05-01T03:12:11-04:00',
      code: { coding: [{ display: 'no system' }, { system: 'http://loinc.org', code: '718-7' }, { system: 'urn:local', code: 'HB' }] } } },
    { resource: { resourceType: 'Condition', id: 'c', recordedDate: '2020-05', recorder: { reference: 'Practitioner/9' }, code: { coding: [{ system: 'http://snomed.info/sct', code: '38341003' }] } } },
    { resource: { resourceType: 'constructor'.replace('c', 'C'), date: 'soon' } },
  ))
  t.match(observation, { code: { system: 'http://loinc.org', code: '718-7' }, date: '2020-05-01T03:12:11-04:00', author: 'Practitioner/7', subject: 'urn:uuid:p', class: 'clinical' })
  t.equal(observation?.codes.length, 2)
  t.match(condition, { author: 'Practitioner/9', date: '2020-05' })
  t.equal(odd?.date, undefined, 'a date that is not a FHIR date is left out')
})

t.test('a bundle of several patients is refused before anything is stored; one patient under several names is one', async (t) => {
  const patient = (id: string): object => ({ fullUrl: `https://hospital.example/fhir/Patient/${id}`, resource: { resourceType: 'Patient', id } })
  const about = (reference: string): object => ({ resource: { resourceType: 'Condition', subject: { reference } } })
  const names = ['Patient/a', 'urn:uuid:a', 'https://hospital.example/fhir/Patient/a', 'Patient/a/_history/2']
  for (const one of [[patient('a'), ...names.map(about)], names.map(about), [patient('a'), about('Group/b'), about('#b'), { resource: { resourceType: 'Organization', id: 'b' } }]]) {
    t.doesNotThrow(() => requireOnePatient(readBundle(bundleOf(...one))))
  }
  const elsewhere = 'https://clinic.example/fhir/Patient/a'
  const contained = (value: string): object => ({ resource: { resourceType: 'Condition', contained: [{ resourceType: 'Patient', id: 'p', identifier: [{ value: '0' }, { value }] }], subject: { reference: '#p' } } })
  const numbered = { resource: { resourceType: 'Patient', id: 'a', identifier: [{ value: '1' }] } }
  t.doesNotThrow(() => requireOnePatient(readBundle(bundleOf(numbered, contained('1')))))
  for (const several of [
    [patient('a'), patient('b')], [patient('a'), about('Patient/b')], [about('Patient/a'), about('urn:uuid:b')], [numbered, contained('2')],
    [patient('a'), about(elsewhere)], [about(names[2]!), about(elsewhere)], [patient('a'), { ...about('Patient/a'), fullUrl: 'https://clinic.example/fhir/Condition/c' }],
  ]) {
    const resources = readBundle(bundleOf(...several))
    await t.rejects(importResources({} as never, { resources } as never, () => t.fail('stored')), { code: 'FHIR_SEVERAL_PATIENTS', details: { entry: 1 } })
  }
})

/** What an import needs, with a node that keeps records and a custodian that keeps keys. */
function importer() {
  const node = new FakeNode()
  node.height = 1
  const keys = new Map<string, { readonly changedMs?: number }>()
  const chain = chainFromGenesis(node.genesis)
  const keyStore = {
    keep: async ({ record, version, ...rest }: { record: Uint8Array; version: number; changedMs?: number }) => void keys.set(`${toHex(record)} ${version}`, rest),
    findKeys: async ({ record, version }: { record: string; version: number }) => keys.get(`${record} ${version}`),
  }
  return { node, keys, parts: { client: createClient({ transport: node, chain, account: institutionAccount(chain.id, 1, seed(1)) }), keyStore } }
}

t.test('an import that broke off is finished by the same call, which stores nothing twice', async (t) => {
  const { node, keys, parts } = importer()
  const heartRate = { resource: { resourceType: 'Observation', status: 'final' } }
  const resources = readBundle(bundleOf({ resource: { resourceType: 'Patient', id: 'a' } }, heartRate, heartRate, { resource: { resourceType: 'Condition', id: 'c' } }))
  const run = async (subject = seed(3)): Promise<number[]> => {
    const stored: number[] = []
    const given = { subject, tags: createTagDictionary(seed(9)), custodian: 1, resources, source: { system: 'urn:test', value: '1' } }
    await importResources(parts, given, ({ entry }) => stored.push(entry), 1).catch((error: unknown) => t.equal(errorCode(error), 'TX_TOO_LARGE'))
    return stored
  }
  let sent = 0
  node.intercept = (method) => { if (method === 'tx_send' && ++sent === 3) throw refused('TX_TOO_LARGE') }
  t.same([await run(), await run(), await run()], [[0, 1], [2, 3], []], 'two that say the same are two')
  t.equal((await run(seed(4))).length, 4, 'ids that another patient has taken keep nobody from storing')
  t.equal(new Set(node.records.map(({ record }) => record)).size, 8)
  Object.assign(node.records[0]!, { registrar: toHex(seed(7)) })
  t.same([await run(), await run()], [[0], []], 'what somebody else has registered under an id is not the resource')
  keys.clear()
  t.same([await run(), await run()], [[0, 1, 2, 3], []], 'records whose keys the custodian has lost are stored anew, once')
  // Another institution's patient: nobody here is told of the record, and the ledger takes no second one under its id.
  node.records.length = 0
  node.intercept = (method) => { if (method === 'tx_send') node.result = node.result === 'OK' && node.records.length === 0 ? 'VERSION_NOT_NEXT' : 'OK' }
  t.equal((await run()).length, 4)
  t.notOk(node.calls.includes('chain_proofs'), 'no certificate is needed')
})

t.test('what has changed becomes the next version of its record, and another export of the same stores nothing', async (t) => {
  const { node, parts } = importer()
  const condition = { resourceType: 'Condition', id: 'c', subject: { reference: 'Patient/1' }, note: [{ text: 'a  b' }] }
  const entry = (resource: object, host = 'a'): object => ({ fullUrl: `https://${host}.example/fhir/Condition/c`, resource })
  const run = async (entries: readonly object[], { indent = 0, value = 'ward' } = {}): Promise<string> => {
    const stored: string[] = []
    const resources = readBundle(utf8(JSON.stringify({ resourceType: 'Bundle', entry: entries }, null, indent)))
    await importResources(parts, { subject: seed(3), tags: createTagDictionary(seed(9)), custodian: 1, resources, source: { system: 'urn:test', value } }, ({ confidentiality }, { version }) => stored.push(`${version}${confidentiality}`))
    return stored.join(' ')
  }
  const closed = { ...condition, meta: { security: [{ code: 'V' }] } }
  t.equal(await run([entry(condition)]), '1N')
  t.equal(await run([entry(condition)], { indent: 2 }), '', 'laid out otherwise')
  t.equal(await run([entry(condition, 'b')]), '', 'from the same server under another address')
  t.equal(await run([{ resource: { resourceType: 'Patient', id: '1' }, fullUrl: 'urn:uuid:1' }, { resource: condition, fullUrl: 'urn:uuid:c' }]), '1N', 'only the patient is new')
  t.equal(await run([entry(closed)]), '2V')
  t.equal(await run([entry(condition)]), '', 'an older export does not open again what a correction has closed')
  t.equal(await run([entry({ ...condition, note: [{ text: 'a b' }] })]), '3N', 'white space in a text is content')
  t.equal(await run([entry(closed)]), '4V', 'what was opened is closed again')
  t.equal(new Set(node.records.map(({ record }) => record)).size, 2)
  t.equal(await run([entry(condition)], { value: 'laboratory' }), '1N', 'another system has ids of its own')
  t.equal(await run([entry({ ...condition, subject: { reference: 'Patient/2' } })]), '1N')
  t.equal(await run([entry({ ...condition, subject: { reference: 'https://a.example/fhir/Patient/1' } }, 'b')]), '1N', 'so has another server, whose resources stand beside the patient\'s own')
  const prescription = { resource: { resourceType: 'MedicationRequest', id: 'm', subject: condition.subject, reasonReference: [{ reference: 'Condition/c' }] } }
  t.same([await run([prescription]), await run([prescription, entry(closed)])], ['1N', '2V'], 'the same content that turns out to tell of something closed')
  const history = ['2026-01-02T00:00:00+02:00', '2026-01-01T23:00:00Z', '2025-01-01T00:00:00Z'].map((lastUpdated, i) => entry({ ...condition, id: 'h', meta: { lastUpdated, security: [{ code: 'VRN'[i] }] } }))
  t.equal(await run(history.map((each) => ({ ...each, fullUrl: 'Condition/h' }))), '1N 2V 3R', 'a history is stored in its order')
  const marks = node.records.flatMap(({ provenance, record }) => [provenance.source, record])
  t.equal(new Set(marks).size, node.records.length + new Set(node.records.map(({ record }) => record)).size, 'the ledger does not tell which records say the same')
})

t.test('an export that calls its entries otherwise each time stores nothing anew', async (t) => {
  const { node, parts } = importer()
  const run = async (mark: string, code: string): Promise<number> => {
    let stored = 0
    const resources = readBundle(bundleOf(
      { fullUrl: `urn:uuid:${mark}-1`, resource: { resourceType: 'Patient', id: '1' } }, { fullUrl: `urn:uuid:${mark}-2`, resource: { resourceType: 'Encounter', id: '1', subject: { reference: `urn:uuid:${mark}-1` } } },
      { fullUrl: `urn:uuid:${mark}-3`, resource: { resourceType: 'Condition', id: '1', code: { text: code }, subject: { reference: `urn:uuid:${mark}-1` }, encounter: { reference: `urn:uuid:${mark}-2` } } },
    ))
    await importResources(parts, { subject: seed(3), tags: createTagDictionary(seed(9)), custodian: 1, resources, source: { system: 'urn:test', value: '1' } }, () => stored++)
    return stored
  }
  t.same([await run('a', 'x'), await run('b', 'x'), await run('c', 'y')], [3, 0, 1])
  t.equal(node.records.at(-1)?.version, 2, 'and what has changed is a new version')
})

t.test('exports may come in any order where they tell their times; without times the last one counts, but opens nothing that was closed', async (t) => {
  const { keys, parts } = importer()
  const run = async (...versions: readonly string[]): Promise<string> => {
    const stored: string[] = []
    const resources = readBundle(bundleOf(...versions.map((version) => {
      const [id, code, text, lastUpdated] = version.split(' ')
      return { resource: { resourceType: 'Condition', id, note: [{ text }], meta: { ...(lastUpdated && { lastUpdated }), security: [{ code }] } } }
    })))
    await importResources(parts, { subject: seed(3), tags: createTagDictionary(seed(9)), custodian: 1, resources, source: { system: 'urn:test', value: '1' } }, ({ confidentiality }, { version }) => stored.push(`${version}${confidentiality}`))
    return stored.join(' ')
  }
  const inTurn = async (...exports: readonly string[]): Promise<string[]> => {
    const stored: string[] = []
    for (const each of exports) stored.push(await run(each))
    return stored
  }
  const [january, february, march, april] = ['N a 2025-01-01', 'N b 2025-02-01', 'V c 2025-03-01', 'N a 2025-04-01'].map((each) => `timed ${each}T00:00:00Z`) as [string, string, string, string]
  t.same(await inTurn(january, march, february, march, april, march), ['1N', '2V', '', '', '3N', ''])
  t.same(await inTurn('ahead N a 2999-01-01T00:00:00Z', 'ahead V b 2999-01-01T00:00:00Z', 'ahead V b 2999-01-01T00:00:00Z'), ['1N', '2V', ''], 'a clock that is wrong stops nothing')
  t.same(await inTurn('untimed N a', 'untimed N b', 'untimed N a', 'untimed V c', 'untimed N b', 'untimed N d', 'untimed V c'), ['1N', '2N', '3N', '4V', '', '5N', '6V'])
  t.same([await run('history N b', 'history N a'), await run('history N b', 'history N a')], ['1N 2N', ''], 'a history is stored once')
  for (const key of [...keys.keys()].filter((each) => each.endsWith(' 2'))) keys.delete(key)
  t.same([await run('history N a'), await run('history N b')], ['', '3N'], 'after a restore, what the custodian has no keys of')
})

t.test('the patient is found in whatever field the type names them, by reference or by identifier', async (t) => {
  const mrn = (value: string): object => ({ identifier: { system: 'urn:mrn', value } })
  const patient = { resource: { resourceType: 'Patient', id: 'a', identifier: [{ system: 'urn:mrn', value: '1' }] } }
  const staff = { actor: { reference: 'Practitioner/7' } }
  const fields: [string, (target: object) => object][] = [
    ['Coverage', (beneficiary) => ({ beneficiary })], ['ResearchSubject', (individual) => ({ individual })], ['EnrollmentRequest', (candidate) => ({ candidate })],
    ['Appointment', (actor) => ({ participant: [staff, { actor }] })], ['Task', (target) => ({ for: target })], ['Observation', (subject) => ({ subject })],
  ]
  for (const [resourceType, about] of fields) {
    const subjects = (...targets: object[]): unknown[] => readBundle(bundleOf(patient, ...targets.map((target) => ({ resource: { resourceType, ...about(target) } })))).slice(1).map(({ subject }) => subject)
    t.strictSame(subjects({ reference: 'Patient/a' }, { reference: 'Patient/b' }, { type: 'Patient', ...mrn('1') }, { type: 'Patient', ...mrn('2') }), ['Patient/a', 'Patient/b', 'Patient/a', 'Patient?identifier=urn:mrn|2'], resourceType)
  }
  const [, observation, appointment, group] = readBundle(bundleOf(patient, { resource: { resourceType: 'Observation', subject: mrn('2') } }, { resource: { resourceType: 'Appointment', participant: [staff] } }, { resource: { resourceType: 'Observation', subject: { type: 'Group', ...mrn('1') } } }))
  t.strictSame([observation, appointment, group].map((resource) => resource?.subject), ['Patient?identifier=urn:mrn|2', 'Patient/a', undefined])
})

const synthea = corpusPath('fhir/synthea')
t.test('all 21 Synthea files (19 patients, hospitals, practitioners) map to 2,684 resources', { skip: synthea === undefined ? CORPUS_ABSENT : false }, async (t) => {
  const byType = new Map<string, FhirResource[]>()
  let inPatientFiles = 0
  let total = 0
  for (const file of readdirSync(synthea!).filter((name) => name.endsWith('.json')).sort()) {
    const resources = readBundle(readFileSync(join(synthea!, file)))
    total += resources.length
    requireOnePatient(resources)
    if (resources.some(({ resourceType }) => resourceType === 'Patient')) inPatientFiles += resources.length
    for (const resource of resources) byType.set(resource.resourceType, [...(byType.get(resource.resourceType) ?? []), resource])
  }
  t.equal(total, 2684, 'counted as entries over all files')
  t.equal(inPatientFiles, 2480, 'of them in the files of the 19 patients')
  t.equal(byType.get('Patient')?.length, 19)
  const all = [...byType.values()].flat()
  const directory = new Set(['Organization', 'Practitioner', 'Patient'])
  for (const resource of all) {
    if (JSON.parse(new TextDecoder().decode(resource.bytes)).resourceType !== resource.resourceType) t.fail(`bytes of another resource: ${resource.reference}`)
    if (directory.has(resource.resourceType)) continue
    if (resource.subject === undefined) t.fail(`no subject: ${resource.resourceType} ${resource.reference}`)
    if (resource.author === undefined && !['Goal', 'AllergyIntolerance'].includes(resource.resourceType)) t.fail(`no author: ${resource.resourceType} ${resource.reference}`)
    if (resource.date === undefined && resource.resourceType !== 'Goal') t.fail(`no date: ${resource.resourceType} ${resource.reference}`)
    if (resource.code === undefined && resource.resourceType !== 'Goal') t.fail(`no code: ${resource.resourceType} ${resource.reference}`)
  }
  t.ok(byType.get('Organization')?.every(({ confidentiality }) => confidentiality === 'U'))
  t.ok(byType.get('Claim')?.every((resource) => resource.class === 'claim'))
  const restricted = all.filter(({ sensitivities }) => sensitivities.length > 0)
  t.ok(restricted.length > 40 && restricted.length < 400, `${restricted.length} sensitive`)
  const claimsOfSensitive = byType.get('Claim')?.filter(({ sensitivities }) => sensitivities.length > 0).length ?? 0
  t.ok(claimsOfSensitive > 0, 'a claim is as sensitive as the diagnosis it names')
})
