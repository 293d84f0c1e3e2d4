// Preloaded into the processes that crashes.long.test.ts starts, so that less data reaches the same
// states. If an edit no longer fits, that test waits in vain for a compaction or a checkpoint.
import { editOnLoad } from '../../helpers/preloads/edit-on-load.js'

// A node offers a chart's small packs once they have this many entries, instead of a full pack's.
editOnLoad(
  /\/(?:small-packs|node-process)\d*\.[jt]s$/,
  /(?<=GATHERING\.packs \|\| entries >= |let room(?:: number)? = )PACK_LIMITS\.slots/g,
  new URL(import.meta.url).searchParams.get('entries'),
)

// A bulk import stores two patients at a time and saves often, so a few outlast its first checkpoint.
editOnLoad(/\/(?:import\/run|bulk-import)\d*\.[jt]s$/, /(?<=const PATIENTS_AT_ONCE = )16/, '2')
editOnLoad(/\/store-parts\d*\.[jt]s$/, /(?<=const TICK_MS = )500/, '100')
