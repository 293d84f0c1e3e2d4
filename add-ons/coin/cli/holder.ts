/** The commands that persons and institutions share: read, pay, hold, release and refund. */
import { Option, type Command } from 'commander'
import type { Client } from '../../../client/create-client.ts'
import { coinError } from '../client/errors.ts'
import * as coins from '../client/index.ts'
import { provenMember } from '../client/payments.ts'
import { COIN_LIMITS, POOL } from '../../../primitives/calls/coin.ts'
import { integer } from '../../../cli/support/command-options.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'

/** For held payments, so that a busy account's balance comes quickly. */
const LINES_SEARCHED = 2_000

export interface Holder {
  usage(line: string): string
  options(command: Command): Command
  open(options: object): Promise<{ readonly client: Client; close(): Promise<void> }>
}

/** The JSON, and the text. */
type Answer = readonly [object, string]
type Action<O> = (client: Client, args: string[], options: O) => Promise<Answer>
interface Runnable {
  run<O>(action: Action<O>, ...options: Option[]): void
}

export const commandsOf =
  (parent: Command, holder: Holder) =>
  (name: string, description: string, example: string): Runnable => ({
    run<O>(action: Action<O>, ...own: Option[]) {
      const command = parent.command(name).description(description)
      for (const option of own) command.addOption(option)
      holder.options(command).addHelpText('after', `\nExamples:\n  ${holder.usage(example)}`)
      command.action(async () => {
        const options = command.opts()
        const { client, close } = await holder.open(options)
        const [json, text] = await action(client, command.args, options as O).finally(close)
        if (options['json'] === true) printJson(json)
        else print(text)
      })
    },
  })

export const done = (outcome: coins.CoinOutcome, what: string): Answer => [
  outcome,
  outcome.isNew ? what : `nothing changed; this was done before: ${what}`,
]

export const referenceOption = (): Option =>
  new Option(
    '--reference <text>',
    "names it, such as a bill's number; a repeat with the same one changes nothing",
  ).makeOptionMandatory()

export const amountOf = (text = ''): number => (/^\d+$/.test(text) ? Number(text) : Number.NaN)

const memberNames = async (client: Client): Promise<Map<number, string>> =>
  new Map(
    (await client.call('identity_members', {})).items.map(({ member, name }) => [member, name]),
  )

/** A name counts only as the ledger proves it, so that no node can redirect a payment. */
export async function memberOf(client: Client, text = ''): Promise<number> {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  const names = await memberNames(client)
  const [member] = [...names].find(([, name]) => name === text) ?? []
  if (member !== undefined && (await provenMember(client, member)).name === text) return member
  throw coinError(
    'COIN_INPUT_INVALID',
    `no member has this name; they are ${[...names.values()].join(', ')}`,
  )
}

async function namer(client: Client): Promise<(party: coins.CoinParty) => string> {
  const names = await memberNames(client)
  return (party) => names.get(Number(party)) ?? String(party)
}

async function escrowOf(client: Client, prefix = ''): Promise<string> {
  if (/^[0-9a-f]{64}$/.test(prefix)) return prefix
  const { lines } = await coins.getStatement(client)
  const found = lines.filter((line) => line.reason === 'hold' && line.reference.startsWith(prefix))
  if (found.length === 1 && prefix.length >= 8) return found[0]!.reference
  throw coinError('COIN_INPUT_INVALID', 'give eight or more digits of the id of one held payment')
}

const short = (cell: string): string => (/^[0-9a-f]{64}$/.test(cell) ? cell.slice(0, 8) : cell)

export function addHolderCommands(parent: Command, holder: Holder): void {
  const add = commandsOf(parent, holder)
  add('balance', "show the balance, held payments and the pool's balance", 'balance').run(
    async (client) => {
      const { balance, held, omitted } = await coins.getStatement(client, { last: LINES_SEARCHED })
      if (omitted > 0) say('note: older held payments are listed only by `statement --json`')
      const [supply, nameOf] = await Promise.all([coins.getSupply(client), namer(client)])
      const rows = held.map(({ escrow, party, isPayer, amount, untilMs }) => [
        `held ${short(escrow)}`,
        `${amount} ${isPayer ? 'for' : 'from'} ${short(nameOf(party))}`,
        untilMs === null ? "as a study's reward" : `until ${new Date(untilMs).toISOString()}`,
      ])
      const text = table([
        ['balance', String(balance), ''],
        ...rows,
        ['shared pool', String(supply.pool)],
      ])
      return [{ balance, held, supply }, text]
    },
  )
  add('statement', 'list every movement of the account', 'statement --csv').run<{
    csv?: true
    pool?: true
  }>(
    async (client, _args, { csv, pool }) => {
      const statement = await coins.getStatement(client, pool && { account: POOL })
      const nameOf = await namer(client)
      // `print` adds the last line feed.
      if (csv) return [statement, coins.statementCsv(statement, nameOf).slice(0, -1)]
      return [statement, table(coins.statementRows(statement, nameOf).map((row) => row.map(short)))]
    },
    new Option('--csv', 'print CSV').conflicts('json'),
    ...(parent.name() === 'institution' ? [new Option('--pool', 'of the shared pool')] : []),
  )
  add(
    'pay <to> <amount>',
    "pay a member, by its name or number, or a person's coin address",
    'pay lakeside-clinic 500 --reference bill-17',
  ).run<{ reference: string }>(async (client, [payee = '', amount], { reference }) => {
    const to = /^coin-.{64}/.test(payee) ? payee : await memberOf(client, payee)
    const paid = await coins.payCoins(client, { to, amount: amountOf(amount), reference })
    return done(paid, `paid ${amount} coins; statements show it as ${short(paid.reference)}`)
  }, referenceOption())
  add(
    'hold <provider> <amount>',
    'lock coins for a provider until you confirm the service',
    'hold lakeside-clinic 900 --reference visit-3 --service "eye test"',
  ).run<{ reference: string; service: string; days: number }>(
    async (client, [provider, amount], { reference, service, days }) => {
      const terms = { to: await memberOf(client, provider), amount: amountOf(amount) }
      const held = await coins.holdCoins(client, { ...terms, reference, service, days })
      return done(held, `held ${amount} coins as ${short(held.escrow)}`)
    },
    referenceOption(),
    new Option(
      '--service <text>',
      'what it is for; only a salted hash is sent',
    ).makeOptionMandatory(),
    new Option('--days <n>', 'after which you can take the coins back')
      .argParser(integer(1, COIN_LIMITS.holdDaysMax))
      .default(30),
  )
  add('release <id>', 'confirm the service, and pay the held coins', 'release 3f9a61c2').run(
    async (client, [id]) =>
      done(await coins.releaseCoins(client, await escrowOf(client, id)), 'paid the provider'),
  )
  add(
    'refund <id>',
    'return held coins: as the provider, or as the payer after the timeout',
    'refund 3f9a61c2',
  ).run(async (client, [id]) =>
    done(await coins.refundCoins(client, await escrowOf(client, id)), 'paid the payer back'),
  )
}
