// How a search is split into groups of hospitals, and how their pages are joined.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { keysFromSeeds } from '../../../client/account.ts'
import { oneTimeClient } from '../../../client/credentials/anonymous.ts'
import { searchClientError } from '../../../client/search/errors.ts'
import { permitsMaxOf, splitIntoGroups } from '../../../client/search/hospital-groups.ts'
import { termsAtLeastCost } from '../../../client/search/hospital-groups.ts'
import { joinedPage } from '../../../client/search/joined-page.ts'
import { cursorText, parsePage } from '../../../client/search/look-up.ts'
import { parseQuery, planTerms } from '../../../client/search/query.ts'

const TOO_LARGE = { code: 'CLIENT_SEARCH_TOO_LARGE' }

function queryOf(clauseSizes, isDated = false) {
  const where = clauseSizes.map((length, clause) => ({
    code: Array.from({ length }, (_, i) => `c${clause}-${i}`),
  }))
  return parseQuery({ where, since: isDated ? '2024-01-01' : undefined })
}
const targetsOf = (counts) =>
  counts.map((length, i) => ({ member: i + 1, segments: Array.from({ length }) }))
const segmentsIn = (group) => group.flatMap(({ segments }) => segments).length
const sum = (numbers) => numbers.reduce((total, each) => total + each, 0)

/** Restates the limits of one permit. A range that the shortest clause cannot carry is a term. */
function fits(clauseSizes, isDated, group) {
  const segments = segmentsIn(group)
  const hasRangeTerm = isDated && Math.min(...clauseSizes) * segments > 224
  const terms = sum(clauseSizes) + (hasRangeTerm ? 1 : 0)
  return terms <= 16 && segments <= (isDated ? 224 : 512) && terms * segments <= 2048
}

t.test('groups fit, keep the order, and are as few as can be', async (t) => {
  const property = fc.property(
    fc.array(fc.integer({ min: 1, max: 64 }), { minLength: 1, maxLength: 16, size: 'max' }),
    fc
      .array(fc.integer({ min: 1, max: 16 }), { minLength: 1, maxLength: 3 })
      .filter((sizes) => sum(sizes) <= 16),
    fc.boolean(),
    (counts, clauseSizes, isDated) => {
      const query = queryOf(clauseSizes, isDated)
      const targets = targetsOf(counts)
      const isFit = (group) => fits(clauseSizes, isDated, group)
      const split = () => splitIntoGroups(query, targets, 16)
      if (!targets.every((target) => isFit([target]))) {
        assert.ok(isDated && sum(clauseSizes) === 16, 'any other query fits one hospital')
        assert.throws(split, TOO_LARGE)
        return
      }
      const groups = split()
      assert.deepEqual(groups.flat(), targets)
      assert.equal(groups.length === 1, isFit(targets))
      for (const [i, group] of groups.entries()) {
        assert.ok(group.length > 0 && isFit(group))
        assert.doesNotThrow(() => planTerms(query, segmentsIn(group)))
        if (i > 0) assert.ok(!isFit([...groups[i - 1], group[0]]), 'the group before is full')
      }
    },
  )
  await t.resolves(fc.assert(property, { seed: 231, numRuns: 300 }))
})

t.test('a batch of identifiers takes no more permits than one identifier', async (t) => {
  const property = fc.property(
    fc.array(fc.integer({ min: 0, max: 64 }), { minLength: 1, maxLength: 16, size: 'max' }),
    (counts) => {
      const targets = targetsOf(counts)
      const permits = (terms) => splitIntoGroups(queryOf([terms]), targets, 16).length
      const terms = termsAtLeastCost(targets)
      assert.equal(permits(terms), permits(1))
      assert.ok(terms >= (sum(counts) <= 128 ? 16 : 4))
    },
  )
  await t.resolves(fc.assert(property, { seed: 232, numRuns: 100 }))
})

t.test('ten full indexes take the permits that the sizing page states', async (t) => {
  const targets = targetsOf(Array.from({ length: 10 }, () => 64))
  const permits = (...query) => splitIntoGroups(queryOf(...query), targets, 16).length
  t.same([permits([1]), permits([1], true), permits([16]), permits([15], true)], [2, 4, 5, 5])
  t.throws(() => permits([16], true), TOO_LARGE)
})

t.test('a search is refused if its account cannot hold a permit for each group', async (t) => {
  const seed = new Uint8Array(32).fill(1)
  const named = { id: seed, ...keysFromSeeds(seed, seed) }
  const anonymous = oneTimeClient({}, seed).signer()
  const split = (account, length) => {
    const targets = targetsOf(Array.from({ length }, () => 64))
    return splitIntoGroups(queryOf([16]), targets, permitsMaxOf(account))
  }
  t.equal(split(anonymous, 2).length, 1)
  t.throws(() => split(anonymous, 3), TOO_LARGE)
  t.equal(split(named, 32).length, 16)
  t.throws(() => split(named, 33), TOO_LARGE)
})

const block = (byte) => new Uint8Array(16).fill(byte)
const SEALED_ACCOUNT = [block(0), block(0), block(0)]

/**
 * Pages as the nodes do. `hospitals` has each member's number of hits. A member's records share one
 * handle, and each patient has her own.
 */
function fakeGroup(hospitals, isLookup = false) {
  const hits = hospitals.flatMap(({ member, count }) =>
    Array.from({ length: count }, (_, at) => ({ member, at })),
  )
  async function page({ limit, after }) {
    assert.ok(limit >= 1)
    const isAfter = ({ member, at }) =>
      member > after.member || (member === after.member && at > after.handle[0][0])
    const rest = after === null ? hits : hits.filter(isAfter)
    const taken = rest.slice(0, limit)
    const byHandle = Map.groupBy(taken, (hit) => (isLookup ? hit : hit.member))
    const handles = [...byHandle.values()].map((own) => ({
      hits: own,
      handle: [...SEALED_ACCOUNT, ...(isLookup ? [] : own.map(({ at }) => block(at)))],
    }))
    if (rest.length <= limit) return { handles, next: null, failed: [], faults: [] }
    const { member, at } = taken.at(-1)
    const next = { search: new Uint8Array(32), member, handle: SEALED_ACCOUNT.with(0, block(at)) }
    return { handles, next, failed: [], faults: [] }
  }
  return { hospitals: hospitals.map(({ member }) => ({ member })), page }
}

async function allPages(groups, limit) {
  const pages = []
  let after
  do {
    const { handles, next } = await joinedPage(groups, parsePage({ limit, after }))
    pages.push(handles)
    assert.ok(pages.length < 100, 'the pages end')
    after = next === null ? undefined : cursorText(next)
  } while (after !== undefined)
  return pages
}

t.test('the pages of any groups are those of one permit', async (t) => {
  const property = fc.property(
    fc.array(fc.array(fc.nat(4), { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 5 }),
    fc.integer({ min: 1, max: 9 }),
    fc.boolean(),
    async (counts, limit, isLookup) => {
      const split = counts.map((group, i) =>
        group.map((count, j) => ({ member: 10 * i + j + 1, count })),
      )
      const groups = split.map((hospitals) => fakeGroup(hospitals, isLookup))
      const whole = [fakeGroup(split.flat(), isLookup)]
      assert.deepEqual(await allPages(groups, limit), await allPages(whole, limit))
    },
  )
  await t.resolves(fc.assert(property, { seed: 231, numRuns: 200 }))
})

const withHits = (...members) => fakeGroup(members.map((member) => ({ member, count: 2 })))
const failing = (error, ...members) => ({
  ...withHits(...members),
  page: () => Promise.reject(error),
})
const spent = searchClientError('CLIENT_SEARCH_BUDGET_SPENT', {})
const unanswered = searchClientError('CLIENT_SEARCH_UNANSWERED', {})
const START = { limit: 9, after: null }

t.test("a group that fails is named, and the others' hits stay", async (t) => {
  const groups = [failing(unanswered, 1), withHits(2), failing(spent, 3, 4)]
  const { handles, failed, next } = await joinedPage(groups, START)
  t.same(
    handles.flatMap(({ hits }) => hits.map(({ member }) => member)),
    [2, 2],
  )
  t.same(failed, [
    { member: 1, code: unanswered.code },
    { member: 3, code: spent.code },
    { member: 4, code: spent.code },
  ])
  t.equal(next, null)
})

t.test('a page fails if no group answers, or on an abort or a bug', async (t) => {
  await t.rejects(joinedPage([failing(unanswered, 1), failing(spent, 2)], START), unanswered)
  await t.rejects(joinedPage([withHits(1), failing(spent, 2)], START, AbortSignal.abort()), spent)
  await t.rejects(joinedPage([withHits(1), failing(new TypeError('a bug'), 2)], START), TypeError)
})

t.test("an enrolment's hits outlast a timeout in a later group", async (t) => {
  const signal = AbortSignal.abort()
  const late = [failing(signal.reason, 2), failing(signal.reason, 3)]
  const { handles, failed } = await joinedPage([withHits(1), ...late], START, signal, true)
  t.equal(handles.length, 1)
  t.same(
    failed,
    [2, 3].map((member) => ({ member, code: 'CLIENT_TIMED_OUT' })),
  )
  await t.rejects(joinedPage(late, START, signal, true), { name: 'AbortError' })
})

t.test('a cursor skips no hits when its group fails or the groups change', async (t) => {
  const before = [withHits(1), withHits(2, 3)]
  const resume = async (groups, limit) => {
    const { next } = await joinedPage(before, { limit, after: null })
    const { handles } = await joinedPage(groups, { limit: 9, after: next })
    return handles.flatMap(({ hits }) => hits.map(({ member }) => member))
  }
  const regrouped = [withHits(1, 2), withHits(3)]
  t.same(await resume(regrouped, 3), [2, 3, 3])
  await t.rejects(resume(regrouped, 2), { code: 'SEARCH_CURSOR_INVALID' })
  await t.rejects(resume([failing(unanswered, 1), withHits(2, 3)], 1), unanswered)
})
