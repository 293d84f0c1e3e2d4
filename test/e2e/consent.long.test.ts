// The commands for refusals, exceptions and FHIR Consents, on two nodes and one custodian.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { removeAccountKey } from '../../client/actions/family/key-review.ts'
import * as family from '../../client/family/index.ts'
import * as stele from '../../client/index.ts'
import { restateOwnRefusals } from '../../main/sdk/portal.ts'
import { directives } from '../../contracts/consent/directives.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { openWallet, saveWallet } from '../../keystore/wallet-store.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DETAILS } from '../helpers/networks/chart-network.ts'
import { eventually } from '../helpers/dev.ts'
import { testDirectory } from '../helpers/directory.ts'
import { startImportScene } from '../helpers/scenes/import-scene.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { openInstitution } from '../../institution/core/institution.ts'

t.setTimeout(290_000)

const contexts = join(testDirectory(t), 'contexts.json')
const env = { STELE_PASSPHRASE: 'secret', STELE_CONTEXTS: contexts }
const scene = await startImportScene(t, { members: 2, env, isApart: false })
const { directory, network, hospital, run, shell: line } = scene
const { chain, transport } = hospital.client
const { folder } = network.nodes[1]
const second = await openInstitution(
  loadCustodianConfig(join(folder, 'custodian.yaml')),
  readFileSync(join(folder, 'passphrase'), 'utf8').trim(),
)
t.teardown(() => second.close())
const nodes = ['--genesis', network.genesis, '--rpc', ...network.nodes.map(({ rpc }) => rpc)]

let people = 0
async function person(kind, { at = [hospital], name, wards = [] } = {}) {
  const wallet = stele.createWallet({ chain: chain.id })
  for (const { client, member, door } of at) {
    const { index, tagKey } = wallet.addRelation(member)
    const { account } = await stele.enrolAccount(client, { kind, keys: wallet.keys(index) })
    wallet.setAccount(index, account, { checked: true })
    if (kind === 'patient' && member === hospital.member) await door.keepRelation(account, tagKey)
  }
  const account = wallet.account(0)
  if (kind === 'clinician') {
    const role = { attribute: 'role', value: 'physician', untilMs: Date.now() + 86_400_000 }
    await stele.certifyAttribute(hospital.client, { account: account.id, ...role })
    await stele.publishDirectory(hospital.client, { add: [{ account: account.id, name }] })
  } else if (name !== undefined) wallet.setHolder({ name })
  for (const ward of wards) wallet.wards.set(ward)
  const file = join(directory, `wallet-${++people}.json`)
  await saveWallet(file, wallet, 'secret', { cost: KEYSTORE_TEST_COST })
  const attempt = (...args) => line.run(...args, '--wallet', file, ...nodes)
  return {
    wallet,
    file,
    id: toHex(account.id),
    client: stele.createClient({ chain, transport, account }),
    attempt,
    /** Runs `stele consent …`, which must succeed. */
    async consent(...args) {
      const outcome = await attempt('consent', ...args)
      if (outcome.code !== 0) throw new Error(`${args.join(' ')}: ${outcome.stderr}`)
      return { ...outcome, id: outcome.stdout.trim() }
    },
  }
}

function write(name, json) {
  writeFileSync(join(directory, name), JSON.stringify(json, undefined, 1))
  return name
}

const SNOMED = 'http://snomed.info/sct'
function bundle(patient, extra = []) {
  const subject = { reference: `Patient/${patient}` }
  const coded = (system, code) => ({ coding: [{ system, code }] })
  const resources = [
    { resourceType: 'Patient', id: patient },
    ...[
      ['old', '2015-02-03'],
      ['new', '2024-05-06'],
    ].map(([id, effectiveDateTime]) => ({
      resourceType: 'Observation',
      id,
      effectiveDateTime,
      status: 'final',
      code: coded('http://loinc.org', '718-7'),
    })),
    { resourceType: 'Condition', id: 'psy', code: coded(SNOMED, '35489007') },
    { resourceType: 'Condition', id: 'hiv', code: coded(SNOMED, '86406008') },
    ...extra,
  ]
  const entry = resources.map((each, i) => ({ resource: i === 0 ? each : { ...each, subject } }))
  return write(`${patient}.json`, { resourceType: 'Bundle', type: 'collection', entry })
}

async function patientWithChart(id, options, ...putOptions) {
  const patient = await person('patient', options)
  const put = await run(
    'record',
    'put',
    '--subject',
    patient.id,
    '--fhir',
    bundle(id),
    ...putOptions,
  )
  if (put.code !== 0) throw new Error(put.stderr)
  return patient
}

async function reads(reader, { id }, more = {}) {
  const asked = { subject: fromHex(id), purpose: 'TREAT', details: DETAILS, ...more }
  try {
    const { resources } = await stele.readChart(reader.client, asked)
    return resources
      .map(({ descriptor }) => descriptor.id)
      .sort()
      .join(' ')
  } catch (error) {
    if (error.code !== 'CLIENT_ACCESS_DENIED') throw error
    return 'denied'
  }
}

const rao = await person('clinician', { name: 'Dr Asha Rao' })
const lee = await person('clinician', { name: 'Dr Min Lee' })
const TREAT = ['--purpose', 'TREAT', '--days', '30']
const ALL_LEVELS = ['--confidentiality-max', 'V']

t.test('a grant with an exception works like a grant, and hides the exception', async (t) => {
  const ana = await patientWithChart('ana', { name: 'Ana Silva' })
  const args = [
    'grant',
    '--account',
    'rao',
    ...TREAT,
    ...ALL_LEVELS,
    '--except-topic',
    'psychiatry',
  ]
  const { id, stderr } = await ana.consent(...args)
  t.match(stderr, /Dr Asha Rao .* may query and read data up to the very restricted level/)
  t.match(stderr, 'But they may not access data about mental health.')
  t.equal(await reads(rao, ana), 'ana hiv new old')
  t.equal((await ana.consent(...args)).id, id, 'a repeat stores nothing')
  t.match((await rao.attempt('patients')).stdout, 'Ana Silva')
  const refusal = { code: /^RPC_(?:NOT_FOUND|FORBIDDEN)$/ }
  await t.rejects(stele.listDirectives(rao.client, { patient: fromHex(ana.id) }), refusal)
  await t.rejects(stele.getStateProof(rao.client, { key: directives.keyOf(fromHex(id)) }), refusal)

  const socket = stele.webSocket(`${network.nodes[0].rpc.replace('http', 'ws')}/ws`)
  t.teardown(() => socket.close())
  const watcher = stele.createClient({ chain, transport: socket, account: rao.client.account })
  const seen = { changes: 0 }
  const handlers = { onEvent: () => seen.changes++, onError: (error) => (seen.error = error) }
  await stele.watchChart(watcher, { subject: fromHex(ana.id), purpose: 'TREAT' }, handlers)
  const amended = await ana.consent('amend', id.slice(0, 8), '--data-from', '2020')
  t.equal(amended.id, id)
  t.match(amended.stderr, 'dated from 2020-01-01 on')
  t.equal(await reads(rao, ana), 'new')
  await eventually(async () => seen.changes > 0, Boolean)

  t.match((await ana.consent('list')).stdout, `directive ${id} (in force)`)
  const json = await ana.consent('list', '--json')
  t.same([JSON.parse(json.stdout), /1 directive not shown/.test(json.stderr)], [[], true])
  t.match(JSON.parse((await ana.consent('list', '--json', '--directives')).stdout), [
    { id, version: 2 },
  ])

  const kept = await ana.consent('deny', '--account', 'rao', '--topic', 'hiv')
  t.match((await ana.consent('revoke', '--account', 'rao')).stdout, id)
  t.equal(await reads(rao, ana), 'denied')
  t.match((await ana.consent('list')).stdout, `directive ${kept.id} (in force)`, 'a refusal stays')
  t.notMatch((await rao.attempt('patients')).stdout, 'Ana Silva')
  t.equal((await eventually(async () => seen.error, Boolean)).code, 'CHART_NOT_PERMITTED')
})

t.test('refusals hold at all hospitals, win over grants, and can name a group', async (t) => {
  const bo = await patientWithChart('bo', { at: [hospital, second] })
  const list = async () =>
    JSON.parse((await bo.consent('list', '--json', '--directives', '--all-hospitals')).stdout)
  const args = ['deny', '--account', 'lee', '--all-hospitals', '--json']
  const [id] = JSON.parse((await bo.consent(...args)).stdout).accounts[0].consents
  await bo.consent(...args)
  await bo.consent('deny', '--topic', 'hiv', '--data-until', '2019-06')
  t.equal((await list()).length, 4)
  const granted = await bo.consent('grant', '--account', 'lee', ...TREAT)
  t.match(granted.stderr, `opens nothing while an earlier refusal stands (directive ${id})`)
  t.equal(await reads(lee, bo), 'denied')

  await bo.consent('amend', (await list())[0].id, '--topic', 'genetics')
  t.match((await bo.consent('revoke', id, '--all-hospitals')).stderr, 'what it refused is now')
  const left = (await list()).filter(({ status }) => status === 'active')
  t.same(
    left.map(({ meaning }) => meaning),
    [1, 2].map(() => [
      'Nobody may access data about genetics and dated up to 2019-06-30, for any purpose, until it is revoked.',
    ]),
  )
  t.equal(await reads(lee, bo), 'bo new old')

  await bo.consent('deny', '--member', String(hospital.member), '--group', 'students')
  t.equal((await run('identity', 'group', 'add', 'students', '--account', lee.id)).code, 0)
  t.equal(await reads(lee, bo), 'denied')
  t.equal((await run('identity', 'group', 'remove', 'students', '--account', lee.id)).code, 0)

  t.equal((await bo.consent('amend', granted.id, '--type', 'Observation')).id, granted.id)
  t.equal(await reads(lee, bo), 'new old')
  const exported = JSON.parse((await bo.consent('export', granted.id)).stdout)
  t.match(exported.provision, { type: 'permit', class: [{ code: 'Observation' }] })
  const replaced = await bo.consent('amend', granted.id, '--except-code', 'http://loinc.org|718-7')
  t.match(replaced.stderr, `has replaced the grant ${granted.id}`)
  t.equal(await reads(lee, bo), '')
  t.match(JSON.parse((await bo.consent('list', '--json')).stdout), [{ status: 'revoked' }])
  t.match(await bo.attempt('consent', 'deny'), { code: 2, stderr: /--everything/ })
})

t.test('one hospital can be chosen, and a read by name is decided at each', async (t) => {
  const gil = await patientWithChart('gil', { at: [hospital, second] })
  const grant = (...args) => gil.consent('grant', '--account', 'rao', ...TREAT, ...args)
  const first = await grant()
  const other = await grant('--relation', '1', '--type', 'Observation')
  const partly = await gil.attempt('consent', 'amend', first.id, '--days', '9', '--json')
  t.match(partly, { code: 5, stderr: `keeps other terms, under ${other.id}` })
  t.match(JSON.parse(partly.stdout), { consent: first.id, complete: false, unamended: [other.id] })
  const one = await gil.consent('deny', '--account', 'rao', '--relation', '1')
  t.match(one, { id: /^[0-9a-f]{64}$/, stderr: /warning: this covers only the account at/ })

  for (const args of [
    ['set', 'test', ...nodes],
    ['add', 'gil', '--wallet', gil.file, '--context', 'test'],
  ])
    t.match(await line.run('context', ...args), { code: 0 })
  t.teardown(() => line.run('context', 'delete', 'test'))
  const chart = () => rao.attempt('chart', 'gil', '--reason', 'visit', '--context', 'test')
  t.match(await chart(), { code: 5, stderr: /nothing from .*CLIENT_ACCESS_DENIED/ })
  await gil.consent('deny', '--account', 'rao')
  t.match(await chart(), { code: 1, stderr: /CLIENT_ACCESS_DENIED/ })
  const decisions = async (relation) => {
    const client = stele.createClient({ chain, transport, account: gil.wallet.account(relation) })
    const trail = () => stele.listAudit(client)
    const { entries } = await eventually(trail, (each) => each.entries.length >= 2)
    return entries.map(({ decision }) => decision.decision).sort()
  }
  t.same(await decisions(0), ['deny', 'permit'])
  t.same(await decisions(1), ['deny', 'deny'])
})

t.test('a FHIR Consent is imported once, for its own patient, and comes back whole', async (t) => {
  const cy = await patientWithChart('cy')
  const HL7 = 'http://terminology.hl7.org/CodeSystem'
  const role = { coding: [{ system: `${HL7}/v3-ParticipationType`, code: 'IRCP' }] }
  const document = {
    resourceType: 'Consent',
    id: 'form-7',
    status: 'active',
    scope: { coding: [{ system: `${HL7}/consentscope`, code: 'patient-privacy' }] },
    patient: { reference: 'Patient/cy' },
    sourceAttachment: { title: 'Signed on the ward' },
    provision: {
      type: 'permit',
      actor: [
        { role, reference: { reference: 'Practitioner/1', display: 'Asha Rao' } },
        { role, reference: { reference: 'Practitioner/2' } },
      ],
      securityLabel: [{ system: `${HL7}/v3-Confidentiality`, code: 'N' }],
      purpose: [{ system: 'urn:example:studies', code: 'iron' }],
    },
  }
  const file = write('consent.json', document)
  const actor = ['--actor', 'Practitioner/2=lee']
  const fails = async (args, pattern) =>
    t.match(await cy.attempt('consent', ...args), { stdout: /^$/, stderr: pattern })
  await fails(['import', file], "--actor 'Practitioner/2=PERSON'")
  const other = write('other.json', { ...document, patient: { reference: 'Patient/zed' } })
  await fails(['import', other, ...actor], 'CONSENT_OTHER_PATIENT')
  await fails(
    ['import', write('bad.json', { ...document, status: 'x' }), ...actor],
    'Consent.status',
  )
  const dry = await cy.consent('import', other, ...actor, '--same-person', '--dry-run')
  t.match(dry.stdout, /Dr Asha Rao .* and Dr Min Lee .* may .*urn:example:studies\|iron/)
  t.same(await stele.listDirectives(cy.client, { consistency: 'linearizable' }), [])

  const { id } = await cy.consent('import', file, ...actor)
  t.equal((await cy.consent('import', file, ...actor)).id, id)
  t.equal((await cy.consent('export', id)).stdout, readFileSync(join(directory, file), 'utf8'))
  t.equal(await reads(lee, cy), 'denied')
  const study = ['--local-purpose', 'urn:example:studies|iron', '--reason', 'study', '--json']
  t.equal(JSON.parse((await lee.attempt('chart', '--subject', cy.id, ...study)).stdout).count, 3)

  // The wallet from before the import has the tag key, but not the file.
  const withFile = await openWallet(cy.file, 'secret')
  t.notMatch(JSON.stringify(stele.exportBackup(withFile)), 'on the ward')
  const save = (wallet) =>
    saveWallet(cy.file, wallet, 'secret', { cost: KEYSTORE_TEST_COST, replace: true })
  await save(cy.wallet)
  const rebuilt = await cy.consent('export', id)
  t.match([JSON.parse(rebuilt.stdout).provision.type, rebuilt.stderr], ['permit', /rebuilt/])
  t.equal((await cy.consent('import', write('back.json', JSON.parse(rebuilt.stdout)))).id, id)
  await save(withFile)

  const ended = write('ended.json', { ...document, status: 'inactive' })
  await fails(['import', ended, ...actor], `stele consent amend ${id} --file`)
  t.equal((await cy.consent('amend', id, '--file', ended, ...actor)).id, id)
  t.equal((await lee.attempt('chart', '--subject', cy.id, ...study)).code, 1)
  t.match((await cy.consent('revoke', id)).stdout, 'revoked')

  const granting = 'grant --member 1 --purpose HRESCH --action export --class research --days 9'
  const ordinary = await cy.consent(...granting.split(' '))
  const wider = await cy.consent(...granting.split(' '), '--confidentiality-max', 'V')
  t.match((await cy.consent('revoke', ordinary.id)).stderr, `${wider.id} still lets studies`)
})

t.test('an import leaves out what the patient forbids to collect', async (t) => {
  const di = await patientWithChart('di', {}, '--format', '1')
  const refusal = await di.consent('deny', '--topic', 'genetics')
  t.match(refusal.stderr, 'older format 1 (5 records)')

  const eva = await patientWithChart('eva')
  const limited = await eva.consent('deny', '--collection', '--topic', 'hiv')
  t.match(limited.stderr, /warning: .*stele emergency allow-current/)
  t.notMatch(refusal.stderr, 'allow-current')
  const hiv = { coding: [{ system: SNOMED, code: '86406008' }] }
  const file = bundle('eva', [
    { resourceType: 'Condition', id: 'forbidden', code: hiv },
    {
      resourceType: 'Procedure',
      id: 'follows',
      status: 'completed',
      reasonReference: [{ reference: 'Condition/hiv' }],
    },
    { resourceType: 'Goal', id: 'allowed', description: { text: 'walk daily' } },
  ])
  // Only the earlier import says what the procedure is about.
  const json = JSON.parse(readFileSync(join(directory, file), 'utf8'))
  write(file, { ...json, entry: json.entry.filter(({ resource }) => resource.id !== 'hiv') })
  const check = await run('record', 'check', file, '--subject', eva.id, '--json')
  t.equal(JSON.parse(check.stdout).refused, 2)
  const put = await run('record', 'put', '--subject', eva.id, '--fhir', file)
  t.match(put, { code: 0, stdout: /^1 record stored; 4 already stored; 2 left out/ })
  t.equal(await reads(eva, eva), 'allowed eva hiv new old psy')
  const remembered = await hospital.door.rememberLabels(fromHex(eva.id), {
    verdicts: [],
    resources: [],
  })
  t.match(JSON.stringify(remembered), 'Goal/allowed')
  t.notMatch(JSON.stringify(remembered), /forbidden|follows/)
  for (const format of ['1', '2']) {
    const one = await run('record', 'put', '--subject', eva.id, '--file', file, '--format', format)
    t.match(one, { code: 1, stderr: /COLLECTION_REFUSED: .* nothing was stored/ })
  }

  await di.consent('deny', '--collection', '--type', 'Goal')
  const goal = bundle('di', [{ resourceType: 'Goal', id: 'goal', description: { text: 'rest' } }])
  const older = await run(
    'record',
    'put',
    '--subject',
    di.id,
    '--fhir',
    goal,
    '--format',
    '1',
    '--json',
  )
  t.match(older, { code: 0, stderr: /"refused":1/ })
})

t.test(
  "a representative acts under their own key, and cannot lift the patient's refusal",
  async (t) => {
    const fay = await patientWithChart('fay')
    const { account, member, tagKey } = fay.wallet.relations[0]
    const parent = await person('patient', {
      wards: [{ label: 'Fay', account, member, tagKey, relation: 0 }],
    })
    const forFay = (...args) => parent.consent(...args, '--for', 'fay')
    const refused = async (args, code) =>
      t.match(await parent.attempt('consent', ...args, '--for', 'fay'), { code: 1, stderr: code })
    await refused(['deny', '--everything'], 'NOT_REPRESENTATIVE')
    await family.appointRepresentative(fay.client, { representative: fromHex(parent.id) })

    const { id } = await forFay(
      'grant',
      '--account',
      'rao',
      ...TREAT,
      '--code',
      'http://loinc.org|718-7',
    )
    t.equal(await reads(rao, fay), 'new old')
    t.match(
      (await forFay('list')).stdout,
      /signed by a representative.*\n.*http:\/\/loinc.org\|718-7/,
    )
    await forFay('revoke', id.slice(0, 8))
    t.equal(await reads(rao, fay), 'denied')

    const own = await fay.consent('grant', '--account', 'rao', ...TREAT)
    await forFay('amend', own.id, '--type', 'Patient')
    t.equal(await reads(rao, fay), 'fay')
    await forFay('revoke', '--account', 'rao')
    t.equal(await reads(rao, fay), 'denied')
    const refusal = await fay.consent('deny', '--purpose', 'HRESCH')
    await refused(['revoke', refusal.id], 'REFUSAL_OF_PATIENT')
    t.equal(JSON.parse((await forFay('export', refusal.id)).stdout).provision.type, 'deny')
  },
)

t.test('merged accounts: agreement, collection, signing again, and both trails', async (t) => {
  const reader = await person('clinician', { name: 'Dr Imre' })
  const mia = await patientWithChart('mia', { name: 'Mia Roth', at: [hospital, hospital] })
  const [from, into] = [0, 1].map((relation) => mia.wallet.account(relation).id)
  const survivor = { id: toHex(into) }
  const merges = async (by, ...args) => {
    const { code, stdout, stderr } = await by.attempt('wallet', 'merges', ...args)
    if (code !== 0) throw new Error(stderr)
    return stdout
  }
  await mia.consent(
    'grant',
    '--account',
    reader.id,
    '--purpose',
    'TREAT',
    '--days',
    '9',
    '--confidentiality-max',
    'V',
  )
  await mia.consent('deny', '--relation', '0', '--type', 'Observation')
  await mia.consent('deny', '--relation', '0', '--collection', '--topic', 'hiv')
  t.match(await stele.mergeAccounts(hospital.client, { from, into }), { status: 'waiting' })
  for (const [at, other] of [into, from].entries())
    await stele.agreeToMerge(mia.client, { other }, { account: mia.wallet.account(at) })
  t.same(await stele.mergedAccounts(hospital.client, from), {
    survivor: into,
    accounts: [into, from],
  })
  t.match(await merges(mia), /refusals close all of it/)
  await run('record', 'put', '--subject', survivor.id, '--fhir', bundle('twice'))
  const opened = async () => {
    const asked = { subject: into, purpose: 'TREAT', details: DETAILS }
    const { resources } = await stele.readChart(reader.client, asked)
    const own = resources.filter(({ subject }) => toHex(subject) === survivor.id)
    return own.map(({ descriptor }) => descriptor.id).sort()
  }
  t.same((await stele.mergedAccounts(reader.client, from)).accounts, [from])
  t.notMatch(await merges(mia, '--apply'), /refusals close/)
  t.same(await opened(), ['psy', 'twice'], 'HIV data was not stored, and results are refused')
  await mia.consent('deny', '--type', 'Condition')
  t.same(await opened(), ['twice'], 'a new refusal is signed for both at once')

  const account = mia.wallet.account(0)
  const key = { kind: 'sign', value: ed25519KeyId(reader.client.signer().signer.publicKey) }
  const { seq } = await mia.client.callSigned('consent_list', { patient: toHex(from) }, { account })
  const add = { contract: 'identity', call: 'addKey', args: { seq: BigInt(seq) + 1n, key } }
  await stele.sendAndWait(mia.client, add, { account })
  await removeAccountKey(mia.client, key, { account })
  const inherited = async () => {
    const signed = { account: mia.wallet.account(1), consistency: 'linearizable' }
    return (await stele.getMergeStatus(mia.client, into, signed)).inherited
  }
  t.ok(await inherited(), 'the loss of a key closes the other account again')
  const wallet = await openWallet(mia.file, 'secret')
  await restateOwnRefusals({ client: mia.client, wallet, relations: [0, 1] })
  t.equal(await inherited(), 0)
  const down = { code: 'CLIENT_UNREACHABLE', message: 'offline', retryable: true }
  const request = () => Promise.reject(new stele.SteleError(down))
  const offline = { name: 'offline', request, nodes: () => [offline] }
  await t.rejects(
    family.resendPatientNotes(stele.createClient({ chain, transport: offline }), wallet),
    { code: down.code },
    'notes that could not be sent do not count as sent',
  )

  const stranger = await person('patient')
  await stele.mergeAccounts(hospital.client, { from: fromHex(stranger.id), into })
  t.match(await merges(stranger), /your account too\?/)
  t.match(await merges(stranger, '--agree', mia.id.slice(0, 12)), /must agree too/)
  t.notMatch(await merges(mia, '--decline', stranger.id), /your account too\?/)
  await stele.unmergeAccounts(hospital.client, { from, into })
  t.match(await merges(mia), /It is not merged/)
  for (const relation of ['0', '1'])
    t.match(
      (await mia.attempt('audit', '--relation', relation)).stdout,
      /undid the merge[^]*merged account/,
    )
  for (const relation of ['0', '1'])
    t.match(
      (await mia.attempt('audit', 'export', '--relation', relation)).stdout,
      /"code":"merged"[^]*"code":"unmerged"/,
    )
  t.match((await mia.attempt('notices')).stdout, /Your institution undid the merge/)
})
