/** Builds the lookups of an upgraded or restored folder in the background. */
import { CLEANUP_SCHEDULE, type Task } from '../../host/tasks.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { IndexedFiles } from './indexed-files.ts'

type Stores = readonly IndexedFiles<unknown>[]

/** How much of the lookups is built, from 0 to 1. */
export const builtPart = (stores: Stores): number =>
  1 - stores.reduce((sum, { unread }) => sum + unread, 0) / stores.length

/**
 * Returns the task whose first pass builds the lookups. Later passes purge the rows that were
 * deleted without an erasure.
 */
export function lookupsTask(stores: Stores, logger: Logger): Task {
  async function pass(): Promise<void> {
    const built = builtPart(stores)
    if (built < 1) logger.info({ built }, 'building lookups; searches by name and erasures wait')
    for (const store of stores) {
      await store.complete((error) => logger.error({ error }, 'a file of the key store is damaged'))
      await store.purge()
    }
    if (built < 1) logger.info({}, 'the lookups are built')
  }
  const schedule = { ...CLEANUP_SCHEDULE, firstMs: 0 }
  return { schedule, failure: 'the lookups could not be built', pass }
}
