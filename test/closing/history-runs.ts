// Plays each history without and with its extra closing, and compares what each reader then gets.
import { forEachBounded } from '../../primitives/bounded.ts'
import { enrolPhysician } from '../helpers/physician.ts'
import { Run, wordOfStep } from './history-steps.ts'
import { READERS } from './readers.ts'

const HISTORIES_AT_ONCE = 16
const READER_NAMES = ['$everything', 'the SDK', 'break-glass']

/** Returns a line for each reader and each fact that he gets from any of the run's accounts. */
async function playAndRead(run, steps) {
  const { scene, history, doctor } = run
  await run.play(steps)
  const found = new Set()
  for (const [at, account] of run.accounts.entries()) {
    for (const reader of READER_NAMES) {
      const seen = await READERS[reader].read(scene, { account, doctor })
      for (const step of steps.filter(({ name }) => name !== undefined)) {
        const places = seen.placesOf(wordOfStep(history, step))
        if (places.length === 0) continue
        found.add(`${reader} gets ${step.name}`)
        run.log.push(`run ${run.side}: ${reader} gets ${step.name} in account ${at}: ${places}`)
      }
    }
  }
  return found
}

async function compare(scene, history) {
  const { client: doctor } = await enrolPhysician(scene.net, 2)
  const runs = [1, 2].map((side) => new Run(scene, history, doctor, side))
  const usual = history.steps.filter(({ isExtra }) => !isExtra)
  const outcomes = await Promise.allSettled([
    playAndRead(runs[0], usual),
    playAndRead(runs[1], history.steps),
  ])
  const log = [`sharing: ${JSON.stringify(history.sharing)}`, ...runs.flatMap((run) => run.log)]
  const errors = outcomes.flatMap(({ reason }) => reason?.stack ?? [])
  if (errors.length > 0) return { faults: errors, closed: [], log }
  const [first, second] = outcomes.map(({ value }) => value)
  return { faults: [...second.difference(first)], closed: [...first.difference(second)], log }
}

/** The `faults` of a result are what only the second run shows, or the errors of its steps. */
export const compareRuns = (scene, histories, onResult) =>
  forEachBounded(histories, HISTORIES_AT_ONCE, async (history) =>
    onResult(history, await compare(scene, history)),
  )
