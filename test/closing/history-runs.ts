// Plays each history without and with its extra closing, and compares what each reader then gets.
import assert from 'node:assert/strict'
import { forEachBounded } from '../../primitives/bounded.ts'
import { poll } from '../../primitives/async/retry.ts'
import { enrolPhysician } from '../helpers/scenes/physician.ts'
import { settled } from '../helpers/time/settled.ts'
import { Run, wordOfStep } from './history-steps.ts'
import { READERS } from './readers.ts'

const HISTORIES_PER_ROUND = 50
const HISTORIES_AT_ONCE = 25
const READER_NAMES = ['$everything', 'the SDK', 'break-glass']
/** The custodian tries a failed chart again after this long, and `settled` does not wait for that. */
const RETRY_MS = 60_000
const RESTRICTED_PRESCRIPTION = [
  { kind: 'diagnosis', name: 'a', topic: 'mental-health' },
  { kind: 'prescription', name: 'b', of: 'a' },
]

/** Returns a line for each reader and each fact that he gets from any of the run's accounts. */
async function read({ scene, history, doctor, accounts }, readers = READER_NAMES) {
  const found = new Set()
  for (const account of accounts) {
    for (const reader of readers) {
      const seen = await READERS[reader].read(scene, { account, doctor })
      for (const step of history.steps.filter(({ name }) => name !== undefined))
        if (seen.placesOf(wordOfStep(history, step)).length > 0)
          found.add(`${reader} gets ${step.name}`)
    }
  }
  return found
}

function readUntil(run, wanted, readers) {
  const deadline = performance.now() + RETRY_MS
  return poll(() => read(run, readers), {
    until: (found) => found.isSupersetOf(wanted) || performance.now() > deadline,
    pauseMs: 2_000,
  })
}

/** Waits for background work, and checks that it has opened a current prescription to break-glass. */
async function awaitTagging(scene, { seed, index }) {
  const { client: doctor } = await enrolPhysician(scene.net, 2)
  const history = { seed, index, sharing: {}, steps: RESTRICTED_PRESCRIPTION }
  const run = new Run(scene, history, doctor, 3)
  await run.play(history.steps)
  await settled()
  const found = await readUntil(run, new Set(['break-glass gets b']), ['break-glass'])
  assert.deepEqual([...found], ['break-glass gets b'])
}

async function play(scene, history) {
  const { client: doctor } = await enrolPhysician(scene.net, 2)
  const runs = [1, 2].map((side) => new Run(scene, history, doctor, side))
  const usual = history.steps.filter(({ isExtra }) => !isExtra)
  const outcomes = await Promise.allSettled([runs[0].play(usual), runs[1].play(history.steps)])
  return { history, runs, errors: outcomes.flatMap(({ reason }) => reason?.stack ?? []) }
}

async function compare({ history, runs, errors }) {
  const steps = [`sharing: ${JSON.stringify(history.sharing)}`, ...runs.flatMap((run) => run.log)]
  if (errors.length > 0) return { faults: errors, closed: [], log: steps }
  const second = await read(runs[1])
  const first = await readUntil(runs[0], second)
  const log = [
    ...steps,
    ...[first, second].map((found, at) => `run ${at + 1}: ${[...found].join(', ')}`),
  ]
  return { faults: [...second.difference(first)], closed: [...first.difference(second)], log }
}

/** The `faults` of a result are what only the second run shows, or the errors of its steps. */
export async function compareRuns(scene, histories, onResult) {
  for (let at = 0; at < histories.length; at += HISTORIES_PER_ROUND) {
    const played = []
    await forEachBounded(
      histories.slice(at, at + HISTORIES_PER_ROUND),
      HISTORIES_AT_ONCE,
      async (history) => {
        played.push(await play(scene, history))
      },
    )
    await awaitTagging(scene, histories[at])
    await forEachBounded(played, HISTORIES_AT_ONCE, async (each) =>
      onResult(each.history, await compare(each)),
    )
  }
}
