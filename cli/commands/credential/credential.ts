/** `stele credential`: anonymous credentials, and the opening of an anonymous request. */
import { Option, type Command } from 'commander'
import { OPENING_REASONS } from '../../../primitives/calls/credentials.ts'
import { collect, hexBytes, integer } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { portalOptions } from '../../support/open-portal.ts'
import { voterOptions } from '../feature/voter.ts'

const HELP = `
Examples:
  stele credential renew --as lindqvist
  stele search --anonymous --type Observation --purpose HRESCH --as lindqvist
  stele credential open ACCOUNT --share opening-share.txt --governance governance.json --config custodian.yaml
  stele credential openings --config custodian.yaml
  stele credential ceremony --members 1 2 3 4 --threshold 3 --out ceremony
  stele credential replace-keys --as adler

\`stele search\`, \`stele chart\` and \`stele study\` take --anonymous. See docs/clinicians/credentials.md.`

const holders = () => import('./holders.ts')
const openers = () => import('./openers.ts')

export function register(program: Command): void {
  const credential = program
    .command('credential')
    .description('ask anonymously with a credential, or vote to learn who did')
    .addHelpText('after', HELP)
  const add = (usage: string, description: string): Command =>
    credential.command(usage).description(description).addHelpText('after', HELP)

  portalOptions(add('renew', 'as staff: get your credentials for today and tomorrow')).action(
    async (options) => (await holders()).renew(options),
  )
  portalOptions(
    add(
      'replace-keys',
      "as an administrator: end all the institution's credentials and attestations",
    ),
  ).action(async (options) => (await holders()).replaceKeys(options))
  voterOptions(
    add('open', "vote to open a request, and give this member's part once that has passed"),
  )
    .argument('<account>', "the request's anonymous account, in hex", hexBytes(32))
    .requiredOption('--share <file>', "this member's share of the opening key")
    .addOption(new Option('--reason <word>', 'to record').choices(OPENING_REASONS).default('abuse'))
    .action(async (account, options) => (await openers()).open(account, options))
  institutionOptions(add('openings', 'list every vote to open a request, and its result')).action(
    async (options) => (await openers()).list(options),
  )
  add('ceremony', 'deal a new opening key as shares; needs no network')
    .requiredOption('--members <number...>', 'who gets a share', collect(integer(1, 0xffff_ffff)))
    .requiredOption('--threshold <n>', 'how many of them can open a request', integer(2, 64))
    .requiredOption('--out <dir>', 'new folder for the shares and the file to vote on')
    .option('--json', 'print JSON')
    .action(async (options) => (await openers()).ceremony(options))
}
