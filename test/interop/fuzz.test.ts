// A short run of the parser fuzzer. fuzz.long.test.ts has more seeds, the corpus and the extremes.
import t from 'tap'
import { FORMATS } from './fuzz/formats.ts'
import { mutate } from './fuzz/mutate.ts'
import { Parsers } from './fuzz/parsers.ts'

/** Above the seeds of the long run, so that CI tries no input twice. */
const FIRST_SEED = 20_001
const SEEDS = 20
const GROWTH_MAX = 4 * 1024

const parsers = new Parsers()
t.teardown(() => parsers.stop())

for (const [name, format] of Object.entries(FORMATS)) {
  t.test(`${name}: each mutation is read, or refused with a code`, async (t) => {
    const samples = format.samples.map((sample) => Buffer.from(sample))
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      const input = mutate(samples, format, seed, GROWTH_MAX)
      await t.resolves(parsers.read(name, input, seed), `seed ${seed}`)
    }
  })
}
