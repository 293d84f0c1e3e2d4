/** The round trips in a row of each job. The benchmark reports them, and a test bounds them. */
import { send, stay } from '../hospital/feed-sender.ts'
import { untilApplied } from '../hospital/feed.ts'
import { chartOpening, growByMessages, growByWrites, newBundle, writeOne } from './jobs.ts'
import type { Job } from './jobs.ts'
import type { WideNetwork } from './network.ts'
import { countRoundTrips } from './round-trips.ts'

/** For each job, a function that prepares it anew and counts. A chart grows in `growth` steps. */
export function countersOf(
  net: WideNetwork,
  port: number,
  growth: number,
): Record<string, () => Promise<number>> {
  const count = (job: Job): Promise<number> => countRoundTrips(net, job)
  const countResult = async ([admission, first, second]: string[]): Promise<number> => {
    await send(port, [admission!, first!])
    return count(() => send(port, [second!]))
  }
  return {
    async 'one write'() {
      const patient = await growByWrites(net, 1)
      return count(() => writeOne(net, patient, 1))
    },
    'one result': () => countResult(stay('charted')),
    async 'one queued result, until its acknowledgement'() {
      const roundTrips = await countResult(stay('queued'))
      await untilApplied(net.network)
      return roundTrips
    },
    'a new patient by a message': () => count(() => send(port, stay().slice(0, 1))),
    'a new patient by a bundle': () => count(newBundle(net).store),
    async 'opening a chart that came in a bundle'() {
      const bundle = newBundle(net)
      return count(await chartOpening(net, await bundle.store(), bundle.count))
    },
    'opening a chart that grew by single writes': async () =>
      count(await chartOpening(net, await growByWrites(net, growth), growth)),
    'opening a chart that grew by messages': async () =>
      count(await chartOpening(net, await growByMessages(net, port, growth), growth)),
  }
}
