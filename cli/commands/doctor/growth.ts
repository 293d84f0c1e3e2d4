/** Says how many days each store has left. It reads the services' histories, so none need run. */
import { nodeStores } from '../../../node/config/stores.ts'
import { errorCode } from '../../../primitives/error.ts'
import { DAYS_NEEDED } from '../../../storage/growth/estimate.ts'
import { DAYS_LEFT, forecastOf, freeBytesFor } from '../../../storage/growth/forecast.ts'
import { NO_HISTORY, readHistory, singleStore } from '../../../storage/growth/forecast.ts'
import type { Bound, Forecast, ServiceStores } from '../../../storage/growth/forecast.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

const UNITS = ['KiB', 'MiB', 'GiB', 'TiB']
/** A longer forecast is not worth a number. */
const DAYS_SHOWN_MAX = 3650

const found = findingsOf('growth')

function formatBytes(bytes: number): string {
  const power = Math.max(1, UNITS.findLastIndex((_, at) => bytes >= 1024 ** (at + 1)) + 1)
  return `${(bytes / 1024 ** power).toFixed(1)} ${UNITS[power - 1]}`
}

function describeDays({ name, roomBytes, bytesPerDay, days, measuredDays }: Bound): string {
  const room = `${formatBytes(roomBytes)} ${name === 'disk' ? 'free on its disk' : `below ${name}`}`
  if (days === undefined)
    return `days left not known yet, with ${measuredDays} of ${DAYS_NEEDED} days measured; ${room}`
  if (roomBytes === 0) return `0 days left; ${room}`
  if (days === Infinity) return `no growth; ${room}`
  const whole = Math.floor(days)
  const left = whole > DAYS_SHOWN_MAX ? 'over ten years' : `${whole} day${whole === 1 ? '' : 's'}`
  return `${left} left; ${room}, less ${formatBytes(bytesPerDay!)} a day`
}

function describeStore(store: string, { bytes, bytesPerDay }: Forecast): string {
  if (bytes === undefined) return store
  const growth = bytesPerDay === undefined ? '' : `, plus ${formatBytes(bytesPerDay)} a day`
  return `${store} (${formatBytes(bytes)}${growth})`
}

/** Never fails, because a service that still has room works. The check `disk` fails without any. */
function judgeStore(service: string, store: string, forecast: Forecast): Finding {
  const { name: bound, roomBytes, bytesPerDay, days = Infinity } = forecast.nearest
  const text = `${describeStore(store, forecast)}: ${describeDays(forecast.nearest)}`
  const next =
    bound === 'disk'
      ? 'Enlarge the volume, or free space on it. See docs/operators/storage.md.'
      : `Raise ${bound}, and restart the node.`
  const growth = {
    service,
    store,
    bytes: forecast.bytes ?? null,
    bytesPerDay: forecast.bytesPerDay ?? null,
    bound,
    roomBytes,
    boundBytesPerDay: bytesPerDay ?? null,
    daysLeft: days === Infinity ? null : Math.floor(days),
  }
  return { ...(days < DAYS_LEFT.warn ? found.warn(text, next) : found.ok(text)), growth }
}

async function checkService(
  { service, dataDir, stores }: ServiceStores,
  nowMs: number,
): Promise<Finding[]> {
  try {
    const history = await readHistory(dataDir)
    const findings: Finding[] = []
    for (const store of stores) {
      const own = history[store.name] ?? NO_HISTORY
      const forecast = forecastOf(store, own, await freeBytesFor(store), nowMs)
      findings.push(judgeStore(service, store.name, forecast))
    }
    return findings
  } catch (error) {
    const code = errorCode(error)
    if (code === undefined) throw error
    return [found.skipped(`cannot read ${dataDir} (${code})`, "Run this as the service's user.")]
  }
}

export async function checkGrowth(
  { node, custodian, gateway }: Site,
  nowMs = Date.now(),
): Promise<Finding[]> {
  const services: ServiceStores[] = []
  if (node) services.push(nodeStores(node))
  if (custodian && !custodian.remote) services.push(singleStore('custodian', custodian.dataDir))
  if (gateway && !gateway.database)
    services.push(singleStore('gateway', gateway.file(gateway.dataDir)))
  const findings = (await Promise.all(services.map((each) => checkService(each, nowMs)))).flat()
  if (!gateway?.database) return findings
  const text = 'gateway: its data is in PostgreSQL, whose disk cannot be seen from here'
  return [...findings, found.skipped(text, "Watch that disk with the database's own tools.")]
}
