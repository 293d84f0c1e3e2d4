// Chains, _has and includes on a real network: their results, their cost, and withheld records.
import { deepStrictEqual } from 'node:assert'
import { randomBytes, randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { labellerOf } from '../../../cli/support/options/import-options.ts'
import { grantConsent, revokeConsent } from '../../../client/actions/consent.ts'
import { listAudit } from '../../../client/actions/list-audit.ts'
import { createClient } from '../../../client/create-client.ts'
import { createWallet } from '../../../client/wallet.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { registerReader } from '../../helpers/clients/reading-system.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { testLinksUnderConsent } from './link-consent-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 1_800_000 }
const RUNS = { seed: 42, numRuns: bySize({ usual: 60, full: 5000 }) }
const NAMES = 'urn:example:names'
const security = [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }]
const GRANTED = ['Patient', 'Encounter', 'Observation', 'DiagnosticReport', 'MedicationRequest']

const to = (reference) => ({ reference })
const concept = (code) => ({ coding: [{ system: NAMES, code, display: `Body ${code}` }] })
const record = (resourceType, id, more) => ({
  resourceType,
  id,
  ...(id.startsWith('secret') && { meta: { security } }),
  identifier: [{ system: NAMES, value: id }],
  subject: to('Patient/p'),
  ...more,
})
const encounter = (id, code, more) =>
  record('Encounter', id, { status: 'finished', class: { code }, ...more })
const observation = (id, code, value, visit, more) =>
  record('Observation', id, {
    status: 'final',
    code: concept(code),
    effectiveDateTime: `${2010 + value}-05-01`,
    valueQuantity: { value, unit: 'kg' },
    ...(visit && { encounter: to(`Encounter/${visit}`) }),
    ...more,
  })
const report = (id, code, ...results) =>
  record('DiagnosticReport', id, {
    status: 'final',
    code: concept(code),
    result: results.map((each) => to(`Observation/${each}`)),
  })
// A label passes to the records that cite it, so only secret records cite secret ones.
const CHART = [
  encounter('stay', 'IMP'),
  encounter('ward', 'AMB', { partOf: to('Encounter/stay') }),
  encounter('secret-visit', 'EMER'),
  observation('a', 'mass', 1, 'stay'),
  observation('b', 'mass', 3, 'ward'),
  observation('c', 'pulse', 5, undefined, {
    hasMember: [to('Observation/b')],
    focus: [to('Condition/illness')],
  }),
  observation('secret-1', 'pulse', 2, 'stay'),
  observation('secret-2', 'mass', 6, 'secret-visit'),
  report('panel', 'mass', 'a', 'c'),
  report('secret-panel', 'pulse', 'secret-1'),
  record('Condition', 'illness', { code: concept('mass'), encounter: to('Encounter/ward') }),
  record('MedicationRequest', 'order', {
    status: 'active',
    intent: 'order',
    contained: [{ resourceType: 'Medication', id: 'm', code: concept('salt') }],
    medicationReference: to('#m'),
  }),
]
const isPermitted = ({ resourceType, meta }) => GRANTED.includes(resourceType) && !meta

const net = await startSampleNetwork(t, { members: 2 })
const folder = testDirectory(t)
const reader = await registerReader(net, 2, 'Joiner', 'system/*.rs system/Medication.cd')
const { account } = reader
let token = await reader.signIn()
const get = (path, headers) => net.fhir(2, 'GET', path, undefined, { ...token, ...headers })
const words = (text) => text.split(/\s+/)

async function newPatient(list) {
  const wallet = createWallet({ chain: net.chain.id })
  wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const { tagKey } = wallet.relations[0]
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: subject } = await enrol(net.institution(), 'patient', card)
  wallet.setAccount(0, subject)
  const client = createClient({
    chain: net.chain,
    transport: net.transport,
    account: wallet.account(0),
  })
  const ids = { p: toHex(subject) }
  const identifier = [{ system: 'urn:example:mrn', value: ids.p }]
  async function put(resources) {
    const file = join(folder, `${randomUUID()}.json`)
    const entry = [
      { resourceType: 'Patient', id: 'p', identifier, gender: 'female' },
      ...resources,
    ].map((resource) => ({ resource }))
    writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
    const options = { subject, source: { system: NAMES, value: 'ehr' }, samePerson: true }
    await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
      importFhir(net.institution(), plan, options),
    )
    for (const { resource } of (await get(`Patient/${ids.p}/$everything`)).json.entry)
      if (resource.id !== ids.p) ids[resource.identifier[0].value] = resource.id
  }
  const terms = { grantee: { account }, purposes: ['TREAT'], days: 2 }
  const grant = async (more) =>
    (await grantConsent(client, { ...terms, ...more }, wallet.tags(0))).consent
  const whole = await grant({ confidentialityMax: 'V' })
  await put(list)
  for (const { id } of CHART) ids[id] ??= randomBytes(16).toString('hex') + ids.p.slice(0, 32)
  // Permitted records cite the withheld Condition: `c` by its source's id, and `d` by the ledger's.
  await put([observation('d', 'girth', 4, ids.ward, { focus: [to(`Condition/${ids.illness}`)] })])
  const names = new Map(Object.entries(ids).map(([name, id]) => [id, name]))

  /** Every page, with names for ids, and without the times of writing. `@a` stands for an id. */
  async function ask(path, headers) {
    const pages = []
    for (let url = path.replaceAll(/@([\w-]+)/g, (_, name) => ids[name]); url;) {
      const { status, text, json } = await get(url, headers)
      const plain = text
        .replaceAll(/_cursor=[\w-]+|v1-\w{50}|\d{4}-\d\d-\d\dT[\d:.]+Z/g, '~')
        .replaceAll(/[0-9a-f]{64}/g, (id) => names.get(id) ?? id)
      const { entry = [], ...rest } = JSON.parse(plain)
      const {
        match = [],
        include = [],
        outcome,
      } = Object.groupBy(entry, ({ search }) => search.mode)
      include.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))
      pages.push({ status, ...rest, match, include, outcome })
      url = json.link?.find(({ relation }) => relation === 'next')?.url
    }
    return pages
  }
  async function decisions() {
    await client.callSigned('identity_account', { account: ids.p, consistency: 'linearizable' })
    const { entries } = await listAudit(client, { limit: 5000 })
    return entries.filter(({ decision }) => toHex(decision.requester) === toHex(account)).length
  }
  return { ask, put, grant, decisions, endWhole: () => revokeConsent(client, whole) }
}

const shown = (pages) =>
  pages
    .flatMap(({ status, match, include }) => [
      ...(status === 200 ? match.map(({ resource }) => resource.id) : [status]),
      ...include.map(({ resource }) => `+${resource.target?.[0].reference ?? resource.id}`),
    ])
    .join(' ')
const [ida, twin] = await Promise.all([CHART, CHART.filter(isPermitted)].map(newPatient))

await t.test('a search with joins costs the decisions of a plain one', LONG, async (t) => {
  for (const [path, expected] of [
    ['Observation?patient=@p&_count=9', 'secret-2 c d b secret-1 a'],
    [
      'Observation?patient=@p&encounter.part-of.class=IMP&patient.gender=female&code:text=mass',
      'b',
    ],
    ['Encounter?patient=@p&_has:Condition:encounter:code=mass&_include=*', 'ward +stay +p'],
    ['Observation?patient=@p&date=2011&_revinclude=*', 'a +panel +Observation/a'],
    [
      'Patient?_id=@p&_has:Observation:patient:code=pulse&_revinclude=Condition:subject',
      'p +illness',
    ],
    ['Observation?_id=@d&_include=*', 'd +illness +ward +p'],
  ]) {
    // A change of consents ends the read session, so nothing comes from memory.
    await ida.grant({ types: GRANTED })
    const before = await ida.decisions()
    t.equal(shown(await ida.ask(path)), expected, path)
    t.equal((await ida.decisions()) - before, 2, 'one for descriptors, and one for bodies')
  }
})

await t.test('results under a partial consent', LONG, async (t) => {
  await ida.endWhole()
  const mine = 'Observation?patient=@p'
  for (const [path, expected] of [
    [`${mine}&code:not=mass`, 'c d'],
    [`${mine}&code:text=mass`, 'b a'],
    [`${mine}&_id:not=@a,@b&encounter:missing=false`, 'd'],
    [`${mine}&value-quantity=gt1||kg&_sort=value-quantity&_count=1&_offset=1`, 'd c'],
    [`${mine}&_offset=9`, ''],
    [`${mine}&encounter.class:not=IMP`, 'd b'],
    [`${mine}&_has:DiagnosticReport:result:status=final&_count=1`, 'c a'],
    [`${mine}&encounter._has:Encounter:part-of:class=AMB`, 'a'],
    ['Observation?encounter=@stay', 'a'],
    ['Observation?_id=@d&_include=*', 'd +ward +p'],
    ['Provenance?target=Observation/@a,Observation/@secret-1', '~'],
    ['Encounter?_id=@stay&_revinclude=Observation:encounter', 'stay +a'],
    [`${mine}&focus:Condition.code=mass`, ''],
    [
      'DiagnosticReport?patient=@p&_include=DiagnosticReport:result&_include:iterate=Observation:has-member',
      'panel +a +b +c',
    ],
    ['MedicationRequest?patient=@p&medication.code=salt', 'order'],
    ['MedicationRequest?patient=@p&medication.code=mass', ''],
    ...words('code:not=mass code:text=mass _id:not=@a patient:missing=false').map((each) => [
      // These do not say where to look, so they make a list, which has no such order.
      `Observation?${each}&_sort=identifier`,
      '400',
    ]),
  ])
    t.equal(shown(await ida.ask(path)), expected, path)
  const lenient = await ida.ask(`${mine}&colour=red&_count=3`, { prefer: 'handling=lenient' })
  t.equal(shown(lenient), 'c d b a')
  t.match(lenient[0].link[0].url, /\?patient=p&_count=3$/)
  t.equal(shown(await ida.ask(`${mine}&colour=red`, { prefer: 'handling=strict' })), '400')
})

await t.test('joins and includes stay within the scopes', LONG, async (t) => {
  const narrow = await reader.signIn('system/Observation.rs system/DiagnosticReport.r')
  const granular = await reader.signIn(
    `system/Encounter.rs system/Observation.rs?code=${NAMES}|girth`,
  )
  for (const [path, expected, headers = narrow] of [
    ['Observation?patient=@p&encounter.class=IMP', '403'],
    ['Observation?patient=nobody&has-member.encounter.class=IMP', '403'],
    ['Observation?patient=@p&_has:DiagnosticReport:result:status=final', '403'],
    ['Observation?_id=@c&_include=*&_revinclude=*', 'c +b'],
    ['Encounter?patient=@p&_has:Observation:encounter:code=mass', '', granular],
    ['Encounter?_id=@stay&_revinclude=Observation:encounter', 'stay', granular],
  ])
    t.equal(shown(await ida.ask(path, headers)), expected, path)
})

const FILTERS = {
  Patient: 'gender=female gender:not=male',
  Encounter:
    'class=EMER class:not=AMB status=finished part-of:missing=true _id=@secret-visit,@ward',
  Observation: `code=pulse code:not=pulse code:text=body date=ge2012 date=ne2013 status=final
    value-quantity=lt3 encounter=@secret-visit encounter:missing=false focus=@illness
    has-member=@secret-1 _id:not=@a _security=R identifier=secret-1,b`,
  DiagnosticReport: 'code=pulse status=final result=@b',
  Condition: 'code=mass onset-date:missing=true',
}
const TYPES = Object.keys(FILTERS)
const LINKS = words(`Observation:encounter:Encounter Observation:has-member:Observation
  Observation:focus:Condition Observation:patient:Patient DiagnosticReport:result:Observation
  Condition:encounter:Encounter Condition:subject:Patient Encounter:part-of:Encounter`).map(
  (each) => each.split(':'),
)

function conditionOn(type, depth) {
  const own = fc.constantFrom(...words(FILTERS[type]))
  if (depth === 0) return own
  const via = (prefix, other) => [conditionOn(other, depth - 1).map((rest) => prefix + rest)]
  const joins = LINKS.flatMap(([source, name, target]) => [
    ...(source === type ? via(`${name}:${target}.`, target) : []),
    ...(target === type ? via(`_has:${source}:${name}:`, source) : []),
  ])
  return fc.oneof(own, fc.oneof(...joins))
}

function searchFor(type) {
  const ids = CHART.filter(({ resourceType }) => resourceType === type).map(({ id }) => `@${id}`)
  const places =
    type === 'Patient' ? ['_id=@p'] : ['patient=@p', 'subject=Patient/@p', `_id=${ids}`]
  const includes = LINKS.flatMap((link) =>
    ['_include', '_revinclude'].map((name) => `${name}:iterate=${link.join(':')}`),
  )
  const shapes = words(`_include=* _revinclude=* _revinclude=Provenance:target _count=1 _count=2
    _offset=1 _summary=count _summary=true _summary=text _elements=code colour=red`)
  const orders = ['', '-', ...(type === 'Observation' ? ['-date,', 'value-quantity,'] : [])]
  return fc
    .tuple(
      fc.constantFrom(...places),
      fc.array(conditionOn(type, 2), { maxLength: 2 }),
      fc.subarray(includes, { maxLength: 4 }),
      fc.subarray(shapes, { maxLength: 2 }),
      // Ids break ties, and differ between the charts.
      fc.constantFrom(...orders.map((first) => `_sort=${first}identifier`)),
    )
    .map((parts) => `${type}?${parts.flat().join('&')}`)
}

await t.test('answers equal those from only the permitted records', LONG, async (t) => {
  const seen = new Set()
  let runs = 0
  const searches = fc.oneof(...[...TYPES, 'Observation', 'Encounter'].map(searchFor))
  const property = fc.property(searches, async (path) => {
    if (runs++ % 200 === 0) token = await reader.signIn()
    const [partial, alone] = await Promise.all([ida.ask(path), twin.ask(path)])
    deepStrictEqual(partial, alone)
    const [{ status, match, include }, second] = partial
    seen.add(`${status}`)
    if (match[0] && path.includes('_has')) seen.add('_has')
    if (match[0] && path.includes('.')) seen.add('chain')
    if (include[0]) seen.add('include')
    if (second) seen.add('pages')
  })
  await fc.assert(property, RUNS)
  t.same([...seen].sort(), ['200', '400', '_has', 'chain', 'include', 'pages'])
})

await testLinksUnderConsent(t, { newPatient, record, encounter, observation, shown })

await t.test('a search by code finds both the catalogue and the charts', LONG, async (t) => {
  t.teardown(() => reader.remove())
  const code = randomUUID()
  const drug = record('Medication', 'drug', { code: concept(code), subject: undefined })
  const order = { status: 'active', intent: 'order', medicationReference: to('Medication/drug') }
  await twin.put([drug, record('MedicationRequest', 'refill', order)])
  const path = `Medication?code=${NAMES}|${code}`
  // Each search spends budget, so the long wait is for the index.
  await eventually(() => awaitIndex(net.institution().door), Boolean)
  await eventually(
    () => twin.ask(path),
    ([{ total }]) => total === 1,
  )
  const { json } = await net.fhir(2, 'POST', 'Medication', drug, token)
  for (const more of ['', '&_count=1', '&_total=accurate']) {
    const ids = words(shown(await twin.ask(path + more)))
    t.same([ids.length, new Set(ids).size, ids.includes(json.id)], [2, 2, true], more)
  }
  await net.fhir(2, 'DELETE', `Medication/${json.id}`, undefined, token)
})
