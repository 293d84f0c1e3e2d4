// A search from the custodian's proposal gives what a listing gives, with fewer decisions.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { eraseRecords, revokeConsent } from '../../../client/actions/all.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { candidatesScene, range, RESTRICTED, SYSTEM } from './candidates-scene.ts'
import { testLatest, testPlannedPages } from './large-chart-steps.ts'
import { testLinks } from './link-steps.ts'
import { testLists } from './list-steps.ts'
import { testScans } from './scan-steps.ts'

const SIZE = bySize({
  usual: { bundles: 3, perBundle: 30, searches: 12 },
  full: { bundles: 20, perBundle: 1000, searches: 300 },
})
const LONG = { timeout: 1_800_000 }
const DATES = [
  { effectiveDateTime: '2020-03-01T23:30:00-08:00' },
  { effectiveDateTime: '2020-03-02' },
  { effectiveDateTime: '2021' },
  { effectivePeriod: { start: '2019-05-01', end: '2022-01-01' } },
  {},
]

t.setTimeout(0)
const net = await startSampleNetwork(t, { members: 1 })
const hospital = net.institution(1)
const { startGateway, send, newPatient, storeRaw } = await candidatesScene(t, net)

await t.test(
  'the steps of a first request do not follow the size of the chart',
  LONG,
  async (t) => {
    const { subject, observation, add } = await newPatient()
    async function stepsOf(work) {
      const gateway = startGateway()
      await work(gateway)
      return {
        proposals: gateway.count('proposeRecords'),
        checks: gateway.count('visit_check'),
        volumes: gateway.count('volume_next'),
        permits: gateway.count('visit_add'),
        transactions: gateway.count('tx_send', 'chart_commit'),
      }
    }
    const create = (n, status) =>
      stepsOf(async (gateway) =>
        t.equal((await gateway.createUnless(`n${n}`, observation(n))).status, status),
      )
    let size = 0
    for (const bundles of [[2], range(SIZE.bundles).fill(SIZE.perBundle)]) {
      for (const length of bundles) {
        await add(range(length, size).map((n) => observation(n)))
        size += length
        t.equal((await hospital.door.proposeRecords(subject, { type: 'Observation' })).length, size)
      }
      const steps = { proposals: 1, volumes: 0, transactions: 2 }
      t.same(
        await create(size++, 201),
        { ...steps, checks: 1, permits: 1 },
        'no match, and audited',
      )
      t.same(await create(size - 1, 200), { ...steps, checks: 2, permits: 2 }, 'just written')
    }
  },
)

await t.test('proposed records of which none opens do not pass for an empty chart', async (t) => {
  const { id, observation, add } = await newPatient()
  await add(range(2).map((n) => observation(n)))
  const gateway = startGateway('no ciphertext')
  t.equal((await gateway.search(`Condition?patient=${id}`))[0].total, 0)
  for (const filter of ['', '&status=final'])
    await t.rejects(gateway.search(`Observation?patient=${id}${filter}`), /could not be read/)
  t.equal(gateway.count('volume_next'), 0, 'the chart was not listed')
})

await t.test('a proposal gives the answers of a listing', LONG, async (t) => {
  const { id, subject, client, consent, observation, add } = await newPatient()
  const varied = (n) =>
    observation(n, {
      ...DATES[n % DATES.length],
      ...(n % 4 === 3 && { meta: RESTRICTED }),
      ...(n % 7 === 6 && { code: { text: 'uncoded' } }),
      ...(n === 0 && { encounter: { reference: 'Encounter/stay' } }),
    })
  const ids = await add(range(24).map(varied))
  const stay = { resourceType: 'Encounter', id: 'stay' }
  const visit = await storeRaw(subject, stay, JSON.stringify(stay))
  await storeRaw(subject, stay, JSON.stringify(stay), 'R')
  await storeRaw(subject, { resourceType: 'Observation' }, '%PDF-')

  const proposing = startGateway()
  const listing = startGateway('no custodian')
  const all = `Observation?patient=${id}`
  const compare = async (path, gateway = proposing) =>
    assert.deepEqual(await gateway.search(path), await listing.search(path), path)
  const maybe = (...choices) => fc.option(fc.constantFrom(...choices), { nil: '', freq: 2 })
  const searches = fc.tuple(
    maybe('&code=c0', `&code=${SYSTEM}|c1,c2`, '&code=urn:other|c0,c1'),
    maybe('&date=2020-03-01', '&date=ge2020-03-02T00:00:00Z', '&date:missing=true'),
    maybe(
      '&identifier=n0,n3,n4,n5',
      `&identifier=${SYSTEM}|`,
      '&identifier:not=n1',
      '&status=final',
    ),
    maybe('&_sort=-date', '&_sort=date', '&_sort=status'),
    maybe('&_count=2', '&_count=5'),
    maybe('&_total=none', '&_total=accurate'),
  )
  const property = fc.property(searches, (parts) => compare(all + parts.join('')))

  // These two are counted, but are on no page that is opened before they close.
  const first = `${all}&date=2021&_count=1`
  const shown = JSON.stringify(await proposing.search(first))
  const unopened = [2, 12, 17, 22].filter((n) => !shown.includes(ids[n]))
  t.equal(unopened.length, 2)
  const put = (n, more) =>
    send('PUT', `Observation/${ids[n]}`, { ...varied(n), id: ids[n], ...more })
  await send('DELETE', `Observation/${ids[unopened[0]]}`)
  await put(unopened[1], { meta: RESTRICTED })
  t.equal((await proposing.search(first))[0].total, 2, 'a record that closes leaves the total')

  await fc.assert(property, { seed: 62, numRuns: SIZE.searches })
  await put(1, { code: varied(0).code, identifier: varied(4).identifier })
  await eraseRecords(client, [fromHex(ids[5])])
  await add([varied(24), varied(27)])
  await fc.assert(property, { seed: 62, numRuns: SIZE.searches })
  await compare(`${all}&_id=${ids[10]},${ids[16]}&_sort=date`)
  await compare(`DocumentReference?patient=${id}`)
  const [{ entry }] = await proposing.search(`${all}&identifier=n0`)
  t.equal(entry[0].resource.encounter.reference, `Encounter/${visit}`, 'its namesake is withheld')

  const before = proposing.count('tx_send')
  for (const value of ['n3', 'absent']) await compare(`${all}&identifier=${value}`)
  t.equal(proposing.count('tx_send'), before, 'a withheld match takes no decision either')
  t.same([proposing.count('volume_next'), listing.count('volume_next') > 0], [0, true])

  const upgrading = startGateway('old node')
  await compare(`${all}&identifier=n4`, upgrading)
  t.ok(upgrading.count('volume_next') > 0, 'with an older node, the chart is listed')
  await compare(`${all}&code:not=c0&_sort=-_lastUpdated`)
  await revokeConsent(client, consent)
  t.equal((await proposing.search(first))[0].total, 0)
})

await t.test('the first records by date', LONG, (t) =>
  testLatest(t, { startGateway, newPatient, send }),
)

await t.test('pages that are decided at once', LONG, (t) =>
  testPlannedPages(t, { startGateway, newPatient, send }),
)

await t.test('lists, worklists and polls', LONG, (t) =>
  testLists(t, { net, startGateway, newPatient, send, storeRaw, RESTRICTED }),
)

await t.test('scans, counts and conditions without a patient', LONG, (t) =>
  testScans(t, { net, startGateway, newPatient, send, storeRaw }),
)

// Its admissions would appear in the worklists above.
await testLinks(t, net, { startGateway, send, newPatient })
