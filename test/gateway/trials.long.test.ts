// A trial from registration to report, on nodes and gateways that run in this process.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parseTrialFile, protocolOf, reportedOf } from '../../add-ons/trials/cli/file.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { erasePatient } from '../../client/actions/erasure/erase.ts'
import { certifyAttribute, decertifyAttribute } from '../../client/actions/identity.ts'
import { callPortalSigned } from '../../client/gateway/call.ts'
import { consentToTrial, leaveTrial, listOwnTrials } from '../../add-ons/trials/client/index.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { createListener, listen } from '../../gateway/core/listener.ts'
import { Sweeper } from '../../gateway/core/sweeper.ts'
import { servePortal } from '../../gateway/portal-routes.ts'
import { SiteStore } from '../../add-ons/trials/gateway/site-store.ts'
import { buildPortalIfChanged } from '../../host/portal-build.ts'
import { claimIdentity } from '../../institution/enrolment/identity-check.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { startChartNetwork } from '../helpers/networks/chart-network.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { openDoor, shortFolder } from '../helpers/custodian-door.ts'
import { startServingNodes } from '../helpers/networks/serving-nodes.ts'
import { gatewayAddOns } from '../helpers/networks/add-ons.ts'
import { watchTasksHere, whileSettled } from '../helpers/time/settled.ts'

t.setTimeout(0)
watchTasksHere(t)
const SLOW = { timeout: 600_000 }
const DAY_MS = 86_400_000
const SITE = 1
const SECOND_SITE = 2
const SPONSOR = 3
const trial = 'sleep-2'
const example = (name) =>
  parseTrialFile(readFileSync(new URL(`../../examples/trial/${name}.yaml`, import.meta.url)))
const protocol = protocolOf(example('protocol'))
const refusedFor = (message) => ({ code: 'TRIAL_REFUSED', message })
const FORBIDDEN = { code: 'GATEWAY_FORBIDDEN' }

async function startGateways(t) {
  await buildPortalIfChanged()
  const network = await startChartNetwork(t, 3, startServingNodes)
  const ports = await freePorts(3)
  const institutions = network.cluster.nodes.map(({ id, rpc }, at) => ({
    member: id,
    node: rpc,
    portal: `http://127.0.0.1:${ports[at]}`,
  }))
  const gateways = []
  for (const [at, { member, node, portal: url }] of institutions.entries()) {
    const { client: door } = await openDoor(t)
    const portal = { host: '127.0.0.1', port: ports[at], url }
    const config = {
      dataDir: shortFolder(t),
      file: (path) => path,
      institutions,
      portal,
      clients: [],
    }
    const institution = { member, client: network.institutions[at], custodian: door, door }
    const parts = { institution, rpc: node, masterKey: bytes32(url), logger }
    const start = async () => {
      const context = new GatewayContext(config, parts)
      const app = createListener(config, portal)
      await servePortal(app, context, await gatewayAddOns())
      await listen(app, portal)
      const stop = () => app.close().then(() => context.stop())
      gateways[member] = { context, door, start, stop }
    }
    await start()
    t.teardown(() => gateways[member].stop())
  }
  const as = (client, member) => (method, params) =>
    callPortalSigned(client, institutions[member - 1], `trial_${method}`, params ?? {})
  async function person(member, kind, number) {
    const { id, client } = await network.enrol(member, kind)
    if (kind === 'researcher') {
      const role = { account: id, attribute: 'role', value: kind, untilMs: Date.now() + DAY_MS }
      await certifyAttribute(network.institutions[member - 1], role)
    }
    if (kind === 'clinician') {
      const licence = { account: id, attribute: 'licence', value: 'active' }
      await certifyAttribute(network.institutions[member - 1], {
        ...licence,
        untilMs: Date.now() + DAY_MS,
      })
    }
    if (kind === 'patient') {
      const identifiers = [{ system: 'urn:example:mrn', value: number }]
      const identity = toIdentity({ identifiers, names: [`Person ${number}`] })
      await claimIdentity(gateways[member].door, id, identity, 'add')
    }
    const at = institutions[member - 1]
    const own = async () => (await listOwnTrials(client, at))[0]
    const agree = async (shown) => consentToTrial(client, at, shown ?? (await own()))
    const leave = async () => leaveTrial(client, at, (await own()).id)
    return { id, client, call: as(client, member), own, agree, leave }
  }
  return { ...network, gateways, as, person }
}

t.test('clinical trials', SLOW, async (t) => {
  const { cluster, institutions, gateways, as, person } = await startGateways(t)
  const [sponsor, monitor, doctor, doctor2, ana, ben, eva] = await Promise.all([
    person(SPONSOR, 'researcher'),
    person(SECOND_SITE, 'researcher'),
    person(SITE, 'clinician'),
    person(SECOND_SITE, 'clinician'),
    person(SITE, 'patient', 'MRN-1'),
    person(SITE, 'patient', 'MRN-2'),
    person(SECOND_SITE, 'patient', 'MRN-3'),
  ])
  const visitMs = Date.now()
  const entry = { trial, patient: 'mrn-1', form: 'week-1', visitMs, values: { hours: '6.125' } }
  const enter = (changes, by = doctor) => by.call('entry', { ...entry, ...changes })
  const formsOf = (patient, by = doctor) => by.call('forms', { trial, patient })
  const kindsOf = ({ entries }) => entries.map(({ kind, participant }) => `${kind} ${participant}`)
  const siteStore = (member) => gateways[member].context.service(SiteStore)
  let id

  await t.test('a researcher registers once, and only parties see the trial', SLOW, async (t) => {
    const terms = { protocol, sites: ['hospital-a'] }
    await t.rejects(doctor.call('invite', { trial, patient: 'MRN-1' }), { code: 'TRIAL_NOT_FOUND' })
    for (const { call } of [doctor, ana]) await t.rejects(call('register', terms), FORBIDDEN)
    await t.rejects(as(monitor.client, SPONSOR)('register', terms), FORBIDDEN)
    await t.rejects(sponsor.call('register', { protocol, sites: ['x'] }), /members are hospital-a/)
    const made = await sponsor.call('register', terms)
    t.match(made, { isNew: true, trial: { name: 'SLEEP-2', sites: [SITE], windowDays: 7 } })
    id = made.trial.id
    t.strictSame(await sponsor.call('register', terms), { ...made, isNew: false })
    await t.rejects(sponsor.call('register', { ...terms, windowDays: 9 }), refusedFor(/amend/))
    t.strictSame(await monitor.call('list'), { trials: [] })
    const outsider = as(institutions[SECOND_SITE - 1], SPONSOR)
    await t.rejects(outsider('document', { trial: id, hash: id }), { code: 'TRIAL_NOT_FOUND' })
  })

  await t.test('a site takes only the protocol that the ledger names', SLOW, async (t) => {
    const documents = await gateways[SPONSOR].context.store('trial-documents')
    const [[key, real]] = await Array.fromAsync(documents.entries())
    await documents.put(key, { ...real, protocol: { ...protocol, title: 'Forged' } })
    t.match(await doctor.call('list'), { trials: [{ id, title: null }] })
    await documents.put(key, real)
    t.strictSame((await doctor.call('show', { trial })).protocol, protocol)
  })

  await t.test('an entry needs an invitation and a signed consent', SLOW, async (t) => {
    const unknown = { code: 'TRIAL_PATIENT_NOT_FOUND' }
    for (const patient of ['Person MRN-1', 'MRN-3', toHex(eva.id), toHex(doctor.id)])
      await t.rejects(doctor.call('invite', { trial, patient }), unknown)
    await t.rejects(sponsor.call('invite', { trial, patient: 'MRN-1' }), FORBIDDEN)
    await doctor.call('invite', { trial, patient: 'urn:example:mrn|MRN-1' })
    await t.rejects(enter(), refusedFor(/not consented/))
    const shown = await ana.own()
    await t.rejects(ben.agree(shown), refusedFor(/no invitation/))
    const other = { ...shown.document, protocol: { ...protocol, summary: 'No risks.' } }
    await t.rejects(ana.agree({ ...shown, document: other }), refusedFor(/current version/))
    await Promise.all([ana.agree(shown), ana.agree(shown)])
    t.strictSame(await enter(), { isNew: true, participant: 1, revision: 1 })
    t.strictSame(await enter(), { isNew: false, participant: 1, revision: 1 })
    await t.rejects(enter({ values: { hours: '5' } }), refusedFor(/reason/))
    await t.rejects(enter({ visitMs: visitMs + 2 * DAY_MS }), /future/)
    await t.rejects(enter({ values: { 'a\nb': '' } }), { code: 'GATEWAY_BAD_REQUEST' })

    await doctor.call('invite', { trial, patient: 'MRN-2' })
    await ben.leave()
    t.equal(await ben.own(), undefined, 'a declined invitation is gone')
    const { own, invited } = await doctor.call('show', { trial })
    const first = { number: 1, name: 'Person MRN-1', state: 'enrolled', hasSignedConsent: true }
    t.strictSame([own, invited], [[first], 0])
  })

  await t.test('an amendment asks again, and a withdrawal ends entries', SLOW, async (t) => {
    const outcomes = protocol.outcomes.map((each, at) => ({ ...each, timeFrame: `Week ${at + 8}` }))
    const terms = { trial, protocol: { ...protocol, outcomes }, sites: ['2'], change: 'Longer.' }
    await t.rejects(sponsor.call('amend', { ...terms, windowDays: 30 }), refusedFor(/window/))
    const wrong = { ...terms, protocol: { ...protocol, name: 'OTHER' } }
    await t.rejects(sponsor.call('amend', wrong), refusedFor(/about OTHER/))
    t.match(await sponsor.call('amend', terms), { isNew: true, trial: { version: 2 } })
    t.match(await sponsor.call('amend', terms), { isNew: false, trial: { sites: [1, 2] } })
    await t.rejects(monitor.call('lock', { trial }), FORBIDDEN)

    await gateways[SPONSOR].stop()
    t.match(await ana.own(), { state: 'consent-due', version: 1, isCurrent: false })
    await gateways[SPONSOR].start()
    t.match(await ana.own(), { version: 2, isCurrent: true, changes: ['Longer.'] })
    const correction = { values: { hours: '5' }, reason: 'a typing error' }
    await t.rejects(enter(correction), refusedFor(/current version/))
    t.strictSame(await formsOf('MRN-1'), { state: 'consent-due' })
    await ana.agree()
    t.match(await enter(correction), { revision: 2 })

    await doctor2.call('invite', { trial, patient: 'MRN-3' })
    await eva.agree()
    await monitor.call('invite', { trial, patient: 'MRN-3' })
    const [unnamed] = (await monitor.call('show', { trial })).own
    t.strictSame([unnamed.number, unnamed.name], [2, null], 'only the inviter learns the name')
    await enter({ patient: 'MRN-3', visitMs: visitMs - 30 * DAY_MS }, doctor2)
    const [colleagues] = (await formsOf('MRN-3', monitor)).forms
    t.strictSame(colleagues.content.values, entry.values, 'the record number opens the forms')
    await t.rejects(formsOf(2, monitor), { code: 'TRIAL_PATIENT_NOT_FOUND' })
    await t.rejects(formsOf('MRN-1', doctor2), { code: 'TRIAL_PATIENT_NOT_FOUND' })
    for (const by of [sponsor, ana]) await t.rejects(formsOf('MRN-1', by), FORBIDDEN)
    await eva.leave()
    t.strictSame(await formsOf(2, doctor2), { state: 'withdrawn' })
    await t.rejects(enter({ patient: 'MRN-3', form: 'b' }, doctor2), refusedFor(/withdrawn/))
    await t.rejects(eva.agree(), refusedFor(/withdrawn/))
    await t.rejects(doctor2.call('invite', { trial, patient: 'MRN-3' }), refusedFor(/withdrawn/))
  })

  await t.test('a switched outcome and a backdated entry are both reported', SLOW, async (t) => {
    const results = { trial, outcomes: reportedOf(example('results')) }
    const early = as(institutions[SPONSOR - 1], SITE)('openings', { trial: id, commitments: [] })
    await t.rejects(early, refusedFor(/not locked/))
    await t.rejects(sponsor.call('report', { trial }), refusedFor(/not locked/))
    await t.rejects(sponsor.call('results', results), refusedFor(/lock/))
    t.match(await sponsor.call('lock', { trial }), { trial: { withdrawn: 1, entries: 3 } })
    await t.rejects(enter({ form: 'week-2' }), refusedFor(/locked/))
    await t.rejects(formsOf('MRN-1'), refusedFor(/locked/))
    await sponsor.call('results', results)
    t.match(await sponsor.call('results', results), { isNew: false, trial: { results: 1 } })

    const report = await sponsor.call('report', { trial })
    t.strictSame(kindsOf(report), ['edited 1', 'late 2'])
    t.match(report.entries[0], { form: 'week-1', fields: ['hours'], reason: 'a typing error' })
    const named = ({ changes }) => changes.map(({ kind, before }) => `${kind} ${before.measure}`)
    t.strictSame(named(report.results), ['demoted Total sleep time', 'promoted Daytime sleepiness'])
    t.strictSame(report.amendments.map(named), [
      ['time-frame Daytime sleepiness', 'time-frame Night-time awakenings'],
    ])
    const { fields: _, reason: __, ...edit } = report.entries[0]
    const seen = { ...report, entries: [edit, report.entries[1]] }
    t.strictSame(await monitor.call('report', { trial }), seen, 'a site sees all but values')

    const { forms } = await sponsor.call('data', { trial })
    t.strictSame(
      forms.map(({ values }) => values),
      [{ hours: '5' }, entry.values],
    )
    await t.rejects(monitor.call('data', { trial }), FORBIDDEN)
  })

  await t.test('a site that is silent, or changes an entry, is reported', SLOW, async (t) => {
    await gateways[SECOND_SITE].stop()
    const report = await sponsor.call('report', { trial })
    t.strictSame([kindsOf(report), report.silentSites], [['edited 1', 'missing 2'], [SECOND_SITE]])
    await t.rejects(sponsor.call('data', { trial }), refusedFor(/member 2 did not answer/))
    await gateways[SECOND_SITE].start()
    const entries = await siteStore(SECOND_SITE).entries()
    const [[key, kept]] = await Array.fromAsync(entries.entries())
    await entries.put(key, { ...kept, header: { ...kept.header, visitMs } })
    t.strictSame(kindsOf(await sponsor.call('report', { trial })), ['edited 1', 'mismatch 2'])
    t.equal((await sponsor.call('data', { trial })).leftOut, 1)
  })

  await t.test('no block holds a word of the trial, or names a patient again', SLOW, async (t) => {
    const folder = join(cluster.nodes[0].folder, 'data/ledger')
    const ledger = await whileSettled(() =>
      Buffer.concat(
        readdirSync(folder, { recursive: true, withFileTypes: true }).flatMap((file) =>
          file.isFile() ? readFileSync(join(file.parentPath, file.name)) : [],
        ),
      ),
    )
    t.ok(ledger.includes(Buffer.from(id, 'hex')), 'the scan sees the trial')
    const words = ['SLEEP-2', 'Morning light', 'sleep time', 'week-1', '6.125', 'MRN-', 'typing']
    // An account's id is the hash of its enrolment, so only a later transaction could hold it.
    const found = [...words, ana.id, eva.id].filter((each) => ledger.includes(each))
    t.strictSame(found, [])
  })

  await t.test('erasing a patient drops their entries and link', SLOW, async (t) => {
    await erasePatient(ana.client)
    const kinds = kindsOf(await sponsor.call('report', { trial }))
    t.strictSame(kinds, ['missing 1', 'missing 1', 'edited 1', 'mismatch 2'])
    await gateways[SITE].context.service(Sweeper).erase()
    t.strictSame(await Array.fromAsync((await siteStore(SITE).entries()).entries()), [])
    t.equal((await siteStore(SITE).allLinks()).size, 0)
    t.equal((await sponsor.call('show', { trial })).withdrawn, 1, 'the ledger shows nothing of it')
  })

  await t.test('a correction starts from the stored form', SLOW, async (t) => {
    const trial = 'SLEEP-3'
    const terms = { protocol: { ...protocol, name: trial }, sites: ['1'] }
    const twice = { ...terms.protocol, forms: [protocol.forms[0], protocol.forms[0]] }
    await t.rejects(sponsor.call('register', { ...terms, protocol: twice }), /defined twice/)
    const { id } = (await sponsor.call('register', terms)).trial
    const read = () => doctor.call('forms', { trial, patient: 'MRN-2' })
    const save = (values, more) => enter({ trial, patient: 1, form: 'Week-4', values, ...more })
    await doctor.call('invite', { trial, patient: 'MRN-2' })
    t.strictSame(await read(), { state: 'invited' })
    await ben.agree()
    await t.rejects(save({ hours: '65' }), /hours must be at least 0 and at most 24 hours/)
    await t.rejects(save({ awake: '1.5' }), /hours needs a value; awake must be a whole number/)
    await t.rejects(save({ hours: '6', huors: '6' }), /no field huors; its fields are hours, /)
    await save({ hours: '6', awake: '2', headache: 'mild' }, { after: 0 })

    const correction = { reason: 'misread', after: 1 }
    const made = { isNew: true, participant: 1, revision: 2, kept: ['awake'] }
    t.strictSame(await save({ hours: '7', headache: '' }, correction), made)
    t.strictSame(await save({ hours: '7', headache: '' }, correction), { ...made, isNew: false })
    await t.rejects(save({ hours: '8' }, correction), refusedFor(/now at revision 2/))
    const content = { visitMs, values: { hours: '7', awake: '2', headache: '' } }
    const forms = [{ form: 'week-4', revision: 2, content }]
    t.strictSame(await read(), { state: 'enrolled', participant: 1, forms })
    const struckOff = await person(SITE, 'clinician')
    const readAsHer = () => struckOff.call('forms', { trial, patient: 'MRN-2' })
    t.strictSame((await readAsHer()).forms, forms)
    const licence = { account: struckOff.id, attribute: 'licence' }
    await decertifyAttribute(institutions[SITE - 1], licence)
    await t.rejects(readAsHer(), { ...FORBIDDEN, message: /no active licence/ })

    await siteStore(SITE).withPatient(toHex(ben.id), ({ links, set }) => {
      const { forms: _, ...older } = links.find((link) => link.trial === id)
      return set(id, older)
    })
    t.strictSame((await read()).forms, forms, 'the forms of an earlier release are found')

    const entries = await siteStore(SITE).entries()
    for (const [key, kept] of await Array.fromAsync(entries.entries()))
      await entries.put(key, { ...kept, body: { ...kept.body, values: { awake: '9' } } })
    t.strictSame((await read()).forms, [{ ...forms[0], content: null }], 'altered values stay out')
    const again = await save({ hours: '7' }, { reason: 'lost' })
    t.strictSame(again, { isNew: true, participant: 1, revision: 3, isEarlierLost: true })
    await erasePatient(ben.client)
    t.strictSame(await read(), { state: 'invited' }, 'an erased patient has no forms')
  })

  await t.test('a range with fractions is registered and enforced', SLOW, async (t) => {
    const trial = 'FEVER'
    const field = '{ name: c, label: Temperature, type: number, min: 34.5, max: 42.5 }'
    const file = `name: ${trial}\ntitle: T\noutcomes: {}\nforms: [{ name: f, fields: [${field}] }]`
    await sponsor.call('register', {
      protocol: protocolOf(parseTrialFile(Buffer.from(file))),
      sites: ['1'],
    })
    const patient = await person(SITE, 'patient', 'MRN-4')
    await doctor.call('invite', { trial, patient: 'MRN-4' })
    await patient.agree()
    const save = (c) => enter({ trial, patient: 'MRN-4', form: 'f', values: { c } })
    await t.rejects(save('42.6'), /c must be at least 34.5 and at most 42.5/)
    t.match(await save('42.5'), { revision: 1 })
  })

  const corpus = corpusPath('trials')
  await t.test(
    'all real records register',
    { ...SLOW, skip: !corpus && CORPUS_ABSENT },
    async (t) => {
      const files = readdirSync(corpus).filter((name) => name.endsWith('.json'))
      t.ok(files.length > 0)
      for (const file of files) {
        const real = protocolOf(parseTrialFile(readFileSync(join(corpus, file))))
        await sponsor.call('register', { protocol: real, sites: ['1'] })
        t.strictSame((await doctor.call('show', { trial: real.nct })).protocol, real, file)
      }
    },
  )
})
