// After random changes to a chart of several volumes, each reader gets what a plain model says, and
// nothing shows what was withheld.
import assert from 'node:assert/strict'
import t from 'tap'
import { backlogBytes } from '../../../contracts/charts/volumes/advance.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { planPages } from '../../../node/charts/plan-pages.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { Draw, times } from '../../fuzz/draw.ts'
import { CHANGES, COMPACTIONS, ModelledChart, store } from '../../helpers/scenes/modelled-chart.ts'
import { bySize } from '../../helpers/runner/size.ts'

const SEEDS = bySize({ usual: 4, full: 40 })
const STEPS = 100

/** The cases that the runs have reached. */
const reached = new Set()
const note = (name, isReached) => isReached && reached.add(name)

const listed = (versions) => versions.map(({ name, number }) => `${name} v${number}`).sort()
const same = (got, wanted, what) => assert.deepEqual(listed(got), listed(wanted), what)
const anyOf = (d, moves) => d.of(...Object.values(moves))

/** The versions on all pages. `between` runs after each page. */
function read(w, reader, { selection = {}, byVolumes = false }, between) {
  const [actor, use] = w.readers[reader]
  const got = []
  for (const volume of byVolumes ? w.volumesFor(actor, { ...use, selection }) : [undefined]) {
    note('several volumes', got.length > 0)
    for (const page of w.pages(actor, { ...use, selection, volume })) {
      const versions = w.versionsIn(page)
      assert.ok(
        versions.every((each) => w.model.opens(reader, each)),
        'only what is permitted now',
      )
      if (versions.length > 0) assert.equal(w.recheck(page), 'ok')
      note(`a second page ${byVolumes ? 'of a volume' : 'of a chart'}`, page.opened.more)
      got.push(versions)
      between(page)
    }
  }
  return got
}

function checkSelection(w, d, reader) {
  const byVolumes = d.chance(0.6)
  const names = !byVolumes && d.chance(0.5) ? ['none', ...d.some(w.model.names)] : undefined
  const classes = d.chance(0.2) ? ['imaging'] : []
  const changedAfter =
    reader !== 'recovery' && d.chance(0.3)
      ? w.height - BigInt(d.below(Math.min(60, Number(w.height))))
      : 0n
  const keys = (names ?? []).map((name) => w.recordId(name).subarray(0, 16))
  const selection = { keys, classes, changedAfter }
  const pages = read(w, reader, { selection, byVolumes }, ({ opened }) => {
    if (opened.more) anyOf(d, COMPACTIONS)(w, d)
  })
  const got = pages.flat()
  same(got, w.model.read(reader, { names, classes, changedAfter }), 'each selected version, once')
  if (byVolumes || pages.length > 1)
    assert.ok(
      pages.every(({ length }) => length > 0),
      'no volume or page is empty',
    )
  note(`read by ${reader}`, got.length > 0)
  note('named records', names && got.length > 0)
  note('changes', changedAfter > 0n && got.length > 0)
}

/** A record that is open all the time is not missed, whatever happens between two pages. */
function checkMovingChart(w, d, reader) {
  const open = () => new Set(w.model.read(reader).map(({ name }) => name))
  let owed = open()
  let left = 4
  const pages = read(w, reader, { byVolumes: d.chance(0.7) }, () => {
    if (left-- <= 0) return
    anyOf(d, CHANGES)(w, d)
    owed = owed.intersection(open())
  })
  assert.deepEqual([...owed.difference(new Set(pages.flat().map(({ name }) => name)))], [])
}

/** What a receipt shows, without the values that follow from the request's own id and time. */
const shown = ({ receipt: { code, cost, events }, decision, opened }) => ({
  code,
  cost,
  sizes: events.map(({ data }) => data.length),
  decision: decision.decision,
  opened: { ...opened, request: undefined },
})

function checkVersions(w, d, reader) {
  if (reader === 'recovery') return
  const [actor, { purpose }] = w.readers[reader]
  const ask = (name, version) => w.askOne(w.recordId(name), { version, purpose }, actor)
  const history = w.model.historyOf(d.of(...w.model.names.slice(0, 12)))
  for (const number of [0, 1 + d.below(history.length), Math.max(1, history.length - 1)]) {
    const version = history.at(number - 1)
    const outcome = ask(version.name, number)
    if (w.model.opens(reader, version)) {
      same(w.versionsIn(outcome), [version], 'the version asked for')
      assert.equal(outcome.decision.version, version.number)
      note('an old version', version !== version.newest)
    } else assert.deepEqual(shown(outcome), shown(ask('none', number)), 'as if it did not exist')
  }
}

function checkProbes(w, d, reader) {
  const [actor, use] = w.readers[reader]
  const ask = (selection, volume, by = actor) => shown(w.ask(by, { ...use, selection, volume }))
  const own = new Set(w.volumesFor(actor, use).map(String))
  const all = [...w.volumesFor(...w.readers.recovery)]
  const hidden = d.of(...all.filter((volume) => !own.has(String(volume))))
  if (note('a withheld volume', hidden))
    assert.deepEqual(ask({}, hidden), ask({}, w.fresh()), 'as if the volume did not exist')
  const volume = d.chance(0.5) ? d.of(...all) : undefined
  assert.equal(ask({}, volume).cost, ask({}, volume, w.readers.stranger[0]).cost, 'as a denial')

  const isCompacted = d.chance(0.6)
  const pack = d.of(...w.packs.values().filter(({ sources }) => isCompacted === Boolean(sources)))
  const slot = pack?.slots.keys().find((s) => s > 0 && !w.model.opens(reader, pack.slots.get(s)))
  if (slot === undefined || pack.slots.has(slot - 1)) return
  const after = (at) => ask({ after: { pack: pack.id, slot: at } }, volume).opened
  assert.deepEqual(after(slot), after(slot - 1), 'a withheld slot is like an unused one')
  reached.add(`a cursor in a ${isCompacted ? 'compacted' : 'logged'} pack`)
}

/** A node predicts where the ledger begins each page. `volumes` has undefined for the whole chart. */
async function checkPlan(w, [actor, use], volumes) {
  const asked = { ...w.requestArgs(use), requester: actor.account }
  let pauses = 0
  const pause = async () => void pauses++
  const planned = await planPages(() => sourcesAt(w.reader, w.timeMs), asked, pause)
  assert.ok(pauses >= new Set(planned.map(({ volume }) => volume)).size, 'a pause for each volume')
  const decided = []
  for (const volume of volumes) {
    let after = null
    for (const { opened } of w.pages(actor, { ...use, volume })) {
      const slots = opened.packs.flatMap((each) => each.slots)
      if (slots.length === 0) continue
      decided.push({ volume: volume ? toHex(volume) : null, after, entries: slots.length })
      note('a planned cursor', after)
      after = { pack: toHex(opened.packs.at(-1).pack), slot: slots.at(-1) }
    }
  }
  assert.deepEqual(planned, decided.slice(0, 8))
}

async function play(seed) {
  const w = new ModelledChart()
  const d = new Draw(`readers ${seed}`)
  const check = (checks) => {
    const reader = d.of('doctor', 'doctor', 'rescuer', ...Object.keys(w.readers))
    for (const each of checks) each(w, d, reader)
  }
  // A volume has a second page only with more than 48 packs.
  const [volumeBytes, packs] = seed % 2 === 0 ? [8192, 6] : [90_000, 90]
  store(w, d, [4])
  store(
    w,
    d,
    times(packs, () => 1),
  )
  for (let step = 0; step < 30; step++) anyOf(d, CHANGES)(w, d)
  await checkPlan(w, w.readers.patient, [undefined])
  // Until the next write, all of the log is backlog.
  w.divide(volumeBytes)
  for (let step = 0; step < STEPS; step++) {
    if (step === STEPS - 3 && seed % 4 === 0) store(w, d, [400, 400, 400])
    note('an index and a backlog', step > 50 && backlogBytes(w.reader, w.subject) > 0)
    check([checkSelection, d.of(checkVersions, checkVersions, checkProbes, checkMovingChart)])
    for (const reader of step % 25 === 0 ? [w.readers.doctor, w.readers.patient] : [])
      await checkPlan(w, reader, w.volumesFor(...reader))
    if (w.model.isClosed) CHANGES.settleErasure(w, d)
    anyOf(d, CHANGES)(w, d)
  }
}

t.setTimeout(600_000)
for (let seed = 0; seed < SEEDS; seed++) await t.resolves(play(seed), `seed ${seed}`)

t.strictSame(
  [...reached].sort(),
  [
    'a cursor in a compacted pack',
    'a cursor in a logged pack',
    'a planned cursor',
    'a second page of a chart',
    'a second page of a volume',
    'a withheld volume',
    'an index and a backlog',
    'an old version',
    'changes',
    'named records',
    'read by doctor',
    'read by patient',
    'read by recovery',
    'read by rescuer',
    'several volumes',
  ],
  'the runs reach every case',
)
