// From `stele genome put` to Beacon answers over HTTP, with a node, a custodian and a gateway in this process.
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { gunzipSync, gzipSync } from 'node:zlib'
import Ajv from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import t from 'tap'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import * as actions from '../../client/actions/all.ts'
import * as stele from '../../client/index.ts'
import { getGenomeUse, setGenomeLimits } from '../../add-ons/genomics/client/genomics.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { Sweeper } from '../../gateway/core/sweeper.ts'
import { BeaconBudget } from '../../add-ons/genomics/gateway/budget.ts'
import { buildCohort } from '../../add-ons/studies/gateway/cohort.ts'
import { optOutKey, studyFiles } from '../../add-ons/studies/gateway/stores.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { bySize } from '../helpers/runner/size.ts'
import { watchTasksHere, whileSettled } from '../helpers/time/settled.ts'
import { HMB, startScene } from './beacon-scene.ts'

const corpus = corpusPath('genomics')
/** Each of these people is alone in carrying the allele at 1000 + their place in the list. */
const LIMITS = {
  open: 'GRU',
  noProfit: 'HMB NCU',
  diabetes: 'DS=MONDO:0005148 IRB',
  unsigned: '',
  refuser: 'GRU',
  withdrawn: 'GRU',
  erased: 'GRU',
  recordErased: 'GRU',
}
const NAMES = Object.keys(LIMITS)
/** Enough for several blocks of the index, and for a record with a blob of its own. */
const SITES = bySize({ usual: 5000, full: 30_000 })
const SMALL = [
  '##fileformat=VCFv4.2',
  '##reference=GRCh38',
  ['#CHROM\tPOS\tID\tREF\tALT\tQUAL\tFILTER\tINFO\tFORMAT', ...NAMES].join('\t'),
  ...[
    ...NAMES.map((name, at) => [`${1000 + at} . G C . PASS AC=1`, name]),
    ['2000 . G C . LowQual .', 'open'],
    ['3000 . G <DEL> . . END=9000', 'open'],
    ...Array.from({ length: SITES }, (_, at) => [`${10_000 + at * 7} . A T . . .`, 'open']),
  ].map(([site, carrier]) =>
    `chr2 ${site} GT ${NAMES.map((name) => (name === carrier ? '0/1' : '0/0')).join(' ')}`.replaceAll(
      ' ',
      '\t',
    ),
  ),
  '',
].join('\n')

const filesIn = (folder) =>
  readdirSync(folder, { recursive: true })
    .map((name) => join(folder, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())

/** Returns the errors of a response under a schema of Beacon's `responses` folder. */
function beaconSchemas() {
  const folder = join(corpus, 'beacon-v2/framework/json')
  const ajv = addFormats(new Ajv({ strict: false, validateSchema: false }))
  for (const path of filesIn(folder).filter((each) => !/examples|endpoints/.test(each)))
    ajv.addSchema({ ...JSON.parse(readFileSync(path, 'utf8')), $id: pathToFileURL(path).href })
  return (name, response) => {
    const validate = ajv.getSchema(pathToFileURL(join(folder, `responses/${name}.json`)).href)
    return validate(response) ? [] : validate.errors
  }
}

t.setTimeout(0)
const WAIT = { timeout: 600_000 }
const WITH_CORPUS = { ...WAIT, skip: !corpus && CORPUS_ABSENT }
watchTasksHere(t)
const scene = await startScene(t)
const { count, hospital } = scene
const fileWith = (name, content) => {
  writeFileSync(join(scene.directory, name), content)
  return name
}
const people = Object.fromEntries(
  await Promise.all(NAMES.map(async (name) => [name, await scene.enrol()])),
)
const rows = NAMES.map((name) => `${name},${stele.toHex(people[name].account)},${LIMITS[name]}`)
const SHEET = ['--samples', fileWith('sheet.csv', ['sample,patient,limits', ...rows].join('\n'))]
const VCF = fileWith('small.vcf.gz', gzipSync(SMALL))
const allele = (name) => ({
  referenceName: '2',
  start: 999 + NAMES.indexOf(name),
  referenceBases: 'G',
  alternateBases: 'C',
})
const genomesOf = async (name) =>
  (await stele.listRecords(hospital.client, { subject: people[name].account })).filter(
    ({ sections }) => sections.some((section) => section.class === 'genomic'),
  )
let stored

/** The people whose own allele the Beacon finds. */
async function seen(filters, client) {
  const counts = await Promise.all(NAMES.map((name) => count({ ...allele(name), filters }, client)))
  return NAMES.filter((_, at) => counts[at] === 1).join(' ')
}

t.test('nothing is stored from a bad file, or for a bad list of patients', WAIT, async (t) => {
  const late = fileWith(
    'bad.vcf',
    `${SMALL}chr2\t999999\t.\tA\tT\t.\t.\t.\tGT${'\t0/7'.repeat(NAMES.length)}\n`,
  )
  const twice = fileWith(
    'twice.csv',
    ['sample,patient,limits', ...rows]
      .join('\n')
      .replace(stele.toHex(people.erased.account), stele.toHex(people.open.account)),
  )
  const subject = ['--subject', stele.toHex(people.open.account)]
  for (const [args, message] of [
    [
      ['genome', 'put', late, ...SHEET],
      new RegExp(`VCF_INVALID: line ${SITES + 14}: GT of sample "open"`),
    ],
    [['genome', 'put', VCF], /"open".* and 3 more: no patient has this identifier/],
    [
      ['genome', 'put', VCF, '--samples', twice],
      /"open", "erased": these samples have the same patient/,
    ],
    [['genome', 'put', VCF, ...subject], /--subject is for one sample/],
    [['genome', 'put', VCF, ...SHEET, '--assembly', 'GRCh37'], /header says GRCh38/],
    [['record', 'put', '--file', VCF, ...subject], /8 samples.*stele genome put/],
  ]) {
    const { code, stderr } = await scene.run(...args)
    t.not(code, 0)
    t.match(stderr, message)
  }
  t.strictSame(await genomesOf('open'), [])
})

t.test("each chart gets one record, with only that person's genotypes", WAIT, async (t) => {
  stored = await scene.put(VCF, ...SHEET)
  t.match(stored, {
    open: { genome: 'stored', limits: 'stored' },
    unsigned: { limits: 'not given' },
  })
  t.match((await scene.put(VCF, ...SHEET)).open, {
    record: stored.open.record,
    genome: 'unchanged',
    limits: 'unchanged',
  })
  const records = await genomesOf('noProfit')
  t.equal(records.length, 1)
  t.match(records[0].sections.at(-1), { class: 'genomic', confidentiality: 'R' })
  const { client, account: subject } = people.noProfit
  const details = { who: 'me', device: 'test', reason: 'test' }
  const asked = {
    subject,
    record: stele.fromHex(stored.noProfit.record),
    sections: [1],
    action: 'read',
    purpose: 'PATRQT',
    details,
  }
  const text = gunzipSync((await stele.readRecord(client, asked)).sections[0].plaintext).toString()
  t.match(text, /\tFORMAT\tnoProfit\nchr2\t1001\t\.\tG\tC\t\.\tPASS\t\.\tGT\t0\/1\n$/)
})

t.test('a question sees only the patients whose limits allow its use', WAIT, async (t) => {
  const others = 'refuser withdrawn erased recordErased'
  t.equal(await seen(HMB), `open noProfit ${others}`)
  t.equal(await seen(HMB, 'company'), `open ${others}`)
  t.equal(await seen('GRU'), `open ${others}`)
  t.equal(await seen('DS,MONDO:0005148'), `open noProfit diabetes ${others}`)
  t.equal(await seen('DS,MONDO:0005148', 'company'), `open ${others}`)
  t.equal(
    (await scene.ask({ ...allele('noProfit'), filters: `${HMB},NCU` }, 'company')).status,
    400,
  )
  for (const [client, status] of [
    ['unregistered', 403],
    ['unscoped', 403],
    ['stranger', 401],
    [null, 401],
  ])
    t.equal((await scene.ask(allele('open'), client)).status, status, String(client))
})

t.test('ranges, structural variants, filters and assemblies', WAIT, async (t) => {
  const on2 = (parameters) => count({ referenceName: 'chr2', ...parameters })
  t.equal(await on2({ start: 999, end: 1001 }), 2)
  t.equal(await on2({ start: 1000, end: 1001 }), 1)
  t.equal(await on2({ start: 999, end: 1001, alternateBases: 'T' }), 0)
  t.equal(await on2({ start: 8999, end: 9500, variantType: 'DEL' }), 1)
  t.equal(await on2({ start: 9000, end: 9500, variantType: 'DEL' }), 0)
  t.equal(await on2({ start: 1999, alternateBases: 'C' }), 0, 'the call failed a filter')
  t.equal(await on2({ start: 9999 + 7 * (SITES - 1), alternateBases: 'T' }), 1)
  t.equal(await on2({ ...allele('open'), assemblyId: 'GRCh37' }), 0)
})

t.test('a study reads a genome only with the limits and the consent for it', WAIT, async (t) => {
  const levels = { open: 'R', refuser: 'R', noProfit: 'R', unsigned: 'R', withdrawn: 'N' }
  const labeller = await labellerOf({})
  for (const [name, confidentialityMax] of Object.entries(levels)) {
    const { account, client, tags } = people[name]
    const patient = JSON.stringify({ resourceType: 'Patient', id: name, gender: 'female' })
    const files = [join(scene.directory, fileWith(`${name}.json`, patient))]
    const into = { subject: account, source: { system: 'urn:stele:importer', value: 'test' } }
    await withImportPlan(files, { labeller }, (plan) => importFhir(hospital, plan, into))
    const research = { purposes: ['HRESCH'], actions: ['export'], confidentialityMax, days: 2 }
    await stele.grantConsent(client, { grantee: { member: 1 }, ...research }, tags)
  }
  async function rowsFor(variant) {
    const columns = [
      { name: 'sex', kind: 'sex' },
      { name: 'carrier', kind: 'variant', variant },
    ]
    const about = { name: 'genes', title: 'Genes', description: 'Genes', sites: [1] }
    const { cohort } = await hospital.door.studyRows({
      study: JSON.stringify({ ...about, columns, privacy: { confidentiality: 'R' } }),
      request: null,
      since: null,
      until: '2100-01-01',
      accounts: NAMES.map((name) => people[name].account),
    })
    const nameOf = ({ account }) => NAMES.find((name) => `${people[name].account}` === `${account}`)
    return Object.fromEntries(cohort.map(({ person, row }) => [nameOf(person), row[1]]))
  }
  t.same(await rowsFor('GRCh38:chr2:1000:G:C'), { open: 'yes', refuser: 'no' })
  t.same(await rowsFor('GRCh37:2:1000:G:C'), {}, 'another assembly is no "no"')
})

t.test("the patient's choice wins over a later import", WAIT, async (t) => {
  const { client } = people.noProfit
  const before = await getGenomeUse(client, scene.portal)
  t.match(before, {
    genomes: 1,
    limits: ['HMB', 'NCU'],
    isOwnChoice: false,
    refusesResearch: false,
  })
  await count({ ...allele('open'), start: 5 })
  await count({ ...allele('open'), start: 5 })
  await count({ ...allele('open'), start: 6 }, 'company')
  t.equal((await getGenomeUse(client, scene.portal)).questions, before.questions + 1)
  await setGenomeLimits(client, scene.portal, ['HMB'])
  t.equal(await count(allele('noProfit'), 'company'), 1)
  await setGenomeLimits(client, scene.portal, [])
  t.match((await scene.put(VCF, ...SHEET)).noProfit, { limits: 'kept' })
  t.equal(await count(allele('noProfit')), 0)
  await t.rejects(setGenomeLimits(client, scene.portal, ['NCU']), /need a permission/)
  await t.rejects(getGenomeUse(hospital.client, scene.portal), { code: 'GATEWAY_FORBIDDEN' })
})

t.test('a refusal, a withdrawal and an erasure each take a patient out', WAIT, async (t) => {
  const { refuser, withdrawn, erased, recordErased } = people
  const refusal = { effect: 'deny', purposes: ['HRESCH'] }
  await actions.setDirective(
    refuser.client,
    stele.compileDirective(refusal, refuser.tags, Date.now()),
  )
  const records = [stele.fromHex(stored.withdrawn.record)]
  await actions.withdrawRecords(hospital.client, {
    subject: withdrawn.account,
    records,
    reason: 'entered-in-error',
  })
  await actions.eraseRecords(recordErased.client, [stele.fromHex(stored.recordErased.record)])
  t.match(await scene.put(VCF, ...SHEET), {
    withdrawn: { genome: 'withdrawn' },
    recordErased: { genome: 'erased' },
  })
  const budget = scene.gateway.context.service(BeaconBudget)
  t.ok((await budget.questionsAbout(erased.account)) > 0)
  await actions.erasePatient(erased.client)
  t.equal(await seen(HMB), 'open')
  t.match(await getGenomeUse(refuser.client, scene.portal), { refusesResearch: true })
  await scene.gateway.context.service(Sweeper).erase()
  t.equal(await budget.questionsAbout(erased.account), 0)
  t.ok((await budget.questionsAbout(refuser.account)) > 0)
})

t.test('merged accounts count once, and a "no" at one holds for both', WAIT, async (t) => {
  const old = await scene.enrol()
  const kept = await scene.enrol()
  const header = '#CHROM POS ID REF ALT QUAL FILTER INFO FORMAT twice'
  const lines = [...SMALL.split('\n', 2), header, 'chr3 500 . G C . PASS . GT 1/1', '']
  const vcf = fileWith('one.vcf', lines.join('\n').replaceAll(' ', '\t'))
  const patient = JSON.stringify({ resourceType: 'Patient', id: 'twice', gender: 'male' })
  const files = [join(scene.directory, fileWith('twice.json', patient))]
  const labeller = await labellerOf({})
  for (const { account, client, tags } of [old, kept]) {
    await scene.put(vcf, '--subject', stele.toHex(account), '--limits', 'GRU')
    const into = { subject: account, source: { system: 'urn:stele:importer', value: 'test' } }
    await withImportPlan(files, { labeller }, (plan) => importFhir(hospital, plan, into))
    const terms = { purposes: ['HRESCH'], actions: ['export'], confidentialityMax: 'R', days: 2 }
    await stele.grantConsent(client, { grantee: { member: 1 }, ...terms }, tags)
  }
  const columns = [
    { name: 'sex', kind: 'sex' },
    { name: 'carrier', kind: 'variant', variant: 'GRCh38:3:500:G:C' },
  ]
  const about = { name: 'twice', title: 'Twice', description: 'Twice', sites: [1] }
  const text = JSON.stringify({ ...about, columns, privacy: { confidentiality: 'R' } })
  const offered = { offer: { text: JSON.stringify(parseStudy(text)), owner: 'researcher' } }
  const { context } = scene.gateway
  async function counted() {
    const site = { referenceName: '3', start: 499, alternateBases: 'C' }
    const alleles = await count({ ...site, count: 'alleles' })
    const { cohort } = await buildCohort(context, offered, { until: '2100-01-01' })
    return { alleles, rows: cohort.filter(({ row }) => row[1] === 'yes').length }
  }
  t.same(await counted(), { alleles: 4, rows: 2 })
  await stele.agreeToMerge(old.client, { other: kept.account })
  await stele.agreeToMerge(kept.client, { other: old.account })
  await stele.mergeAccounts(hospital.client, { from: old.account, into: kept.account })
  t.same(await counted(), { alleles: 2, rows: 1 })
  await setGenomeLimits(old.client, scene.portal, [])
  t.same(await counted(), { alleles: 0, rows: 0 }, 'his own limits')
  await setGenomeLimits(old.client, scene.portal, ['GRU'])
  await (await studyFiles(context, 'optOuts')).put(optOutKey(offered), [stele.toHex(old.account)])
  t.same(await counted(), { alleles: 2, rows: 0 }, 'an opt-out of the study')
  const refusal = { effect: 'deny', purposes: ['HRESCH'] }
  await actions.setDirective(old.client, stele.compileDirective(refusal, old.tags, Date.now()))
  t.same(await counted(), { alleles: 0, rows: 0 }, 'a refusal')
  const erased = await scene.run('patient', 'erase', '--subject', stele.toHex(old.account), '--yes')
  t.match(
    erased.stdout,
    new RegExp(`${stele.toHex(kept.account)} is closed to everyone, but not erased yet`),
  )
})

t.test('without noise, the counts are the expected ones', WITH_CORPUS, async (t) => {
  const options = ['--system', 'urn:test:mrn', '--enrol', '--limits', 'GRU']
  t.equal(Object.keys(await scene.put(join(corpus, 'made-up/cohort.vcf'), ...options)).length, 40)
  const again = await scene.put(join(corpus, 'made-up/cohort.vcf'))
  t.ok(
    Object.values(again).every(({ genome }) => genome === 'unchanged'),
    'found by identifier alone',
  )
  const [, ...rows] = readFileSync(join(corpus, 'made-up/expected.csv'), 'utf8')
    .trim()
    .split(/\r?\n/)
  t.equal(rows.length, 220)
  // Every eleven rows have substitutions, an insertion, a deletion and a site with two alleles.
  const expected = bySize({ usual: [...rows.slice(0, 11), ...rows.slice(-11)], full: rows })
  const found = []
  for (const row of expected) {
    const [referenceName, pos, start, referenceBases, alternateBases, , called] = row.split(',')
    const asked = { referenceName, start, referenceBases, alternateBases }
    const [alleles, carriers] = await Promise.all([
      count({ ...asked, count: 'alleles' }),
      count(asked),
    ])
    found.push(
      [referenceName, pos, start, referenceBases, alternateBases, alleles, called, carriers].join(),
    )
  }
  t.strictSame(found, expected)
})

t.test("responses fit Beacon's schemas", WITH_CORPUS, async (t) => {
  const errorsOf = beaconSchemas()
  const g_variant = { ...allele('open'), start: [999] }
  const post = (query) =>
    scene.http('/g_variants', 'company', JSON.stringify({ meta: { apiVersion: 'v2.0.0' }, query }))
  const query = { requestParameters: { g_variant }, filters: [{ id: HMB }] }
  const boolean = await post(query)
  const counted = await post({ ...query, requestedGranularity: 'record' })
  t.strictSame(boolean.json.responseSummary, { exists: true })
  t.strictSame(counted.json.responseSummary, { exists: true, numTotalResults: 1 })
  for (const [schema, status, answer] of [
    ['beaconInfoResponse', 200, await scene.http('')],
    ['beaconInfoResponse', 200, await scene.http('/info')],
    ['ga4gh-service-info-1-0-0-schema', 200, await scene.http('/service-info')],
    ['beaconConfigurationResponse', 200, await scene.http('/configuration')],
    ['beaconMapResponse', 200, await scene.http('/map')],
    ['beaconEntryTypesResponse', 200, await scene.http('/entry_types')],
    ['beaconFilteringTermsResponse', 200, await scene.http('/filtering_terms')],
    ['beaconBooleanResponse', 200, boolean],
    ['beaconCountResponse', 200, counted],
    ['beaconCountResponse', 200, await scene.ask(allele('unsigned'))],
    ['beaconErrorResponse', 400, await post({})],
    ['beaconErrorResponse', 401, await scene.http('/g_variants')],
    ['beaconErrorResponse', 404, await scene.http('/individuals')],
    ['beaconErrorResponse', 413, await post({ padding: 'x'.repeat(70_000) })],
  ])
    t.strictSame([answer.status, errorsOf(schema, answer.json)], [status, []], schema)
  t.not(errorsOf('beaconCountResponse', boolean.json).length, 0, 'the schemas can refuse')
})

t.test('with noise, the budget ends, and a restart changes no answer', WAIT, async (t) => {
  const beacon = { epsilon: 0.5, clientBudget: 1, totalBudget: 1.5 }
  const range = (end) => ({ referenceName: '1', start: 0, end })
  await scene.restart(beacon)
  const first = (await scene.ask(range(900_000))).json
  t.match(first.info, { noise: true, epsilon: 0.5, budgetLeft: 0.5 })
  await count(range(900_001))
  await scene.restart(beacon)
  const refused = await scene.ask(range(900_002))
  t.match(refused, {
    status: 403,
    json: { error: { errorMessage: /BEACON_BUDGET_SPENT: this client's/ } },
  })
  t.strictSame((await scene.ask(range(900_000))).json.responseSummary, first.responseSummary)
  await count(range(900_003), 'company')
  await t.rejects(count(range(900_004), 'company'), /total privacy budget of ε = 1.5 is spent/)
  await setGenomeLimits(people.open.client, scene.portal, [])
  await t.rejects(count(range(900_000)), /is spent/, 'over other people, it is a new question')
})

t.test('no genotype, limit or question is in a file or a log', WAIT, async (t) => {
  const secret = /fileformat|chr2|noProfit|MONDO|\b900000\b|referenceName|HMB NCU/
  await whileSettled(() => {
    t.notMatch(scene.log.join('\n'), secret)
    const files = filesIn(scene.folder)
    t.ok(files.some((path) => path.includes('beacon-questions')))
    // Four letters can occur in ciphertext by chance.
    const inFiles = new RegExp(secret.source.replace('chr2|', ''))
    t.strictSame(
      files.filter((path) => inFiles.test(readFileSync(path, 'latin1'))),
      [],
    )
  })
})
