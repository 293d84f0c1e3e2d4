/**
 * Lets systemd restart a service whose event loop has stopped (ADR 0140).
 *
 * The service arms the watchdog itself, so a unit has no `WatchdogSec`, which would also limit the
 * start. Node cannot write to systemd's datagram socket, so `systemd-notify` does.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Logger } from '../primitives/ports.ts'

const BEATS_PER_LIMIT = 10
const LIMIT_SECONDS_MAX = 86_400

/** Call it once the service has started. It does nothing unless the unit asks for a watchdog. */
export function startSystemdWatchdog(logger: Logger): void {
  const { STELE_WATCHDOG_SEC: setting, NOTIFY_SOCKET, PATH } = process.env
  const seconds = Number(setting ?? 0)
  if (seconds === 0) return
  if (!Number.isInteger(seconds) || seconds < 0 || seconds > LIMIT_SECONDS_MAX) {
    const range = { min: 0, max: LIMIT_SECONDS_MAX }
    return logger.error(range, 'no watchdog runs: STELE_WATCHDOG_SEC must be a number of seconds')
  }
  // Each beat names the limit, in case the first one was lost.
  const message = [`WATCHDOG_USEC=${seconds * 1e6}`, 'WATCHDOG=1']
  const options = { env: { NOTIFY_SOCKET, PATH }, timeout: seconds * 1000 }
  async function beat(): Promise<void> {
    try {
      await promisify(execFile)('systemd-notify', message, options)
    } catch (error) {
      logger.warn({ error }, "systemd's watchdog could not be notified")
    }
  }
  setInterval(beat, (seconds * 1000) / BEATS_PER_LIMIT).unref()
  void beat()
}
