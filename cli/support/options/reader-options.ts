/** Options of a command that reads what every account may read, as a person or an institution. */
import { Option } from 'commander'
import type { Command } from 'commander'
import type { Client } from '../../../client/create-client.ts'
import { openDesk, openPerson } from '../command-options.ts'
import { nodeOptions } from './network-options.ts'
import type { PersonOptions } from '../command-options.ts'

export interface ReaderOptions extends PersonOptions {
  readonly config?: string
}

export function readerOptions(command: Command): Command {
  const config = new Option(
    '--config <file>',
    'ask as an institution: its custodian configuration (default: from the context)',
  )
  return nodeOptions(command, { actor: 'anyone' })
    .addOption(config.conflicts(['wallet', 'passphraseFile']))
    .option('--wallet <file>', 'ask as a person: an encrypted wallet file')
    .option(
      '--passphrase-file <file>',
      "file containing the wallet's passphrase (default: STELE_PASSPHRASE, or a prompt)",
    )
}

export async function withReader(
  options: ReaderOptions,
  work: (client: Client) => Promise<void>,
): Promise<void> {
  if (options.config === undefined) return work((await openPerson(options)).client)
  const institution = await openDesk(options as ReaderOptions & { readonly config: string })
  return work(institution.client).finally(() => institution.close())
}
