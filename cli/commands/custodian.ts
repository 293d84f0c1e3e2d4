import type { Command } from 'commander'
import { print, printJson } from '../support/output.ts'

export function register(program: Command): void {
  program.command('custodian')
    .description('run the service that stores the institution\'s record keys and releases them to permitted readers')
    .requiredOption('--config <file>', 'custodian configuration file (custodian.yaml)')
    .option('--json', 'print one line of JSON when the custodian is ready')
    .addHelpText('after', `
Examples:
  stele custodian --config hospital-a/custodian.yaml

The custodian runs in the foreground, next to the institution's node. While it is stopped, nobody
can read records whose keys only this institution has.

The file sets member, genesis, rpc (the institution's own node), operator (key file), dataDir and
optionally passphraseFile. In production, give the master key its own passphrase
(masterPassphraseFile), because staff who import records know the operator's passphrase.`)
    .action(async ({ config: path, json }: { config: string; json?: boolean }) => {
      const [{ loadCustodianConfig }, { createLogger }, { readGenesis }, { readKeys }, { keyPassphrase }, { Custodian }, { masterKeyOf }, { createFatal, reloadOnHangup, stopOnSignal }] = await Promise.all([
        import('../../custodian/config.ts'), import('../../host/logger.ts'), import('../../host/genesis-file.ts'), import('../../keystore/keys.ts'), import('../../keystore/key-passphrase.ts'), import('../../custodian/custodian.ts'), import('../../custodian/master-key.ts'), import('../support/lifecycle.ts'),
      ])
      const config = loadCustodianConfig(path)
      const logger = createLogger(config.log.level, { custodian: config.member })
      reloadOnHangup(logger)
      const genesis = readGenesis(config.genesis)
      const passphrase = await keyPassphrase('operator', config)
      const operator = await readKeys(config.operator, 'operator', passphrase)
      const masterKey = await masterKeyOf(config, passphrase)
      const fatal = createFatal(logger)
      process.on('unhandledRejection', fatal)
      process.on('uncaughtException', fatal)
      const custodian = new Custodian({ config, genesis, operator, masterKey }, { logger })
      const { socket } = await custodian.start()
      stopOnSignal(custodian, logger)
      if (json === true) printJson({ member: config.member, socket, rpc: config.rpc, pid: process.pid })
      else print(`custodian of member ${config.member} is ready: node ${config.rpc}, socket ${socket}`)
    })
}
