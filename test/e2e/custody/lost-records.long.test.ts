// Goal: a chart with packs that do not open serves the rest and says so, and every route can send
// the lost records again. No route brings back what was erased.
import assert from 'node:assert/strict'
import { randomBytes, randomUUID } from 'node:crypto'
import { copyFileSync, cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { chartWarnings } from '../../../cli/support/text/chart-text.ts'
import {
  certifyAttribute,
  getChartLog,
  readChart,
  sendAndWait,
  storeEntries,
} from '../../../client/actions/all.ts'
import { breakGlass } from '../../../client/actions/emergency/break-glass.ts'
import { areKeysLost } from '../../../contracts/charts/losses.ts'
import { dealings } from '../../../contracts/charts/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DETAILS } from '../../helpers/networks/chart-network.ts'
import { chooser } from '../../helpers/choose.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { startDamagedNetwork } from '../../helpers/networks/damaged-network.ts'
import { eventually } from '../../helpers/dev.ts'
import { order, oru, result } from '../../helpers/inputs/feed-messages.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { listDirectives, setDirective } from '../../../client/actions/directives.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { checkReturns } from '../records/return-steps.ts'
import { checkTombstones, claim, opensInEmergency, optOut } from '../records/tombstone-steps.ts'
import { createResendRoutes, person, SYSTEM } from './resend-routes.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const LOST = 'CLIENT_RECORD_LOST'
const net = await startDamagedNetwork(t)
const { folder, passphrase, parts } = net.nodes[0]
const config = join(folder, 'custodian.yaml')
const hospital = await openInstitution(loadCustodianConfig(config), passphrase)
const shell = new CommandLine(folder)
t.teardown(() => Promise.all([shell.stop(), hospital.close()]))
const doctor = await net.enrol(2, 'clinician')
const licence = { attribute: 'licence', value: 'active', untilMs: Date.now() + 86_400_000 }
await certifyAttribute(net.institutions[1], { account: doctor.id, ...licence })

async function stele(...args) {
  const { code, stdout, stderr } = await shell.run(...args, '--config', config, '--json')
  assert.equal(code, 0, stdout + stderr)
  return stdout
}
const losses = async () => JSON.parse(await stele('custody', 'losses')).items
const acceptLoss = () => stele('custody', 'accept-loss', '--yes').then(net.settled)
const state = () => readerOf(parts.world.view())

async function send(...request) {
  const { status, json, text } = await net.fhir(1, ...request)
  assert.ok(status < 300, `${request[1]}: ${status} ${text}`)
  return json
}

async function declareLost(client, pack, slots = []) {
  await net.settled()
  const args = { pack, dealing: state().get(dealings, pack).current.number, slots }
  await sendAndWait(client, { contract: 'charts', call: 'acceptLoss', args })
  await net.settled()
}

// First, because its recovery must find every pack.
await t.test('what was erased stays out, also after a recovery', LONG, (t) =>
  checkTombstones(t, { net, hospital, doctor, shell, config }),
)

await t.test('her refusals follow her', LONG, (t) =>
  checkReturns(t, { net, hospital, doctor, config }),
)

await t.test(
  'each permitted record is served in its newest version, or reported',
  LONG,
  async (t) => {
    const choose = chooser(Number(process.env['STELE_TEST_SEED'] ?? 1))
    // Member 3 runs no custodian, so nothing is repaired.
    const keeper = net.institutions[2]
    const patient = await net.enrol(3, 'patient')
    await net.grant(patient, doctor)
    const subject = patient.id
    const records = []
    const fates = ['none', 'shares', 'ciphertext', 'files'].flatMap((part) =>
      [false, true].map((isAccepted) => ({ part, isAccepted })),
    )
    for (let revision = 0; fates.length > 0; revision++) {
      const [{ part, isAccepted }] = fates.splice(choose(fates.length), 1)
      // The first record of each pack is never corrected, so that every fate shows.
      const corrected = records.filter((_, at) => at % 3 > 0 && choose(4) === 0)
      const added = ['N', 'N', 'V'].map((confidentiality) => ({
        record: idInChart(subject, new Uint8Array(randomBytes(16))),
        version: 0,
        confidentiality,
      }))
      records.push(...added)
      const entries = [...added, ...corrected].map((each, at) => {
        const isFile = part === 'files' && at === 0
        const opens = part === 'none' || (part === 'files' && !isFile)
        each.version++
        each.expected = opens ? each.version : isAccepted ? 'lost' : 'unreachable'
        const content = new Uint8Array(isFile ? 1_100_000 : 8)
        return {
          ...each,
          content,
          descriptor: utf8Bytes('{}'),
          class: 'clinical',
          summary: true,
          internal: false,
          tags: [],
        }
      })
      let pack
      await storeEntries(
        keeper,
        { subject, custodian: 3, revision, kinds: [], entries },
        { keepPack: async (keys) => void (pack = keys.pack) },
      )
      if (part !== 'none') await net.destroy(pack, part)
      if (isAccepted) await declareLost(keeper, pack)
    }
    const seen = ({ resources, missing }) =>
      [
        ...resources.map(({ record, version }) => `${toHex(record)} ${version}`),
        ...missing.map(
          ({ record, code }) => `${toHex(record)} ${code === LOST ? 'lost' : 'unreachable'}`,
        ),
      ].sort()
    const expected = (levels) =>
      records
        .filter(({ confidentiality }) => levels.includes(confidentiality))
        .map((each) => `${toHex(each.record)} ${each.expected}`)
        .sort()
    const asked = { subject, purpose: 'TREAT', details: DETAILS }
    const options = { partial: true, keyWaitMs: 1_000 }
    const [permitted, own] = await Promise.all([
      readChart(doctor.client, asked, options),
      readChart(patient.client, { ...asked, purpose: 'PATRQT' }, options),
      t.rejects(readChart(doctor.client, asked, { keyWaitMs: 0 }), {
        code: /SHARES_TOO_FEW|VAULT_NOT_FOUND/,
      }),
    ])
    t.same(seen(permitted), expected('N'))
    t.same(seen(own), expected('NV'))
    const emergency = await breakGlass(
      doctor.client,
      { subjects: [subject], details: DETAILS },
      { keyWaitMs: 1_000 },
    )
    t.same(seen(emergency), expected('N'))
    for (const line of [/missing: lost for good/, /missing: .*try again later/])
      t.match(chartWarnings(emergency).join('\n'), line)
    t.match(emergency.caution, /^Some records could not be opened/)
  },
)

const routes = createResendRoutes({ net, folder, stele, losses, send })
const { ingest, ROUTES, contentOf, writeByEachRoute, sendAgain } = routes

await t.test('every route replaces records whose ciphertext is lost', LONG, async (t) => {
  const patients = await writeByEachRoute()
  for (const pack of patients.flatMap(({ packs }) => packs)) await net.destroy(pack, 'ciphertext')

  const outage = t.capture(net.nodes[3].charts.store, 'find', async () => {
    throw new SteleError({ code: 'VAULT_STOPPED', message: 'the share store is not running' })
  })
  t.same([...new Set((await losses()).map((each) => each.state))], ['unreachable'])
  await t.rejects(acceptLoss(), { message: /bring back these nodes.*: 4/ })
  outage.restore()

  await acceptLoss()
  await sendAgain(t, patients)
})

await t.test(
  'after a recovery that lost keys, charts serve and can be completed',
  LONG,
  async (t) => {
    const patients = await writeByEachRoute()
    const { id, subject } = await enrolPatient(
      { ...net, institution: () => hospital, transport: hospital.client.transport },
      1,
      null,
    )
    await ROUTES.create({ id }, 7)
    const shared = { id, number: randomUUID() }
    for (const step of [1, 2]) await ROUTES.put(shared, step)
    const enrolLate = () => send('PUT', 'Patient/late', { ...person('late'), id: 'late' })
    await enrolLate()
    await ROUTES.put({ id: 'late', number: 'late-result' }, 1)
    const [late] = await hospital.door.searchPatients('late')
    const lateClient = await claim(hospital, late.account)
    await optOut(lateClient)
    await setDirective(lateClient, termsOf([ruleOf('deny', { purposes: ['HMARKT'] })]))
    await net.stopCustodian()
    const { dataDir } = loadCustodianConfig(config)
    rmSync(dataDir, { recursive: true })
    const gone = [
      ...patients.flatMap(({ packs }) => packs),
      (await net.packsOf(subject)).at(-1),
      ...(await net.packsOf(late.account)),
    ]
    for (const pack of gone) await net.destroy(pack, 'shares')

    // Each read waits for the missing shares, so they are sent together.
    async function checkReads(member, warning) {
      const get = (path) => net.fhir(member, 'GET', path)
      async function checkList(path, expected) {
        const { status, json, text } = await get(path)
        t.match({ status, text }, { status: 200, text: warning }, path)
        const values = json.entry.flatMap(({ resource }) => resource.valueQuantity?.value ?? [])
        t.same(values, expected)
      }
      const [summarized, read] = await Promise.all([
        get(`Patient/${id}/$summary`),
        get(`Patient/${id}`),
        checkList(`Observation?patient=${id}`, [7]),
        checkList(`Patient/${id}/$everything`, [7]),
        checkList(`Condition?patient=${id}`, []),
      ])
      t.match(summarized, { status: 200, text: warning })
      t.match(read.headers.get('warning'), /missing/)
    }
    const narrow = { authorization: `Bearer ${net.narrowToken}` }
    const [{ text: uncounted }] = await Promise.all([
      net.fhir(2, 'GET', `Condition?patient=${id}`, undefined, narrow),
      checkReads(2, /1 permitted records could not be read/),
    ])
    t.match(uncounted, /"records could not be read/, 'a token for one type gets no count')

    // As in a restore, the node in the configuration does not run yet.
    const restored = join(folder, 'restored.yaml')
    copyFileSync(config, restored)
    await setYamlValue(restored, ['rpc'], `http://127.0.0.1:${(await freePorts(1))[0]}`)
    const recover = [
      'custody',
      'recover',
      '--config',
      restored,
      '--rpc',
      net.nodes[1].rpc,
      '--governance',
      join(folder, 'governance.json'),
    ]
    const { stdout, stderr } = await shell.run(...recover)
    // The new folder has not accepted the previous test's losses, which came by the same routes.
    const earlier = patients.flatMap(({ packs }) => packs).length
    assert.ok(stdout.includes(`not restored (${earlier + gone.length})`), stdout + stderr)
    const outcomes = []
    for (const [, hint] of stdout.matchAll(/^ {2}stele (.+)$/gm))
      outcomes.push(await shell.run(...hint.split(' ')))
    t.match(outcomes, [
      { code: 0, stdout: /FHIR gateway +Development system +Observation +lost/ },
      { code: 0, stderr: `packs that are lost` },
      { code: 0, stdout: /is cancelled/ },
    ])
    await net.startCustodian()
    await eventually(
      () => net.fhir(1, 'GET', `Patient?identifier=${SYSTEM}|none`),
      ({ status }) => status === 200,
    )

    for (const member of [1, 2])
      await checkReads(member, /1 permitted records are missing, and lost for good/)
    t.match(await net.fhir(1, 'GET', `Observation/${shared.number}`), {
      status: 409,
      text: /lost for good/,
    })
    const started = await net.fhir(2, 'GET', 'Patient/$export', undefined, {
      prefer: 'respond-async',
    })
    const job = await eventually(
      () => net.fhir(2, 'GET', started.headers.get('content-location')),
      ({ status }) => status !== 202,
    )
    t.match((await net.fhir(2, 'GET', job.json.error[0].url)).text, LOST)
    t.ok(job.json.output.some(({ type }) => type === 'Observation'))

    const lostPacks = async () =>
      JSON.parse(await stele('custody', 'status')).groups.reduce(
        (sum, { lost, packs }) => sum + (lost ? packs : 0),
        0,
      )
    await eventually(lostPacks, (count) => count === gone.length)
    const metrics = async () => (await fetch(`${net.nodes[0].metrics}/metrics`)).text()
    t.match(
      await eventually(metrics, (text) => text.includes(`stele_packs_given_up ${gone.length}`)),
      /^stele_packs_unreadable 0$/m,
    )

    await sendAgain(t, patients)
    await ROUTES.put(shared, 2)
    await net.settled()
    t.notMatch((await net.fhir(2, 'GET', `Observation?patient=${id}`)).text, /incomplete/)
    t.match(
      JSON.stringify(await send('GET', `Observation/${shared.number}/_history`)),
      /version 2 is missing/,
    )

    await net.restartGateway((data) => cpSync(data, `${data}.older`, { recursive: true }))
    // Her tag key is lost too, so she gets a second account.
    await enrolLate()
    await ROUTES.put({ id: 'late', number: 'late-result' }, 1)
    t.match(await contentOf({ id: 'late' }), { resources: { length: 2 }, warnings: { length: 0 } })
    t.match(await send('GET', 'Observation/late-result'), { valueQuantity: { value: 1 } })
    const [second] = await hospital.door.searchPatients('late')
    t.equal(await opensInEmergency(doctor, second.account), false, 'her opt-out still holds')
    const [carried] = await listDirectives(hospital.client, { patient: second.account })
    t.match(carried, { status: /^active$/, terms: { rules: [{ purposes: ['HMARKT'] }] } })

    // In the older copy, her ids still lead into the lost chart.
    await net.restartGateway((data) => {
      rmSync(data, { recursive: true })
      renameSync(`${data}.older`, data)
    })
    const { json } = await eventually(
      () => net.fhir(1, 'GET', 'Observation?patient=late'),
      ({ status }) => status !== 503,
    )
    t.match(json.entry, { length: 1, 0: { resource: { id: 'late-result' } } })
    t.match(await net.fhir(1, 'GET', 'Observation/late-result'), { status: 200 })
  },
)

await t.test('a message that lost one of its packs is completed, not doubled', LONG, async (t) => {
  const number = randomUUID()
  const { id } = await send('POST', 'Patient', person(number))
  const results = Array.from({ length: 420 }, (_, at) =>
    result('1', 'F', { 1: `${at + 1}`, 3: `C${at}` }),
  )
  const feed = () => ingest(oru(2, order('F'), ...results), number, 'x-application/hl7-v2+er7')
  await feed()
  const { rows } = await getChartLog(hospital.client, fromHex(id))
  const [, second] = rows.filter(({ change }) => change.value.slots.length > 1)
  await net.destroy(second.change.value.pack, 'ciphertext')
  await acceptLoss()
  await feed()
  t.match(await send('GET', `Observation?patient=${id}&_count=1`), {
    total: 420,
    entry: { length: 1 },
  })
})

await t.test('a condition waits for a pack that is only out of reach', LONG, async (t) => {
  const number = randomUUID()
  const patient = { number, id: (await send('POST', 'Patient', person(number))).id }
  await ROUTES.conditional(patient, 1)
  const pack = toHex((await net.packsOf(fromHex(patient.id))).at(-1))
  const outages = net.nodes.map(({ charts: { packs } }) => {
    const load = packs.load.bind(packs)
    return t.capture(packs, 'load', async (id, ...rest) => {
      if (toHex(id) === pack) throw new SteleError({ code: 'VAULT_NOT_FOUND', message: 'away' })
      return load(id, ...rest)
    })
  })
  await t.rejects(ROUTES.conditional(patient, 1), { message: /503/ })
  for (const each of outages) each.restore()
  t.match(await contentOf(patient), { resources: { length: 2 }, warnings: { length: 0 } })
})

await t.test('the operator key cannot make a readable record lost', LONG, async (t) => {
  const { id } = await send('POST', 'Patient', person(randomUUID()))
  const pack = (await net.packsOf(fromHex(id))).at(-1)
  await t.rejects(declareLost(net.institutions[1], pack), { details: { result: 'NOT_CUSTODIAN' } })
  await t.rejects(declareLost(hospital.client, pack, [512]), {
    details: { result: 'PACK_INVALID' },
  })
  await declareLost(hospital.client, pack, [...Array(512).keys()])
  t.match(await contentOf({ id }), { resources: { length: 1 }, warnings: { length: 0 } })
  await eventually(async () => !areKeysLost(state(), pack), Boolean)
  const declared = async () =>
    (await hospital.client.callSigned('chart_changes', { subject: id })).lost
  t.equal((await declared()).length, 1)
  await acceptLoss()
  t.equal(await declared(), undefined, 'the command takes back what is not true')
})
