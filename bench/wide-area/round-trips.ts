/**
 * Counts the round trips in a row that a job needs, whatever the speed of the machine.
 *
 * The links hold every byte until no member has anything left to compute, and then deliver all that
 * they hold in one step. Two steps make a round trip. It needs Linux, for the states of the threads.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorCode } from '../../primitives/error.ts'
import type { WideNetwork } from './network.ts'

/** A step outlasts the short timers that gather work, which would otherwise count as steps. */
const STEP_MS_MIN = 40
/** A longer silence would make the leader step down. */
const STEP_MS_MAX = 1500
/** Work that passes between two threads can slip through one look. */
const IDLE_LOOKS = 3
const LOOK_MS = 3

export async function countRoundTrips(
  net: WideNetwork,
  job: () => Promise<unknown>,
): Promise<number> {
  await untilIdle(net)
  net.setLinks({ blocked: true })
  const running = job()
  const ended = Promise.allSettled([running]).then(() => 'ended')
  let steps = 0
  while ((await Promise.race([ended, untilIdle(net)])) !== 'ended') {
    net.setLinks({ blocked: false })
    net.setLinks({ blocked: true })
    steps++
  }
  net.setLinks({ blocked: false })
  await running
  return steps / 2
}

/** No member can wake another meanwhile, so they need not be idle at the same moment. */
async function untilIdle({ network: { nodes, custodians, gateways } }: WideNetwork): Promise<void> {
  const deadline = performance.now() + STEP_MS_MAX
  await sleep(STEP_MS_MIN)
  await Promise.all(
    nodes.map(async ({ pid }, at) => {
      const pids = [pid, custodians[at]!.pid, gateways[at]!.child.pid]
      for (let looks = 0; looks < IDLE_LOOKS && performance.now() < deadline;) {
        looks = pids.some(isBusy) ? 0 : looks + 1
        await sleep(LOOK_MS)
      }
    }),
  )
}

/** Whether a thread of the process runs, or waits for a processor or the disk. */
function isBusy(pid: number): boolean {
  return readdirSync(`/proc/${pid}/task`).some((thread) => {
    try {
      return /\) [RD] /.test(readFileSync(`/proc/${pid}/task/${thread}/stat`, 'latin1'))
    } catch (error) {
      // The thread has ended since it was listed.
      if (['ENOENT', 'ESRCH'].includes(errorCode(error) ?? '')) return false
      throw error
    }
  })
}
