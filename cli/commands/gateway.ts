// `stele gateway`: serves an institution's portal and FHIR API.
import type { Command } from 'commander'
import { print, printJson } from '../support/output.ts'

export function register(program: Command): void {
  program
    .command('gateway')
    .description("serve the institution's portal and its FHIR API")
    .requiredOption('--config <file>', 'gateway configuration file (gateway.yaml)')
    .option('--json', 'print one line of JSON when the gateway listens')
    .addHelpText(
      'after',
      `
Examples:
  stele gateway --config hospital-a/gateway.yaml

The gateway runs in the foreground, on the machine of the institution's custodian. It signs with
the operator key, so protect it as you do the custodian. See docs/operators/gateway.md.`,
    )
    .action(run)
}

async function run({ config: path, json }: { config: string; json?: boolean }): Promise<void> {
  const { loadGatewayConfig } = await import('../../gateway/config/config.ts')
  const config = loadGatewayConfig(path)
  const [{ startGateway }, { loadCustodianConfig }, { keyPassphrase }, { createLogger }, life] =
    await Promise.all([
      import('../../gateway/gateway.ts'),
      import('../../custodian/config.ts'),
      import('../../keystore/key-passphrase.ts'),
      import('../../host/logger.ts'),
      import('../support/lifecycle.ts'),
    ])
  const custodian = loadCustodianConfig(config.file(config.custodian))
  const { member } = custodian
  const logger = createLogger(config.log.level, { gateway: member })
  life.reloadOnHangup(logger)
  const passphrase = await keyPassphrase('operator', custodian)
  const fatal = life.createFatal(logger)
  process.on('unhandledRejection', fatal).on('uncaughtException', fatal)
  const { startMonitored } = await import('../support/admin-listener.ts')
  const { statusTokenFile } = custodian
  const running = await startMonitored(
    { name: 'gateway', admin: config.admin, path, statusTokenFile, logger },
    (metrics) => startGateway(config, { passphrase, logger, metrics }),
  )
  life.stopOnSignal(running, logger)
  const { metrics } = running
  const [portal, fhir] = [config.portal?.url, config.fhir && `${config.fhir.url}/fhir`]
  if (json === true) return printJson({ member, portal, fhir, metrics, pid: process.pid })
  const urls = [portal, fhir, metrics && `health ${metrics}`].filter(Boolean)
  print(`gateway of member ${member} serves ${urls.join(', ')}`)
}
