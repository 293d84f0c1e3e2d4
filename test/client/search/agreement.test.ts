// Which page a searcher takes, and which nodes it names.
import t from 'tap'
import { Agreement } from '../../../client/search/agreement.ts'

const handleOf = (n) => ({
  member: 1,
  handle: [0, 1, 2].map(() => new Uint8Array(16).fill(n)),
  flagged: false,
})
const page = (...hits) => ({ handles: hits.map(handleOf), next: null, skipped: [] })
const BOTH = page(1, 2)
const ONE = page(1)
const MORE = page(1, 2, 3)

/** Each round lists a page and a height for the nodes from 1 on. */
function after(...rounds) {
  const agreement = new Agreement(3)
  for (const round of rounds)
    agreement.take(
      new Map(round.map((each, i) => [i + 1, each && { page: each[0], height: BigInt(each[1]) }])),
    )
  return [
    agreement.page,
    agreement.isSettled,
    agreement.faults.map(({ node, code }) => `${node} ${code}`),
  ]
}

t.test('another page at the same height names its node at once', async (t) => {
  t.same(
    after([
      [ONE, 5],
      [BOTH, 5],
      [BOTH, 5],
    ]),
    [BOTH, true, ['1 SEARCH_HIT_OMITTED']],
  )
  t.same(
    after([
      [BOTH, 5],
      [MORE, 5],
      [BOTH, 5],
    ]),
    [BOTH, true, ['2 SEARCH_PAGE_WRONG']],
  )
  t.same(after([[BOTH, 5], [BOTH, 6], undefined]), [BOTH, true, ['3 SEARCH_PAGE_WRONG']])
})

t.test('lag, a change of consent and a lost segment blame nobody', async (t) => {
  const changing = [
    [ONE, 6],
    [BOTH, 5],
    [BOTH, 5],
  ]
  t.same(after(changing), [BOTH, false, []])
  t.same(
    after(changing, [
      [ONE, 6],
      [ONE, 6],
      [ONE, 7],
    ]),
    [ONE, true, []],
  )
  const again = (ahead, behind) => [
    [ahead, 9],
    [behind, 8],
    [behind, 8],
  ]
  t.same(after(again(BOTH, MORE), again(ONE, BOTH), again(page(), ONE)), [ONE, false, []])
  t.same(
    after([
      [{ ...page(), skipped: [1] }, 5],
      [BOTH, 5],
      [BOTH, 5],
    ]),
    [BOTH, true, []],
  )
})

t.test('a false height neither frames a node nor hides one for long', async (t) => {
  t.same(
    after([
      [ONE, 6],
      [BOTH, 5],
      [BOTH, 6],
    ]),
    [BOTH, false, []],
  )
  const round = [
    [ONE, 999],
    [BOTH, 5],
    [BOTH, 5],
  ]
  t.same(after(round, round), [BOTH, false, []])
  t.same(after(round, round, round), [BOTH, true, ['1 SEARCH_HIT_OMITTED']])
})

t.test('without a majority there is no page', async (t) => {
  t.same(
    after([
      [ONE, 5],
      [BOTH, 6],
      [MORE, 7],
    ]),
    [undefined, false, []],
  )
  t.same(
    after([
      [ONE, 5],
      [ONE, 5],
      [BOTH, 6],
      [BOTH, 6],
    ]),
    [undefined, false, []],
  )
})
