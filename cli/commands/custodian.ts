import type { Command } from 'commander'
import { print, printJson } from '../support/output.ts'
import { usage } from '../support/usage.ts'
import { loadCustodianAddOns, type AddOn } from '../support/add-on.ts'

export function register(program: Command, addOns: readonly AddOn[]): void {
  program.command('custodian')
    .description('run the service that stores the institution\'s record keys and releases them to permitted readers')
    .requiredOption('--config <file>', 'custodian configuration file (custodian.yaml)')
    .option('--standby', 'wait until the data folder is mounted and no other custodian runs, then take over')
    .option('--json', 'print one line of JSON when the custodian has started')
    .addHelpText('after', `
Examples:
  stele custodian --config hospital-a/custodian.yaml
  stele custodian --config hospital-a/custodian.yaml --standby

The custodian runs in the foreground, next to the institution's node. While it is stopped, nobody
can read records whose keys only this institution has.

The file sets member, genesis, rpc (the institution's own node), operator (key file), dataDir and
optionally passphraseFile. In production, give the master key its own passphrase
(masterPassphraseFile), because staff who import records know the operator's passphrase.`)
    .action(async ({ config: path, json, standby }: { config: string; json?: boolean; standby?: boolean }) => {
      const [{ loadCustodianConfig }, { createLogger }, { readGenesis }, { readKeys }, { keyPassphrase }, { Custodian }, { masterKeyOf }, { createFatal, reloadOnHangup, reloadSettings, startSystemdWatchdog, stopOnSignal }] = await Promise.all([
        import('../../custodian-api/config/config.ts'), import('../../host/logger.ts'), import('../../host/genesis-file.ts'), import('../../keystore/keys.ts'), import('../../keystore/key-passphrase.ts'), import('../../custodian/custodian.ts'), import('../../custodian/stores/master-key.ts'), import('../support/lifecycle.ts'),
      ])
      const config = loadCustodianConfig(path)
      if (config.remote !== undefined && config.listen === undefined) throw usage('this file has `remote`, so it is a gateway\'s; start the custodian with its own file')
      const logger = createLogger(config.log.level, { custodian: config.member })
      reloadOnHangup(logger)
      reloadSettings(logger, () => loadCustodianConfig(path))
      const genesis = readGenesis(config.genesis)
      const passphrase = await keyPassphrase('operator', config)
      const operator = await readKeys(config.operator, 'operator', passphrase)
      const [{ onReload }, { standBy }, { operatorKeyTask }, { Tasks }] = await Promise.all([import('../../host/reload.ts'), import('../../custodian/server/standby.ts'), import('../../institution/core/operator-rotation.ts'), import('../../host/tasks.ts')])
      const listen = config.listen && { ...config.listen }
      if (listen !== undefined) onReload('listen.gateways', () => ({ gateways: listen.gateways = loadCustodianConfig(path).listen?.gateways ?? [] }))
      const fatal = createFatal(logger)
      process.on('unhandledRejection', fatal)
      process.on('uncaughtException', fatal)
      const { startMonitored } = await import('../support/admin-listener.ts')
      const { member, rpc, socket, admin, statusTokenFile } = config
      const running = await startMonitored({ name: 'custodian', admin, path, statusTokenFile, dataDir: config.dataDir, logger, standby }, async (metrics) => {
        let custodian: InstanceType<typeof Custodian> | undefined
        const start = async (): Promise<InstanceType<typeof Custodian>> => {
          custodian ??= new Custodian({ config: { ...config, ...(listen && { listen }) }, genesis, operator, masterKey: await masterKeyOf(config, passphrase) }, { logger, metrics, addOns: await loadCustodianAddOns(addOns) })
          await custodian.start()
          return custodian
        }
        return standby === true ? standBy(config, logger, start) : start()
      })
      // It ends with the process.
      const tasks = new Tasks(logger)
      tasks.repeat(operatorKeyTask({ config, passphrase }, { client: running.service.client, logger, signal: tasks.signal }))
      stopOnSignal(running, logger)
      startSystemdWatchdog(logger)
      const { metrics } = running
      const problems = (await running.service.health()).flatMap(({ ok, name, text }) => (ok ? [] : `${name}: ${text}`))
      const ready = problems.length === 0
      if (json === true) printJson({ member, socket, rpc, metrics, ready, problems, pid: process.pid })
      else print([`custodian of member ${member} ${ready ? 'is ready' : 'runs, but is not ready'}: node ${rpc}, socket ${socket}${metrics === undefined ? '' : `, health ${metrics}`}`, ...problems].join('\n  '))
    })
}
