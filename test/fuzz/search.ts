// Plays one seed after another until the time or the runs are used up, or a check fails.
import { stepLines, tallyText } from './report.ts'
import { planOf, play } from './run.ts'
import { shrink } from './shrink.ts'
import { Tally } from './tally.ts'

const PROGRESS_MS = 10_000

function findingOf(plan, outcome, { without }) {
  const { check, message, cause } = outcome.finding
  const keep = outcome.played.filter(({ log }) => log.length > 0).map(({ step }) => step)
  const options = `--seed ${plan.seed} --keep ${keep.join(',') || 'none'}${without ? ` --without ${without}` : ''}`
  const replay = `npm run fuzz:contracts -- ${options}`
  const { seed, protocol } = plan
  return {
    check,
    message,
    seed,
    protocol,
    keep,
    steps: stepLines(outcome),
    stack: cause?.stack,
    replay,
  }
}

export function search(options, progress) {
  const tally = new Tally()
  const startMs = performance.now()
  const seconds = () => Math.round((performance.now() - startMs) / 1000)
  let toldMs = startMs
  do {
    const plan = planOf(options.seed + tally.runs++)
    const keep = options.keep?.filter((step) => step < plan.steps.length)
    const outcome = play(plan, tally, keep)
    if (outcome.finding !== undefined) {
      const isShrunk = keep === undefined && options.shrink
      if (isShrunk) progress(`seed ${plan.seed}: ${outcome.finding.message}; shrinking …`)
      const finding = findingOf(plan, isShrunk ? shrink(plan, outcome) : outcome, options)
      return { ...tally, seconds: seconds(), finding }
    }
    if (keep !== undefined) return { ...tally, seconds: seconds(), steps: stepLines(outcome) }
    if (performance.now() - toldMs < PROGRESS_MS) continue
    toldMs = performance.now()
    progress(`${seconds()} s: ${tally.runs} runs, ${tally.transactions} transactions, no finding`)
  } while (tally.runs < options.runs && performance.now() - startMs < options.minutes * 60_000)
  return { ...tally, seconds: seconds() }
}

export function resultText(result, { seed }) {
  const { finding, steps, runs, transactions, seconds } = result
  if (finding === undefined) {
    const summary = `No finding in ${runs} runs from seed ${seed}: ${transactions} transactions in ${seconds} s.`
    return `${steps?.join('\n') ?? tallyText(result)}\n\n${summary}`
  }
  return [
    `Seed ${finding.seed}, which starts under protocol ${finding.protocol}, fails the check "${finding.check}":`,
    finding.message,
    '',
    ...finding.steps,
    ...(finding.stack ? ['', finding.stack] : []),
    '',
    `Replay it with: ${finding.replay}`,
  ].join('\n')
}
