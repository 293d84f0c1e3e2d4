/** Decides when a custodian may take over its institution's folder. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { urlToHttpOptions } from 'node:url'
import { onReload } from '../../host/reload.ts'
import { describe as describeCertificate, readKeyPair } from '../../host/tls.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'

const POLL_MS = 1_000
const CONNECT_MS = 3_000

/**
 * Whether the address accepts connections. That includes a frozen process, which could wake up and
 * write.
 */
function isListening(url: string): Promise<boolean> {
  const { hostname, port = 443 } = urlToHttpOptions(new URL(url))
  const socket = connect(Number(port), hostname!)
  return once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) })
    .then(() => true)
    .catch(() => false)
    .finally(() => socket.destroy())
}

/**
 * Throws `CUSTODIAN_OTHER_ACTIVE` if one of the institution's custodians is listening. The folder's
 * lock does not stop a second custodian that was given a copy of the folder.
 */
export async function requireNoOther({ listen }: CustodianConfig): Promise<void> {
  const urls = listen?.urls ?? []
  const listening = await Promise.all(urls.map(isListening))
  const url = urls.find((_, at) => listening[at])
  if (url === undefined) return
  const message = 'another custodian of this institution is running'
  throw new SteleError({ code: 'CUSTODIAN_OTHER_ACTIVE', message, details: { url } })
}

/**
 * Repeats `start` until no other custodian uses the folder. It also waits until the folder's files
 * exist, because an empty mount point must not become a new store.
 */
export async function standBy<T>(
  { dataDir, keystore, listen }: CustodianConfig,
  logger: Logger,
  start: () => Promise<T>,
): Promise<T> {
  if (listen !== undefined) {
    // The certificate is read now and at each reload, so that a broken or expiring one shows
    // before the takeover.
    const loadCertificate = (): object =>
      describeCertificate(readKeyPair(listen.tls.certificate, listen.tls.key))
    loadCertificate()
    onReload('standby', loadCertificate)
  }
  let lastLoggedReason = ''
  for (;;) {
    let reason = 'the volume is not mounted'
    try {
      if ([keystore, join(dataDir, 'keys', 'check')].every(existsSync)) return await start()
    } catch (error) {
      if (!['LEDGER_LOCKED', 'CUSTODIAN_OTHER_ACTIVE'].includes(errorCode(error) ?? '')) throw error
      reason = (error as SteleError).message
    }
    if (reason !== lastLoggedReason) logger.info({ reason }, 'standing by')
    lastLoggedReason = reason
    await sleep(POLL_MS)
  }
}
