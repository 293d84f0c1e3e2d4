// `openChart` and break-glass open only what a long chart's summary needs, and lose nothing by it.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { appointRepresentative } from '../../../client/actions/family/guardians.ts'
import { openChart } from '../../../client/actions/open-chart.ts'
import { requestAccess } from '../../../client/actions/request-access.ts'
import { requestChart } from '../../../client/actions/request-chart.ts'
import { breakGlass, extendBreakGlass, HISTORY_CAUTION } from '../../../client/emergency/index.ts'
import { openBreakGlass } from '../../../client/emergency/index.ts'
import * as stele from '../../../client/index.ts'
import { bytesToText, fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { enrolPhysician } from '../../helpers/scenes/physician.ts'
import { decidedSince } from './decided.ts'
import { assertPartOf, chartScene, counting, details, hourOf } from './open-chart-scene.ts'
import { idsOf, openShort, range, shortly } from './open-chart-scene.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const RESULTS = { types: ['Observation'] }
const DOSES = { types: ['MedicationAdministration'] }
const ALLERGY_STATUS = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical'
const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc')
const net = await startSampleNetwork(t, { members: 2 })
const doctor = await enrolPhysician(net, 1)
const { send, newPatient } = chartScene(net, doctor)
const inputFor = (...patients) => ({
  accounts: patients.map(({ subject }) => ({ subject })),
  purpose: 'TREAT',
  details,
})
const isResult = ({ descriptor }) => descriptor.resourceType === 'Observation'
const textOf = ({ resources }) => resources.map(({ bytes }) => bytesToText(bytes)).join('\n')

// One person's accounts at the two hospitals.
const [near, far] = await Promise.all([newPatient(1), newPatient(2)])
const both = inputFor(near, far)
const readWhole = (input = both) => stele.readMergedChart(doctor.client, input)

await t.test('a short chart costs what reading it whole does', LONG, async (t) => {
  const patient = await newPatient(2, null)
  await patient.add(...range(10).map((n) => patient.result(n)))
  const opening = counting(doctor.client)
  const reading = counting(doctor.client)
  const opened = await openChart(opening.client, inputFor(patient))
  const whole = await stele.readMergedChart(reading.client, inputFor(patient))
  await opened.loadMore(RESULTS)
  await opened.loadAll()
  t.same(opened.chart.resources, whole.resources)
  t.same([opened.isWhole, opened.loadedSinceMs(RESULTS)], [true, -Infinity])
  const costOf = ({ count }) => ['volume_next', 'tx_send', 'keeper_ask'].map((name) => count(name))
  t.same(costOf(opening), [1, 1, 0])
  t.same(costOf(reading), [1, 1, 0])
})

await t.test('ten times the records cost at most twice as much', LONG, async (t) => {
  await far.add(far.order(0, 'Warfarin', 'active'))
  const costs = []
  for (const numbers of [range(22), range(198, 22)]) {
    await far.add(...numbers.map((n) => far.result(n)))
    await far.add(...numbers.filter((n) => n % 8 === 0).map(far.dose))
    const { probe } = await openShort(doctor.client, inputFor(far))
    costs.push({ decisions: probe.count('tx_send'), bytes: probe.bytes })
  }
  t.comment(JSON.stringify(costs))
  t.same([costs[0].decisions, costs[1].decisions], [2, 2])
  t.ok(costs[1].bytes <= 2 * costs[0].bytes)
})

await t.test('each kind of reader gets the summary of the whole chart', LONG, async (t) => {
  const procedure = { resourceType: 'Procedure', status: 'completed', subject: near.reference }
  const [scan] = await near.add({ ...procedure, code: { text: 'Doppler of the leg' } })
  const supportingInformation = [{ reference: `Procedure/${scan}`, display: 'The scan' }]
  await near.add(
    ...range(30, 200).map((n) => near.result(n)),
    near.result(300, { meta: RESTRICTED }),
    near.order(5, 'Warfarin', 'stopped'),
    near.order(6, 'Digoxin', 'active', { supportingInformation }),
  )
  const { opened } = await openShort(doctor.client, both)
  t.match(textOf(opened.chart), '"display":"Doppler of the leg"', 'a cited record gives its name')
  t.notOk(idsOf(opened.chart).includes(scan), 'and stays closed')

  const accounts = [near, far].map(({ subject, client }) => ({ subject, account: client.account }))
  const own = await openShort(near.client, { accounts, purpose: 'PATRQT', details })
  const hasRestricted = ({ chart }) => textOf(chart).includes(hourOf(300))
  t.same([own.opened, opened].map(hasRestricted), [true, false])

  const relative = await newPatient(1, null)
  await appointRepresentative(far.client, { representative: relative.subject })
  const asGuardian = { ...inputFor(far), purpose: 'FAMRQT', capacity: 'guardian' }
  t.notOk((await openShort(relative.client, asGuardian)).opened.isWhole)
  await t.rejects(openChart(relative.client, inputFor(near)), { code: 'CLIENT_ACCESS_DENIED' })
})

await t.test('a record that outlives its chart keeps no other in memory', LONG, async (t) => {
  async function keepOnlyCiting() {
    const { resources } = (await openChart(doctor.client, inputFor(near))).chart
    const citing = resources.find(({ bytes }) => bytesToText(bytes).includes('Digoxin'))
    return { citing, others: resources.filter(isResult).map((each) => new WeakRef(each)) }
  }
  const { citing, others } = await keepOnlyCiting()
  await nextTurn()
  collectGarbage()
  t.ok(others.length > 0)
  t.equal(others.filter((each) => each.deref()).length, 0)
  t.match(bytesToText(citing.bytes), '"display":"Doppler of the leg"')
})

await t.test('pages lose nothing, and neither does an abort', LONG, async (t) => {
  const whole = await readWhole()
  const results = whole.resources.filter(isResult)
  // Only `far` has doses, and they stay unloaded unless its chart is read whole.
  const { subject, record } = whole.resources.find(({ descriptor }) =>
    DOSES.types.includes(descriptor.resourceType),
  )
  const { opened, pages } = await shortly(async () => {
    const { opened } = await openShort(doctor.client, both)
    let pages = 0
    for (; opened.loadedSinceMs(RESULTS) > -Infinity; pages++) {
      await opened.loadMore(RESULTS)
      const sinceMs = opened.loadedSinceMs(RESULTS)
      const due = results.filter(({ descriptor }) => Date.parse(descriptor.date) >= sinceMs)
      const held = idsOf(opened.chart)
      t.same(
        idsOf({ resources: due }).filter((id) => !held.includes(id)),
        [],
      )
      assertPartOf(opened.chart, whole)
    }
    const isWhole = opened.loadedSinceMs({ like: [{ subject, record }] }) === -Infinity
    return { opened, pages, isWhole }
  })
  t.ok(pages > 1)

  const { chart } = opened
  const stop = new AbortController()
  function keep(resource) {
    stop.abort(new Error('stopped'))
    return resource
  }
  await t.rejects(opened.loadAll({ signal: stop.signal, keep }))
  t.equal(opened.chart, chart)
  await opened.loadAll()
  t.same([opened.isWhole, idsOf(opened.chart)], [true, idsOf(whole)])
  opened.forget(far.subject)
  t.same(idsOf(opened.chart), idsOf(await readWhole(inputFor(near))))
})

await t.test('a trend loads only its own test', LONG, async (t) => {
  const isPotassium = ({ descriptor }) => descriptor.codes[0]?.code === '2823-3'
  const { opened, before } = await shortly(async () => {
    const opened = await openChart(doctor.client, inputFor(far))
    const before = opened.chart.resources
    const part = { like: [before.find(isPotassium)] }
    while (opened.loadedSinceMs(part) > -Infinity) await opened.loadMore(part)
    return { opened, before }
  })
  const { resources } = opened.chart
  t.equal(resources.filter(isPotassium).length, 110)
  const countOthers = (all) => all.filter((each) => !isPotassium(each)).length
  t.equal(countOthers(resources), countOthers(before))
})

await t.test('what changes between loads does not linger', LONG, async (t) => {
  const input = inputFor(far)
  const changes = [
    // The newest result moves back in time, so an older one is the latest.
    [(id) => far.put(id, far.result(1, { effectiveDateTime: hourOf(-9) })), DOSES],
    [(id) => stele.eraseRecords(far.client, [fromHex(id)]), { types: ['Procedure'] }],
    [(id) => far.put(id, far.result(1, { meta: RESTRICTED })), RESULTS],
  ]
  for (const [change, part] of changes) {
    const { opened, sinceMs } = await shortly(async () => {
      const opened = await openChart(doctor.client, input)
      await opened.loadMore(RESULTS)
      const sinceMs = opened.loadedSinceMs(RESULTS)
      await change(toHex(opened.chart.resources.find(isResult).record))
      await opened.loadMore(part)
      return { opened, sinceMs }
    })
    assertPartOf(opened.chart, await readWhole(input))
    t.ok(opened.loadedSinceMs(RESULTS) <= sinceMs, 'the earlier page stays')
  }
})

await t.test(
  'once a held record is closed, the ledger decides the others again',
  LONG,
  async (t) => {
    const { opened, again } = await shortly(async () => {
      const opened = await openChart(doctor.client, inputFor(far))
      await stele.eraseRecords(far.client, [opened.chart.resources.find(isResult).record])
      const again = new Set()
      function keep(resource) {
        again.add(toHex(resource.record))
        return resource
      }
      await opened.loadMore({ types: ['Procedure'] }, { keep })
      return { opened, again }
    })
    t.same(again, new Set(idsOf(opened.chart)), 'so none stays on the word of the keeper')
  },
)

await t.test('a change after the answer counts, also on a live feed', LONG, async (t) => {
  let hour = 400
  const { opened, probe } = await shortly(async () => {
    const probe = counting(doctor.client)
    probe.before = (method) =>
      method === 'tx_send' && probe.count('keeper_ask') > 0 && far.add(far.result(++hour))
    return { opened: await openChart(probe.client, inputFor(far)), probe }
  })
  t.equal(probe.count('keeper_ask'), 2)
  t.match(textOf(opened.chart), hourOf(hour - 1))
})

await t.test('break-glass takes the short way, and says so', LONG, async (t) => {
  const detail = { code: { text: 'Do not resuscitate' }, status: 'in-progress' }
  const plan = {
    resourceType: 'CarePlan',
    status: 'active',
    intent: 'plan',
    subject: far.reference,
  }
  await far.add({ ...plan, note: [{ text: 'Private note' }], activity: [{ detail }] })
  const { client } = await enrolPhysician(net, 1)
  const input = { subjects: [near.subject, far.subject], details }
  const isShort = ({ caution }) => caution.includes(HISTORY_CAUTION)
  const filtered = await breakGlass(client, { ...input, ...DOSES })
  t.same([filtered.resources.length, isShort(filtered)], [28, false])

  const kept = []
  function keep(resource) {
    kept.push(resource)
    return resource
  }
  const open = async (step) => ({
    opened: await openBreakGlass(client, { ...input, step }, { keep }),
  })
  const { opened } = await shortly(() => open('summary'))
  const first = opened.chart
  await opened.loadMore({ types: ['CarePlan', 'Observation'] }, { keep })
  const second = opened.chart
  await opened.loadAll({ keep })
  const flagged = opened.chart
  t.same([isShort(first), isShort(flagged), opened.isWhole], [true, false, true])
  const short = await eventually(
    () => breakGlass(client, input),
    ({ resources }) => resources.length < flagged.resources.length,
  )
  t.ok(isShort(short))
  for (const chart of [first, second, short]) assertPartOf(chart, flagged)
  t.match(textOf(flagged), 'Do not resuscitate')
  for (const chart of [flagged, { resources: kept }])
    t.notMatch(textOf(chart), /Private note|Potassium/)

  const full = (await shortly(() => open('full'))).opened.chart
  const all = await extendBreakGlass(client, input)
  assertPartOf(full, all)
  t.same([isShort(full), isShort(all)], [true, false])
  t.match(textOf(all), 'Private note')
})

await t.test('`emergency open` says what it leaves out, also in its file', LONG, async (t) => {
  const line = new CommandLine(testDirectory(t))
  t.teardown(() => line.stop())
  const { directory, nodes, people } = net.network
  const { wallet, passphraseFile } = people.find(({ name }) => name === 'rao')
  const where = ['--rpc', nodes[0].rpc, '--genesis', `${directory}/genesis.json`]
  const as = ['--wallet', wallet, '--passphrase-file', passphraseFile, '--reason', 'unconscious']
  const open = (...flags) => line.run('emergency', 'open', far.id, ...where, ...as, ...flags)
  const shown = await eventually(open, ({ stdout }) => stdout.includes(HISTORY_CAUTION), 30_000)
  t.match(shown, { code: 0, stdout: /Warfarin/i })
  t.notMatch(shown.stdout, /history \(/, 'no part of a history is counted')
  const isCautioned = ({ stdout }) => stdout.includes(HISTORY_CAUTION)
  const { stdout } = await eventually(() => open('--out', '-'), isCautioned, 30_000)
  const types = JSON.parse(stdout).entry.map(({ resource }) => resource.resourceType)
  const { length } = types.filter((type) => DOSES.types.includes(type))
  t.ok(length > 0 && length < 28, `${length} of 28 doses`)
})

await t.test('merged accounts are opened together', LONG, async (t) => {
  const [kept, old] = await Promise.all([newPatient(2), newPatient(2)])
  await kept.add(...range(20).map((n) => kept.result(n)))
  await old.add(...range(20, 11).map((n) => old.result(n)), old.order(1, 'Digoxin', 'active'))
  const stay = { resourceType: 'Encounter', status: 'finished', class: { code: 'EMER' } }
  const [visit] = await old.add({ ...stay, subject: old.reference })
  const parameter = [
    { name: 'source-patient', valueReference: old.reference },
    { name: 'target-patient', valueReference: kept.reference },
  ]
  await send(2, 'POST', 'Patient/$merge', { resourceType: 'Parameters', parameter })
  await stele.agreeToMerge(old.client, { other: kept.subject })
  await stele.agreeToMerge(kept.client, { other: old.subject })
  const { opened } = await openShort(doctor.client, inputFor(kept))
  t.same(opened.chart.added, [{ subject: old.subject, via: kept.subject }])
  t.match(textOf(opened.chart), 'Digoxin')

  await kept.add(kept.result(50, { encounter: { reference: `Encounter/${visit}` } }))
  // The SDK follows no reference into another account, so one does not cost the short way.
  await openShort(doctor.client, inputFor(kept))
})

await t.test('without a keeper, or a named record, the chart is read whole', LONG, async (t) => {
  const whole = await readWhole(inputFor(far))
  const { opened: early } = await openShort(doctor.client, inputFor(far))
  const { custodians } = net.network
  await custodians[1].stop()
  try {
    const probe = counting(doctor.client)
    const opened = await openChart(probe.client, inputFor(far))
    await opened.loadMore(RESULTS)
    await early.loadMore(RESULTS)
    for (const each of [opened, early])
      t.same([each.isWhole, idsOf(each.chart)], [true, idsOf(whole)])
    t.equal(probe.count('keeper_ask'), 1)
  } finally {
    custodians[1] = await startCustodian(net.folderOf(2), undefined, net.launch)
  }

  await openShort(doctor.client, inputFor(far))
  const probe = counting(doctor.client)
  probe.before = (method) => {
    if (method === 'chart_entries' && probe.count('tx_send') === 2)
      throw new SteleError({ code: 'VAULT_UNAVAILABLE', message: 'no holder answers' })
  }
  const { chart } = await openChart(probe.client, inputFor(far), { partial: true, keyWaitMs: 500 })
  t.same([idsOf(chart), chart.missing], [idsOf(whole), []])
})

await t.test('without a keeper, allergies, medicines and problems come first', LONG, async (t) => {
  const patient = await newPatient(2)
  const allergy = (text, more) => ({
    resourceType: 'AllergyIntolerance',
    patient: patient.reference,
    clinicalStatus: { coding: [{ system: ALLERGY_STATUS, code: 'active' }] },
    code: { text },
    ...more,
  })
  const problem = { resourceType: 'Condition', subject: patient.reference, code: { text: 'Gout' } }
  await patient.add(allergy('Latex'), ...range(40).map((n) => patient.result(n)))
  await patient.add(problem, ...range(40, 40).map((n) => patient.result(n)))
  await patient.add(allergy('Penicillin'), patient.order(1, 'Digoxin', 'active'))
  const input = inputFor(patient)
  /** Opens the chart through a node that lacks some methods. */
  async function openWithout(methods, before) {
    const probe = counting(doctor.client)
    probe.before = async (method) => {
      if (methods.includes(method))
        throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'an older release' })
      await before?.(method, probe)
    }
    const types = []
    function keep(resource) {
      types.push(resource.descriptor.resourceType)
      return resource
    }
    const opened = await openChart(probe.client, input, { keep, onReadingWhole() {} })
    return { opened, types }
  }

  const decided = await decidedSince(patient.client)
  const { opened, types } = await openWithout(['keeper_ask'])
  const first = ['AllergyIntolerance', 'AllergyIntolerance', 'Condition', 'MedicationRequest']
  t.same(types.slice(0, 5).sort(), [...first, 'Patient'])
  t.same(await decided(), { decisions: 3, bodies: 85, descriptors: 0, repeated: 0 })
  const whole = await readWhole(input)
  t.same([opened.isWhole, opened.chart.resources], [true, whole.resources])

  const old = await openWithout(['keeper_ask', 'volume_records'])
  t.same(old.opened.chart.resources, whole.resources, 'a node of 0.5.0 gets a listing')

  const nameAll = async (client = doctor.client) => {
    const request = toHex(opened.chart.requests[0])
    return (await client.callSigned('volume_records', { request })).packs
  }
  const named = await nameAll()
  await patient.add(allergy('Abacavir', { meta: RESTRICTED }))
  await patient.add(patient.result(99, { meta: RESTRICTED }))
  t.strictSame(await nameAll(), named, 'withheld records change nothing that the node names')
  await t.rejects(nameAll(near.client), { code: 'RPC_NOT_FOUND' })
  const use = { subject: patient.subject, purpose: 'TREAT', details }
  const [{ record }] = whole.resources
  const narrowPermits = [
    await requestAccess(doctor.client, { ...use, record, sections: [0, 1], action: 'read' }),
    // A search hit's permit is of this kind.
    await requestChart(doctor.client, { ...use, records: [record], action: 'query' }),
  ]
  for (const { request, decision } of narrowPermits) {
    t.equal(decision.decision, 'permit')
    const naming = doctor.client.callSigned('volume_records', { request: toHex(request) })
    await t.rejects(naming, { code: 'RELEASE_REFUSED' }, 'a narrower permit names no record')
  }

  let written
  const live = await openWithout(['keeper_ask'], (method, { count }) => {
    const isNamed = method === 'tx_send' && count('volume_records') > 0
    return isNamed && (written ??= patient.add(allergy('Iodine')))
  })
  t.match(textOf(live.opened.chart), 'Iodine', 'a record that is stored meanwhile comes too')

  await stele.revokeConsent(patient.client, patient.consent)
  await t.rejects(nameAll(), { code: 'RELEASE_REFUSED' })
})

await t.test('a revocation stops the next load', LONG, async (t) => {
  const { opened } = await openShort(doctor.client, both)
  await stele.revokeConsent(far.client, far.consent)
  await opened.loadMore(DOSES)
  const subjects = new Set(opened.chart.resources.map(({ subject }) => toHex(subject)))
  t.same([...subjects], [near.id])
  t.match(opened.chart.failed, [{ subject: far.subject, error: { code: 'CLIENT_ACCESS_DENIED' } }])

  const { opened: last } = await openShort(doctor.client, inputFor(near))
  await stele.revokeConsent(near.client, near.consent)
  await t.rejects(last.loadMore(RESULTS), { code: 'CLIENT_ACCESS_DENIED' })
  t.same(last.chart.resources, [])
})
