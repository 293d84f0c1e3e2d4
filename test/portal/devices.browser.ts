// Devices on one network: the gateway's API, the commands, and the screens of a patient and a carer.
import { randomBytes } from 'node:crypto'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { keysFromSeeds } from '../../client/account.ts'
import * as sdk from '../../client/index.ts'
import * as api from '../../main/sdk/portal.ts'
import { COST } from '../../contracts/runtime/cost.ts'
import { DEVICE_LIMITS } from '../../add-ons/devices/gateway/rules.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { encode } from '../../primitives/codec.ts'
import { createSigner, ed25519KeyId } from '../../primitives/signature.ts'
import { checkScreen, goTo, handOn, signInAs, startBrowser } from '../helpers/clients/browser.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { eventually } from '../helpers/dev.ts'
import { enrolPhysician } from '../helpers/scenes/physician.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { dataPoint } from '../helpers/inputs/wearable-files.ts'
import { importSteps, stolenImportSteps } from './device-import-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const MINUTE = 60_000
const { toHex } = sdk
const corpus = corpusPath('wearables/made-up')
const folder = t.testdir()
const commands = new CommandLine(folder)
t.teardown(() => commands.stop())
const details = { who: 'a test', device: '', reason: '' }
const random = () => new Uint8Array(randomBytes(32))
let net, at, to

t.test('the network starts', { ...LONG }, async (inner) => {
  net = await startSampleNetwork(t, { members: 2 })
  at = { member: 1, portal: net.gateway().portal }
  to = { chain: toHex(net.chain.id), member: 1 }
  inner.ok(at.portal)
})

async function newPatient() {
  const keys = keysFromSeeds(random(), random())
  const tagKey = random()
  const card = { signKey: ed25519KeyId(keys.signer.publicKey), sealKey: keys.sealKeys.publicKey }
  const { account: id } = await enrol(net.institution(), 'patient', { ...card, tagKey })
  const { chain, transport } = net
  const client = sdk.createClient({ chain, transport, account: { id, ...keys } })
  return { id, client, tags: sdk.createTagDictionary(tagKey) }
}

function newDevice() {
  const signer = createSigner(random())
  const sign = (points, measure = 'heart-rate', source = '') =>
    api.signBatch(signer, to, { measure, source, points })
  const send = (...content) => api.sendBatch(at, sign(...content))
  return { key: toHex(signer.publicKey), sign, send }
}

async function registered({ client }) {
  const device = newDevice()
  return { ...device, ...(await api.registerDevice(client, at, { ...device, label: 'Watch' })) }
}

const beats = (startMs, ...values) =>
  values.map((value, i) => [startMs + i * 1000, startMs + i * 1000, value])
const about = ({ id }) => ({ subject: id, purpose: 'TREAT', details })
const seriesOf = (patient, reader = patient) => api.readDeviceSeries(reader.client, about(patient))
const share = ({ client, tags }, { id }, choices) =>
  sdk.grantConsent(
    client,
    { grantee: { account: id }, purposes: ['TREAT'], days: 2, ...choices },
    tags,
  )
const logOf = ({ id }) => sdk.getChartLog(net.institution().client, id)

async function stele(name, ...args) {
  const { wallet, passphraseFile } = net.network.people.find((each) => each.name === name)
  const signer = ['--wallet', wallet, '--passphrase-file', passphraseFile, '--json']
  const rpc = ['--rpc', net.network.nodes[0].rpc]
  const { code, stdout, stderr } = await commands.run('device', ...args, ...signer, ...rpc)
  if (code !== 0) throw new Error(stderr)
  return JSON.parse(stdout)
}

t.test('a batch needs a registered key, sound points and a consent', { ...LONG }, async (t) => {
  const patient = await newPatient()
  const other = await newPatient()
  const device = newDevice()
  const { client } = patient
  const points = beats(1e12, 60, 61)
  await t.rejects(device.send(points), { code: 'DEVICE_UNKNOWN' })
  const named = { key: device.key, label: 'Watch' }
  const { account } = await api.callPortalSigned(client, at, 'device_register', named)
  await t.rejects(device.send(points), { code: 'DEVICE_NO_CONSENT' })
  t.strictSame(await api.registerDevice(client, at, named), { account })
  t.equal((await api.provenStanding(client, sdk.fromHex(account))).kind, 'device')
  await t.rejects(api.registerDevice(other.client, at, named), { code: 'DEVICE_KEY_TAKEN' })
  const rao = await net.person('rao')
  await t.rejects(api.listDevices(rao.client, at), { code: 'GATEWAY_FORBIDDEN' })

  const forged = { ...newDevice().sign(points), key: device.key }
  await t.rejects(api.sendBatch(at, forged), { code: 'DEVICE_UNKNOWN' })
  const faulty = [...beats(1e12, 60, 900), ...beats(Date.now() + 60 * MINUTE, 60)]
  const refusal = {
    code: 'DEVICE_POINT_INVALID',
    details: { points: [{ index: 1 }, { index: 2 }] },
  }
  await t.rejects(device.send(faulty), refusal)
  const inHertz = { ...device.sign(points), unit: 'Hz' }
  await t.rejects(api.callPortal(at, 'device_batch', inHertz), { message: /must be \/min/ })
  t.strictSame(await device.send(points), { isNew: true })

  await api.revokeDevice(client, at, { ...named, account })
  await t.rejects(device.send(beats(2e11, 70)), { code: 'DEVICE_NO_CONSENT' })
  t.match((await api.listDevices(client, at)).devices, [{ state: 'stopped', waiting: 2 }])
  await api.registerDevice(client, at, named)
  const refuse = { effect: 'deny', actions: ['collect'], classes: ['device'] }
  await sdk.setDirective(client, sdk.compileDirective(refuse, patient.tags, Date.now()))
  await t.rejects(device.send(beats(2e11, 70)), { code: 'COLLECTION_REFUSED' })

  await sdk.erasePatient(client)
  await t.rejects(device.send(beats(2e11, 70)), { code: 'DEVICE_UNKNOWN' })
  t.strictSame(await api.listDevices(client, at), { devices: [], rules: [] })
  await t.resolves(api.registerDevice(other.client, at, named), 'the gateway forgot the key')
})

t.test('acknowledged points survive a kill, and count once', { ...LONG }, async (t) => {
  const patient = await newPatient()
  const device = await registered(patient)
  const points = beats(1e12, 60, 61, 62, 63)
  await device.send(points.slice(2))
  await device.send(points.slice(0, 3))
  t.strictSame(await device.send(points.slice(2)), { isNew: false })
  const copy = (from, into) => {
    for (const name of ['device-owners', 'device-spool']) {
      rmSync(join(into, name), { recursive: true, force: true })
      cpSync(join(from, name), join(into, name), { recursive: true })
    }
  }
  const data = join(net.folderOf(1), 'gateway')
  copy(data, folder)
  await net.restartGateway(1)
  await api.flushDevices(patient.client, at)
  t.match(await seriesOf(patient), [{ key: device.key, suspect: 0 }])
  t.strictSame((await seriesOf(patient))[0].points, points)

  // The disk as it is if the gateway dies between the commit and its own note of that.
  const { child } = net.gateway()
  child.process.kill('SIGKILL')
  await child.exited
  copy(folder, data)
  await net.restartGateway(1)
  t.match((await api.listDevices(patient.client, at)).devices, [{ waiting: 5 }])
  await api.flushDevices(patient.client, at)
  t.strictSame(await device.send(points.slice(2)), { isNew: false })
  const { resources } = await sdk.readChart(patient.client, about(patient))
  t.equal(resources.length, 1, 'nothing is stored twice')
  t.match(JSON.parse(Buffer.from(resources[0].bytes)), {
    code: { coding: [{ code: '8867-4' }] },
    valueQuantity: { value: 61.5 },
  })

  for (const measure of ['heart-rate', 'steps', 'energy', 'distance', 'oxygen-saturation'])
    await device.send(beats(11e11, 90), measure)
  await api.flushDevices(patient.client, at)
  const row = (await logOf(patient)).rows.findLast(({ change }) => change.value.slots?.length === 5)
  const bytes = COST.read + encode(chartRow, row).length
  t.ok(2 * 365 * bytes < DEVICE_LIMITS.chartBytesMax, `a year of flushes fits: ${bytes} bytes each`)
  const latest = await api.readDeviceSeries(patient.client, { ...about(patient), days: 7 })
  t.strictSame(
    latest.map((each) => each.points.length),
    [1, 1, 1, 1, 1],
  )
})

t.test(
  'an alert reaches only the consented carer, and a theft is marked',
  { ...LONG },
  async (t) => {
    const [patient, rao, colleague] = await Promise.all([
      newPatient(),
      net.person('rao'),
      enrolPhysician(net, 2),
    ])
    const { client } = patient
    const device = await registered(patient)
    const rule = ({ id }) => ({ measure: 'heart-rate', above: 150.5, carer: toHex(id) })
    await share(patient, colleague, { classes: ['clinical'] })
    await t.rejects(api.setAlertRule(client, at, rule(colleague)), {
      code: 'DEVICE_CARER_NO_CONSENT',
    })
    const codes = [{ system: 'http://loinc.org', code: '8867-4' }]
    const { consent } = await share(patient, rao, { classes: ['device'], codes })
    await api.setAlertRule(client, at, rule(rao))
    const isWatching = async (carer) =>
      (await api.listWatchedPatients(carer.client, [at])).patients.some(
        ({ subject }) => toHex(subject) === toHex(patient.id),
      )
    t.strictSame([await isWatching(rao), await isWatching(colleague)], [true, false])

    await device.send(beats(Date.now() - 30 * MINUTE, 70, 71))
    await api.flushDevices(client, at)
    const transport = sdk.webSocket(`${net.network.nodes[1].rpc.replace('http', 'ws')}/ws`)
    t.teardown(() => transport.close())
    const watcher = sdk.createClient({ chain: net.chain, transport, account: rao.client.signer() })
    let alerts
    const ended = new api.DeviceAlerts(watcher, about(patient))
      .follow((list) => (alerts = list), new AbortController().signal)
      .catch(api.errorCode)
    const heard = (holds) => eventually(async () => alerts, holds)
    t.strictSame(await heard(Boolean), [])

    const sinceMs = Date.now()
    await device.send(beats(sinceMs - 20 * MINUTE, 90, 180, 160))
    await device.send(beats(sinceMs - MINUTE, 190))
    t.match(await heard((list) => list.length > 0), [{ point: { 2: 180 }, isSuspect: false }])
    t.strictSame(await new api.DeviceAlerts(colleague.client, about(patient)).read(), [])

    await api.revokeDevice(client, at, device, sinceMs)
    await t.rejects(device.send(beats(1e12, 70)), { code: 'DEVICE_STOLEN' })
    await t.rejects(api.registerDevice(client, at, { ...device, label: 'x' }), {
      code: 'DEVICE_STOLEN',
    })
    const consents = await sdk.listConsents(client)
    t.equal(consents.find(({ grantee }) => grantee.account === device.account).status, 'revoked')
    t.equal((await heard(([first]) => first.isSuspect)).length, 1, 'one alert in ten minutes')
    await api.flushDevices(client, at)
    const [{ points, suspect }] = await seriesOf(patient, rao)
    t.strictSame([points.map(([, , value]) => value), suspect], [[70, 71], 4])

    // Two more watches have their decision, and ask for the entries or the keys too late.
    const waiting = new Set()
    const revoked = Promise.withResolvers()
    const late = ['chart_entries', 'chart_shares'].map((delayed) => {
      const callSigned = async (method, ...rest) => {
        if (method === delayed) {
          waiting.add(method)
          await revoked.promise
        }
        return watcher.callSigned(method, ...rest)
      }
      return new api.DeviceAlerts({ ...watcher, callSigned }, about(patient))
        .follow(() => t.fail('no alert is given'), new AbortController().signal)
        .catch(api.errorCode)
    })
    await eventually(async () => waiting.size === late.length, Boolean)
    revoked.resolve(await sdk.revokeConsent(client, consent))
    for (const each of late) t.equal(await each, 'CHART_NOT_PERMITTED', 'it ends during a read')
    t.equal(await ended, 'CHART_NOT_PERMITTED', 'the earlier watch ends too')
    t.notOk(await isWatching(rao), 'the carer watches her no more')
  },
)

t.test(
  'imported files keep their totals',
  { ...LONG, skip: !corpus && CORPUS_ABSENT },
  async (t) => {
    const expected = JSON.parse(readFileSync(`${corpus}/expected.json`, 'utf8'))
    const apple = expected['apple-export.xml']
    const fitbit = expected['fitbit-export.csv']
    const files = ['apple-export.xml', 'fitbit-export.csv'].map((name) => `${corpus}/${name}`)
    await stele('ben', 'import', ...files, '--portal', at.portal)
    await stele('ben', 'import', files[1], '--portal', at.portal)
    const series = await stele('ben', 'series')
    const total = (measure, source) =>
      series
        .find((each) => each.measure === measure && each.source === source)
        .points.reduce((sum, [, , value]) => sum + value, 0)
    for (const [source, steps] of Object.entries(apple.stepsBySource))
      t.equal(total('steps', source), steps, source)
    t.equal(total('heart-rate', 'Test Watch'), apple.byType.HKQuantityTypeIdentifierHeartRate.sum)
    t.equal(total('steps', 'Fitbit'), fitbit.steps)
    t.equal(total('sleep-duration', 'Fitbit'), fitbit.minutesAsleep)
  },
)

t.test('a patient and a carer use the portal and the commands', { ...LONG }, async (t) => {
  const ben = await net.person('ben')
  const rao = await net.person('rao')
  const { consent } = await share({ ...ben, tags: ben.wallet.tags(0) }, rao, {
    classes: ['device'],
  })
  await sdk.sendPatientNote(ben.client, {
    consent,
    grantee: rao.id,
    holder: { name: 'Ben Okafor' },
  })
  for (const { id } of (await api.listDevices(ben.client, at)).rules)
    await api.removeAlertRule(ben.client, at, id)
  const keyFile = join(folder, 'watch.key')
  const key = (await commands.run('device', 'key', keyFile)).stdout.trim()
  const label = `<b>Watch</b> ${randomBytes(2).toString('hex')}`

  const open = await startBrowser(t)
  const page = await open(at.portal)
  const click = (name) => page.getByRole('button', { name, exact: true }).click()
  const shows = (text, where = page) => where.getByText(text).first().waitFor()
  await signInAs(page, 'Ben Okafor', '/devices')
  await click('Add a device')
  await page.getByLabel('What do you call it?').fill(label)
  await page.getByLabel('Device code').fill('1234')
  await click('Add this device')
  await shows('This is not a device code.')
  await checkScreen(t, page, 'add-device')
  await page.getByLabel('Device code').fill(key.toUpperCase())
  await click('Add this device')
  await shows(`${label} can now add readings.`)

  const sharer = { client: ben.client, wallet: ben.wallet, relations: [0] }
  const { groups } = await api.listSharing(sharer, new AbortController().signal)
  t.strictSame(
    groups.map(({ grantee }) => grantee),
    [{ account: rao.id }],
    'a device is no reader',
  )

  await click('Add an alert')
  await page.getByLabel('This number').fill('150')
  await checkScreen(t, page, 'add-alert')
  await click('Save the alert')
  await shows('We tell Dr Rao')
  const carer = await open(net.gateway(2).portal)
  await signInAs(carer, 'Dr Rao', '/device-alerts')
  await shows('Ben Okafor', carer)

  const value = 160 + (randomBytes(1)[0] % 90)
  const time = new Date(Date.now() - MINUTE).toISOString()
  const body = {
    heart_rate: { value, unit: 'beats/min' },
    effective_time_frame: { date_time: time },
  }
  const file = join(folder, 'point.json')
  writeFileSync(file, JSON.stringify(dataPoint('omh:heart-rate:2.0', body)))
  const sent = await commands.run('device', 'send', file, '--key', keyFile, '--portal', at.portal)
  t.match(sent, { code: 0, stdout: 'sent 1 point' })
  await shows(`Heart rate: ${value} beats a minute`, carer)
  await checkScreen(t, carer, 'device-alerts')
  const alerts = await stele('rao', 'alerts', '--reason', 'monitoring', '--portal', at.portal)
  t.match(alerts.at(-1), { subject: toHex(ben.id), point: { 2: value }, above: 150 })

  await goTo(page, '/more')
  await page.getByRole('heading', { name: 'More' }).waitFor()
  await goTo(page, '/devices')
  await click('Add them now')
  await shows('The readings are in your record.')
  await page.getByRole('img', { name: 'Heart rate' }).first().waitFor()
  await checkScreen(t, page, 'devices')

  const proofs = await stele('ben', 'prove', '--measure', 'heart-rate', '--at', time)
  const verify = (proof) => {
    writeFileSync(file, JSON.stringify(proof))
    return commands.run('device', 'verify', file, '--key', key)
  }
  t.match(await verify(proofs), { code: 0, stdout: `heart-rate ${value} /min` })
  t.match(await verify({ ...proofs[0], point: proofs[0].point.with(2, 60) }), { code: 4 })

  await click(`Lost or stolen: ${label}`)
  const yesterday = new Date(Date.now() - 1440 * MINUTE).toLocaleDateString('sv')
  await page.getByLabel('What was the last day you had it?').fill(yesterday)
  await checkScreen(t, page, 'report-stolen')
  await click('Report it')
  await shows('from a stolen device.')
  await shows('Device reported stolen', carer)
  const { devices } = await stele('ben', 'list', '--portal', at.portal)
  t.match(devices.at(-1), { label, state: 'stolen' })
  await sdk.revokeConsent(ben.client, consent)
  await shows('no longer shares device data', carer)
  t.strictSame([...page.faults, ...carer.faults], [])
  await handOn(page, carer)
})

t.test('a patient can import after she reported her imports stolen', { ...LONG }, async (t) => {
  await stolenImportSteps(t, (await newPatient()).client, at)
})

t.test('a patient imports her own files in the portal', { ...LONG }, async (t) => {
  await importSteps(t, net, await startBrowser(t))
})
