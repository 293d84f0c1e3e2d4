// A search across patients gives the same with and without the help of the own node and custodian.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { listAudit, revokeConsent } from '../../../client/actions/all.ts'
import { provenHospitals } from '../../../client/search/indexes.ts'
import { loadGroup } from '../../../privacy/search/group.ts'
import { NOT_ASKED } from '../../../privacy/search/messages.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { candidatesScene, range, RESTRICTED, SYSTEM } from './candidates-scene.ts'
import { testHistories } from './keeper-histories.ts'
import { testKeeper } from './keeper-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 1_800_000 }
const SEARCHES = bySize({ usual: 5, full: 15 })
const net = await startSampleNetwork(t, { members: 2 })
const hospital = net.institution(1)
const scene = await candidatesScene(t, net)
const { startGateway, newPatient } = scene

await t.test('a search across patients gives the same by either path', LONG, async (t) => {
  const patients = []
  async function addPatient(member) {
    const patient = await newPatient(member)
    const varied = (n) =>
      patient.observation(n, {
        code: { coding: [{ system: SYSTEM, code: `x${n % 3}` }] },
        ...(n === 3 && { meta: RESTRICTED }),
      })
    await patient.add(range(5).map(varied))
    await net.institution(member).door.index('flush')
    patients.push(patient)
  }
  const path = `Observation?code=${SYSTEM}|x0`
  const trail = async () => (await listAudit(patients[0].client)).entries
  async function traceOf(gateway) {
    const before = await trail()
    const [{ total }] = await gateway.search(path)
    const after = await trail()
    const shown = after
      .slice(0, after.length - before.length)
      .map(({ decision, opened, search }) => [decision.action, opened.packs, search !== undefined])
    const { calls } = gateway
    const untilFirstHit = calls.slice(
      calls.indexOf('search_lookup'),
      calls.indexOf('chart_entries'),
    )
    const together = untilFirstHit.filter((each) => each === 'tx_send').length
    return { total, shown: shown.sort(), transactions: gateway.count('tx_send'), together }
  }

  for (const member of [1, 1]) await addPatient(member)
  const direct = startGateway()
  const plain = startGateway('no own node')
  const expected = await traceOf(plain)
  t.has(expected, { total: 2, transactions: 5, together: 2 })
  t.equal(expected.shown.length, 2, 'she was found, and her record was read')
  t.same(await traceOf(direct), { ...expected, together: 4 }, 'no decision waits for another')

  await addPatient(2)
  const [own, other] = (await provenHospitals(hospital.client, [1, 2], {})).map(
    ({ index }) => index,
  )
  const tokens = async (index, field) =>
    hospital.door.searchTokens({
      dealing: index.dealing,
      segments: index.segments,
      terms: [{ field, value: '|x0' }],
    })
  const { segments } = own
  t.equal(await tokens({ ...other, segments }, 'code'), undefined, 'no tokens for other keys')
  t.equal(await tokens({ ...own, segments: other.segments }, 'code'), undefined, 'or segments')
  await t.rejects(tokens(own, 'identifier'), { code: 'CODEC_VALUE_INVALID' })
  t.same(NOT_ASKED, (await loadGroup()).base(1n), 'an older node can evaluate the placeholder')
  t.equal((await direct.search(path))[0].total, 3, "another institution's patient is found")
  const searches = fc.tuple(
    fc.constantFrom('x0', `${SYSTEM}|x1`, 'x0,x2', 'urn:other|x0'),
    fc.constantFrom('', '&status=final'),
    fc.constantFrom('', '&_count=1', '&_count=3'),
  )
  const property = fc.property(searches, async (parts) => {
    const asked = `Observation?code=${parts.join('')}`
    assert.deepEqual(await direct.search(asked), await plain.search(asked))
  })
  await fc.assert(property, { seed: 62, numRuns: SEARCHES })
  t.same(
    [direct, plain].map(({ count }) => count('own evaluation') > 0),
    [false, true],
    'the own index needs no OPRF',
  )

  let revoked
  const [{ client, consent, id }] = patients
  const racing = startGateway(undefined, () => (revoked ??= revokeConsent(client, consent)))
  const [page] = await racing.search(path)
  t.same(
    [page.total, JSON.stringify(page).includes(id)],
    [2, false],
    'a hit that closes is left out',
  )
})

await t.test("a search in another hospital's large chart", LONG, (t) =>
  testKeeper(t, { net, ...scene }),
)

await t.test('histories at two hospitals read the same by either way', LONG, (t) =>
  testHistories(t, { net, ...scene }),
)
