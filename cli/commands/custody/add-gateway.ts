// `stele custody add-gateway`: lets a gateway on another machine reach the custodian.
import type { Command } from 'commander'
import { print, printJson } from '../../support/output.ts'
import type { GatewayAccess } from './gateway-access.ts'

export function registerAddGateway(custody: Command): void {
  custody
    .command('add-gateway')
    .description('issue or renew the certificates with which a gateway reaches the custodian')
    .argument('<name>', 'a name for the gateway, such as gateway-2')
    .requiredOption('--config <file>', 'custodian configuration file (custodian.yaml)')
    .requiredOption('--out <dir>', "folder for the files that the gateway's machine needs")
    .option('--url <url...>', 'https://HOST:PORT of this custodian, then of its standbys')
    .option('--json', 'print JSON')
    .addHelpText(
      'after',
      `
Examples:
  stele custody add-gateway gateway-2 --config custodian.yaml --url https://custodian.hospital.example:8610 --out gateway-2

--url is needed only the first time. See docs/operators/standby-custodian.md.`,
    )
    .action(async (name: string, options: GatewayAccess & { json?: boolean }) => {
      const made = await (await import('./gateway-access.ts')).addGateway(name, options)
      if (options.json === true) return printJson(made)
      print(`The certificates are valid until ${made.validTo}.
1. ${made.needsRestart ? 'Restart' : 'Send SIGHUP to'} the custodian.
2. Move ${options.out} to the gateway's machine. Keep it secret: it holds the operator key.
3. Set \`custodian\` in that gateway.yaml to the folder's custodian.yaml, and start the gateway.
   After a renewal, SIGHUP is enough.`)
    })
}
