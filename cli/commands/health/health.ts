/** `stele health`: the probe for containers and supervisors (ADR 0216). */
import { Argument, Option, type Command } from 'commander'
import { configKind } from '../../support/config-kind.ts'
import { EXIT, plain, print, printJson } from '../../support/output.ts'
import { checkService, type Health, type Question, type Target } from './check.ts'

interface Options extends Question {
  readonly config?: string
  readonly dir: string
  readonly json?: boolean
}

const HELP = `
Examples:
  stele health --config /data/config.yaml
  stele health backup --config /data/config.yaml
  stele health --config gateway.yaml --ready --exclude writes
  stele health --dir /srv/stele --ready

The exit code is 0 if all is well, 1 if a service is stopped or frozen or its file cannot be read,
2 for a wrong command, and 3 if a service is alive but not ready. A restart does not help after 3,
since it restores neither a quorum nor keys.

It reads no key, passphrase or token. Only --ready needs STELE_TLS_CERTIFICATE and STELE_TLS_KEY,
and only if admin.tls has a clientCa. To find the cause of a fault, run \`stele doctor\`.`

export function register(program: Command): void {
  const service = new Argument('[service]', "default: the file's, or all of the folder")
  const dir = new Option('--dir <dir>', 'instead of --config: the folder of `stele setup`')
  const exclude = new Option('--exclude <check...>', 'ignore these checks of readiness')
  program
    .command('health')
    .description('check that a service on this machine is alive, or ready')
    .addArgument(service.choices(['node', 'custodian', 'gateway', 'backup']))
    .option('--config <file>', "the service's configuration file")
    .addOption(dir.default('/srv/stele').conflicts('config'))
    .option('--ready', 'also require that the service can do its work')
    .addOption(exclude.implies({ ready: true }))
    .option('--json', 'print JSON')
    .addHelpText('after', HELP)
    .action(run)
}

async function run(service: Target['service'] | undefined, options: Options): Promise<void> {
  const targets = await findTargets(service, options)
  const services = await Promise.all(targets.map((target) => checkService(target, options)))
  const code = exitCode(services)
  if (options.json === true) printJson({ ok: code === EXIT.ok, services })
  else for (const each of services) print(describe(each))
  process.exitCode = code
}

async function findTargets(
  service: Target['service'] | undefined,
  { config, dir }: Options,
): Promise<Target[]> {
  if (config !== undefined) return [{ service: service ?? configKind(config), path: config }]
  const { argumentsOf, loadConfigs, servicesOf } = await import('../../setup/services.ts')
  const services = service === undefined ? servicesOf(loadConfigs(dir)) : [service]
  return services.map((each) => ({ service: each, path: argumentsOf(dir, each).at(-1)! }))
}

function exitCode(services: readonly Health[]): number {
  if (services.some(({ status }) => status === 'down')) return EXIT.failure
  return services.some(({ status }) => status === 'not ready') ? EXIT.notReady : EXIT.ok
}

function describe({ service, status, reasons }: Health): string {
  const lines = reasons.map((reason) => `  ${plain(reason)}`)
  return [`${service} is ${status}`, ...lines].join('\n')
}
