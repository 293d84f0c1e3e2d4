/** Warns before a certificate expires. It watches what the process has loaded, not the files. */
import { X509Certificate } from 'node:crypto'
import type { Logger, MetricsRegister } from '../primitives/ports.ts'
import { DAY_MS } from '../primitives/time.ts'

const WARNING_MS = 30 * DAY_MS

/** By the path of the certificate's file. */
const inUse = new Map<string, { readonly endMs: number; readonly warnFromMs: number }>()
let onChange: (() => void) | undefined
let timer: NodeJS.Timeout | undefined

/** Takes the last chain of a file's series. A chain is as good as its first certificate to end. */
export function noteCertificates(path: string, chain: readonly string[]): void {
  const spans = chain.map((pem) => {
    const { validFromDate, validToDate } = new X509Certificate(pem)
    const endMs = validToDate.getTime()
    // Automatic renewal is due with a third of the lifetime left, and must not raise an alarm.
    const warningMs = Math.min(WARNING_MS, (endMs - validFromDate.getTime()) / 4)
    return { endMs, warnFromMs: endMs - warningMs }
  })
  inUse.set(path, spans.sort((a, b) => a.endMs - b.endMs)[0]!)
  onChange?.()
}

/** Checks after each reload and every hour. A process has one watcher: the last. */
export function watchCertificates(logger: Logger, metrics: MetricsRegister): void {
  const ends = metrics.gauge(
    'stele_tls_certificate_end_timestamp_seconds',
    'When the last certificate that this process has loaded from a file expires',
    ['file'],
  )
  const due = metrics.gauge(
    'stele_tls_certificate_renewal_due',
    '1 in the last 30 days of that certificate, or in the last quarter of a short lifetime',
    ['file'],
  )
  onChange = () => {
    for (const [file, { endMs, warnFromMs }] of inUse) {
      const isDue = Date.now() >= warnFromMs
      ends.set(endMs / 1000, { file })
      due.set(Number(isDue), { file })
      const fields = { event: 'tls-expiry', file, validTo: new Date(endMs).toISOString() }
      if (Date.now() > endMs)
        logger.error(fields, 'this certificate has expired; renew it, then send SIGHUP')
      else if (isDue) logger.warn(fields, 'renew this certificate, then send SIGHUP')
    }
  }
  onChange()
  clearInterval(timer)
  timer = setInterval(onChange, DAY_MS / 24).unref()
}

/** The earliest end among the certificates that this process has loaded from these files, or null. */
export function findCertificateEnd(
  paths: readonly string[],
): { endMs: number; state: 'good' | 'due' | 'expired' } | null {
  const loaded = paths.flatMap((path) => inUse.get(path) ?? [])
  if (loaded.length === 0) return null
  const endMs = Math.min(...loaded.map((each) => each.endMs))
  if (Date.now() > endMs) return { endMs, state: 'expired' }
  const isDue = loaded.some(({ warnFromMs }) => Date.now() >= warnFromMs)
  return { endMs, state: isDue ? 'due' : 'good' }
}
