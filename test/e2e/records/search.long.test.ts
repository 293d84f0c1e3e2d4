// Searches on four nodes: the right hits, refusals, lying nodes, the command, and no term at any node.
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { withTransport } from '../../../client/create-client.ts'
import * as stele from '../../../client/index.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { loadGroup } from '../../../privacy/search/group.ts'
import { cursorsOf } from '../../../client/search/cursor.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { eventually } from '../../helpers/dev.ts'
import { evaluateWrongly, hideHits, loseShares } from '../../helpers/faults/dishonest-search.ts'
import { haystacksOf, LeakSearch } from '../../helpers/leak-search.ts'
import { startSearchScene } from '../../helpers/scenes/search-scene.ts'
import { bySize } from '../../helpers/runner/size.ts'
import {
  asked,
  CODE,
  details,
  IRON,
  LONG,
  NUMBER,
  observation,
  SUGAR,
  sugar,
  SYSTEM,
} from './search-inputs.ts'
import { searchProtocolSteps } from './search-protocol-steps.ts'
import { searchSplitSteps } from './search-split-steps.ts'

t.setTimeout(290_000)
const SLOW = { timeout: 280_000 }

/** Everything that was searched for. */
const needles = new Set([SYSTEM, SUGAR, IRON, LONG, NUMBER.value, 'Observation', '2024-03-01'])

const scene = await startSearchScene(t)
const group = await loadGroup()
const [researcher, doctor, clerk, auditor, ana, ben, cy, dee] = await Promise.all([
  scene.enrol(2, 'clinician', 'researcher'),
  scene.enrol(2, 'clinician', 'physician'),
  scene.enrol(1, 'clinician', 'clerk'),
  scene.enrol(1, 'auditor'),
  ...[1, 2, 3, 1].map((member) => scene.enrol(member, 'patient')),
])
const reader = await scene.enrol(3, 'clinician', 'researcher')
const consent = (patient, choices = {}) => {
  const terms = { grantee: { account: researcher.id }, purposes: ['HRESCH'], days: 30, ...choices }
  return stele.grantConsent(patient.client, terms, patient.tags)
}

/** Record id in hex → resource id. */
const names = new Map()
async function store(patient, resources) {
  const stored = await scene.importResources(patient, resources)
  for (const { record, id } of stored) names.set(record, id)
  return stored
}
const named = (hits) => hits.map(({ record }) => names.get(toHex(record))).sort()
const search = (where, more) => stele.search(researcher.client, asked(where, more))
const find = async (where, more) => named((await search(where, more)).hits)

const icd = { coding: [{ system: 'http://hl7.org/fhir/sid/icd-10', code: 'E11.9' }] }
await store(ana, [
  { resourceType: 'Patient', id: 'ana', identifier: [NUMBER] },
  observation('ana-old', SUGAR, '2023-11-05'),
  observation('ana-new', SUGAR, '2024-03-09'),
  observation('ana-iron', IRON, '2024-04-01'),
  { resourceType: 'Condition', id: 'ana-diabetes', code: icd, recordedDate: '2020-01-01' },
])
await store(ben, [observation('ben', SUGAR, '2024-06-01')])
await store(cy, [observation('cy', SUGAR, '2024-07-01')])
await store(dee, [observation('dee', SUGAR, '2024-08-01')])
await Promise.all([consent(ana), consent(ben, { actions: ['query'] })])
const SUGARS = ['ana-new', 'ana-old', 'ben']

t.test('a hospital without an index is named', async (t) => {
  t.match(await search(sugar, { hospitals: [4] }), {
    hits: { length: 0 },
    complete: false,
    unindexed: [{ member: 4, name: 'institute-d' }],
  })
})

t.test('AND, OR, prefixes, dates and hospitals, within the consents', SLOW, async (t) => {
  const result = await search(sugar)
  t.same(named(result.hits), SUGARS)
  t.match(result, { complete: true, next: null, remaining: 1999, unindexed: [{ member: 4 }] })
  t.same([result.faults, result.failed], [[], []])
  t.match(result.hits.at(-1), {
    subject: ben.id,
    source: { name: 'clinic-b' },
    descriptor: { id: 'ben' },
  })
  t.same(await find([{ code: [IRON, 'E11'] }]), ['ana-diabetes', 'ana-iron'])
  t.same(await find([{ code: [IRON, 'E11'] }, { category: 'laboratory' }]), ['ana-iron'])
  t.same(await find([{ code: IRON }, { code: SUGAR }]), [], 'both must hold for one record')
  t.same(await find(sugar, { since: '2024-03-01', until: '2024-05-31' }), ['ana-new'])
  t.same(await find([], { until: '2023-12-31' }), ['ana-diabetes', 'ana-old'])
  t.same(await find([{ type: 'Observation' }], { hospitals: [2], descriptors: false }), ['ben'])

  const { resources, missing } = await stele.fetchHits(
    researcher.client,
    asked([], { hits: result.hits }),
  )
  t.same(resources.map(({ bytes }) => JSON.parse(Buffer.from(bytes)).id).sort(), [
    'ana-new',
    'ana-old',
  ])
  t.match(missing, [{ subject: ben.id, code: 'CLIENT_ACCESS_DENIED' }])
})

t.test("a hit's permit does not list the rest of the chart", SLOW, async (t) => {
  const [{ request }] = (await search([{ code: IRON }])).hits
  const listing = researcher.client.callSigned('chart_records', { request: toHex(request) })
  await t.rejects(listing, { code: 'RELEASE_REFUSED', details: { reason: 'RELEASE_NO_PERMIT' } })
})

t.test('patients who were found see it, and the others have no entry', async (t) => {
  const { entries } = await stele.listAudit(ana.client)
  const first = (await stele.describeAudit(ana.client, entries.slice(-1))).entries[0]
  t.match(first.sentence, /researcher at clinic-b found 2 .* in a search for /)
  t.same(first.details, details)
  t.same((await stele.listAudit(cy.client)).entries, [])
})

t.test('pages cover the hits once, and a cursor promises a permitted hit', SLOW, async (t) => {
  const pages = await Array.fromAsync(
    stele.searchPages(researcher.client, asked(sugar, { limit: 1 })),
  )
  t.same(
    pages.map(({ hits }) => hits.length),
    [1, 1, 1],
  )
  t.same(named(pages.flatMap(({ hits }) => hits)), SUGARS)
  t.equal(new Set(pages.map(({ remaining }) => remaining)).size, 1)
  t.same(await find(sugar, { after: pages[1].next }), ['ben'], 'also under a new permit')
  await t.rejects(search([{ code: IRON }], { after: pages[0].next }), {
    code: 'SEARCH_CURSOR_INVALID',
  })
  const { bind, unbind } = cursorsOf(researcher.client.signer(), asked(sugar))
  const forged = bind(unbind(pages[0].next).replace(/.$/, (digit) => (digit === '0' ? '1' : '0')))
  await t.rejects(search(sugar, { after: forged }), { code: 'RPC_CURSOR_INVALID' })
  const iron = [{ code: IRON }]
  const rebound = cursorsOf(researcher.client.signer(), asked(iron)).bind(unbind(pages[0].next))
  await t.rejects(search(iron, { after: rebound }), { code: 'RPC_CURSOR_INVALID' }, 'at the nodes')

  await store(
    ana,
    Array.from({ length: 300 }, (_, i) => observation(`s${i}`, LONG, '2025-01-01')),
  )
  const before = pages[2].hits
  const after = (await search(sugar, { after: pages[1].next })).hits
  t.same(named(after), named(before), 'also after the index has changed')
  const { hits } = await search([{ code: LONG }], { limit: 300, descriptors: false })
  t.equal(new Set(named(hits)).size, 300)
  t.equal(new Set(hits.map(({ request }) => toHex(request))).size, 2, 'in two decisions')
})

t.test('an identifier finds a patient, by the rules of each kind', async (t) => {
  const where = [{ identifier: `${NUMBER.system}|${NUMBER.value}` }]
  const handlesOf = async (client, kind, purpose) =>
    (await (await stele.openSearch(client, { kind, purpose, where })).page()).handles
  t.same(await handlesOf(doctor.client, 'patient', 'TREAT'), [])
  await consent(ana, { grantee: { account: doctor.id }, purposes: ['TREAT'] })
  const [handle] = await handlesOf(doctor.client, 'patient', 'TREAT')
  const { decision } = await stele.discloseHandle(doctor.client, handle, { details })
  t.same(decision.subject, ana.id)
  const enrolling = await handlesOf(scene.hospitals[2].client, 'enrolment', 'TREAT')
  t.match(enrolling, { length: 1, 0: { member: 1, flagged: false } })
})

searchProtocolSteps(t, {
  scene,
  group,
  researcher,
  doctor,
  clerk,
  ana,
  store,
  search,
  find,
  SUGARS,
})

const corpus = corpusPath('fhir/synthea')
/** For each `system|code`, the records that a plaintext search should give the reader. */
const expected = new Map()

/** The codes that say what a resource of the corpus is about. */
function codesOf(resource) {
  const { code, vaccineCode, medicationCodeableConcept, type, category, component = [] } = resource
  const main = [code ?? vaccineCode ?? medicationCodeableConcept ?? type ?? category ?? []].flat()
  return [...main, ...component.map((each) => each.code)].flatMap(({ coding = [] }) =>
    coding.map((each) => `${each.system}|${each.code}`),
  )
}

t.test(
  'the corpus goes to three hospitals',
  { ...SLOW, skip: !corpus && CORPUS_ABSENT },
  async (t) => {
    const isNormal = ({ confidentiality }) => !['R', 'V'].includes(confidentiality)
    const consents = [
      [{}, isNormal],
      [
        { types: ['Observation', 'Condition'] },
        (each) => isNormal(each) && /^(Obs|Cond)/.test(each.resourceType),
      ],
      [{ purposes: ['TREAT'] }, () => false],
      [{ grantee: { member: 3 } }, isNormal],
      [undefined, () => false],
    ]
    const files = readdirSync(corpus)
      .filter((name) => /^[A-Z]/.test(name))
      .slice(0, bySize({ usual: consents.length, full: Infinity }))
    await forEachBounded([...files.entries()], 3, async ([i, name]) => {
      const patient = await scene.enrol(1 + (i % 3), 'patient')
      const stored = await scene.importFile(patient, join(corpus, name))
      const [choices, permits] = consents[i % consents.length]
      if (choices) await consent(patient, { grantee: { account: reader.id }, ...choices })
      const { entry } = JSON.parse(readFileSync(join(corpus, name), 'utf8'))
      const resources = new Map(
        entry.map(({ resource }) => [resource.resourceType + resource.id, resource]),
      )
      for (const each of stored) {
        for (const code of new Set(codesOf(resources.get(each.resourceType + each.id)))) {
          if (!expected.has(code)) expected.set(code, [])
          if (permits(each)) expected.get(code).push(each.record)
        }
      }
    })
    const sizes = [...expected.values()].map(({ length }) => length)
    const least = bySize({ usual: { codes: 50, hits: 10 }, full: { codes: 150, hits: 50 } })
    t.ok(sizes.length > least.codes && sizes.includes(0) && Math.max(...sizes) > least.hits)
  },
)

t.test('from here on the custodians are stopped', SLOW, async (t) => {
  // An import whose flush fails only warns, and leaves the rest to its custodian.
  for (const { door } of scene.hospitals) {
    await eventually(
      () => door.index('flush'),
      ({ failure, waiting }) => failure === null && waiting === 0,
    )
  }
  await scene.stopCustodians()
  t.same(await find(sugar), SUGARS)
})

searchSplitSteps(t, { scene, researcher, doctor, ana, search, named, SUGARS })

t.test(
  'its codes give the consented plaintext hits',
  { ...SLOW, skip: !corpus && CORPUS_ABSENT },
  async (t) => {
    // The sample goes from the code with the most hits down to codes with none.
    const codes = [...expected]
      .sort(([a, ofA], [b, ofB]) => ofB.length - ofA.length || a.localeCompare(b))
      .filter((_, i) => i % bySize({ usual: 5, full: 1 }) === 0)
    t.same(codes.at(-1)[1], [])
    await forEachBounded(codes, 8, async ([code, records]) => {
      // A short number occurs by chance.
      needles.add(code).add(code.split('|')[1].length >= 8 ? code.split('|')[1] : code)
      const input = asked([{ code }], { limit: 5000, descriptors: false })
      const { hits, complete, faults } = await stele.search(reader.client, input)
      const found = hits.map(({ record }) => toHex(record)).sort()
      t.same(
        { found, complete, faults },
        { found: records.sort(), complete: true, faults: [] },
        code,
      )
    })
  },
)

t.test('a revoked or erased patient is gone from the next result', SLOW, async (t) => {
  const [granted] = await Promise.all([consent(cy), consent(dee)])
  t.same(await find(sugar), [...SUGARS, 'cy', 'dee'])
  const opened = await stele.openSearch(researcher.client, asked(sugar))
  const { handles } = await opened.page()
  await stele.revokeConsent(cy.client, granted.consent)
  t.same(await find(sugar), [...SUGARS, 'dee'])
  t.equal(await stele.discloseHandle(researcher.client, handles.at(-1), { details }), undefined)
  await stele.sendAndWait(scene.hospitals[0].client, {
    contract: 'charts',
    call: 'eraseAll',
    args: { subject: dee.id },
  })
  t.same(await find(sugar), SUGARS)
})

t.test('a node that lies is named, and the hits are right', SLOW, async (t) => {
  // The node that is asked always answers among the first. The scene's transport would not do,
  // because it stays with another node once node 1 has failed a request.
  const client = withTransport(researcher.client, stele.http(scene.network.nodes[0].rpc))
  t.teardown(() => client.transport.close())
  for (const [lie, code] of [
    [() => evaluateWrongly(1), 'SEARCH_EVALUATION_WRONG'],
    [() => hideHits(1), 'SEARCH_HIT_OMITTED'],
    [() => hideHits(1, 10n ** 9n), 'SEARCH_HIT_OMITTED'],
  ]) {
    const end = lie()
    const { hits, faults, complete } = await stele.search(client, asked(sugar)).finally(end)
    t.same([named(hits), faults, complete], [SUGARS, [{ node: 1, code }], true])
  }
})

t.test('the command', SLOW, async (t) => {
  const run = (...args) => scene.run(researcher, 'search', '--purpose', 'HRESCH', ...args)
  const table = await run(
    '--code',
    `${CODE.iron},E11`,
    '--type',
    'Condition',
    '--hospital',
    'hospital-a',
  )
  t.match(table, {
    code: 0,
    stdout: /hospital-a +\w{12} +\w{12} +2020-01-01 +Condition +E11\.9[^]*1 record of 1 patient/,
  })
  const first = JSON.parse(
    (await run('--code', SUGAR, '--since', '2024-03-01', '--limit', '1', '--fetch', '--json'))
      .stdout,
  )
  t.match(first, { complete: true, hits: { length: 1, 0: { resource: { id: 'ana-new' } } } })
  const rest = await run('--code', SUGAR, '--since', '2024-03-01', '--after', first.next, '--fetch')
  t.match(rest, { code: 5, stdout: /not read/, stderr: /1 hit from clinic-b could not be read/ })
  t.match(await run('--code', IRON, '--out', 'iron.json'), { code: 0, stdout: /wrote 1 resource/ })
  t.equal(
    JSON.parse(readFileSync(join(scene.directory, 'iron.json'))).entry[0].resource.id,
    'ana-iron',
  )
  t.match(await run('--code', SUGAR, '--after', 'zz'), { code: 2, stderr: /not a cursor/ })
  t.match(await run('--code', 'unused-JT58'), { code: 0, stderr: /must match exactly/ })
  t.match(await run(), { code: 2, stderr: /at least one of --code/ })
  t.match(await run('--since', '2024-02-30'), { code: 2, stderr: /SEARCH_TERM_INVALID/ })

  const ends = [loseShares(1), loseShares(2)]
  const partial = await run('--code', SUGAR).finally(() => ends.reverse().forEach((end) => end()))
  t.match(partial, {
    code: 5,
    stdout: /1 record of 1 patient/,
    stderr: /hits from hospital-a are missing/,
  })

  t.match(await scene.run(clerk, 'search', '--type', 'Patient'), {
    code: 1,
    stderr: /CLIENT_SEARCH_FORBIDDEN[^]*--purpose/,
  })
  const log = await scene.run(auditor, 'search', 'log', '--limit', '2')
  t.match(
    log.stdout,
    /clerk at hospital-a +records +TREAT +type +1 +forbidden\n.*researcher at clinic-b +records +HRESCH +code +1 +permit/,
  )
  t.match(log.stderr, /--after/)
  t.match(await scene.run(clerk, 'search', 'log'), { code: 1, stderr: /is for auditors/ })
  await t.rejects(stele.listSearches(researcher.client), { code: 'RPC_FORBIDDEN' })
})

t.test('three of four nodes serve a search', SLOW, async (t) => {
  await scene.network.nodes[0].stop()
  const { hits, faults, complete } = await search(sugar)
  t.same([named(hits), faults, complete], [SUGARS, [], true])
})

t.test('no term is on a disk, in a log or in the traffic', SLOW, async (t) => {
  const canaries = ['canary-on-the-wire', 'canary-in-a-log', 'canary-on-a-disk']
  const { folder, parts } = scene.network.nodes[1]
  const question = toHex(Buffer.from(canaries[0]))
  await t.rejects(researcher.client.callSigned('search_lookup', { question }))
  await scene.stop()
  appendFileSync(join(folder, 'node.log'), canaries[1])
  writeFileSync(join(parts.config.dataDir, 'vault', 'planted'), canaries[2])

  const leaks = new LeakSearch(new Set([...needles, ...canaries]))
  const places = [...scene.traffic(), ...(await haystacksOf(join(scene.directory, 'n')))]
  const found = new Set(
    places.flatMap((each) => leaks.find(each)).map((line) => line.replace(/ at \d+$/, '')),
  )
  const isCanary = (line) => line.includes(': canary-')
  t.same(new Set([...found].filter(isCanary).map((line) => line.split(': ')[1])), new Set(canaries))
  t.same(
    [...found].filter((line) => !isCanary(line)),
    [],
  )
})
