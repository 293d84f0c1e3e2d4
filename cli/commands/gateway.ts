// `stele gateway`: serves an institution's portal and FHIR API.
import { Argument, type Command } from 'commander'
import { print, printJson, say } from '../support/output.ts'
import { loadGatewayAddOns, type AddOn } from '../support/add-on.ts'

const HELP = `
Examples:
  stele gateway --config hospital-a/gateway.yaml
  stele gateway move --config hospital-a/gateway.yaml

The gateway runs in the foreground. It signs with the operator key, so protect it as you do the
custodian. See docs/operators/gateway.md.

Before a move, stop the gateway. The database must be empty. If the move is interrupted, run it
again. Afterwards no gateway starts on the folder. See docs/operators/high-availability.md.`

export function register(program: Command, addOns: readonly AddOn[]): void {
  program
    .command('gateway')
    .description("serve the institution's portal and its FHIR API")
    .addArgument(
      new Argument('[action]', 'move its folder into its database, and exit').choices(['move']),
    )
    .requiredOption('--config <file>', 'gateway configuration file (gateway.yaml)')
    .option('--start-afresh', 'accept the loss of its data, and exit; callers get new accounts')
    .option('--json', 'print one line of JSON when the gateway listens')
    .addHelpText('after', HELP)
    .action((action: 'move' | undefined, options: Options) =>
      action ? move(options) : run(options, addOns),
    )
}

async function move({ config: path, json }: Options): Promise<void> {
  const config = (await import('../../gateway/config/config.ts')).loadGatewayConfig(path)
  const { loadCustodianConfig } = await import('../../custodian-api/config/config.ts')
  const { keyPassphrase } = await import('../../keystore/key-passphrase.ts')
  const { moveIntoDatabase } = await import('../../gateway/database/move.ts')
  const custodian = loadCustodianConfig(config.file(config.custodian))
  const moved = await moveIntoDatabase(
    config,
    await keyPassphrase('operator', custodian),
    (rows) => {
      if (rows % 5_000 === 0) say(`${rows} rows copied`)
    },
  )
  if (json === true) return printJson(moved)
  print(
    `copied and verified ${moved.rows} rows; files of earlier releases: ${moved.earlierReleases}`,
  )
  say(`Start the gateways and make a backup. Then empty ${config.file(config.dataDir)}, except for`)
  say('key.json, because erasures no longer reach that folder.')
}

type Options = { config: string; json?: boolean; startAfresh?: boolean }

async function run(
  { config: path, json, startAfresh }: Options,
  addOns: readonly AddOn[],
): Promise<void> {
  const { loadGatewayConfig } = await import('../../gateway/config/config.ts')
  const config = loadGatewayConfig(path)
  const [{ startGateway }, { loadCustodianConfig }, { keyPassphrase }, { createLogger }, life] =
    await Promise.all([
      import('../../gateway/gateway.ts'),
      import('../../custodian-api/config/config.ts'),
      import('../../keystore/key-passphrase.ts'),
      import('../../host/logger.ts'),
      import('../support/lifecycle.ts'),
    ])
  const custodian = loadCustodianConfig(config.file(config.custodian))
  const { member } = custodian
  const logger = createLogger(config.log.level, { gateway: member })
  life.reloadOnHangup(logger)
  life.reloadSettings(logger, () => loadGatewayConfig(path))
  const passphrase = await keyPassphrase('operator', custodian)
  if (startAfresh === true) {
    await (await import('../../gateway/start-afresh.ts')).startAfresh(config, passphrase)
    return json === true ? printJson({ member }) : print('now start the gateway as usual')
  }
  const fatal = life.createFatal(logger)
  process.on('unhandledRejection', fatal).on('uncaughtException', fatal)
  const { startMonitored } = await import('../support/admin-listener.ts')
  const { statusTokenFile } = custodian
  const parts = { passphrase, logger, addOns: await loadGatewayAddOns(addOns) }
  const dataDir = config.database ? undefined : config.file(config.dataDir)
  const running = await startMonitored(
    { name: 'gateway', admin: config.admin, path, statusTokenFile, dataDir, logger },
    (metrics) => startGateway(config, { ...parts, metrics }),
  )
  life.stopOnSignal(running, logger)
  life.startSystemdWatchdog(logger)
  const { metrics } = running
  const portal = config.portal?.url
  const fhir = config.fhir && `${config.fhir.url}/fhir`
  if (json === true) return printJson({ member, portal, fhir, metrics, pid: process.pid })
  const urls = [portal, fhir, metrics && `health ${metrics}`].filter(Boolean)
  print(`gateway of member ${member} serves ${urls.join(', ')}`)
}
