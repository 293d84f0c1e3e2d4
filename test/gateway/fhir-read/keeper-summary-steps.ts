// `$summary` of a large chart opens only the records that its keeper names, and equals that of a listing.
import assert from 'node:assert/strict'
import { eraseRecords } from '../../../client/actions/all.ts'
import { readChart } from '../../../client/actions/read-chart.ts'
import { requestChart } from '../../../client/actions/request-chart.ts'
import { askKeeper } from '../../../client/charts/ask-keeper.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { range, RESTRICTED, SYSTEM } from './candidates-scene.ts'
import { decidedSince } from './decided.ts'
import { comparable, startFeed } from './keeper-feed.ts'

const LONG = { timeout: 1_800_000 }
/** The days of the chart once it has grown from five. Each has one message and four single results. */
const DAYS = bySize({ usual: 25, full: 50 })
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

  await t.test('a summary costs about the same at several times the size', LONG, async (t) => {
    const costs = []
    for (const [count, from] of [
      [5, 0],
      [DAYS - 5, 5],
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
    await feed(order('DC', 1, 'Warfarin'), result(DAYS - 1, 6.1, 'C'))
    await eraseRecords(client, [fromHex(ids.at(-1))])
    await add([measured(4 * DAYS, { meta: RESTRICTED })])
    const { summary } = await compareShort({ gateway })
    t.match(summary, /"value": 6\.1/)
    for (const n of [4 * DAYS - 1, 4 * DAYS]) t.notMatch(summary, `"value": ${1000 + n}`)
    await compareShort({ scope: WITHOUT_VISITS })

    const racing = startGateway()
    let stopped
    racing.probe.before = (method) => {
      const isAnswered = method === 'tx_send' && racing.count('keeper_ask') > 0
      return isAnswered ? (stopped ??= feed(order('DC', 2, 'Digoxin'))) : undefined
    }
    t.not((await compare(racing)).summary, summary, 'a stop that follows the answer counts')
  })

  await t.test('without a keeper, a summary decides each record once', LONG, async (t) => {
    const summarize = async (fault, scope = undefined) => {
      const gateway = startGateway(fault)
      const decided = await decidedSince(client)
      const summary = comparable(await gateway.get(pathOf(id), scope))
      return { gateway, decided, summary, ...(await decided()) }
    }
    const once = await summarize('old keeper')
    const before = await once.decided()
    await once.gateway.get(pathOf(id))
    t.same(await once.decided(), before, 'and the read session keeps them')

    const twice = await summarize('old network')
    t.comment(JSON.stringify({ once: before, twice: await twice.decided() }))
    t.equal(once.summary, twice.summary)
    t.equal(once.bodies, twice.bodies, 'no original is opened')
    t.ok(once.decisions < twice.decisions)
    // A compaction between two decisions moves a record, so `repeated` would miss it here.
    const { subject, purpose, details } = inputFor(patient)
    const ofDescriptors = { subject, purpose, details, part: 'descriptor' }
    const { length: recordCount } = (await readChart(reader, ofDescriptors)).resources
    t.equal(once.bodies + once.descriptors, recordCount + 1, 'only the Patient is decided twice')
    t.equal(twice.descriptors, recordCount, 'a node of 0.5.0 names no records')

    const limited = await summarize('old keeper', WITHOUT_VISITS)
    t.ok(limited.bodies < once.bodies, 'no visit is opened without its scope')
    t.equal(limited.gateway.count('volume_records'), 0)
  })

  await t.test('a search by code decides the records that it serves once', LONG, async (t) => {
    for (const member of [1, keeper]) {
      const other = await newPatient(member)
      await other.add(range(30).map((n) => other.observation(n)))
      const search = async (more, scope = undefined) => {
        let decided
        await unlisted(async (gateway) => {
          decided = await decidedSince(other.client)
          await gateway.get(`Observation?patient=${other.id}&code=${SYSTEM}|c0${more}`, scope)
        })
        const { bodies, descriptors } = await decided()
        return [bodies, descriptors]
      }
      t.same(await search(''), [10, 0])
      t.same(await search('&status=final&_count=2'), [10, 0])
      t.same(await search('&_sort=-date&_count=3&_total=none'), [4, 0])
      t.same(await search('&_count=3'), [3, 10], 'unless it serves only a few of them')
      const ofUnknownType = member === keeper ? 10 : 0
      t.same(await search('', 'system/Observation.rs'), [10, ofUnknownType], 'or may not read all')
    }
  })

  await t.test('a withheld record or a wrong clock gets nothing named', LONG, async (t) => {
    const permit = await requestChart(reader, inputFor(patient))
    const ask = async (aheadMs = 0) => {
      const question = { nowMs: BigInt(Date.now() + aheadMs), types: ['Observation'] }
      return (await askKeeper(reader, { permit, kind: 'summary', question }))?.proposal
    }
    const before = await eventually(ask, Boolean)
    await add([measured(4 * DAYS + 1, { meta: RESTRICTED })])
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
