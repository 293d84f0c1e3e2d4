// A simulator that finds nothing proves nothing. Each bug of bugs.ts is planted into the modules of
// a thread as they load, and must be found.
import t from 'tap'
import { BUGS, hasFound } from './bugs.ts'
import { runRanges } from './swarm-run.ts'

/** Seeds tried from the known one on, in case a change of the code has moved the schedule: the rarest bugs show in one of 70. */
const SEEDS_MAX = 300
/** Short runs find them all. */
const TICKS = 80

t.setTimeout(900_000)

t.test(
  `all ${BUGS.length} planted bugs are switched on and found, and nothing is found when none is`,
  async (t) => {
    const range = {
      seeds: SEEDS_MAX,
      untilMs: Number.MAX_SAFE_INTEGER,
      ticks: TICKS,
      stopAtFirst: true,
    }
    const sums = await runRanges([
      ...BUGS.map(({ name, seed, profile }) => ({
        ...range,
        from: seed,
        profiles: [profile],
        bug: name,
      })),
      { ...range, from: 1, seeds: 2, profiles: ['swarm'], bug: undefined },
    ])
    BUGS.forEach(({ name, item, profile, seed }, i) => {
      const { seeds, events, violations } = sums[i]!
      const found = violations.find((result) => hasFound(name, result))
      t.ok(
        found,
        `${name} (${item}): found in ${seeds} seeds of ${profile}, ${events} events, from seed ${seed} on: ${found?.violation?.claim}`,
      )
    })
    t.strictSame(sums.at(-1)!.violations, [])
  },
)
