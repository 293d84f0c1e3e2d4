// Erasure on four nodes and two custodians. The search of the disks has every real key.
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import {
  erasePatient,
  eraseRecords,
  getChartLog,
  getErasureStatus,
  getStateProof,
  listConsents,
  openChartPage,
  readRecord,
  requestChart,
  sendAndWait,
  withdrawRecords,
} from '../../../client/actions/index.ts'
import { dealKeys, findHolders } from '../../../client/packs/deal-keys.ts'
import { dealings } from '../../../contracts/charts/tables.ts'
import { NO_LABELS } from '../../../custodian-api/patients/patient-file.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { Sweeper } from '../../../gateway/core/sweeper.ts'
import { AccessRequestStore } from '../../../gateway/portal/staff/access-requests-store.ts'
import { Invitations } from '../../../gateway/portal/invitations/invitations-store.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { openWallet } from '../../../keystore/wallet-store.ts'
import { verifyData } from '../../../node/verify/data.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode } from '../../../primitives/codec.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { eventually } from '../../helpers/dev.ts'
import { settled, watchTasksHere, whileSettled } from '../../helpers/time/settled.ts'
import { objectsIn } from '../../vault/object-files.ts'
import { toRemnants } from '../../../custodian-api/labels/remnants.ts'
import {
  copy,
  driverAt,
  entryOf,
  EVERYWHERE,
  random,
  remembered,
  startErasureScene,
} from './erasure-scene.ts'

t.setTimeout(590_000)
watchTasksHere(t)

const scene = await startErasureScene(t)
const { cluster, hospital, clinic, folder, custodians, own, disks, desk } = scene
const { card, subject, patient, asked, line, asPatient, asHospital } = scene
const { store, search, liveShares, blobs, strangers, strangersBlobs } = scene
const { secret, kept, scan, old, oldKept, foreign, erased, backup } = scene
const confirmations = ({ members }) => members.map(({ node, custodian }) => `${node} ${custodian}`)

let erasure

t.test('before an erasure the search finds the keys', async (t) => {
  t.same(await search(secret.record), EVERYWHERE)
  t.same(await search(scan.record), EVERYWHERE)
  t.same(await search(old), ['custodian 1'])
  t.same(await search(foreign), ['custodian 2'])
  const { sections } = await readRecord(patient, {
    ...asked,
    record: old,
    sections: [1],
    action: 'read',
  })
  t.ok(sections.length > 0)
})

t.test('without a terminal or with an unknown record, nothing is erased', async (t) => {
  t.match(await asPatient('record', 'erase', '--record', toHex(secret.record)), {
    code: 2,
    stderr: /USAGE_NOT_CONFIRMED.*--yes/,
  })
  t.match(await asPatient('patient', 'erase'), { code: 2, stderr: /--yes/ })
  const mixed = [kept.record, strangers.record].map(toHex)
  t.match(await asPatient('record', 'erase', '--yes', '--record', ...mixed), {
    code: 1,
    stderr: /RECORD_UNKNOWN/,
  })
  await t.rejects(eraseRecords(clinic, [kept.record], { subject }), { code: 'RPC_NOT_FOUND' })
  t.match(await asPatient('patient', 'erasures'), { code: 0, stdout: /Nothing of this account/ })
})

t.test('with a node and the custodian down, the status names who is missing', async (t) => {
  await own.stop()
  copy(own.dataDir, backup)
  await cluster.stopNode(3)
  const args = ['record', 'erase', '--yes', '--json', '--record', ...erased.map(toHex)]
  const first = JSON.parse((await asPatient(...args)).stdout)
  t.match(first, { isNew: true, complete: false, erasures: [{ by: /^patient$/ }] })
  erasure = Buffer.from(first.erasures[0].id, 'hex')
  await eventually(
    () => getErasureStatus(patient, erasure),
    (status) =>
      confirmations(status).join() ===
      'recorded pending,recorded recorded,recorded null,unreachable null',
  )
  const { code, stdout } = await asPatient('patient', 'erasures', '--wait', '1')
  t.equal(code, 5)
  t.match(stdout, new RegExp(`${cluster.nodes[0].name} +confirmed +not yet`))
  t.match(stdout, new RegExp(`${cluster.nodes[3].name} +not reachable`))
  t.match(stdout, /read a record earlier may still hold/)
  t.same(await search(secret.record), ['custodian 1'], 'the one node that is left opens nothing')
  t.same(await liveShares(), [2, 2, 2, 5])
})

t.test('both catch up, also when they are killed as they start', async (t) => {
  await Promise.all([
    own.killAsItStarts(),
    cluster.restart(3, { isApart: true }).then(() => cluster.kill(3)),
  ])
  await Promise.all([own.start(), cluster.restart(3)])
  await eventually(
    () => getErasureStatus(patient, erasure),
    ({ complete, members }) => complete && members.every(({ node }) => node === 'recorded'),
  )
  for (const record of erased) t.same(await search(record), [])
  t.same(await liveShares(), [2, 2, 2, 2])
  t.equal(
    (await blobs()).size,
    4,
    "the stranger's pack, the pack with an entry left, one old record",
  )
  const remnants = toRemnants({
    verdicts: [{ name: 'Condition/1', confidentiality: 'R', sensitivities: ['HIV'] }],
    resources: [remembered('Condition/1', secret)],
  })
  t.same((await own.keys.patients.read(subject)).labels, {
    verdicts: remnants.verdicts,
    resources: [remembered('Observation/2', kept), ...remnants.resources],
  })
  const again = await asHospital('record', 'erase', '--yes', '--record', toHex(old))
  t.match(again, { code: 0, stdout: /Already erased[^]*: complete/ })
})

t.test('the other entries of the pack and the other old record still open', async (t) => {
  t.same(await search(kept.record), EVERYWHERE)
  const { entries } = await openChartPage(patient, await requestChart(patient, asked))
  t.same(
    entries.map(({ record }) => toHex(record)),
    [toHex(kept.record)],
  )
  const read = (record) => readRecord(patient, { ...asked, record, sections: [1], action: 'read' })
  t.same((await read(kept.record)).sections.at(-1).plaintext, kept.content)
  t.equal((await read(oldKept)).sections.at(-1).plaintext.length, 99)
  for (const record of erased) await t.rejects(read(record), { code: 'CLIENT_ACCESS_DENIED' })
})

t.test('a custodian started from an older copy serves nothing until it has erased', async (t) => {
  await Promise.all([own.stop(), cluster.stopNode(0)])
  rmSync(own.dataDir, { recursive: true })
  copy(backup, own.dataDir)
  t.same(await search(secret.record), ['custodian 1'], 'the copy has the key')
  await own.start()
  await t.rejects(own.door.tagKey(subject), { details: { reason: 'CUSTODIAN_CATCHING_UP' } })
  await cluster.restart(0)
  await eventually(() => own.door.tagKey(subject), Boolean)
  for (const record of erased) t.same(await search(record), [])
  t.same(await search(kept.record), EVERYWHERE)
  await settled()
  for (const record of erased) t.same(await search(record), [], 'no repair brings a key back')
})

t.test(
  'importing the same export again brings back neither the resource nor its name',
  async (t) => {
    const resources = [
      { resourceType: 'Patient', id: 'p', identifier: [{ system: 'urn:mrn', value: '17' }] },
      {
        resourceType: 'Condition',
        id: 'hiv-7',
        subject: { reference: 'Patient/p' },
        code: { coding: [{ system: 'http://hl7.org/fhir/sid/icd-10', code: 'B20' }] },
      },
    ]
    writeFileSync(
      join(folder, 'ana.ndjson'),
      resources.map((each) => JSON.stringify(each)).join('\n'),
    )
    const put = async () => {
      const { code, stdout } = await asHospital('record', 'put', '--json', '--fhir', 'ana.ndjson')
      t.equal(code, 0)
      return stdout
        .split('\n')
        .filter(Boolean)
        .map((each) => JSON.parse(each))
    }
    const memory = async () => JSON.stringify(await own.door.rememberLabels(subject, NO_LABELS))
    const { record } = (await put()).find((each) => JSON.stringify(each).includes('Condition'))
    t.match(await memory(), /hiv-7/)
    t.match(await asPatient('record', 'erase', '--yes', '--wait', '90', '--record', record), {
      code: 0,
    })
    t.notMatch(await memory(), /hiv-7/)
    t.same(await put(), [])
    t.notMatch(await memory(), /hiv-7/)
  },
)

const chartOf = async (client) => {
  const { entries } = await openChartPage(client, await requestChart(client, asked))
  return entries.map(({ record }) => toHex(record))
}
const governing = async (...args) => {
  const governance = join(cluster.nodes[0].folder, 'governance.json')
  return line.run('erasure', ...args, '--config', own.path, '--governance', governance)
}
const alarm = async () =>
  /^stele_erasures_waiting (\d+)/m.exec(
    await (await fetch(`${cluster.nodes[0].metrics}/metrics`)).text(),
  )?.[1]

t.test('the operator key destroys no key before the delay has passed', async (t) => {
  const entry = entryOf(subject, random(80))
  await store(subject, [entry])
  const { erasures } = await eraseRecords(hospital, [entry.record], { subject })
  const { state, dueMs } = await getErasureStatus(patient, erasures[0].id)
  t.equal(state, 'waiting')
  t.notOk((await chartOf(patient)).includes(toHex(entry.record)), 'the record is closed at once')
  async function searchAgain() {
    // A search joins every share, so it is repeated seldom while the end of the delay is far off.
    if (Date.now() + 3_000 < dueMs) await sleep(1_500)
    return search(entry.record)
  }
  await eventually(searchAgain, (places) => places.length < EVERYWHERE.length)
  t.ok(Date.now() >= dueMs, 'no key went earlier')
  t.match(await getErasureStatus(patient, erasures[0].id, { waitMs: 90_000 }), { complete: true })
  t.same(await search(entry.record), [])
})

t.test('the SDK still withdraws a record that a program names twice', async (t) => {
  // The custodian's background backup is due about now, and would change the chart under `store`.
  await own.door.backUp(subject)
  const entry = entryOf(subject, random(40))
  await store(subject, [entry])
  const records = [entry.record, entry.record]
  await withdrawRecords(hospital, { subject, records, reason: 'duplicate' })
  t.notOk((await chartOf(patient)).includes(toHex(entry.record)))
})

t.test('the governance key brings back a chart that the operator key attacked', async (t) => {
  const before = await chartOf(patient)
  const config = { dataDir: join(folder, 'gateway'), file: (path) => path }
  const gateway = new GatewayContext(config, { institution: desk, masterKey: random(32) })
  const invitations = await Invitations.open(gateway)
  const identifier = { system: 'urn:mrn', value: '18' }
  const invitee = { kind: 'patient', name: 'Bo Berg', birthDate: '1970-01-02', identifier }
  const { id: account, signer } = desk.client.signer()
  const operator = { account, key: ed25519KeyId(signer.publicKey), kind: 'institution' }
  const { token, invitation } = await invitations.create(invitee, operator)
  const requests = new AccessRequestStore(gateway)
  await requests.accept('rao', { id: '1', terms: { identifier }, auth: '' })
  await requests.deliver('rao')
  t.equal((await requests.list(invitation.account)).length, 1)

  const { chart } = await getChartLog(hospital, subject)
  const { pack, slots } = chart.entries.find(({ key }) =>
    toHex(kept.record).startsWith(toHex(key)),
  ).pack
  // A gateway can also reach the custodian's socket, which replaces no key.
  const noise = slots.map((slot) => ({ slot, key: random(32), note: new Uint8Array(0) }))
  const conflict = { code: 'CUSTODIAN_REFUSED', details: { code: 'KEY_STORE_CONFLICT' } }
  await t.rejects(own.door.keepPack({ subject, pack, entries: noise }), conflict)
  await t.rejects(own.door.keepRelation(subject, random(32)), conflict)
  // Without a custodian nobody completes an erasure, however slow this machine is.
  await Promise.all(custodians.map((each) => each.stop()))

  const { value } = await getStateProof(hospital, { key: dealings.keyOf(pack) })
  const { number } = decode(dealings.value, value).current
  for (const next of [number + 1, number + 2]) {
    const entries = slots.map((slot) => ({ slot, key: random(32) }))
    const holders = await findHolders(hospital)
    const dealing = await dealKeys(hospital, { subject, pack, entries }, next, holders)
    const args = { dealings: [{ pack, dealing }] }
    await sendAndWait(hospital, { contract: 'charts', call: 'deal', args }, { everywhere: true })
  }
  t.match(await asHospital('patient', 'erase', '--yes'), { code: 0, stdout: /waiting until/ })
  const bo = await erasePatient(hospital, { subject: fromHex(invitation.account) })

  const read = (record) => readRecord(patient, { ...asked, record, sections: [1], action: 'read' })
  for (const record of [kept.record, oldKept]) {
    await t.rejects(read(record), { code: 'CLIENT_ACCESS_DENIED' })
  }
  await eventually(alarm, (count) => count === '2')
  t.match(await asPatient('notices'), {
    stdout: /All of your records were closed.*\n.*erasure undo/,
  })
  await t.rejects(invitations.preview({ token }), { code: 'INVITATION_UNKNOWN' })
  t.same(await Array.fromAsync((await gateway.store('invitations')).entries()), [])
  await gateway.service(Sweeper).erase()
  t.same(await requests.list(invitation.account), [])

  const listed = await line.run('erasure', 'list', '--json', '--config', own.path)
  const [anas, bos] = JSON.parse(listed.stdout).erasures
  t.same([anas.subject, bos.id], [toHex(subject), toHex(bo.erasures[0].id)])
  t.match(await governing('undo', anas.id.slice(0, 12)), { code: 0, stdout: /Undid 1 erasure/ })
  t.match(await governing('skip-delay', '--all', '--yes'), { code: 0, stdout: /of 1 erasure/ })
  t.match(await getErasureStatus(patient, fromHex(anas.id)), { state: 'undone', complete: false })
  await eventually(alarm, (count) => count === '0')

  await Promise.all(custodians.map((each) => each.start()))
  t.match(await getErasureStatus(hospital, fromHex(bos.id), { waitMs: 90_000 }), { complete: true })
  const reopened = await eventually(() => read(kept.record), Boolean)
  t.same(reopened.sections.at(-1).plaintext, kept.content, 'the custodian has dealt again')
  t.same(await chartOf(patient), before)
  t.equal((await read(oldKept)).sections.at(-1).plaintext.length, 99)
  t.same(await own.door.tagKey(subject), card.tagKey)
  t.match((await own.door.identity(subject)).identifiers, [{ value: '17' }])
  await store(subject, [entryOf(subject, random(40))])
})

t.test('erasing a patient leaves nothing of them, and all of another patient', async (t) => {
  const done = await asPatient('patient', 'erase', '--yes', '--wait', '90')
  t.match(done, { code: 0, stdout: /Erased everything[^]*Revoked 1 consent[^]*: complete/ })
  for (const record of [kept.record, oldKept]) t.same(await search(record), [])
  t.same(await search(strangers.record), EVERYWHERE)
  t.same(await blobs(), strangersBlobs)
  t.equal(await own.door.tagKey(subject), undefined)
  // The level of her erased diagnosis is backed up in the institution's own chart, which needs a key.
  const institution = hospital.signer().id
  await eventually(() => own.door.tagKey(institution), Boolean)
  // That backup leaves its mark in the institution's own label log, which must be the only one.
  const labelsOf = (account) =>
    own.keys.patients.labels.read(account, ({ mark, graph }) => ({
      isMarked: mark !== undefined,
      labels: graph.size,
    }))
  await eventually(
    () => labelsOf(institution),
    ({ isMarked }) => isMarked,
  )
  await whileSettled(async () => {
    for (const record of [kept.record, oldKept]) t.same(await search(record), [], 'no key is back')
    t.same((await Array.fromAsync(own.keys.subjects())).map(toHex), [toHex(institution)])
    for (const store of ['patients', 'patient-index', 'enrolments', 'keys']) {
      const names = readdirSync(join(own.dataDir, store, 'files'), { recursive: true })
      t.same(
        names.filter((name) => name.includes('/')),
        [],
        store,
      )
    }
    t.same(await objectsIn(join(own.dataDir, 'patient-index')), [])
    t.equal(readdirSync(join(own.dataDir, 'labels', 'files')).length, 1)
    t.same(await labelsOf(institution), { isMarked: true, labels: 0 })
    t.same(await labelsOf(subject), { isMarked: false, labels: 0 })
  })
  await t.rejects(own.door.keepRelation(subject, card.tagKey), {
    details: { code: /^CHART_ERASED$/ },
  })
  t.match(await listConsents(patient), [{ status: 'revoked' }])
  t.equal((await openWallet(join(folder, 'ana.json'), 'secret')).relations[0].tagKey, undefined)
  t.match(await asHospital('patient', 'erase', '--yes'), { code: 0, stdout: /Already erased/ })
  t.match(await asPatient('patient', 'erase', '--yes'), { code: 0, stdout: /Revoked 0 consents/ })
  for (const args of [['record', 'list'], ['consent', 'list'], ['audit']]) {
    t.match(await asPatient(...args), { code: 0 }, `${args.join(' ')} works without the tag key`)
  }
})

t.test('the chain still verifies, and a missing blob of a live pack is reported', async (t) => {
  await cluster.stop()
  const genesis = readGenesis(cluster.genesis)
  const verify = ({ dataDir }) => verifyData({ dataDir, genesis, threads: 0 })
  for (const disk of [disks[0], disks[3]]) t.same((await verify(disk)).findings, [])
  const driver = driverAt(disks[0])
  await driver.start()
  await driver.remove(Buffer.from([...strangersBlobs][0], 'hex'))
  t.match((await verify(disks[0])).findings, [
    { code: 'VAULT_NOT_FOUND', details: { pack: String } },
  ])
})
