// Measures the processor time of a test, with that of the processes which it has started.
import { readdirSync, readFileSync } from 'node:fs'

const TICKS_PER_SECOND = 100

/** A process's parent, and the time that it and its ended children have used; see proc_pid_stat(5). */
function statusOf(pid) {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ')
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
    return [{ pid: Number(pid), parent: Number(fields[1]), ticks }]
  } catch (error) {
    // The process has ended meanwhile, or belongs to another user.
    if (['ENOENT', 'ESRCH', 'EPERM', 'EACCES'].includes(error.code)) return []
    throw error
  }
}

/**
 * The seconds that this process and its descendants have used so far. Descendants that still run
 * count too, so each file on a shared network is charged for the work that it causes there.
 */
export function processorSeconds() {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  const children = Map.groupBy(pids.flatMap(statusOf), ({ parent }) => parent)
  const ticksOf = ({ pid, ticks }) =>
    (children.get(pid) ?? []).reduce((sum, child) => sum + ticksOf(child), ticks)
  return ticksOf(statusOf(process.pid)[0]) / TICKS_PER_SECOND
}
