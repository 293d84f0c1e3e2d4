// Segments, terms and date ranges.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { concatBytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { bucketsOf, coverOf, RANGE_TAGS } from '../../../privacy/search/dates.ts'
import { buildHead, buildPart, Head, partKey } from '../../../privacy/search/parts.ts'
import { buildSegment, Segment, termInput, tokenOf } from '../../../privacy/search/segment.ts'
import { codingTerms, identifierTerms, parseTerm } from '../../../privacy/search/terms.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { seededBytes } from '../../helpers/worlds/search-world.ts'

const random = seededBytes('segment')
/** Any pseudorandom function serves a segment. oprf.test.ts covers the real one. */
const outputOf = (_, input) => concatBytes(sha256(input), sha256(sha256(input)))
const build = (id, items) => buildSegment(id, items, { outputOf, random })
const token = (id, value, range) =>
  tokenOf(outputOf('code', termInput(id, value)), range && coverOf(range))
const itemOf = (n, values, date) => ({
  subject: bytes32(`subject ${n % 3}`),
  key: bytes32(`key ${n}`).subarray(0, 16),
  version: n,
  terms: values.map((value) => ({ field: 'code', value })),
  date,
  flagged: n === 2,
})
const dayIn = (min, max) =>
  fc
    .date({ min: new Date(min), max: new Date(max), noInvalidDate: true })
    .map((date) => date.toISOString().slice(0, 10))

t.test('a token finds what a plaintext search finds', async (t) => {
  const day = dayIn('2022-11-01', '2025-02-01')
  const record = fc.tuple(fc.subarray(['a', 'b', 'c']), fc.option(day, { nil: undefined }))
  const range = fc.option(fc.tuple(day, day), { nil: undefined })
  let hits = 0
  const property = fc.property(fc.array(record, { maxLength: 30 }), range, async (all, days) => {
    const id = random.bytes(16)
    const items = all.map(([values, date], n) => itemOf(n, values, date))
    const segment = new Segment(await build(id, items))
    const [since, until] = days?.toSorted() ?? []
    const found = [...segment.find('code', token(id, 'a', days && { since, until }))]
    const expected = items.filter(
      ({ terms, date }) => terms[0]?.value === 'a' && (!days || (date >= since && date <= until)),
    )
    hits += found.length
    const actual = found.map(([position, flag]) => `${segment.item(position).version} ${flag}`)
    return (
      String(actual.sort()) === String(expected.map((e) => `${e.version} ${e.flagged}`).sort()) &&
      items.every(({ subject, key }) => segment.has(subject, key)) &&
      !segment.has(bytes32('subject 0'), new Uint8Array(16))
    )
  })
  await fc.assert(property, { seed: 24, numRuns: 150 })
  t.ok(hits > 100)
})

t.test(
  'a token opens no other segment or field, and the bytes show no term or count',
  async (t) => {
    const first = random.bytes(16)
    const second = random.bytes(16)
    const many = (valueOf) => Array.from({ length: 40 }, (_, n) => itemOf(n, [valueOf(n)]))
    const bytes = await build(
      first,
      many(() => 'diabetes'),
    )
    const segment = new Segment(bytes)
    t.equal(segment.find('code', token(first, 'diabetes')).size, 40)
    t.equal(segment.find('code', token(second, 'diabetes')).size, 0)
    t.equal(segment.find('type', token(first, 'diabetes')).size, 0)
    t.notOk(Buffer.from(bytes).includes(Buffer.from(utf8Bytes('diabetes'))))
    t.equal((await build(second, many(String))).length, bytes.length)
  },
)

t.test('a range is covered exactly, within the padded number of tags', async (t) => {
  const day = dayIn('1900-01-01', '2099-12-31')
  const property = fc.property(day, day, day, (a, b, probe) => {
    const [since, until] = [a, b].sort()
    const cover = coverOf({ since, until })
    const matches = (date) => bucketsOf(date).filter((bucket) => cover.includes(bucket)).length
    const expected = Number(probe >= since && probe <= until)
    return matches(since) === 1 && matches(until) === 1 && matches(probe) === expected
  })
  await fc.assert(property, { seed: 24, numRuns: 300 })
  t.ok(coverOf({ since: '1900-01-02', until: '2099-12-30' }).length <= RANGE_TAGS)
  t.same(bucketsOf('2024-12-31T23:30:00-05:00'), ['2025', '2025-01', '2025-01-01'])
  for (const range of [{ since: '2025-02-30' }, { since: '2025-03-02', until: '2025-03-01' }])
    t.throws(() => coverOf(range), { code: 'SEARCH_TERM_INVALID' })
})

t.test('terms are found however they are spelled, and malformed ones are refused', async (t) => {
  const finds = (terms, field, text) =>
    terms.some(({ value }) => value === parseTerm(field, text).value)
  const diabetes = codingTerms('code', 'urn:oid:2.16.840.1.113883.6.90', 'E11.9')
  for (const text of ['ICD-10-CM|E11', 'ICD-10-CM|e119', 'E11', 'E11.9'])
    t.ok(finds(diabetes, 'code', text), text)
  for (const text of ['ICD-10-CM|E1', 'ICD-10-CM|E10', 'ICD-10|E11'])
    t.notOk(finds(diabetes, 'code', text), text)
  t.notOk(finds(codingTerms('code', 'http://loinc.org', '4548-4'), 'code', 'LOINC|454'))
  t.ok(finds(identifierTerms('urn:ssn', '999-12-3456'), 'identifier', 'urn:ssn|999 12 3456'))
  for (const [field, text] of [
    ['name', 'Ana'],
    ['type', 'observation'],
    ['code', 'http://loinc.org|'],
    ['code', 'a\0b'],
    ['identifier', '4711'],
  ]) {
    t.throws(
      () => parseTerm(field, text),
      { code: 'SEARCH_TERM_INVALID' },
      JSON.stringify([field, text]),
    )
  }
})

t.test('a head finds just the parts with a term, and equal parts share no keys', async (t) => {
  const values = ['a', 'b', 'c', 'd']
  const property = fc.property(fc.array(fc.subarray(values), { maxLength: 6 }), async (lists) => {
    const id = random.bytes(16)
    const built = await Promise.all(
      lists.map((list) => buildPart(id, [itemOf(1, list)], { outputOf, random })),
    )
    const bytes = buildHead(built.map(({ part }) => part))
    const head = await Head.open(async ({ at, length }) => bytes.subarray(at, at + length))
    assert.deepEqual(buildHead(await head.withFilters()), bytes)
    for (const value of values) {
      const { key } = token(id, value)
      assert.deepEqual(
        await head.mayHave(key),
        lists.map((list) => list.includes(value)),
      )
      assert.ok(!(await head.mayHave(token(random.bytes(16), value).key)).includes(true))
      for (const [i, { part }] of built.entries()) {
        const own = { key: partKey(part.id, key), dates: null }
        assert.deepEqual(
          built.map((each) => new Segment(each.bytes).find('code', own).size === 1),
          lists.map((list, n) => n === i && list.includes(value)),
        )
      }
    }
  })
  await t.resolves(fc.assert(property, { seed: 45, numRuns: 30 }))
})
