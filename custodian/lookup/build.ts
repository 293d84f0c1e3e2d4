/** Builds the lookups of an upgraded or restored folder in the background. */
import { CLEANUP_SCHEDULE, repeat, type RepeatContext } from '../../host/repeat.ts'
import type { IndexedFiles } from './indexed-files.ts'

type Stores = readonly IndexedFiles<unknown>[]

export const builtPart = (stores: Stores): number =>
  1 - stores.reduce((sum, { unread }) => sum + unread, 0) / stores.length

/** Resolves after the signal. Later rounds purge the rows that were deleted without an erasure. */
export function buildLookups(
  stores: Stores,
  { signal, logger }: Pick<RepeatContext, 'signal' | 'logger'>,
): Promise<void> {
  const context = { signal, logger, failure: 'the lookups could not be built' }
  return repeat({ ...CLEANUP_SCHEDULE, firstMs: 0 }, context, async () => {
    const built = builtPart(stores)
    if (built < 1) logger.info({ built }, 'building lookups; searches by name and erasures wait')
    for (const store of stores) {
      await store.complete((error) => logger.error({ error }, 'a file of the key store is damaged'))
      await store.purge()
    }
    if (built < 1) logger.info({}, 'the lookups are built')
  })
}
