// The command `npm run fuzz:contracts`.
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { FIXES } from './fixes.ts'

const HELP = `Plays seeded runs of calls to all contracts on two replicas in memory. It checks that no call throws,
that the replicas agree, that permits match an independent model, and that work is proportional to cost.

Usage: npm run fuzz:contracts -- [options]

  --seed N       The first seed. Each further run takes the next. Default: a random one.
  --minutes M    Start no run after this time. Default: 1, or no limit with --runs.
  --runs N       Stop after this many runs.
  --keep 3,7,40  Replay only these steps of the seed, as a finding prints them, and show each.
  --no-shrink    Report a finding with all the steps before it.
  --json         Print the result as one line of JSON.
  --without FIX  Take a fix out, to see the fuzzer find its bug:
${Object.entries(FIXES)
  .map(([name, { bug }]) => `${' '.repeat(19)}${name.padEnd(18)}${bug}`)
  .join('\n')}

Exit code: 0 no finding, 1 a finding, 2 wrong options, 3 a fault of the fuzzer itself.`

function wholeNumber(name, text, min) {
  if (/^\d{1,15}$/.test(text) && Number(text) >= min) return Number(text)
  throw new Error(`--${name} needs a whole number from ${min}, not "${text}"`)
}

function readOptions() {
  const text = { type: 'string' }
  const flag = { type: 'boolean' }
  const { values } = parseArgs({
    options: {
      seed: text,
      minutes: text,
      runs: text,
      keep: text,
      without: text,
      json: flag,
      help: { ...flag, short: 'h' },
      'no-shrink': flag,
    },
  })
  const { seed, runs, keep, without, minutes = runs === undefined ? 1 : Infinity } = values
  if (!(Number(minutes) > 0)) throw new Error(`--minutes needs a number above 0, not "${minutes}"`)
  if (keep !== undefined && seed === undefined) throw new Error('--keep needs --seed')
  if (without !== undefined && !Object.hasOwn(FIXES, without))
    throw new Error(`no fix is called "${without}"`)
  return {
    ...values,
    seed: seed === undefined ? randomInt(1e9) : wholeNumber('seed', seed, 0),
    runs: runs === undefined ? Infinity : wholeNumber('runs', runs, 1),
    minutes: Number(minutes),
    keep: keep === 'none' ? [] : keep?.split(',').map((step) => wholeNumber('keep', step, 0)),
    shrink: !values['no-shrink'],
  }
}

async function main() {
  let options
  try {
    options = readOptions()
  } catch (error) {
    console.error(`${error.message}\nSee npm run fuzz:contracts -- --help.`)
    return 2
  }
  if (options.help) {
    console.log(HELP)
    return 0
  }
  const { instrument } = await import('./instrument.ts')
  instrument(FIXES[options.without]?.edits)
  const { resultText, search } = await import('./search.ts')
  console.error(`Starting at seed ${options.seed}.`)
  const result = search(options, console.error)
  console.log(options.json ? JSON.stringify(result) : resultText(result, options))
  return result.finding === undefined ? 0 : 1
}

process.exitCode = await main().catch((error) => {
  console.error(error)
  return 3
})
