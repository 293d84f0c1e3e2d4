/** For a command that waits through an outage, and so must say why nothing happens. */
import { findOutage } from '../../../client/transports/outage.ts'
import type { Transport } from '../../../client/transports/transport.ts'
import { say } from '../../support/output.ts'

/** Returns a function to call now and then. It says when the network goes down, and when it is back. */
export function outageNotice(transport: Transport): () => Promise<void> {
  let wasDown = false
  return async () => {
    const isDown = (await findOutage(transport)) !== undefined
    if (isDown === wasDown) return
    wasDown = isDown
    say(isDown ? 'the network is down: too few nodes are connected; waiting' : 'trying again')
  }
}
