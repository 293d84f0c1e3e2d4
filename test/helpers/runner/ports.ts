// Gives each lane of each runner on this machine a block of ports of its own. A node binds its port
// a moment after `freePorts` has chosen it, and a killed node needs its port again.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { PORT_RANGE } from '../../../cli/devnet/free-ports.ts'

const PORTS_PER_LANE = 2_000

/** Returns the value for STELE_DEV_PORTS. The block is reserved until this process ends. */
export async function reservePorts() {
  for (let from = PORT_RANGE.from; from + PORTS_PER_LANE <= PORT_RANGE.to; from += PORTS_PER_LANE) {
    // The name of an abstract socket is a lock that the kernel releases, even after SIGKILL.
    const lock = createServer().listen(`\0stele-test-ports-${from}`).unref()
    try {
      await once(lock, 'listening')
      return `${from}-${from + PORTS_PER_LANE}`
    } catch (error) {
      if (error.code !== 'EADDRINUSE') throw error
    }
  }
  throw new Error('other test runs hold every block of ports; wait for one, or lower TAP_JOBS')
}
