// Plays seeded histories of one woman at two hospitals. After each event, her summary and some
// searches must be the same by the keepers' proposals as by a listing of her whole charts.
//
// An event counts only if the whole chart shows its effect, and both were then read the short way.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import * as stele from '../../../client/index.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { range, RESTRICTED } from './candidates-scene.ts'
import { comparable, startFeed } from './keeper-feed.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const HISTORIES = bySize({ usual: 1, full: 10 })
/** The reader's hospital keeps one of her accounts, and the other hospital two. */
const HOME = 1
const AWAY = 2
const ATTEMPTS = 4
const MERGE = 'a merge'
const REFUSAL = 'a refusal of the newest result'
const DRUGS = ['Warfarin', 'Digoxin', 'Metoprolol']
/** The first results are on even days, so that a late one has a day to itself. */
const FIRST_DAYS = range(7).map((n) => 2 * n)

const newest = ({ results }) => results.toSorted((a, b) => a.day - b.day).at(-1)
const has = ({ results }, { value }): boolean => results.some((each) => each.value === value)

/** Takes the account's newest result out by `close`, and tells whether a later view lacks it. */
async function withoutNewest(account, view, close) {
  const result = newest({ results: view.results.filter(({ id }) => account.owns(id)) })
  await close(result)
  return (after) => !has(after, result) && after.results.some(({ id }) => account.owns(id))
}

/**
 * Each happens to one account, and returns the check that a view of the whole chart shows it.
 * `view` is the one before, and `pick` a number from the seed.
 */
const EVENTS = {
  async 'a new result'(account) {
    const value = account.newValue()
    account.lastDay += 2
    await account.feed(account.result(account.lastDay, value))
    return (after) => has(after, { value })
  },
  async 'a late result'(account, _view, pick) {
    const value = account.newValue()
    await account.feed(account.result(FIRST_DAYS.at(-1 - (pick % 3)) - 1, value))
    return (after) => has(after, { value }) && newest(after).value !== value
  },
  async 'a correction'(account, view) {
    const result = newest({ results: view.results.filter(({ id }) => account.owns(id)) })
    const value = account.newValue()
    await account.feed(account.result(result.day, value, 'C'))
    return (after) => has(after, { value }) && !has(after, result)
  },
  async 'a stop'(account, _view, pick) {
    const order = pick % DRUGS.length
    await account.feed(account.order('DC', order, DRUGS[order]))
    return ({ stopped }) => stopped.some((id) => account.owns(id))
  },
  'an erasure of the newest result': (account, view) =>
    withoutNewest(account, view, ({ id, report }) => {
      // Merged accounts are listed if a report cites a result that is gone, so there it goes too.
      const records = account.member === HOME ? [id] : [id, report]
      return stele.eraseRecords(
        account.client,
        records.map((each) => stele.fromHex(each)),
      )
    }),
  [REFUSAL]: (account, view) =>
    withoutNewest(account, view, async ({ date }) => {
      const rule = { effect: 'deny', dataFrom: date, dataUntil: date }
      const terms = stele.compileDirective(rule, account.tags, Date.now())
      account.refusal = (await stele.setDirective(account.client, terms)).consent
    }),
  "a newest result above the consent's level": (account, view) =>
    withoutNewest(account, view, ({ id }) => account.restrict(id)),
}

const searches = fc
  .tuple(
    fc.constantFrom('Observation', 'Observation', 'DiagnosticReport', 'MedicationRequest'),
    fc.constantFrom('&_count=2', '&_count=5'),
    fc.boolean(),
  )
  .map(([type, count, isDescending]) => (id) => {
    const order = type === 'MedicationRequest' ? 'status' : 'date'
    return `${type}?patient=${id}&_sort=${isDescending ? '-' : ''}${order}${count}`
  })

const KINDS = [...Object.keys(EVENTS), MERGE]
const histories = fc.record({
  kinds: fc.shuffledSubarray(KINDS, { minLength: KINDS.length }),
  steps: fc.array(fc.record({ pick: fc.nat(), search: searches }), {
    minLength: KINDS.length,
    maxLength: KINDS.length,
  }),
})

/** An account with a visit, three drugs and a series of results. `index` keeps its values apart. */
async function openAccount(scene, member: number, index: number) {
  const patient = await scene.newPatient(member)
  const feed = await startFeed(scene, patient, member)
  let serial = 100 * (index + 1)
  const newValue = (): number => serial++
  await feed.feed(
    feed.message('ADT^A01'),
    ...DRUGS.map((drug, order) => feed.order('NW', order, drug)),
    ...FIRST_DAYS.map((day) => feed.result(day, newValue())),
  )
  async function restrict(id: string): Promise<void> {
    const patch = [{ op: 'add', path: '/meta/security', value: RESTRICTED.security }]
    const type = { 'content-type': 'application/json-patch+json' }
    const { status, text } = await scene.net.fhir(member, 'PATCH', `Observation/${id}`, patch, type)
    assert.equal(status, 200, text)
  }
  // A record's id ends with the start of its account's.
  const owns = (record: string): boolean => record.endsWith(patient.id.slice(0, 32))
  return { ...patient, ...feed, member, lastDay: FIRST_DAYS.at(-1), newValue, restrict, owns }
}

async function merge({ send }, duplicate, survivor) {
  const parameter = Object.entries({ source: duplicate, target: survivor }).map(
    ([name, { id }]) => ({
      name: `${name}-patient`,
      valueReference: { reference: `Patient/${id}` },
    }),
  )
  await send('POST', 'Patient/$merge', { resourceType: 'Parameters', parameter }, survivor.member)
  await stele.agreeToMerge(duplicate.client, { other: survivor.subject })
  await stele.agreeToMerge(survivor.client, { other: duplicate.subject })
  return ({ results }) => results.some(({ id }) => duplicate.owns(id))
}

/** The results and the stopped orders of the whole charts. */
async function viewOf(listing, accounts) {
  const resources = []
  for (const { id } of accounts)
    for (const type of ['Observation', 'DiagnosticReport', 'MedicationRequest']) {
      const { entry } = await listing.get(`${type}?patient=${id}&_count=100`)
      resources.push(...entry.map(({ resource }) => resource))
    }
  const results = resources
    .filter(({ valueQuantity }) => valueQuantity !== undefined)
    .map(({ id, valueQuantity: { value }, effectiveDateTime }) => {
      const date = effectiveDateTime.slice(0, 10)
      const report = resources.find(({ result }) => result?.[0].reference.endsWith(id))?.id
      return {
        id,
        report,
        value,
        date,
        day: (Date.parse(date) - Date.UTC(2024, 0, 1)) / 86_400_000,
      }
    })
  const isStopped = ({ status }) => status === 'stopped'
  return { results, stopped: resources.filter(isStopped).map(({ id }) => id) }
}

/**
 * Returns a function that compares what `read` gives at two gateways, and tells whether one took the
 * short way. That gateway stays until it lists a chart, so its read sessions meet the next event.
 */
function startComparing({ startGateway }, listing) {
  let gateway = startGateway()
  return async (read, after: string): Promise<boolean> => {
    const whole = await read(listing)
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      assert.deepEqual(await read(gateway), whole, `after ${after}`)
      if (!gateway.probe.hasListed) return true
      gateway = startGateway()
    }
    return false
  }
}

/** Plays one history, and returns the names of the events that count. */
async function play(scene, { kinds, steps }): Promise<string[]> {
  const [home, away, duplicate] = await Promise.all(
    [HOME, AWAY, AWAY].map((member, index) => openAccount(scene, member, index)),
  )
  const listing = scene.startGateway('old keeper')
  const compareSummary = startComparing(scene, listing)
  const compareSearches = startComparing(scene, listing)
  const summarize = async ({ get }) =>
    comparable(await get(`Patient/${away.id}/$summary?patient=${home.id}`))
  const counted = []
  await compareSummary(summarize, 'the admissions')
  let view = await viewOf(listing, [home, away])
  for (const [at, kind] of kinds.entries()) {
    const { pick, search } = steps[at]
    const isAtDuplicate = kinds.indexOf(MERGE) < at && kind !== REFUSAL && pick % 2 === 1
    const accounts = kind === MERGE ? [away] : [home, isAtDuplicate ? duplicate : away]
    const checks = await Promise.all(
      accounts.map((each) =>
        kind === MERGE ? merge(scene, duplicate, each) : EVENTS[kind](each, view, pick),
      ),
    )
    const paths = [home, away].map(({ id }) => search(id))
    paths.push(`Observation?patient=${away.id}&_sort=-date&_count=3`)
    const searchAll = (gateway) => Array.fromAsync(paths, (path) => gateway.search(path))
    const history = kinds.slice(0, at + 1).join(', ')
    const wereShort = [
      await compareSummary(summarize, history),
      await compareSearches(searchAll, history),
    ]
    view = await viewOf(listing, [home, away])
    for (const [index, { member }] of accounts.entries())
      if (wereShort.every(Boolean) && checks[index](view))
        counted.push(`${kind} at hospital ${member}`)
    if (kind !== REFUSAL) continue
    // A refusal closes the whole of a merged account, which would hide the later events there.
    await stele.revokeConsent(away.client, away.refusal)
    view = await viewOf(listing, [home, away])
  }
  assert.ok(listing.probe.hasListed)
  return counted
}

export async function testHistories(t, scene): Promise<void> {
  const counted = []
  const property = fc.property(histories, async (history) => {
    counted.push(...(await play(scene, history)))
  })
  await fc.assert(property, { seed: SEED, numRuns: HISTORIES, endOnFailure: true })
  const wanted = Object.keys(EVENTS).flatMap((kind) =>
    [HOME, AWAY].map((n) => `${kind} at hospital ${n}`),
  )
  const missing = [...wanted, `${MERGE} at hospital ${AWAY}`].filter(
    (name) => !counted.includes(name),
  )
  t.same(missing, [], 'every event took effect, and was read the short way')
}
