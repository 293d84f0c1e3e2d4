/** What the erasure commands share: who acts, and the question before the irreversible step. */
import { createInterface } from 'node:readline/promises'
import { Option } from 'commander'
import type { Command } from 'commander'
import type { Account } from '../../../client/account.ts'
import type { Client } from '../../../client/create-client.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { integer, openDesk, openPerson } from '../command-options.ts'
import { nodeOptions } from './network-options.ts'
import type { NodeOptions, Person } from '../command-options.ts'
import { accountId, relationNumber } from '../names/references.ts'
import { usage } from '../usage.ts'

export interface ErasureOptions extends NodeOptions {
  readonly wallet?: string
  readonly passphraseFile?: string
  readonly relation: number
  readonly config?: string
  readonly subject?: Uint8Array
  readonly wait?: number
  readonly yes?: boolean
}

export const ERASURE_DELAY_HELP = `
With --config, or soon after a claim or a recovery, the records close at once but their keys are
destroyed after 7 days. Until then the governance key can undo the erasure: see \`stele erasure\`.`

export function erasureOptions(command: Command): Command {
  return nodeOptions(command, { actor: 'either' })
    .option('--wallet <file>', "act as the patient: the patient's encrypted wallet file")
    .option(
      '--passphrase-file <file>',
      "file containing the wallet's passphrase (default: STELE_PASSPHRASE, or a prompt)",
    )
    .option(
      '--relation <n>',
      "which of the wallet's accounts, by its institution's name or its number in `stele wallet show`",
      relationNumber,
      0,
    )
    .addOption(
      new Option(
        '--config <file>',
        'act as the institution that keeps the chart: its custodian configuration',
      ).conflicts(['wallet', 'relation', 'passphraseFile']),
    )
    .option(
      '--subject <patient>',
      "the patient's name, identifier or account id; needed as an institution",
      accountId,
    )
    .option(
      '--wait <s>',
      'wait this many seconds for all members to confirm, and exit with 5 if some have not',
      integer(1, 86_400),
    )
}

export interface Actor {
  readonly client: Client
  readonly subject: Uint8Array
  /** Set if the patient acts. */
  readonly person?: Person
  /** All accounts of the wallet, if one acts. */
  readonly accounts?: readonly Account[]
}

/** Runs `work` as the patient or as the institution, and closes the connections. */
export async function withActor(
  command: Command,
  work: (actor: Actor) => Promise<void>,
): Promise<void> {
  const options = command.opts<ErasureOptions>()
  const { wallet, config, subject } = options
  if (config !== undefined) {
    if (subject === undefined) throw usage('--config needs --subject')
    const institution = await openDesk(options as ErasureOptions & { config: string })
    return work({ client: institution.client, subject }).finally(() => institution.close())
  }
  if (wallet === undefined)
    throw usage('give --wallet as the patient, --config as the custodian, or --as NAME')
  const person = await openPerson(options as ErasureOptions & { wallet: string })
  const { client } = person
  const own = client.signer().id
  const isOwn = subject === undefined || equalBytes(subject, own)
  const accounts = person.wallet.relations
    .filter(({ account, acting }) => account && !acting)
    .map(({ index }) => person.wallet.account(index))
  return work({ client, subject: subject ?? own, accounts, ...(isOwn && { person }) }).finally(() =>
    client.transport.close(),
  )
}

interface Terminal {
  readonly input: NodeJS.ReadableStream & { readonly isTTY?: boolean }
  readonly output: NodeJS.WritableStream & { readonly isTTY?: boolean }
}

const ownTerminal = (): Terminal => ({ input: process.stdin, output: process.stderr })

/** Call it first, so that a script fails before anything is opened. */
export function requireWayToConfirm({ yes }: Pick<ErasureOptions, 'yes'>): void {
  const { input, output } = ownTerminal()
  if (yes === true || (input.isTTY === true && output.isTTY === true)) return
  throw new SteleError({
    code: 'USAGE_NOT_CONFIRMED',
    message: 'an erasure cannot be undone, and there is no terminal to ask; add --yes to erase',
  })
}

/** Throws `USAGE_NOT_CONFIRMED` unless the person types "erase". */
export async function confirmErasure(warning: string, terminal = ownTerminal()): Promise<void> {
  const lines = createInterface(terminal)
  const ended = new Promise<string>((resolve) => lines.once('close', () => resolve('')))
  const question = `${warning}\nThis cannot be undone. Type "erase" to continue: `
  // Ctrl-C and Ctrl-D reject the question, and mean no.
  const answer = await Promise.race([lines.question(question).catch(() => ''), ended])
  lines.close()
  if (answer.trim().toLowerCase() === 'erase') return
  throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message: 'nothing was erased' })
}
