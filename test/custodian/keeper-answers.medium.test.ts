// A keeper's answer equals a ranking of the permitted records alone.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { readChart } from '../../contracts/charts/read.ts'
import { isCandidate } from '../../custodian/candidates/facts.ts'
import { permittedEntries } from '../../custodian/questions/permitted-entries.ts'
import { PROPOSERS } from '../../custodian/questions/proposers.ts'
import { judgeEntries } from '../../node/charts/questions/question-verdicts.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { tagOf } from '../helpers/contract-world.ts'
import { ConsentWorld, ruleOf, tagged } from '../helpers/worlds/consent-world.ts'

const NAMES = [...'abcdefghij']
const OUTLINE = { date: null, elements: [], codes: [] }
const ranking = (count) => ({ isDescending: true, elements: null, after: null, count })
/** A correction gives a record another date. Some have none, and some share one. */
const timeOf = ({ key, position }) => (key[0] % 7 === 0 ? undefined : position >> 1)

/** The custodian's copy of the log, and a way to ask it under a permit that opens no record. */
function keeperOf(world, lost) {
  const subject = world.patient.account
  const chart = readChart(world.reader, subject)
  const log = { chart, head: { revision: world.revision }, lost }
  const permit = world.ask(world.doctor, { selection: { keys: [world.fresh(16)] } })
  const matches = chart.entries
    .filter(isCandidate)
    .map((entry) => ({ entry, outline: OUTLINE, timeMs: timeOf(entry) }))
  const judged = []
  const judge = async ({ revision, entries }) => {
    judged.push(...entries)
    const versions = entries.map((each) => ({ ...each, record: fromHex(each.record) }))
    return judgeEntries(world.state, world.timeMs, permit, { revision, entries: versions })
  }
  const parts = {
    subject,
    candidates: { matches: async () => ({ log, matches }) },
    permitted: (...asked) => permittedEntries(judge, ...asked),
  }
  const ask = (count) => PROPOSERS.search({ ranking: count ? ranking(count) : null }, parts)
  return { permit, matches, judged, ask }
}

function expectedOf(subject, entries, count) {
  const idOf = (entry) => toHex(recordIdOf({ subject }, entry))
  const named = (entry) => ({ record: recordIdOf({ subject }, entry), version: entry.version })
  const byId = entries.toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1))
  const isRanked = (entry) => count > 0 && timeOf(entry) !== undefined && !marksOf(entry)
  const ranked = byId.filter(isRanked).sort((a, b) => timeOf(b) - timeOf(a))
  return {
    first: ranked.slice(0, count).map(named),
    unranked: byId.filter((entry) => !isRanked(entry)).map(named),
    hasMore: ranked.length > count,
    further: Math.max(0, ranked.length - count),
  }
}

t.test('the answer is that of the records which the ledger opens', async (t) => {
  const kinds = 'store store store store link relabel withdraw erase grant refuse'.split(' ')
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    name: fc.constantFrom(...NAMES),
    other: fc.constantFrom(...NAMES),
    confidentiality: fc.constantFrom('N', 'N', 'R'),
    tag: fc.constantFrom('x', 'y', 'z'),
    count: fc.constantFrom(0, 1, 3),
  })
  const seen = { withheld: 0, newestWithheld: 0, sampled: 0, linked: 0, raced: 0 }
  async function play(steps) {
    const world = new ConsentWorld()
    const subject = world.patient.account
    for (const tag of ['x', 'y']) world.grant({ requires: [[tagOf(tag)]] })
    world.store(NAMES.map((name, at) => ({ name, tags: ['xyz'[at % 3]] })))
    const charts = (call, args, actor = world.hospital) =>
      world.call(actor, 'charts', call, { subject, ...args })
    const moves = {
      store: (entry) => world.store([entry]),
      link: (entry, { other }) =>
        world.store([{ ...entry, name: `from ${entry.name}`, made: [other] }]),
      relabel: (entry) =>
        charts('relabel', { revision: world.revision, labels: world.labels([entry]) }),
      withdraw: ({ name }) =>
        charts('withdraw', { records: [world.recordId(name)], reason: 'duplicate' }),
      erase: ({ name }) => charts('erase', { records: [world.recordId(name)] }, world.patient),
      grant: ({ confidentiality: confidentialityMax }, { tag }) =>
        world.grant({ confidentialityMax, requires: [[tagOf(tag)]] }),
      refuse: (_, { tag }) => world.direct([ruleOf('deny', { labels: tagged(tag) })]),
    }
    for (const each of steps) {
      const { kind, name, confidentiality, tag, count } = each
      const stale = keeperOf(world)
      moves[kind]({ name, confidentiality, tags: [tag] }, each)
      const keeper = keeperOf(world)
      if (keeper.permit.decision.decision === 'deny') return
      const { entries } = world.ask()
      assert.deepEqual(await keeper.ask(count), expectedOf(subject, entries, count))
      const open = new Set(entries.map(placeNumberOf))
      const isOpen = ({ entry }) => open.has(placeNumberOf(entry))
      // The node is a block ahead of the custodian's log, and its verdicts still decide.
      if (!['store', 'link'].includes(kind)) {
        const left = stale.matches.filter(isOpen).map(({ entry }) => entry)
        assert.deepEqual(await stale.ask(count), expectedOf(subject, left, count))
        if (kind === 'relabel') seen.raced++
      }
      if (!keeper.matches.every(isOpen)) seen.withheld++
      if (keeper.matches.length > 0 && !isOpen(keeper.matches.at(-1))) seen.newestWithheld++
      if (keeper.judged.length < keeper.matches.length) seen.sampled++
      if (entries.some(marksOf)) seen.linked++
    }
  }
  const steps = fc.array(step, { minLength: 16, maxLength: 16 })
  await fc.assert(fc.property(steps, play), { seed: 95, numRuns: 8 })
  t.ok(
    Object.values(seen).every((count) => count > 5),
    JSON.stringify(seen),
  )
})

t.test('many like records take a few verdicts', async (t) => {
  const world = new ConsentWorld()
  world.grant()
  const entry = (_, n) => ({ name: `r${n}`, confidentiality: n % 4 ? 'N' : 'R', tags: [`t${n}`] })
  world.store(Array.from({ length: 200 }, entry))
  const { ask, judged } = keeperOf(world)
  const { first, unranked, further } = await ask(10)
  t.equal(first.length + unranked.length + further, 150)
  t.ok(judged.length <= 4, `${judged.length} verdicts`)
})

t.test('a lost record takes the proposal away only if its reader may open it', async (t) => {
  const world = new ConsentWorld()
  world.grant()
  world.store(['a', { name: 'b', confidentiality: 'R' }])
  const [a, b] = keeperOf(world).matches.map(({ entry }) => new Set([placeNumberOf(entry)]))
  t.equal(await keeperOf(world, a).ask(1), null)
  t.same(await keeperOf(world, b).ask(1), await keeperOf(world).ask(1))
})
