// `$summary` of a large chart opens only the records that its keeper names, and equals that of a listing.
import assert from 'node:assert/strict'
import { eraseRecords } from '../../../client/actions/all.ts'
import { requestChart } from '../../../client/actions/request-chart.ts'
import { askKeeper } from '../../../client/charts/ask-keeper.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { range, RESTRICTED } from './candidates-scene.ts'
import { comparable, startFeed } from './keeper-feed.ts'

const LONG = { timeout: 1_800_000 }
const WITHOUT_VISITS = `Patient AllergyIntolerance Condition Medication MedicationRequest
  MedicationStatement MedicationDispense MedicationAdministration Observation DiagnosticReport`
  .split(/\s+/)
  .map((type) => `system/${type}.rs`)
  .join(' ')

export async function testKeeperSummary(t, scene) {
  const { startGateway, unlisted, newPatient, reader, inputFor, keeper } = scene
  const patient = await newPatient(keeper)
  const { id, client, observation, add } = patient
  const { feed, message, result, order } = await startFeed(scene, patient, keeper)
  const measured = (n, more) => ({ ...observation(n), valueQuantity: { value: 1000 + n }, ...more })

  const pathOf = (each) => `Patient/${each}/$summary`
  async function compare(gateway, scope, of = id) {
    const summary = comparable(await gateway.get(pathOf(of), scope))
    const listing = startGateway('old keeper')
    assert.equal(summary, comparable(await listing.get(pathOf(of), scope)))
    assert.ok(listing.probe.hasListed)
    return { summary, listing }
  }
  async function compareShort({ gateway: first = undefined, scope = undefined, of = id } = {}) {
    let compared
    const work = async (each) => (compared = await compare(each, scope, of))
    const gateway = await unlisted(work, first)
    return { gateway, ...compared }
  }

  await feed(message('ADT^A01'), order('NW', 1, 'Warfarin'), order('NW', 2, 'Digoxin'))
  let ids

  await t.test('a summary costs about the same at ten times the size', LONG, async (t) => {
    const costs = []
    for (const [count, from] of [
      [5, 0],
      [45, 5],
    ]) {
      await feed(...range(count, from).map((n) => result(n)))
      ids = await add(range(4 * count, 4 * from).map((n) => measured(n)))
      const { gateway, listing, summary } = await compareShort()
      t.match(summary, /Potassium/)
      const decisions = gateway.count('tx_send')
      costs.push({ decisions, bytes: gateway.probe.bytes, listedBytes: listing.probe.bytes })
    }
    t.comment(JSON.stringify(costs))
    const growing = Object.keys(costs[0]).filter((name) => costs[1][name] > 2 * costs[0][name])
    t.same(growing, ['listedBytes'], 'only the cost of a listing more than doubles')
  })

  await t.test('a summary follows stops, corrections and erasures', LONG, async (t) => {
    const { gateway } = await compareShort()
    await feed(order('DC', 1, 'Warfarin'), result(49, 6.1, 'C'))
    await eraseRecords(client, [fromHex(ids.at(-1))])
    await add([measured(200, { meta: RESTRICTED })])
    const { summary } = await compareShort({ gateway })
    t.match(summary, /"value": 6\.1/)
    t.notMatch(summary, /"value": (?:1199|1200)/)
    await compareShort({ scope: WITHOUT_VISITS })

    const racing = startGateway()
    let stopped
    racing.probe.before = (method) => {
      const isAnswered = method === 'tx_send' && racing.count('keeper_ask') > 0
      return isAnswered ? (stopped ??= feed(order('DC', 2, 'Digoxin'))) : undefined
    }
    t.not((await compare(racing)).summary, summary, 'a stop that follows the answer counts')
  })

  await t.test('a withheld record or a wrong clock gets nothing named', LONG, async (t) => {
    const permit = await requestChart(reader, inputFor(patient))
    const ask = async (aheadMs = 0) => {
      const question = { nowMs: BigInt(Date.now() + aheadMs), types: ['Observation'] }
      return (await askKeeper(reader, { permit, kind: 'summary', question }))?.proposal
    }
    const before = await eventually(ask, Boolean)
    await add([measured(201, { meta: RESTRICTED })])
    t.strictSame(await eventually(ask, Boolean), before)
    t.notOk(await ask(11 * 60_000))
  })

  await t.test("the gateway's own hospital names records too", LONG, async (t) => {
    const own = await newPatient(1)
    await own.add(range(40).map((n) => ({ ...own.observation(n), valueQuantity: { value: n } })))
    t.ok(await compareShort({ of: own.id }))
  })

  return { compare }
}
