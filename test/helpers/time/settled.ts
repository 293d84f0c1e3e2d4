// Waits until the background work of a test's services has ended. It reaches the processes of every
// sample network, and the services that start in this process after `watchTasksHere`. It leaves out
// a process that has ended or got SIGSTOP, and one that a test has started by a command.
import { setTimeout as sleep } from 'node:timers/promises'
import { Tasks } from '../../../host/tasks.ts'
import { awakeHosts } from '../networks/service-hosts.ts'
import { TaskWatch } from '../preloads/task-watch.js'
import { nodesBehind } from './node-heights.ts'
import { override } from './short-waits.ts'

export interface SettleOptions {
  /**
   * The tasks and nodes that cannot settle, for instance because the test has stopped their peer. They are
   * neither hurried nor awaited. Name each as the error of `settled` does.
   */
  readonly except?: readonly string[]
  /** Only ends a hang. */
  readonly timeoutMs?: number
}

const TIMEOUT_MS = 180_000
/** A process gets this much longer than its tasks, so that it can still name them. */
const ANSWER_MS = 10_000
/** A pass may give another task work that no change announces. The second round does that work. */
const QUIET_ROUNDS = 2
const PAUSE_MS_MAX = 2_000

const watchesHere = new Set<TaskWatch>()

/** Lets `settled` reach the services that start in this process, from now until `t` ends. */
export function watchTasksHere(t): void {
  const watch = new TaskWatch()
  override(t, Tasks.prototype, watch.methodsFor(Tasks.prototype))
  watchesHere.add(watch)
  t.teardown(() => void watchesHere.delete(watch))
}

const reachableProcesses = () => [
  ...[...watchesHere].map((watch) => ({
    name: 'this process',
    askTasks: (action, request) => watch[action](request),
  })),
  ...awakeHosts(),
]

/** Has each process run an action of `TaskWatch`, and joins their answers. */
async function askAll(processes, action, request) {
  const { promise: silence, resolve } = Promise.withResolvers()
  const timer = setTimeout(resolve, request.timeoutMs + ANSWER_MS, { unsettled: ['no answer'] })
  const answers = await Promise.all(
    processes.map((each) => Promise.race([each.askTasks(action, request), silence])),
  ).finally(() => clearTimeout(timer))
  return {
    changeCounts: answers.flatMap(({ changeCounts = [] }) => changeCounts),
    unsettled: answers.flatMap(({ unsettled }, i) =>
      unsettled.map((line) => `${processes[i].name}: ${line}`),
    ),
  }
}

const notSettled = (lines) => new Error(['background work did not settle', ...lines].join('\n'))

/**
 * Makes every task run a pass now, round after round, until none runs, fails, has work left or gets
 * new work. It also waits for spawned work, and until the running nodes of each network have the same
 * height. Throws an error that names what has not settled.
 *
 * It does not move the clock. So it waits neither for an erasure's delay, nor for work that a pass
 * puts off without `hasWorkLeft`, such as a backup or the retry of a failed chart.
 * preloads/task-watch.js lists the tasks that it does not hurry.
 */
export async function settled(options: SettleOptions = {}): Promise<void> {
  const { except = [], timeoutMs = TIMEOUT_MS } = options
  const startMs = performance.now()
  let lastCounts
  let quietRounds = 0
  while (quietRounds < QUIET_ROUNDS) {
    const round = await askAll(reachableProcesses(), 'hurry', { except, timeoutMs })
    const { changeCounts } = round
    if (round.unsettled.length === 0 && changeCounts.length === 0)
      throw new Error('no task is watched: start a sample network, or call watchTasksHere first')
    const unsettled = [...round.unsettled, ...(await nodesBehind(except))]
    const hasNewWork = lastCounts !== undefined && changeCounts.join() !== lastCounts
    const isBusy = hasNewWork || unsettled.length > 0
    // The first round has no counts to compare with.
    quietRounds = isBusy || lastCounts === undefined ? 0 : quietRounds + 1
    lastCounts = changeCounts.join()
    if (!isBusy) continue
    const waitedMs = performance.now() - startMs
    if (waitedMs >= timeoutMs)
      throw notSettled(unsettled.length > 0 ? unsettled : ['the tasks keep getting new work'])
    // Each round is work for every service, so a long wait asks less often.
    await sleep(Math.min(PAUSE_MS_MAX, waitedMs / 5))
  }
}

/**
 * Settles, and lets no pass begin until `look` has ended, so that it can scan the services' folders.
 * The services still answer requests. Calls must not overlap.
 */
export async function whileSettled<T>(look: () => T, options: SettleOptions = {}) {
  await settled(options)
  const processes = reachableProcesses()
  const request = { except: [], timeoutMs: TIMEOUT_MS, ...options }
  try {
    const { unsettled } = await askAll(processes, 'freeze', request)
    if (unsettled.length > 0) throw notSettled(unsettled)
    return await look()
  } finally {
    await askAll(processes, 'thaw', request)
  }
}
