/** `stele wallet name`: the name that a patient's consents tell their grantees. */
import type { Command } from 'commander'
import { changeWallet } from '../../../keystore/wallet-store.ts'
import { passphraseOf } from '../../support/command-options.ts'
import { contextOptions } from '../../support/contexts/context-options.ts'
import { print, printJson } from '../../support/output.ts'
import { holderOf } from '../../support/patient-accounts.ts'
import { usage } from '../../support/usage.ts'

interface NameOptions {
  readonly wallet: string
  readonly passphraseFile?: string
  readonly born?: string
  readonly clear?: boolean
  readonly json?: boolean
}

const HELP = `
Example:
  stele wallet name "Ana Silva" --born 1980-04-12 --wallet ana.json

From then on, \`stele consent grant\` sends the name to the grantee, encrypted and off the ledger.
Consents that you have already granted keep the name that they had.`

export function registerName(wallet: Command): void {
  contextOptions(wallet.command('name'), { actor: 'person', nodes: 'if named' })
    .description('save the name by which the people you give consent to will find you')
    .argument('[name]', 'your full name')
    .option('--born <date>', 'your date of birth, as YYYY-MM-DD')
    .option('--clear', 'remove the name from the wallet')
    .option('--wallet <file>', 'wallet file (default: from the context)')
    .option(
      '--passphrase-file <file>',
      "file containing the wallet's passphrase (default: STELE_PASSPHRASE, or a prompt)",
    )
    .option('--json', 'print JSON')
    .addHelpText('after', HELP)
    .action(run)
}

async function run(name: string | undefined, options: NameOptions): Promise<void> {
  if ((name === undefined) !== (options.clear === true))
    throw usage('give either a name or --clear')
  const holder = name === undefined ? undefined : holderOf({ ...options, name })
  const passphrase = await passphraseOf(options.passphraseFile)
  await changeWallet(options.wallet, passphrase, (wallet) => wallet.setHolder(holder))
  if (options.json === true) printJson({ holder: holder ?? null })
  else print(holder === undefined ? 'the wallet has no name now' : `saved the name ${holder.name}`)
}
