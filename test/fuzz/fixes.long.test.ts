// Takes each fix of fixes.ts out. The fuzzer must find the bug with its random moves, and shrink it.
// At the usual size it replays a fix's saved steps instead, if it has some and they still find the bug.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { bySize } from '../helpers/runner/size.ts'
import { fuzz } from './command.ts'
import { FIXES } from './fixes.ts'
import { edited, instrument } from './instrument.ts'

const USES_SAVED_STEPS = bySize({ usual: true, full: false })

// This fix acts as its file loads, so the command replays its steps.
const UNSWITCHED = ['unjudged-table']
const SWITCHED = Object.keys(FIXES).filter(
  (name) => FIXES[name].keep !== undefined && !UNSWITCHED.includes(name),
)

/** With these edits, the fix is out while `globalThis.takenOut` is its name. */
const switchesOf = (name) =>
  FIXES[name].edits.map(({ file, find, put }) => ({
    file,
    find,
    put: `(globalThis.takenOut === '${name}' ? (${put}) : ${find})`,
  }))

// This process otherwise has every fix, and replays the steps of each finding.
instrument(SWITCHED.flatMap(switchesOf))
const { planOf, play } = await import('./run.ts')
const { search } = await import('./search.ts')
const { Tally } = await import('./tally.ts')

t.setTimeout(900_000)

// A search takes ten seconds, and others of the same check run at the usual size.
const UNSEARCHED = bySize({
  usual: ['one-reference', 'pool-provider', 'unpaid-table', 'site-share'],
  full: [],
})

// Shrinking repeats the bug hundreds of times, and this bug is that a block does too much work.
const UNSHRUNK = bySize({ usual: ['cost-limit'], full: [] })

for (const name of UNSEARCHED)
  t.test(`the edits of ${name} fit the source`, async (t) => {
    for (const edit of FIXES[name].edits) {
      const source = readFileSync(new URL(`../../${edit.file}`, import.meta.url), 'utf8')
      t.not(edited(source, edit), source)
    }
  })

/** Runs the fuzzer without one fix. Returns undefined if it finds nothing. */
async function findingWithout(name, ...flags) {
  const options = ['--without', name, '--seed', `${FIXES[name].seed}`, '--json']
  const { status, stdout, stderr } = await fuzz(...options, ...flags)
  if (status !== 0 && status !== 1) throw new Error(`the fuzzer ended with ${status}: ${stderr}`)
  return status === 1 ? JSON.parse(stdout).finding : undefined
}

/** Plays the saved steps without their fix. A process would take longer to load than to play them. */
function replayWithout(name) {
  const { seed, keep } = FIXES[name]
  if (UNSWITCHED.includes(name)) return findingWithout(name, '--keep', keep.join())
  globalThis.takenOut = name
  try {
    return search({ seed, keep, without: name }).finding
  } finally {
    delete globalThis.takenOut
  }
}

async function findBug(t, name) {
  const { check, seed, keep } = FIXES[name]
  if (USES_SAVED_STEPS && keep !== undefined) {
    const replayed = await replayWithout(name)
    if (replayed?.check === check) return replayed
  }
  const shrinking = UNSHRUNK.includes(name) ? ['--no-shrink'] : []
  const finding = await findingWithout(name, '--runs', '1000', ...shrinking)
  if (finding === undefined) throw new Error('no finding in 1,000 runs')
  if (finding.seed !== seed || (keep !== undefined && keep.join() !== finding.keep.join()))
    t.comment(`put seed ${finding.seed} and steps ${finding.keep} into fixes.ts for ${name}`)
  return finding
}

for (const [name, { bug, check }] of Object.entries(FIXES)) {
  if (UNSEARCHED.includes(name)) continue
  t.test(bug, async (t) => {
    const finding = await findBug(t, name)
    t.equal(finding.check, check, finding.message)
    if (!UNSHRUNK.includes(name))
      t.ok(finding.keep.length <= 12, `shrunk to ${finding.keep.length} steps`, { finding })
    const withFix = play(planOf(finding.seed), new Tally(), finding.keep)
    t.equal(withFix.finding, undefined, 'the same steps pass with the fix')
  })
}
