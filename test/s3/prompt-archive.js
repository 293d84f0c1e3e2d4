// Preloaded into the node of trail-case.ts, which waits for several passes of the archiver. They then
// come twice a second instead of every five seconds, and also soon after an outage of the bucket.
import { editOnLoad } from '../helpers/preloads/edit-on-load.js'

editOnLoad(
  /\/(?:trail|node-process)\d*\.[jt]s$/,
  /firstMs: 5(?:_000|e3),\s*intervalMs: 5(?:_000|e3),\s*retryMs: 6(?:0_000|e4)/,
  'firstMs: 500, intervalMs: 500, retryMs: 2000',
)
