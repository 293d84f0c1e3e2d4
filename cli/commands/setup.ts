/** `stele setup`, and the upkeep of what it made. */
import { Option, type Command } from 'commander'
import { ownPassphrase } from '../../keystore/key-passphrase.ts'
import { readNewPassphrase } from '../../keystore/new-passphrase.ts'
import type { SetupOptions } from '../setup/answers.ts'
import { print, printJson, say, table } from '../support/output.ts'
import { SMALL_NETWORK_ADVICE, SMALL_NETWORK_RISK } from '../support/small-network.ts'
import { usage } from '../support/usage.ts'

type Options = SetupOptions & {
  readonly governancePassphraseFile?: string
  readonly json?: boolean
}

const HELP = `
Examples:
  stele setup --dir /srv/stele
  stele setup --dir /srv/stele --name city-hospital --host stele.city.example \\
    --administrator "Ada Okafor" --certificate chain.pem --key key.pem --backups /mnt/backups
  stele setup renew --certificate chain.pem --key key.pem
  stele setup renew --offline /media/key/offline
  stele setup save --offline /media/key/offline
  stele setup fetch --offline /media/key/offline

On a terminal, it asks for what is missing. See docs/operators/installation.md.`

const tlsOptions = (command: Command): Command =>
  command
    .option('--certificate <file>', "PEM chain for all host names, the server's certificate first")
    .option('--key <file>', 'its PEM key, not encrypted')
    .option('--ca <file>', 'its root certificate, if that is not a public one')

const sharedOptions = (command: Command): Command =>
  command
    .option('--dir <dir>', "the institution's folder", '/srv/stele')
    .option('--offline <dir>', 'folder of the governance key (default: offline in --dir)')
    .option('--governance-passphrase-file <file>', 'default: STELE_PASSPHRASE, or a prompt')
    .option('--json', 'print one line of JSON')
    .addHelpText('after', HELP)

export function register(program: Command): void {
  const pilot = new Option('--private-authority', 'issue the certificate here, for a pilot')
  const setup = program
    .command('setup')
    .description("make an institution's keys, passphrases, certificate and service units")
    .option('--name <name>', 'short name of the institution, such as city-hospital')
    .option('--host <name>', "this machine's name in DNS; with localhost, only loopback is used")
    .option('--administrator <name>', 'the person who gets the first invitation to the portal')
    .option('--backups <dir>', 'folder for scheduled backups (default: backups in --dir)')
    .option('--port-base <port>', 'first of the ten ports that the institution uses', '8600')
    .option('--portal-url <url>', 'address of the portal (default: the host and the first port)')
    .option('--fhir-url <url>', 'address of the FHIR API (default: the host and the second port)')
    .addOption(pilot.conflicts(['certificate', 'key', 'ca']))
  sharedOptions(tlsOptions(setup)).action(create)
  setup.hook('preSubcommand', (_, command) => {
    if (Object.keys(setup.opts()).some((name) => setup.getOptionValueSource(name) === 'cli'))
      throw usage(`put the options after \`${command.name()}\``)
  })
  sharedOptions(tlsOptions(setup.command('renew')))
    .description(
      'install a new certificate, or issue five years of them from the private authority',
    )
    .action(renew)
  sharedOptions(setup.command('save'))
    .description(
      "store the services' passphrases in the offline folder, or beside a new governance key",
    )
    .action(save)
  sharedOptions(setup.command('fetch'))
    .description("write the services' missing passphrase files again, from the offline folder")
    .action(fetchMissing)
}

async function renew(options: Options): Promise<void> {
  const renewed = await (await import('../setup/upkeep.ts')).renewCertificate(options)
  if (options.json === true) return printJson(renewed)
  const next = renewed.authorityChanged
    ? 'Its authority is another one, so stop the services and repeat `stele run`.\nIf it is a private one, browsers and other callers must import the new tls/ca.pem.'
    : "Load it with `systemctl reload 'stele-*'`, or send SIGHUP to `stele run`."
  print(`The new certificate file lasts until ${renewed.lastValidTo.slice(0, 10)}.\n${next}`)
}

async function save(options: Options): Promise<void> {
  const saved = await (await import('../setup/passphrases.ts')).savePassphrases(options)
  if (options.json === true) return printJson(saved)
  print(`${saved.offline} is current. Keep an older copy for as long as you keep older backups.`)
  if (saved.hasNewAuthority)
    print(`It has a new private authority. Your present certificates stay in use until the next
\`stele setup renew\` or restore. Browsers must then import the new tls/ca.pem.`)
}

async function fetchMissing(options: Options): Promise<void> {
  const written = await (await import('../setup/passphrases.ts')).fetchPassphrases(options)
  if (options.json === true) return printJson({ written })
  if (written.length === 0) return print(`No passphrase file is missing in ${options.dir}.`)
  for (const path of written) print(`wrote ${path}`)
  print('Under systemd, repeat `stele run --systemd`, which gives each service its files.')
  if (written.some((path) => path.endsWith('status-token')))
    print('The status token is a new one, so restart the services, and give it to Prometheus.')
}

async function create(options: Options): Promise<void> {
  const plan = await (await import('../setup/answers.ts')).planOf(options)
  const { createSite } = await import('../setup/create.ts')
  await createSite(plan, async () => {
    say('making keys; the governance passphrase is the only one that you must keep')
    const passphraseFile = options.governancePassphraseFile
    return (await ownPassphrase('governance', { passphraseFile })) ?? readNewPassphrase(undefined)
  })
  const { dir, site } = plan
  if (options.json === true) return printJson({ dir, ...site })
  print(`${site.name} is set up in ${dir}

${table([...Object.entries(site.urls), ['offline', site.offline]])}

In an outage it can read the charts that it keeps. \`stele outage off\` turns that off.

Next, with the same --dir: \`stele network found\`, or \`stele network join CODE\`.
Then take the offline folder off this machine, and keep two copies. No backup opens without it.

Plan for four members or more: ${SMALL_NETWORK_RISK}.
${SMALL_NETWORK_ADVICE}`)
}
