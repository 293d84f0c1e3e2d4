import { InvalidArgumentError, type Command } from 'commander'
import { readTextFile } from '../../../host/text.ts'
import { integer } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { typedFingerprint } from '../../support/fingerprint.ts'
import { HOST, parseCode, type MeetingPoint } from './code.ts'
import type { FoundOptions } from './found.ts'
import type { InviteOptions } from './invite.ts'
import type { PartyOptions } from './party.ts'

function networkName(value: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,63}$/.test(value)) return value
  throw new InvalidArgumentError('Expected at most 64 lower-case letters, digits and hyphens.')
}

function peerAddress(value: string): MeetingPoint {
  const [, host = '', port = '8603'] = /^([^:]+)(?::(\d+))?$/.exec(value.toLowerCase()) ?? []
  if (HOST.test(host)) return { isFounding: false, host, port: integer(1, 65_535)(port) }
  throw new InvalidArgumentError("Expected the newcomer's host and peer port, as HOST:PORT.")
}

const reviewOptions = (command: Command): Command =>
  command
    .option(
      '--fingerprint <digits>',
      'confirm only this fingerprint, without asking',
      typedFingerprint,
    )
    .option('--yes', 'confirm any fingerprint; only for a script that runs all parties')
    .option('--start-over', 'discard an unfinished attempt')

const partyOptions = (command: Command): Command =>
  reviewOptions(command.option('--dir <folder>', 'the folder from `stele setup`', '/srv/stele'))
    .option(
      '--offline <folder>',
      'the folder with the governance key (default: where `stele setup` wrote it)',
    )
    .option(
      '--governance-passphrase-file <file>',
      'file containing its passphrase (default: STELE_PASSPHRASE, or a prompt)',
    )
    .option('--json', 'print one line of JSON for each step')

const FOUND = 'stele network found --dir /srv/stele --network region-north --members 4'
const INVITE = 'stele network invite stele.east-clinic.example --dir /srv/stele'
const JOIN = 'stele network join CODE --dir /srv/stele'
const help = (...examples: string[]): string =>
  `\nExamples:\n  ${examples.join('\n  ')}\n\nAfter an interruption, run the same command again.`

export function register(program: Command): void {
  const hours = [
    '--hours <n>',
    'how long the code admits institutions',
    integer(1, 168),
    24,
  ] as const
  const network = program
    .command('network')
    .description('found a network, invite an institution, or join with a code')
    .addHelpText('after', help(FOUND, INVITE, JOIN))
  partyOptions(network.command('found'))
    .description('print a code for the other founders, and create the network with them')
    .requiredOption('--network <name>', 'name of the network', networkName)
    .option('--members <n>', 'number of founders, including you', integer(2, 16), 4)
    .option(...hours)
    .addHelpText('after', help(FOUND))
    .action(async (options: FoundOptions) => (await import('./found.ts')).found(options))
  reviewOptions(institutionOptions(network.command('invite')))
    .description('print a code for a newcomer, and propose it to the members')
    .argument(
      '<address>',
      "the newcomer's HOST, or HOST:PORT if its peer port is not 8603",
      peerAddress,
    )
    .option(...hours)
    .addHelpText('after', help(INVITE))
    .action(async (place: MeetingPoint, options: InviteOptions) =>
      (await import('./invite.ts')).invite(place, options),
    )
  partyOptions(network.command('join'))
    .description('join a new or running network with the code from a member')
    .argument('<code...>', 'the code, or @FILE to read it from a file')
    .addHelpText('after', help(JOIN))
    .action(async (words: string[], options: PartyOptions) => {
      const given = words.join(' ')
      const code = parseCode(given.startsWith('@') ? readTextFile(given.slice(1)) : given)
      await (await import('./join.ts')).join(code, options)
    })
}
