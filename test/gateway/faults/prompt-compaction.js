// Preloaded into a custodian of crashes.long.test.ts, which then looks for small packs twice a second
// instead of every five seconds. The test's writers go on until a compaction begins.
import { editOnLoad } from '../../helpers/preloads/edit-on-load.js'

editOnLoad(
  /\/(?:compactor|custodian)\d*\.[jt]s$/,
  /firstMs: 5(?:_000|e3),\s*intervalMs: 5(?:_000|e3)/,
  'firstMs: 500, intervalMs: 500',
)
