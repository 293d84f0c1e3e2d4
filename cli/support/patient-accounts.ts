/** Helpers of the commands that deal with a person at several hospitals. */
import type { Command } from 'commander'
import type { ListedPatient } from '../../client/actions/list-patients.ts'
import { sourceFinder } from '../../client/charts/sources.ts'
import type { Client } from '../../client/create-client.ts'
import { checkHolder } from '../../client/wallet-holder.ts'
import type { Holder } from '../../client/wallet-holder.ts'
import { toHex } from '../../primitives/bytes.ts'
import { openPerson, unlockWallet } from './command-options.ts'
import type { Person, PersonOptions } from './command-options.ts'
import { plain, table } from './output.ts'
import { dayText, usage } from './usage.ts'

/** Enough digits that nobody can get an account that begins like another's by trying. */
const ID_DIGITS = 16

/** Whether the user named one account, rather than leaving `--relation` at its default. */
export const isRelationGiven = (command: Command): boolean =>
  command.getOptionValueSource('relation') === 'cli'

/** For a command that acts at all accounts: the wallet's first card may never have been enrolled. */
export async function openWholeWallet(options: PersonOptions): Promise<Person> {
  const { wallet } = await unlockWallet(options)
  const relation = wallet.relations.find(({ account, acting }) => account && !acting)?.index ?? 0
  // The same object, because it remembers the passphrase.
  return openPerson(Object.assign(options, { relation }))
}

export interface HolderOptions {
  readonly name?: string
  readonly born?: string
}

/** From `--name` and `--born`. Undefined if neither is given. */
export function holderOf({ name, born }: HolderOptions): Holder | undefined {
  if (name !== undefined) return checkHolder({ name, birthDate: born })
  if (born === undefined) return undefined
  throw usage('--born needs --name')
}

/** For messages, which must appear also when no node answers. */
export async function hospitalName(client: Client, member: number): Promise<string> {
  const founder = client.chain.genesis.members.find((each) => each.member === member)
  if (founder !== undefined) return founder.name
  const [found] = await Promise.allSettled([sourceFinder(client, {})(member)])
  return found.status === 'fulfilled' ? found.value.name : `member ${member}`
}

export function patientsTable(patients: readonly ListedPatient[]): string {
  const rows = patients.map(({ name, birthDate, accounts }) => [
    toHex(accounts[0]!.subject).slice(0, ID_DIGITS),
    plain(name) || '(no name given)',
    birthDate,
    accounts.map(({ source }) => source.name).join(', '),
    dayText(Math.max(...accounts.map(({ until }) => until)) - 1),
  ])
  return table([['ID', 'NAME', 'BORN', 'HOSPITALS', 'CONSENT UNTIL'], ...rows])
}
