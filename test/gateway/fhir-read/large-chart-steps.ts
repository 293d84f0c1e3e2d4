// The shortcuts through a large chart give the answers of the plain way, with less work.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { grantConsent, revokeConsent, setDirective } from '../../../client/actions/all.ts'
import { compileDirective } from '../../../client/index.ts'
import { PlannedDecisions } from '../../../gateway/fhir/read/planned-pages.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { range, RESTRICTED, SYSTEM } from './candidates-scene.ts'

const SIZE = bySize({ usual: { larger: 120, searches: 4 }, full: { larger: 1000, searches: 100 } })
const LONG = { timeout: 1_800_000 }
const codesOf = (...codes) => codes.map((code) => ({ system: SYSTEM, code }))

export async function testLatest(t, { startGateway, newPatient, send }) {
  await t.test('the latest ten take the same work in a larger chart', LONG, async (t) => {
    const { id, observation, add } = await newPatient()
    let size = 0
    for (const added of [30, SIZE.larger]) {
      await add(range(added, size).map((n) => observation(n)))
      size += added
      for (const [more, total, judged] of [
        ['', size, 23],
        ['&_total=none', undefined, 22],
      ]) {
        const { get, count, probe } = startGateway()
        const path = `Observation?patient=${id}&_sort=-date&_count=10${more}`
        const page = await get(path)
        const values = page.entry.map(({ resource }) => resource.identifier[0].value)
        t.same([page.total, values], [total, range(10).map((n) => `n${size - 1 - n}`)])
        await get(path)
        const work = ['rankRecords', 'proposeRecords', 'tx_send'].map((name) => count(name))
        t.same([probe.judged, ...work], [judged, 1, 0, 1], 'and asking again adds none')
      }
    }
  })

  await t.test('a count is not told if the decision on its page is a denial', LONG, async (t) => {
    const { id, client, consent, observation, add } = await newPatient()
    await add(range(6).map((n) => observation(n)))
    const { search, count, probe } = startGateway()
    probe.before = async (method) => {
      if (method !== 'tx_send') return
      probe.before = undefined
      await revokeConsent(client, consent)
    }
    const [{ total, entry = [], more }] = await search(`Observation?patient=${id}&_count=1`)
    t.strictSame([total, entry, more], [undefined, [], false])
    t.same([count('rankRecords'), count('tx_send')], [1, 1])
  })

  await t.test(
    'under a partial consent, pages and totals are those of a listing',
    LONG,
    async (t) => {
      const { id, client, tags, terms, consent, observation, add } = await newPatient()
      const dateOf = (n) => {
        if (n % 17 === 5) return {}
        if (n % 17 === 9) return { effectivePeriod: { start: `${1960 + n}` } }
        return { effectiveDateTime: `${1960 + (n >> 2)}${n % 4 ? '' : '-12-31T23:00:00-08:00'}` }
      }
      // The latest are all withheld, so the first candidates do not fill a page.
      const isRestricted = (n) => n % 5 === 4 || n >= 40
      const varied = (n) =>
        observation(n, { ...dateOf(n), ...(isRestricted(n) && { meta: RESTRICTED }) })
      const ids = [...(await add(range(26).map(varied))), ...(await add(range(26, 26).map(varied)))]
      const all = `Observation?patient=${id}`
      const ranking = startGateway()
      const listing = startGateway('no custodian')
      const compare = async (path, pages, gateway = ranking) =>
        assert.deepEqual(await gateway.search(path, pages), await listing.search(path, pages), path)
      const searches = fc.tuple(
        fc.constantFrom('', '&_sort=-date', '&_sort=date'),
        fc.constantFrom('&_count=1', '&_count=2', '&_count=3'),
        fc.constantFrom('', '', '&_total=none&status=final', '&_total=none&code=c0&date=lt1965'),
      )
      const property = fc.property(searches, (parts) => compare(all + parts.join(''), 3))
      const restrict = (n) =>
        send('PUT', `Observation/${ids[n]}`, { ...varied(n), id: ids[n], meta: RESTRICTED })
      const refuse = (rule) =>
        setDirective(client, compileDirective({ effect: 'deny', ...rule }, tags, Date.now()))
      const changes = [
        () => restrict(18),
        () => refuse({ codes: codesOf('c2') }),
        () => send('DELETE', `Observation/${ids[21]}`),
        async () => {
          await revokeConsent(client, consent)
          await grantConsent(client, { ...terms, codes: codesOf('c0', 'c2') }, tags)
        },
      ]
      const latest = `${all}&_sort=-date&_count=1`
      let { total } = await ranking.get(latest)
      for (const [seed, change] of changes.entries()) {
        await change()
        const before = total
        total = (await ranking.get(latest)).total
        t.ok(total > 0 && total < before, 'a record that was only counted leaves the total')
        await compare(latest, 1)
        await fc.assert(property, { seed, numRuns: SIZE.searches })
      }
      t.equal(ranking.count('proposeRecords', 'volume_next'), 0, 'nothing took the plain way')
      await compare(`${all}&_sort=-date&_count=2`, Infinity)
      for (const fault of ['old custodian', 'old node'])
        await compare(latest, 2, startGateway(fault))

      const racing = startGateway()
      racing.probe.before = async (method, params) => {
        if (method !== 'visit_check' || !(await params()).records) return
        racing.probe.before = undefined
        await restrict(3)
      }
      const earliest = await racing.get(`${all}&_sort=date&_count=1`)
      t.equal(earliest.total, total - 1, 'a record closes between the count and the verdicts')
    },
  )
}

export async function testPlannedPages(t, { startGateway, newPatient, send }) {
  const { id, client, consent, observation, add } = await newPatient()
  const ids = []
  for (const n of range(3)) ids.push(...(await add(range(20, 20 * n).map((m) => observation(m)))))
  const correct = (status) =>
    send('PUT', `Observation/${ids[0]}`, { ...observation(0), id: ids[0], status })
  // The last volume now has room, so that a further correction begins no new one.
  await add([observation(60)])
  const everything = async ({ get }) => (await get(`Patient/${id}/$everything`)).entry

  const plain = startGateway('old node')
  const planned = startGateway()
  t.same(await everything(planned), await everything(plain))
  const pages = plain.count('tx_send')
  t.ok(pages > 2)
  t.equal(planned.count('tx_send'), pages, 'no decision is wasted')
  t.ok(planned.calls.lastIndexOf('tx_send') < planned.calls.indexOf('tx_receipt'), 'none waits')

  const slow = startGateway()
  const late = Promise.withResolvers()
  slow.probe.before = async (method) => {
    if (method === 'vault_mailbox_put') await late.promise
    // A reader waits three seconds for shares.
    if (method === 'chart_shares' && slow.count(method) === 1) setTimeout(late.resolve, 4500)
  }
  t.same(await everything(slow), await everything(plain), 'late details leave no gap')
  t.equal(slow.count('tx_send'), pages, 'and cost no decision')

  const decidedAtOnce = (length, bodies) =>
    new PlannedDecisions({ pages: range(length).map(() => ({ entries: 48 })) }, (entries) =>
      entries < bodies ? 'body' : 'descriptor',
    ).pages.length
  t.equal(decidedAtOnce(7, 1000), 7, 'the bodies of 300 single writes are decided at once')
  t.equal(decidedAtOnce(16, 1000), 8, 'further bodies wait for the budget of bytes')
  t.equal(decidedAtOnce(16, 100), 16, 'descriptors do not wait')

  /** The last page is decided, then `change` is made, and then the other pages are decided. */
  function withChangeBetween(change) {
    const gateway = startGateway()
    const lastDecided = Promise.withResolvers()
    const changed = lastDecided.promise.then(change)
    gateway.probe.before = async (method) => {
      if (method === 'tx_send' && gateway.count('tx_send') < pages) await changed
      if (method === 'volume_next') lastDecided.resolve()
    }
    return gateway
  }
  const overtaken = withChangeBetween(() => correct('corrected'))
  t.same(await everything(overtaken), await everything(plain), 'a moved record is not missed')
  t.same([overtaken.count('tx_send'), overtaken.count('vault_mailbox_put')], [pages + 1, pages + 1])

  const revoked = withChangeBetween(() => revokeConsent(client, consent))
  await t.rejects(everything(revoked), { status: 404 })
  t.equal(revoked.count('chart_shares'), 0, 'the early permit is not used')
  t.equal(revoked.count('vault_mailbox_put'), revoked.count('tx_send'))
}
