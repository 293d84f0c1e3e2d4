/** `stele record reread`: shows what today's rules make of the stored originals, and stores that. */
import { InvalidArgumentError, type Command } from 'commander'
import { importOptions } from '../../support/options/import-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { accountId } from '../../support/names/references.ts'
import type { RereadOptions } from './reread-run.ts'

export function registerReread(record: Command): void {
  const command = record
    .command('reread')
    .description('correct records by reading their stored HL7 v2 and C-CDA originals again')
    .option('--subject <patient>', "the patient's name, identifier or account id", accountId)
    .option('--sender <name>', 'every patient of this sender, as the feed page names it')
    .option('--all', 'every patient of this custodian')
    .option(
      '--client <id=name>',
      'the id and name of a gateway client, if settings in `senders` depend on it; can be repeated',
      addClient,
    )
    .option('--yes', 'write the new versions (default: only list the changes)')
  institutionOptions(importOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  stele record reread --config city-hospital/custodian.yaml --subject HEX
  stele record reread --config city-hospital/custodian.yaml --sender "LAB at North" --yes
  stele record reread --config city-hospital/custodian.yaml --all --client "lab=Main laboratory" --yes

Run it on the custodian's machine, as its user, while it is running: it reads the key store. Give
the gateway's label lists with --label-list. The feed can go on, and a second run does only what
is left. With --json, each patient with findings and each moved visit is one line on standard
output, and the summary is one line on standard error.`,
    )
    .action(async (options: RereadOptions) => (await import('./reread-run.ts')).reread(options))
}

function addClient(text: string, clients = new Map<string, string>()): Map<string, string> {
  const [, id, name] = /^([^=]+)=(.+)$/.exec(text) ?? []
  if (!id || !name) throw new InvalidArgumentError('Expected ID=NAME, as in "lab=Main laboratory".')
  if (clients.has(name))
    throw new InvalidArgumentError('Two clients of one name cannot be told apart.')
  return clients.set(name, id)
}
