/** Loads the log cache on first use, because it adds 20 kB to a page's script. */
import { getChartLog } from '../actions/get-chart-log.ts'

/** A page that is offline, or older than its server, cannot load it, and does without. */
export const followChartLog: typeof getChartLog = (...args) =>
  import('./log-cache.ts').then(
    (cache) => cache.followChartLog(...args),
    () => getChartLog(...args),
  )
