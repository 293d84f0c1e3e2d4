/** Opens the network that release 0.4.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { hasMarks } from '../../../custodian/links/mark-current.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import { eventually } from '../../helpers/dev.ts'
import released from '../bb52f782/expected.json' with { type: 'json' }
import { compareHalfYearLater, compareReadings, TIMEOUT } from '../full/compare.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { waitUntil } from '../network.ts'
import { readChart, valuesIn } from '../protocol-3/requests.ts'
import { findByName } from './lookups.ts'
import * as readings from './readings.ts'
import { asPatient, READER } from './requests.ts'
import { CODES, EMERGENCY_CHOICES, governanceFlags, importWeight, SUCCESSOR } from './requests.ts'

t.setTimeout(TIMEOUT.timeout)

/** The pack needs three shares. No custodian runs, so node 4 can get its share only from the box. */
async function openBox(t, f: Fixture): Promise<void> {
  const { resources } = await f.withNodesAlone([1, 2, 4], () => readChart(f, 'rao', 'ben'))
  t.strictSame(valuesIn(resources, CODES.boxed), [68.25])
}

/** Waits until another hospital gets Noor's prescription without the diagnosis that she erased. */
async function namesNoDiagnosis(t, f: Fixture, versions: number): Promise<void> {
  const own = async () => (await readChart(f, 'noor', 'noor')).resources
  const isUnnamed = (json): boolean => !JSON.stringify(json).includes('Quince gout')
  await waitUntil('a version without the name', async () => isUnnamed(await own()))
  const { record } = (await own()).find((each) => JSON.stringify(each).includes('allopurinol'))
  const path = `MedicationRequest/${record}`
  const shared = async (more: string) => (await f.fhirAt(READER, 'GET', path + more)).json()
  t.equal((await shared('')).meta.versionId, '2')
  t.ok(isUnnamed(await shared('/_history')))
  const countOpen = async () => (await shared('/_history')).entry.length
  await waitUntil(`${versions} open versions`, async () => (await countOpen()) === versions)
}

async function switchProtocol(t, f: Fixture): Promise<void> {
  const claimed = Object.keys(EMERGENCY_CHOICES).filter((name) => name !== 'unclaimed')
  const patients = ['ben', 'lea', 'noor', ...claimed]
  const readAll = async () => ({
    charts: await Promise.all(
      patients.map(async (name) => (await readChart(f, name, name)).resources),
    ),
    departed: await readings.departedChart(f),
  })
  const before = await readAll()
  let last
  for (const folder of MEMBERS.slice(0, 3))
    last = await f.stele.json('member', 'upgrade', ...governanceFlags(folder))
  t.has(last, { state: 'active', protocol: NEWEST_PROTOCOL })
  t.ok(before.charts.every(({ length }) => length > 0))
  t.strictSame(await readAll(), before)
  await importWeight(f, SUCCESSOR.folder, 54.5)
  t.strictSame((await readings.departedChart(f)).values, [51.5, 52.5, 53.5, 54.5])
}

/** The custodian marks the stored records, which then open only where the default covers her. */
async function openCurrentItems(t, f: Fixture): Promise<void> {
  const glass = (name) => readings.breakGlass(f, f.notes.accounts[name])
  const { unclaimed: _, ...before } = released['break-glass']
  for (const name of Object.keys(before)) {
    const { client } = await f.person(name)
    await eventually(() => getChartLog(client, client.signer().id), hasMarks)
    t.strictSame((await glass(name)).second, before[name].second, name)
  }
  t.match(await asPatient(f, 'undecided', 'emergency allow-current'), [{ currentAllowed: true }])
  for (const name of ['unclaimed', 'undecided']) {
    const { second } = await eventually(
      () => glass(name),
      ({ second }) => second.includes('lithium'),
    )
    // The stored pregnancy grows older with every run.
    t.strictSame(
      second.filter((each) => each !== 'pregnancy'),
      ['abacavir', 'dolutegravir', 'lithium', 'sertraline', 'warfarin'],
      name,
    )
  }
}

t.test("today's code reads a network of bb52f782", TIMEOUT, async (t) => {
  const fixture = await compareReadings(t, 'bb52f782', readings, (f) =>
    t.test('the absent holder opens its box', TIMEOUT, (t) => openBox(t, f)),
  )
  await t.test('an erased diagnosis is no longer named', TIMEOUT, (t) =>
    namesNoDiagnosis(t, fixture, 2),
  )
  await t.test('it switches to the newest protocol, with nothing lost', TIMEOUT, (t) =>
    switchProtocol(t, fixture),
  )
  await t.test('the version that names it is closed', TIMEOUT, (t) =>
    namesNoDiagnosis(t, fixture, 1),
  )
  await t.test('an emergency then finds its patients by name', TIMEOUT, (t) =>
    findByName(t, fixture),
  )
  await t.test('an earlier patient reveals no more until she answers', TIMEOUT, (t) =>
    openCurrentItems(t, fixture),
  )
  await compareHalfYearLater(t, fixture, { notices: 1, replaced: 0 })
})
