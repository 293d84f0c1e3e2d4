// Lowers the limit of one permit until two hospitals no longer fit it, and searches them both.
import * as stele from '../../../client/index.ts'
import { provenHospitals } from '../../../client/search/indexes.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SEARCH_LIMITS } from '../../../primitives/calls/search.ts'
import { loseShares } from '../../helpers/faults/dishonest-search.ts'
import { asked, details, NUMBER, sugar } from './search-inputs.ts'

const SLOW = { timeout: 280_000 }
const hospitals = [1, 2]

/** The indexes must not change meanwhile. */
export function searchSplitSteps(t, given) {
  const { scene, researcher, doctor, ana, search, named, SUGARS } = given

  /** Lasts until the test ends. The contract reads the same limit, so every node catches up first. */
  async function forceSplit(t) {
    const proven = await provenHospitals(researcher.client, hospitals, {})
    const largest = Math.max(...proven.map(({ index }) => index.segments.length))
    const usual = SEARCH_LIMITS.segmentsPerSearchMax
    await scene.network.catchUp()
    SEARCH_LIMITS.segmentsPerSearchMax = largest
    t.teardown(() => void (SEARCH_LIMITS.segmentsPerSearchMax = usual))
  }
  const recordsOf = ({ hits }) => hits.map(({ record }) => toHex(record))
  const pagesOf = (limit) =>
    Array.fromAsync(stele.searchPages(researcher.client, asked(sugar, { hospitals, limit })))

  t.test('a split search has the same pages, and pays for each group', SLOW, async (t) => {
    const wholePages = await pagesOf(1)
    const whole = await search(sugar, { hospitals })
    t.same(named(whole.hits), SUGARS)
    await forceSplit(t)

    const split = await search(sugar, { hospitals })
    t.same(recordsOf(split), recordsOf(whole))
    t.has(split, { complete: true, next: null, remaining: whole.remaining - 2 })

    const pages = await pagesOf(1)
    t.same(pages.map(recordsOf), wholePages.map(recordsOf))
    t.same(
      pages.map(({ remaining }) => split.remaining - remaining),
      [1, 2, 2],
      'the second permit is requested when a page reaches its group',
    )
    const last = await search(sugar, { hospitals, after: pages[1].next })
    t.same(named(last.hits), ['ben'])
    t.equal(last.remaining, pages[2].remaining - 1, 'a cursor skips the groups before it')
    const rest = await search(sugar, { hospitals, after: wholePages[0].next })
    // Pages are cut by the entries' random keys, but one page lists a patient's hits in her chart's order.
    const paged = wholePages.flatMap(recordsOf)
    t.same(paged.toSorted(), recordsOf(whole).toSorted())
    t.same(recordsOf(rest), paged.slice(1), 'a cursor from before the split serves')
  })

  t.test('a split lookup finds the patient', SLOW, async (t) => {
    const identifier = `${NUMBER.system}|${NUMBER.value}`
    const lookUp = () => stele.findPatient(doctor.client, { identifier, hospitals, details })
    const whole = await lookUp()
    await forceSplit(t)
    const split = await lookUp()
    t.same(
      split.accounts.map(({ subject }) => subject),
      [ana.id],
    )
    t.has(split, { complete: true, remaining: whole.remaining - 2 })
  })

  t.test('groups that the nodes cannot evaluate are all tried', SLOW, async (t) => {
    const before = await search(sugar, { hospitals })
    await forceSplit(t)
    const ends = [loseShares(1), loseShares(2)]
    const failing = search(sugar, { hospitals }).finally(() => ends.reverse().map((end) => end()))
    await t.rejects(failing, { code: 'CLIENT_SEARCH_UNANSWERED' })
    t.equal((await search(sugar, { hospitals })).remaining, before.remaining - 4)
  })
}
