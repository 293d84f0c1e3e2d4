// `$summary` of a large chart opens only the records that its keeper names, and equals that of a listing.
import assert from 'node:assert/strict'
import { eraseRecords } from '../../../client/actions/all.ts'
import { requestChart } from '../../../client/actions/request-chart.ts'
import { askKeeper } from '../../../client/charts/ask-keeper.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { range, RESTRICTED } from './candidates-scene.ts'

const LONG = { timeout: 1_800_000 }
const MRN = 'urn:oid:2.999.95'
const WITHOUT_VISITS = `Patient AllergyIntolerance Condition Medication MedicationRequest
  MedicationStatement MedicationDispense MedicationAdministration Observation DiagnosticReport`
  .split(/\s+/)
  .map((type) => `system/${type}.rs`)
  .join(' ')

/** Numbers the generated ids in their order, and takes out the date. */
function comparable(bundle) {
  const ids = []
  return JSON.stringify(bundle, null, 1)
    .replaceAll(bundle.timestamp, '')
    .replaceAll(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g, (id) =>
      ids.includes(id) ? ids.indexOf(id) : ids.push(id) - 1,
    )
}

export async function testKeeperSummary(t, scene) {
  const { net, startGateway, newPatient, send, reader, inputFor, keeper } = scene
  const patient = await newPatient(keeper)
  const { id, client, observation, add } = patient
  const person = {
    identifier: [{ system: MRN, value: '95' }],
    name: [{ family: 'Long', given: ['Ada'] }],
    birthDate: '1950-01-01',
  }
  await send('PUT', `Patient/${id}`, { resourceType: 'Patient', id, ...person }, keeper)

  let sent = 0
  const stamp = (n) =>
    new Date(Date.UTC(2024, 0, 1, n)).toISOString().replaceAll(/\D/g, '').slice(0, 12)
  const message = (type, ...segments) =>
    [
      `MSH|^~\\&|EHR|Main|||${stamp(++sent)}||${type}|m${sent}|P|2.5.1`,
      'PID|1||95^^^&2.999.95&ISO^MR||Long^Ada||19500101',
      `PV1|1|I${'|'.repeat(17)}V1`,
      ...segments,
    ].join('\r')
  const result = (n, value = 4, status = 'F') =>
    message(
      'ORU^R01',
      `OBR|1||F${n}|2823-3^Potassium^LN|||${stamp(n)}${'|'.repeat(15)}${stamp(sent)}|||${status}`,
      `OBX|1|NM|2823-3^Potassium^LN||${value}|mmol/L|||||${status}`,
    )
  const order = (control, number, drug) =>
    message('OMP^O09', `ORC|${control}|${number}`, `RXO|${drug}^${drug}^L|5||mg`)
  async function feed(...messages) {
    const type = { 'content-type': 'x-application/hl7-v2+er7' }
    const { status, text } = await net.fhir(keeper, 'POST', '$ingest', messages.join('\r'), type)
    assert.ok(status < 300, text)
  }
  const measured = (n, more) => ({ ...observation(n), valueQuantity: { value: 1000 + n }, ...more })

  const pathOf = (each) => `Patient/${each}/$summary`
  async function compare(gateway, scope, of = id) {
    const summary = comparable(await gateway.get(pathOf(of), scope))
    const listing = startGateway('old keeper')
    assert.equal(summary, comparable(await listing.get(pathOf(of), scope)))
    assert.ok(listing.count('volume_next') > 0)
    return summary
  }
  /** Compares by the short way. It tries again, because a busy keeper's answer may come too late. */
  async function compareShort({ gateway = startGateway(), attempts = 4, ...asked } = {}) {
    const summary = await compare(gateway, asked.scope, asked.of)
    if (gateway.count('volume_next') === 0) return { gateway, summary }
    assert.ok(attempts > 1, 'the chart was listed')
    return compareShort({ ...asked, attempts: attempts - 1 })
  }

  await feed(message('ADT^A01'), order('NW', 1, 'Warfarin'), order('NW', 2, 'Digoxin'))
  let ids

  await t.test('a summary costs about the same at two sizes', LONG, async (t) => {
    const costs = []
    for (const [count, from] of [
      [5, 0],
      [20, 5],
    ]) {
      await feed(...range(count, from).map((n) => result(n)))
      ids = await add(range(6 * count, 6 * from).map((n) => measured(n)))
      const { gateway, summary } = await compareShort()
      t.match(summary, /Potassium/)
      costs.push({ decisions: gateway.count('tx_send'), bytes: gateway.probe.bytes })
    }
    t.comment(JSON.stringify(costs))
    for (const cost of ['decisions', 'bytes']) t.ok(costs[1][cost] <= 2 * costs[0][cost], cost)
  })

  await t.test('a summary follows stops, corrections and erasures', LONG, async (t) => {
    const { gateway } = await compareShort()
    await feed(order('DC', 1, 'Warfarin'), result(24, 6.1, 'C'))
    await eraseRecords(client, [fromHex(ids.at(-1))])
    await add([measured(200, { meta: RESTRICTED })])
    const { summary } = await compareShort({ gateway })
    t.match(summary, /"value": 6\.1/)
    t.notMatch(summary, /"value": (?:1149|1200)/)
    await compareShort({ scope: WITHOUT_VISITS })

    const racing = startGateway()
    let stopped
    racing.probe.before = (method) => {
      const isAnswered = method === 'tx_send' && racing.count('keeper_ask') > 0
      return isAnswered ? (stopped ??= feed(order('DC', 2, 'Digoxin'))) : undefined
    }
    t.not(await compare(racing), summary, 'a stop that follows the answer counts')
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
