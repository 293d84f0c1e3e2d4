// Newcomers who share a search get what each would get alone.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { tellPatients } from '../../institution/enrolment/identity-elsewhere.ts'
import { SharedSearch } from '../../institution/enrolment/shared-search.ts'

const { signal } = new AbortController()
const matchesOf = (terms) => ({
  living: terms.filter((term) => term.startsWith('living')),
  isDead: terms.some((term) => term.startsWith('dead')),
  deferred: undefined,
})

/** Every search after the first `working` ones fails. */
function scene(working = Infinity) {
  const asked = []
  const shared = new SharedSearch(async (terms) =>
    asked.push(terms) > working
      ? { ...matchesOf([]), deferred: 'DOWN', isRefused: true }
      : matchesOf(terms),
  )
  return { asked, find: (people) => Promise.all(people.map((each) => shared.find(each, signal))) }
}

t.test('a shared search is as fresh as its most demanding patient needs', async (t) => {
  const heights = []
  const shared = new SharedSearch(async (terms, _signal, _isShared, minHeight) => {
    heights.push(minHeight)
    return matchesOf(terms)
  })
  for (const other of [9, undefined])
    await Promise.all([shared.find(['a'], signal, 7), shared.find(['b'], signal, other)])
  t.same(heights, [9, Infinity])
})

t.test('each gets her own matches, and no outage hides a death that was seen', async (t) => {
  const kinds = fc.array(fc.constantFrom('none', 'none', 'none', 'living', 'dead'), {
    minLength: 1,
    maxLength: 3,
  })
  const property = fc.property(fc.array(kinds), fc.nat(4), async (drawn, working) => {
    const people = drawn.map((each, i) => each.map((kind, j) => `${kind} ${i} ${j}`))
    assert.deepEqual(await scene().find(people), people.map(matchesOf))
    const { asked, find } = scene(working)
    for (const [at, { isDead, living, deferred }] of (await find(people)).entries()) {
      const seen = people[at].filter((term) => asked.slice(0, working).flat().includes(term))
      assert.ok(isDead || !matchesOf(seen).isDead)
      if (!deferred) assert.deepEqual({ isDead, living, deferred }, matchesOf(people[at]))
    }
  })
  await t.resolves(fc.assert(property, { seed: 62, numRuns: 100 }))
})

t.test('strangers share one search, but not just after a match', async (t) => {
  const { asked, find } = scene()
  await find([['a', 'b'], ['c'], ['a']])
  t.same(asked.splice(0), [['a', 'b', 'c']])
  await find([['living']])
  await find([['d'], ['e']])
  t.same(asked, [['living'], ['d'], ['e']])
})

t.test("another's death stops her only while the member that reported it fails", async (t) => {
  for (const failing of [2, 3]) {
    const outage = { deferred: 'DOWN', deadAt: [2], failedAt: [failing] }
    const shared = new SharedSearch(async (terms) => ({ ...matchesOf(terms), ...outage }))
    const [found] = await Promise.all([['a'], ['dead']].map((each) => shared.find(each, signal)))
    t.equal(found.isDead, failing === 2)
  }
})

t.test('two checks of one account at once keep what each has looked up', async (t) => {
  let stored = { terms: [], claims: [] }
  async function reviews(kind, { check }) {
    if (kind === 'keepCheck') stored = check
    return stored
  }
  const finish = (term) =>
    tellPatients({ custodian: { reviews } }, new Uint8Array(32), { terms: [term], living: [] })
  await Promise.all(['a', 'b'].map(finish))
  t.strictSame(stored.terms, ['a', 'b'])
})
