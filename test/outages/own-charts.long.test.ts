// A hospital reads its own charts while blocks cannot become final, and then while it is cut off.
import t from 'tap'
import { eventually } from '../helpers/dev.ts'
import * as fhir from './own-charts/fhir.ts'
import * as journal from './own-charts/journal.ts'
import { AWAY, HOME, startOwnChartsScene } from './own-charts/scene.ts'
import * as trail from './own-charts/trail.ts'

t.setTimeout(0)
const SLOW = { timeout: 300_000 }
const scene = await startOwnChartsScene(t)
const { net } = scene
const desk = await trail.prepareTrail(t, scene)

let usual
let partner
let away
let ward

await t.test('with the network healthy, nothing opens in this way', SLOW, async (t) => {
  ward = await journal.prepare(t, scene)
})

await t.test('with the network healthy, no answer has a warning', SLOW, async (t) => {
  usual = await fhir.readWhileHealthy(t, scene)
  // A client's first token certifies it, which needs the network.
  for (const id of ['suspended', 'withdrawn', 'viewer']) await scene.signIn(id)
  partner = await scene.signIn('partner')
  t.equal((await scene.get(`Patient/${scene.ada.id}`, partner)).status, 200)
  away = await net.signInAgain(AWAY)
})

await t.test('the governance key turns it on and off', SLOW, (t) => trail.switches(t, desk))

await t.test('with two of five members frozen', SLOW, async (t) => {
  await scene.freeze(4, 5)
  await t.test('all but own charts gets 503', SLOW, (t) => fhir.refusesAllElse(t, scene, partner))
  await t.test('nothing opens where it is off', SLOW, (t) =>
    fhir.staysClosedWhereOff(t, scene, away),
  )
  await t.test('a suspension or withdrawal counts at once', SLOW, (t) =>
    fhir.closesAtOnce(t, scene),
  )
  await t.test("an officer's restriction gives 503", SLOW, (t) => fhir.hidesClosedChart(t, scene))
  await t.test('own charts are read', SLOW, (t) => fhir.readsOwnCharts(t, scene, usual))
  await t.test('an officer restricts reads', SLOW, (t) => trail.restricts(t, desk))
  await t.test('a system and a doctor read', SLOW, (t) => trail.readsBea(t, desk))
  await t.test('a doctor breaks the glass', SLOW, (t) => journal.breaksTheGlass(t, ward))
  await t.test('no other reader gets a key', SLOW, (t) => journal.refusesAllElse(t, ward))
  await t.test('only final rights count', SLOW, (t) => journal.countsOnlyFinalRights(t, ward))
  await t.test('format 1 records show as missing', SLOW, (t) => fhir.reportsFormatOne(t, scene))
  await t.test('/readyz says so', SLOW, (t) => fhir.staysBehindLoadBalancer(t, scene))
})

await t.test('cut off from everybody', SLOW, async (t) => {
  await scene.freeze(2, 3)
  await eventually(
    () => net.probe(HOME, 'node'),
    ({ text }) => /\[-\]\s*quorum-writes/.test(text),
  )
  await t.test('the commands need only the own node', SLOW, (t) => trail.renews(t, desk))
  await t.test('the cache serves nothing', SLOW, (t) => fhir.needsTheCustodian(t, scene))
  await scene.restart('custodian', 'gateway')
  await t.test('own charts are read after a restart', SLOW, (t) =>
    fhir.readsOwnCharts(t, scene, usual),
  )
  await t.test('/readyz says so', SLOW, (t) => fhir.staysBehindLoadBalancer(t, scene))
  await t.test('no request is answered twice', SLOW, (t) => journal.answersNoRequestTwice(t, ward))
  await t.test('restrictions and the 72 hours outlast a restart', SLOW, (t) =>
    journal.outlastsRestart(t, ward),
  )
})

await t.test('each read reaches its trail once, despite kill -9', SLOW, (t) =>
  journal.reachesTheTrails(t, ward),
)

await t.test('when the network returns, answers are as before', SLOW, async (t) => {
  await scene.thaw()
  await fhir.returnsToUsual(t, scene, usual)
})

await t.test('the reads reach the trail and the reviews', SLOW, (t) =>
  trail.showsTrueTimes(t, desk),
)
