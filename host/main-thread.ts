/** Reads the kernel's view of another process's main thread. */
import { readFileSync } from 'node:fs'

/** Linux reports processor time in hundredths of a second. */
const CLOCK_TICK_MS = 10

interface ThreadState {
  /** `R` runs or waits for a processor, `D` waits for a disk, `S` sleeps, and `T` is stopped. */
  readonly state: string
  readonly cpuMs: number
}

/** Where /proc cannot be read, the thread counts as asleep. */
export function readMainThread(pid: number): ThreadState {
  try {
    const line = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8')
    const [state = 'S', ...fields] = line.slice(line.lastIndexOf(')') + 2).split(' ')
    const [user, system] = fields.slice(10)
    return { state, cpuMs: (Number(user) + Number(system)) * CLOCK_TICK_MS }
  } catch {
    return { state: 'S', cpuMs: 0 }
  }
}
