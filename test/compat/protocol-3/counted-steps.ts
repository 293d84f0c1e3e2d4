/** Counts a gateway's calls under protocol 3, where ADRs 0123 to 0125 apply without a vote. */
import { join } from 'node:path'
import { CallRelay } from '../../helpers/faults/call-relay.ts'
import { eventually } from '../../helpers/dev.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { resourcesOf } from '../full/reading.ts'
import { weightOf } from '../full/requests.ts'
import { CODES, get } from './requests.ts'

const MEMBER = 2
const SYSTEM = 'urn:example:steps'
const RECORDS = 24

export async function countSteps(t, f: Fixture): Promise<void> {
  const name = MEMBERS[MEMBER - 1]
  const config = f.node.loadCustodianConfig(join(f.folder, name, 'custodian.yaml'))
  const hospital = await f.node.openInstitution(config, f.read(`${name}/passphrase`).trim())
  t.teardown(() => hospital.close())
  t.has(await hospital.client.call('node_info', {}), { protocol: 3 })
  const relay = new CallRelay(f, join(f.folder, name))
  await relay.relayGateway()
  await f.stele.stop([`${name}/gateway.yaml`])
  await f.stele.start('gateway', `${name}/gateway.yaml`)

  const post = (path, body, headers?) => f.fhirAt(MEMBER, 'POST', path, body, headers)
  const identifier = (n) => [{ system: SYSTEM, value: `n${n}` }]
  const enrol = async () => (await (await post('Patient', { resourceType: 'Patient' })).json()).id
  const patients = await Promise.all(Array.from({ length: 4 }, enrol))
  const weight = (patient, n) => ({
    ...weightOf(patient, undefined, n, CODES.weight),
    identifier: identifier(n),
    effectiveDateTime: new Date(Date.UTC(2026, 0, 1 + n)).toISOString(),
  })
  async function callsOf(work) {
    relay.calls.length = 0
    await work()
    return relay.calls.map(({ names }) => names[0])
  }
  const count = (calls, wanted) => calls.filter((each) => each === wanted).length

  // A first write proves its caller, and the gateway's background tasks call the node too.
  const lone = await eventually(
    () => callsOf(() => post('Observation', weight(patients[1], 0))),
    (calls) => calls.filter((each) => each.includes('_')).length <= 3,
  )
  t.same(
    lone.filter((each) => each.includes('_')),
    ['visit_rows', 'chart_stage', 'tx_send'],
  )
  t.equal(count(lone, 'keepWrite'), 1, 'keys, labels and the entries to index take one call')
  const writeAll = () => Promise.all(patients.map((each) => post('Observation', weight(each, 0))))
  const isShared = (calls) =>
    ['visit_rows', 'keepWrite', 'chart_stage'].every((step) => {
      return calls.includes(step) && count(calls, step) < patients.length
    })
  await t.resolves(
    eventually(() => callsOf(writeAll), isShared),
    'concurrent writes share calls',
  )

  const [large] = patients
  const args = { subject: f.sdk.fromHex(large), volumeBytes: 4096 }
  await f.sdk.sendAndWait(hospital.client, { contract: 'charts', call: 'advanceIndex', args })
  const request = { method: 'POST', url: 'Observation' }
  const entry = Array.from({ length: RECORDS }, (_, n) => ({
    resource: weight(large, n + 1),
    request,
  }))
  await post('', { resourceType: 'Bundle', type: 'transaction', entry })
  await eventually(
    () => hospital.door.proposeRecords(args.subject, { type: 'Observation' }),
    Boolean,
  )
  async function isProposed(title, work) {
    const calls = await callsOf(work)
    const proposals = count(calls, 'proposeRecords') + count(calls, 'rankRecords')
    t.same([proposals, count(calls, 'volume_next')], [1, 0], title)
  }
  for (const [n, status] of [
    [RECORDS + 1, 201],
    [7, 200],
  ]) {
    const headers = { 'if-none-exist': `identifier=${SYSTEM}|n${n}` }
    await isProposed('a conditional write lists no volume', async () =>
      t.equal((await post('Observation', weight(large, n), headers)).status, status),
    )
  }
  await isProposed('nor do the latest results', async () => {
    const page = await get(f, MEMBER, `Observation?patient=${large}&_sort=-date&_count=2`)
    const values = resourcesOf(page).map(({ valueQuantity }) => valueQuantity.value)
    t.same(values, [RECORDS + 1, RECORDS])
  })
}
