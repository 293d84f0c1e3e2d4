import t from 'tap'
import { readBundle } from '../../interop/fhir/bundle.ts'
import { compareConfidentiality, joinVerdicts, judgeSensitivity, sensitivityOf } from '../../interop/fhir/sensitivity.ts'

const snomed = (code: string): object => ({ coding: [{ system: 'http://snomed.info/sct', code }] })
const icd = (code: string): ReturnType<typeof sensitivityOf> => sensitivityOf({ system: 'http://hl7.org/fhir/sid/icd-10-cm', code })

t.test('a label never lowers what a code raises, and a code never lowers a label', async (t) => {
  const label = (code: string): object => ({ security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code }] })
  t.match(judgeSensitivity('Condition', { meta: label('N'), code: snomed('86406008') }), { confidentiality: 'V', sensitivities: ['HIV'] })
  t.match(judgeSensitivity('Condition', { meta: label('V'), code: snomed('38341003') }), { confidentiality: 'V', sensitivities: { length: 0 } })
  t.match(judgeSensitivity('Condition', { meta: label('U'), code: snomed('38341003') }), { confidentiality: 'N' })
  t.match(judgeSensitivity('Condition', { meta: { security: [{ system: 'urn:typo', code: 'ETH' }] } }), { confidentiality: 'V', sensitivities: ['SUD'] }, 'a label counts with any system')
  t.match(judgeSensitivity('Condition', { meta: { security: [{ code: 'toString' }] } }), { confidentiality: 'R', sensitivities: { length: 0 } }, 'an unknown label closes')
})

t.test('a sender\'s label counts wherever R4 has a place for it, and in words that are not in the table', async (t) => {
  const security = (code: string, system = 'http://terminology.hl7.org/CodeSystem/v3-ActCode'): object => ({ security: [{ system, code }] })
  t.match(judgeSensitivity('DocumentReference', { securityLabel: [{ coding: [{ code: 'R' }] }, { coding: [{ code: 'HIV' }] }] }), { confidentiality: 'V', sensitivities: ['HIV'] })
  t.match(judgeSensitivity('Composition', { confidentiality: 'V' }), { confidentiality: 'V' })
  const levels = (meta: object): string => readBundle(new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', meta, entry: [{ resource: { resourceType: 'Condition' } }] }))).map(({ confidentiality }) => confidentiality).join()
  t.equal(levels(security('V')), 'V', 'the label of a bundle holds for its entries')
  t.equal(levels({}), 'N')
  for (const [code, level] of [['MST', 'V'], ['SPI', 'R'], ['TBOO', 'R'], ['NEWPOLICY', 'R']] as const) t.match(judgeSensitivity('Condition', { meta: security(code) }), { confidentiality: level }, code)
  t.match(judgeSensitivity('Condition', { meta: security('HTEST', 'http://terminology.hl7.org/CodeSystem/v3-ActReason') }), { confidentiality: 'N' }, 'a purpose is no sensitivity')
})

t.test('a code counts wherever it stands: reasons, components, contained resources', async (t) => {
  for (const resource of [
    { reasonCode: [snomed('192127007')] }, { component: [{ code: snomed('192127007') }] }, { contained: [{ resourceType: 'Condition', code: snomed('192127007') }] },
    { item: [{ productOrService: snomed('192127007') }] },
  ]) t.match(judgeSensitivity('Basic', resource), { confidentiality: 'R', sensitivities: ['MH'] })
})

t.test('the same code in another system means nothing, and directories are open', async (t) => {
  t.equal(sensitivityOf({ system: 'http://loinc.org', code: '86406008' }), undefined)
  t.match(judgeSensitivity('Organization', {}), { confidentiality: 'U' })
  t.match(judgeSensitivity('Observation', {}), { confidentiality: 'N' })
})

t.test('ICD-10-CM goes by the longest prefix', async (t) => {
  t.equal(icd('B20'), 'HIV')
  t.equal(icd('F11.20'), 'OPIOIDUD')
  t.equal(icd('F31.9'), 'PSY')
  t.equal(icd('F32.1'), 'MH')
  t.equal(icd('O04.5'), 'SEX')
  t.equal(icd('O03.9'), 'PREGNANT')
  for (const system of ['http://hl7.org/fhir/sid/icd-10', 'http://fhir.de/CodeSystem/bfarm/icd-10-gm', 'urn:oid:2.16.840.1.113883.6.3']) t.equal(sensitivityOf({ system, code: 'B24' }), 'HIV', system)
  for (const system of ['http://www.cms.gov/Medicare/Coding/ICD10', 'http://hl7.org/fhir/sid/icd-10-pcs']) t.equal(sensitivityOf({ system, code: 'B2111ZZ' }), undefined, 'a procedure')
  t.equal(icd('I10'), undefined)
})

t.test('a diagnosis is judged the same however its code is written', async (t) => {
  for (const code of ['O98.711', 'O98711', 'b20', 'B20']) t.equal(icd(code), 'HIV', code)
  for (const code of ['O80', 'O24.410', 'Z37.0', 'Z39.2', 'Z3A.20']) t.equal(icd(code), 'PREGNANT', code)
  t.equal(icd('Z332'), 'SEX')
  for (const [oid, code] of [['6.96', '86406008'], ['6.1', '7917-8'], ['6.88', '1486838']] as const) t.equal(sensitivityOf({ system: `urn:oid:2.16.840.1.113883.${oid}`, code }), 'HIV', oid)
})

t.test('levels are ordered U < L < M < N < R < V and joins take the highest', async (t) => {
  t.same([...'VUNRLM'].sort((a, b) => compareConfidentiality(a as 'U', b as 'U')).join(''), 'ULMNRV')
  t.same(joinVerdicts({ confidentiality: 'R', sensitivities: ['MH'] }, { confidentiality: 'N', sensitivities: ['HIV', 'MH'] }), { confidentiality: 'R', sensitivities: ['HIV', 'MH'] })
})

t.test('sensitivity spreads to what tells of it, through chains and circles, and not through the encounter', async (t) => {
  const entry = (id: string, resource: object): object => ({ fullUrl: `urn:uuid:${id}`, resource: { id, ...resource } })
  const reference = (id: string): object => ({ reference: `urn:uuid:${id}` })
  const resources = readBundle(new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', entry: [
    entry('eob', { resourceType: 'ExplanationOfBenefit', claim: reference('claim') }),
    entry('claim', { resourceType: 'Claim', prescription: reference('rx') }),
    entry('rx', { resourceType: 'MedicationRequest', reasonReference: [reference('hiv')], basedOn: [reference('claim')] }),
    entry('hiv', { resourceType: 'Condition', code: snomed('86406008'), encounter: reference('visit') }),
    entry('visit', { resourceType: 'Encounter' }),
    entry('pressure', { resourceType: 'Observation', encounter: reference('visit') }),
  ] })))
  t.same(resources.map(({ confidentiality }) => confidentiality).join(''), 'VVVVNN')
})

t.test('what tells of a closed resource is closed, whatever closed it, whichever field tells and however the reference is written', async (t) => {
  const closed = { resourceType: 'Observation', id: 'x', meta: { security: [{ code: 'V' }] } }
  const levelOf = (citing: object): string | undefined => readBundle(new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', entry: [{ resource: closed }, { resource: { resourceType: 'Basic', ...citing } }] })))[1]?.confidentiality
  for (const field of ['reasonReference', 'medicationReference', 'authorizingPrescription', 'hasMember', 'derivedFrom']) t.equal(levelOf({ [field]: [{ reference: 'Observation/x' }] }), 'V', field)
  t.equal(levelOf({ section: [{ entry: [{ reference: 'Observation/x' }] }] }), 'V', 'the section of a document')
  t.equal(levelOf({ evidence: [{ detail: [{ reference: 'Observation/x' }] }] }), 'V')
  t.equal(levelOf({ result: [{ reference: 'https://hospital.example/fhir/Observation/x/_history/2' }] }), 'V')
  t.equal(levelOf({ result: [{ reference: 'Observation/y' }] }), 'N')
  const at = (server: string, resource: object): object => ({ fullUrl: `https://${server}.example/fhir/${Object.values(resource).slice(0, 2).join('/')}`, resource })
  const two = [at('a', { ...closed, meta: {} }), at('b', closed), at('b', { resourceType: 'Basic', id: 'z', result: [{ reference: 'Observation/x' }] })]
  t.equal(readBundle(new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', entry: two }))).map(({ confidentiality }) => confidentiality).join(''), 'NVV', 'of two servers\' resources with one id, that of the own server is meant')
})

t.test('the file behind a closed document is closed, and a document is as closed as its file', async (t) => {
  const levels = (document: object, file: object): string => readBundle(new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', entry: [
    { resource: { resourceType: 'DocumentReference', id: 'd', ...document } }, { resource: { resourceType: 'Binary', id: 'x', contentType: 'text/plain', data: 'THVuZ3MgY2xlYXI=', ...file } }, { resource: { resourceType: 'Condition' } },
  ] }))).map(({ confidentiality }) => confidentiality).join('')
  const closed = { securityLabel: [{ coding: [{ code: 'V' }] }] }
  const attached = { content: [{ attachment: { url: 'Binary/x' } }] }
  t.equal(levels({ ...closed, ...attached }, {}), 'VVN')
  t.equal(levels(closed, { securityContext: { reference: 'DocumentReference/d' } }), 'VVN')
  t.equal(levels(attached, { meta: { security: [{ code: 'R' }] } }), 'RRN')
  t.equal(levels(closed, {}), 'VNN')
})
