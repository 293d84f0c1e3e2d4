// How a searcher's conditions become terms, and the limits on their size.
import t from 'tap'
import { alternatives } from '../../../cli/support/search-text.ts'
import { parsePage } from '../../../client/search/look-up.ts'
import { parseQuery, planTerms } from '../../../client/search/query.ts'
import { encode } from '../../../primitives/codec.ts'
import { coverOf } from '../../../privacy/search/dates.ts'
import { QUESTION_LIMITS, searchQuery } from '../../../privacy/search/messages.ts'
import { tokenOf } from '../../../privacy/search/segment.ts'

const codes = (count) => ({ code: Array.from({ length: count }, (_, i) => `c${i}`) })
const since = '2024-01-01'
const plan = (criteria, segments) =>
  planTerms(parseQuery(criteria), segments).map(
    ({ value, clause, dated }) => `${clause} ${value}${dated ? ' dated' : ''}`,
  )

t.test('one clause carries the range', async (t) => {
  const where = [codes(2), { type: 'Condition' }]
  t.same(plan({ where, since }, 3), ['0 Condition dated', '1 |c0', '1 |c1'])
  t.same(plan({ since }, 3), ['0 any dated'])
  t.same(plan({ where: [codes(2)], since }, 113), ['0 any dated', '1 |c0', '1 |c1'])
  t.same(plan({ where: [{ code: ['c0', ' c0'] }] }, 1), ['0 |c0'])
})

t.test('malformed and oversized searches are refused', async (t) => {
  for (const where of [
    [],
    [{}],
    [null],
    [{ code: [] }],
    [{ code: 7 }],
    [{ date: 'any' }],
    codes(1),
    [codes(17)],
  ])
    t.throws(() => parseQuery({ where }), { code: 'SEARCH_TERM_INVALID' })
  for (const [criteria, segments] of [
    [{ where: [codes(16)] }, 129],
    [{ where: [codes(1)] }, 513],
    [{ since }, 225],
  ])
    t.throws(() => plan(criteria, segments), { code: 'CLIENT_SEARCH_TOO_LARGE' })
  for (const page of [
    { limit: 0 },
    { limit: 1.5 },
    { limit: 5001 },
    { after: '' },
    { after: 'zz' },
    { after: '00' },
  ])
    t.throws(() => parsePage(page), { code: 'CLIENT_CALL_INVALID' })
})

t.test('the largest query fits a question', async (t) => {
  const terms = planTerms(parseQuery({ where: [codes(8)], since }), QUESTION_LIMITS.datedTokensMax)
  const [plain, ranged] = [undefined, coverOf({ since })].map((cover) =>
    tokenOf(new Uint8Array(64), cover),
  )
  const target = terms.map(({ dated }) => Array.from({ length: 4 }, () => (dated ? ranged : plain)))
  const tokens = Array.from({ length: QUESTION_LIMITS.datedTokensMax / 4 }, () => target)
  const query = { terms: terms.map(({ field, clause }) => ({ field, clause })), tokens }
  t.ok(encode(searchQuery, query).length < QUESTION_LIMITS.bytesMax - 8192)
})

t.test('a comma separates alternatives unless it is escaped', async (t) => {
  t.same(alternatives('a|1,b\\,c,d'), ['a|1', 'b,c', 'd'])
})
