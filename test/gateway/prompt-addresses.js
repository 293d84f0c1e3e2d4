// Preloaded into the gateways that addresses.long.test.ts restarts. They then read the members'
// records twice a second instead of every five seconds.
import { editOnLoad } from '../helpers/preloads/edit-on-load.js'

editOnLoad(
  /\/addresses\d*\.[jt]s$/,
  /intervalMs: 5(?:_000|e3),\s*retryMs: 5(?:_000|e3)/,
  'intervalMs: 500, retryMs: 500',
)
