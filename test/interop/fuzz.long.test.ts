// Every input gives a result or a typed refusal. The worker's heap limit bounds memory, and the
// runner's timeout bounds time.
import { Session } from 'node:inspector/promises'
import t from 'tap'
import { convertCcda } from '../../interop/ccda/convert.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { parseNumber } from '../../interop/table/numbers.ts'
import { cleanText } from '../../interop/table/text.ts'
import { CORPUS_ABSENT } from '../helpers/corpus.ts'
import { bySize } from '../helpers/runner/size.ts'
import { EXTREMES, PAIRS } from './fuzz/extremes.ts'
import { corpusSamples, FORMATS } from './fuzz/formats.ts'
import { mutate } from './fuzz/mutate.ts'
import { Parsers } from './fuzz/parsers.ts'

const FIRST_SEED = Number(process.env['STELE_FUZZ_SEED'] ?? 1)
const { own, corpus, growthMax } = bySize({
  usual: { own: 150, corpus: 40, growthMax: 16 * 1024 },
  full: { own: 10_000, corpus: 2000, growthMax: 256 * 1024 },
})

t.setTimeout(bySize({ usual: 600_000, full: 4 * 3_600_000 }))
const parsers = new Parsers()
t.teardown(() => parsers.stop())

async function fuzz(t, format, samples, count) {
  const outcomes = new Set()
  for (let seed = FIRST_SEED; seed < FIRST_SEED + count; seed++) {
    const input = mutate(samples, FORMATS[format], seed, growthMax)
    const outcome = await parsers.read(format, input, seed).catch((cause) => {
      throw new Error(`STELE_FUZZ_SEED=${seed}: ${cause.message}`, { cause })
    })
    outcomes.add(outcome)
  }
  t.ok(outcomes.has('read') && outcomes.size > 1, `some are read, some refused: ${[...outcomes]}`)
}

for (const [format, { samples, corpus: place }] of Object.entries(FORMATS)) {
  const ours = samples.map((sample) => Buffer.from(sample))
  t.test(`${format}: mutations of our samples`, { timeout: 0 }, (t) => fuzz(t, format, ours, own))
  if (place === undefined) continue
  const found = corpusSamples(place)
  const options = { timeout: 0, skip: found === undefined && CORPUS_ABSENT }
  t.test(`${format}: mutations of the corpus`, options, (t) => fuzz(t, format, found, corpus))
}

for (const [format, extremes] of Object.entries(EXTREMES)) {
  for (const [name, outcome, input] of extremes) {
    t.test(`${format}: ${name}`, async (t) => t.equal(await parsers.read(format, input()), outcome))
  }
}

t.test('four times the input takes less than five times the function calls', async (t) => {
  const session = new Session()
  session.connect()
  t.teardown(() => session.disconnect())
  await session.post('Profiler.enable')
  await session.post('Profiler.startPreciseCoverage', { callCount: true })
  const callsOf = async (convert, input) => {
    convert(Buffer.from(input))
    const { result } = await session.post('Profiler.takePreciseCoverage')
    return result
      .filter(({ url }) => /\/interop\/(?:hl7v2|ccda)\//.test(url))
      .flatMap(({ functions }) => functions)
      .reduce((sum, { ranges }) => sum + ranges[0].count, 0)
  }
  for (const [format, convert] of Object.entries({ hl7v2: convertMessage, ccda: convertCcda })) {
    for (const [name, input] of Object.entries(PAIRS[format])) {
      const small = await callsOf(convert, input(50))
      const large = await callsOf(convert, input(200))
      t.ok(small < large && large < 5 * small, `${name}: ${small} and ${large}`)
    }
  }
})

t.test('long runs in a cell do not reach the quadratic built-in functions', async (t) => {
  t.equal(parseNumber(`1.${'0'.repeat(200)}1e0`, 'point'), undefined)
  const run = '\u0301'.repeat(30)
  const cut = `x${run}\u034f${run}`
  t.equal(cleanText(`x${run}${run}`), cut)
  t.equal(cleanText(cut), cut)
})
