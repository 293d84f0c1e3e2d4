// A whole gateway in this process, for a test that sends it no signal. It serves its usual ports.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startMonitored } from '../../../cli/support/admin-listener.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { startGateway } from '../../../gateway/gateway.ts'
import { warningLogger } from './warning-logger.ts'
import { gatewayAddOns } from './add-ons.ts'

/** `folder` is the member's. The result's `stop` is safe to call twice. */
export async function startGatewayHere(folder) {
  const path = join(folder, 'gateway.yaml')
  const config = loadGatewayConfig(path)
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const { statusTokenFile } = loadCustodianConfig(config.file(config.custodian))
  const logger = warningLogger(folder, 'gateway')
  const running = await startMonitored(
    { name: 'gateway', admin: config.admin, path, statusTokenFile, logger },
    async (metrics) =>
      startGateway(config, { passphrase, logger, metrics, addOns: await gatewayAddOns() }),
  )
  let stopping
  return { stop: () => (stopping ??= running.stop()) }
}
