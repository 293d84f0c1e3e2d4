// How a searcher's conditions become terms, and the limits on their size.
import t from 'tap'
import { alternatives } from '../../../cli/commands/search/search-text.ts'
import { keysFromSeeds } from '../../../client/account.ts'
import { search } from '../../../client/actions/search.ts'
import { cursorsOf } from '../../../client/search/cursor.ts'
import { parsePage } from '../../../client/search/look-up.ts'
import { parseQuery, planTerms } from '../../../client/search/query.ts'
import { encode } from '../../../primitives/codec.ts'
import { coverOf } from '../../../privacy/search/dates.ts'
import { QUESTION_LIMITS, searchQuery } from '../../../privacy/search/messages.ts'
import { tokenOf } from '../../../privacy/search/segment.ts'
import { codingTerms } from '../../../privacy/search/terms.ts'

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

t.test('a cursor fits only its query and account, and is checked before any request', async (t) => {
  const filled = (byte) => new Uint8Array(32).fill(byte)
  const account = (id, key) => ({ id: filled(id), ...keysFromSeeds(filled(key), filled(key)) })
  const asked = { where: [{ code: ['a', 'b'] }, { type: 'Condition' }], purpose: 'TREAT' }
  const after = cursorsOf(account(1, 1), asked).bind('00ff')
  const reordered = { ...asked, where: [{ type: 'Condition' }, { code: ['b', 'a'] }], limit: 5 }
  t.equal(cursorsOf(account(1, 1), reordered).unbind(after), '00ff')
  for (const [change, as = account(1, 1)] of [
    [{ where: [{ code: 'a' }, { code: 'b' }, { type: 'Condition' }] }],
    [{ since }],
    [{ purpose: 'HRESCH' }],
    [{ hospitals: [1] }],
    [{}, account(2, 1)],
    [{}, account(1, 2)],
    ...['', 'zz', '00ff', 7, after.slice(0, -2), `1${after.slice(1)}`].map((bad) => [
      { after: bad },
    ]),
  ]) {
    // The client has no transport, so a request would fail in another way.
    await t.rejects(search({ signer: () => as }, { ...asked, after, ...change }), {
      code: 'SEARCH_CURSOR_INVALID',
    })
  }
})

const termOf = (condition) => parseQuery({ where: [condition] }).clauses[0][0].value

t.test('slips are refused with what was probably meant', async (t) => {
  for (const [condition, message] of [
    [{ type: 'Observaton' }, /did you mean Observation\?/],
    [{ type: 'condition' }, /did you mean Condition\?/],
    [{ type: 'Xyzzyqwv' }, /resource type$/],
    [{ code: 'http://lonic.org|4548-4' }, /did you mean http:\/\/loinc\.org\|4548-4/],
    [{ category: 'snowmed|1' }, /did you mean http:\/\/snomed\.info\/sct\|1/],
    [{ code: 'E11*' }, /no wildcard/],
  ])
    t.throws(() => termOf(condition), { code: 'SEARCH_TERM_INVALID', message })
  t.equal(termOf({ code: 'loinc|4548-4' }), 'http://loinc.org|4548-4')
  for (const code of ['urn:test:own|1', 'http://hl7.org/fhir/sid/icd-10-ca|E11'])
    t.equal(termOf({ code }), code)
  t.equal(termOf({ code: 'HLA-B\\*57:01' }), '|HLA-B*57:01')
})

t.test('a code without a system finds ICD codes whatever the case and dot', async (t) => {
  const finds = (system, stored, code) =>
    codingTerms('code', system, stored).some(({ value }) => value === termOf({ code }))
  for (const stored of ['E119', 'E11.9', 'e11.9'])
    for (const code of ['e11', 'E11.9', 'e11.9', 'e119']) t.ok(finds('ICD-10', stored, code))
  t.notOk(finds('ICD-10', 'E119', 'E11.8'))
  for (const [stored, code] of [
    ['4548-4', '45484'],
    ['12.5', '125'],
    ['125', '1.25'],
    ['mg', 'MG'],
    ['e119', 'e11'],
  ]) {
    t.notOk(finds('urn:test', stored, code), `${code} is not ${stored}`)
    t.ok(finds('urn:test', stored, stored))
  }
})
