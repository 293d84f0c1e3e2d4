// Goal: a simulator that finds nothing proves nothing. Method: all bugs of `bugs.ts` are planted into the modules of a thread as they are loaded; each is switched on in turn, and must be found.
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { BUGS, applyEdit, hasFound } from './bugs.ts'
import { runRanges } from './swarm-run.ts'
import { byTier } from '../helpers/tier.ts'

/** Seeds tried from the known one on, in case a change of the code has moved the schedule: the rarest bugs show in one of 70. */
const SEEDS_MAX = 300
/** Short runs find them all. */
const TICKS = 80
const HUNTED = byTier({ short: BUGS.filter((_, i) => i % 8 === 0), long: BUGS })
const ROOT = new URL('../../', import.meta.url)

// Many whole runs; the bound only ends a hang.
t.setTimeout(300_000)

t.test('at least fifteen bugs that others really had can be planted, and all of them fit the code of today together', async (t) => {
  t.ok(BUGS.length >= 15, `${BUGS.length} bugs`)
  const texts = new Map<string, string>()
  for (const { name, edits } of BUGS) {
    for (const edit of edits) {
      const text = texts.get(edit.file) ?? await readFile(new URL(edit.file, ROOT), 'utf8')
      texts.set(edit.file, applyEdit(text, name, edit))
    }
  }
})

t.test('a bug that harms data is found by the harm it does, not by a cluster that stands', async (t) => {
  const broke = (claim: string) => ({ violation: { claim } }) as never
  const stands = broke('a sound quorum that is healed commits')
  t.notOk(hasFound('applied-index-apart', stands))
  t.ok(hasFound('applied-index-apart', broke('one block and one root at a height')))
  t.ok(hasFound('transfer-flag-survives', stands))
  t.ok(hasFound(undefined, stands), 'where nothing is planted every violation counts')
})

t.test(`${HUNTED.length} of ${BUGS.length} planted bugs are switched on and found, and nothing is found when none is`, { timeout: 300_000 }, async (t) => {
  const range = { seeds: SEEDS_MAX, untilMs: Number.MAX_SAFE_INTEGER, ticks: TICKS, stopAtFirst: true }
  const sums = await runRanges([...HUNTED.map(({ name, seed, profile }) => ({ ...range, from: seed, profiles: [profile], bug: name })), { ...range, from: 1, seeds: 2, profiles: ['swarm'], bug: undefined }])
  HUNTED.forEach(({ name, item, profile, seed }, i) => {
    const { seeds, events, violations } = sums[i]!
    const found = violations.find((result) => hasFound(name, result))
    t.ok(found, `${name} (${item}): found in ${seeds} seeds of ${profile}, ${events} events, from seed ${seed} on: ${found?.violation?.claim}`)
  })
  t.strictSame(sums.at(-1)!.violations, [])
})
