import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { certifyAttribute, getBlock, getHead, getStateProof, sendAndWait } from '../../client/actions/index.ts'
import type { ConfirmedReceipt } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { ATTRIBUTES } from '../../primitives/calls/attributes.ts'
import type { Attribute } from '../../primitives/calls/attributes.ts'
import { accountRow, ENROLLED_KINDS, identityCalls } from '../../primitives/calls/identity.ts'
import type { Account, AccountKey } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import type { Schema } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import { readCard } from '../../institution/card-file.ts'
import { collect, hexBytes, institutionOptions, integer, openDesk } from '../support/command-options.ts'
import { enrol as enrolOnce } from '../../institution/enrolment.ts'
import type { EnrolledKind } from '../../institution/enrolment.ts'
import { print, printJson, say, table } from '../support/output.ts'

const DAY_MS = 86_400_000
interface DeskOptions { readonly config: string; readonly rpc: readonly string[]; readonly json?: boolean }

export function register(program: Command): void {
  const identity = program.command('identity').description('what an institution does for its accounts: enrol, certify, suspend when a key is stolen').addHelpText('after', `
Examples:
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card
  stele identity certify --config city-hospital/custodian.yaml --account HEX --attribute role --value physician
  stele identity suspend --config city-hospital/custodian.yaml --account HEX`)
  institutionOptions(identity.command('enrol')
    .description('enrol an account with the keys on a card')
    .addOption(new Option('--kind <kind>', 'kind of account').choices(ENROLLED_KINDS).makeOptionMandatory())
    .requiredOption('--card <file>', 'card made by `stele wallet new`, or by `stele wallet card` for an account that is enrolled'))
    .addHelpText('after', `
Examples:
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card

The custodian keeps the tag key of a patient and must be running; it remembers which account a card became, so the same card again gives the same account,
also after a failure half-way. After the custodian was restored from an older copy, a card that \`stele wallet card\` wrote gives back the tag key of its account.`)
    .action(enrol)
  institutionOptions(identity.command('certify')
    .description('certify an attribute of an account')
    .requiredOption('--account <hex>', 'the account', hexBytes(32))
    .addOption(new Option('--attribute <name>', 'what is certified').choices(ATTRIBUTES).makeOptionMandatory())
    .requiredOption('--value <word>', 'for example physician, cardiology, active')
    .option('--days <n>', 'how long it holds', integer(1, 3650), 365))
    .addHelpText('after', `
Examples:
  stele identity certify --config city-hospital/custodian.yaml --account HEX --attribute role --value physician
  stele identity certify --config city-hospital/custodian.yaml --account HEX --attribute licence --value active --days 730`)
    .action(({ account, attribute, value, days, ...options }: DeskOptions & { account: Uint8Array; attribute: Attribute; value: string; days: number }) => carryOut(options, (client) =>
      certifyAttribute(client, { account, attribute, value: attribute === 'organisation' ? Number(value) : value, untilMs: Date.now() + days * DAY_MS }), `${attribute} ${value} certified for ${days} days`))
  registerSuspension(identity)
  institutionOptions(identity.command('history')
    .description('list what the institution\'s operator key did to accounts since a block: after a theft, what the thief did with it')
    .requiredOption('--since <height>', 'first block looked at', integer(1, Number.MAX_SAFE_INTEGER)))
    .addHelpText('after', `
Examples:
  stele identity history --config city-hospital/custodian.yaml --since 1042

Suspend every account that you do not know, or whose certificate or resumption is not yours.`)
    .action(history)
}

/** The state has no list of accounts by institution: the blocks are read. */
async function history({ since, ...options }: DeskOptions & { since: number }): Promise<void> {
  const desk = await openDesk(options)
  const { client } = desk
  const found: { height: number; call: string; account: string; what: string }[] = []
  try {
    const { committed } = await getHead(client)
    for (let height = since; height <= committed.height; height++) {
      const { transactions, receipts } = await getBlock(client, { height }, { bodies: true })
      for (const [i, bytes] of transactions!.entries()) {
        const { id, body } = decodeTransaction(fromHex(bytes), client.chain.id)
        if (body.contract !== 'identity' || !equalBytes(body.account, client.signer().id) || decode(receiptSchema, fromHex(receipts![i]!)).code !== 'OK') continue
        const { account = id, kind, attribute } = decode(identityCalls[body.call as keyof typeof identityCalls] as Schema<{ account?: Uint8Array; kind?: string; attribute?: string }>, body.args)
        found.push({ height, call: body.call, account: toHex(account), what: kind ?? attribute ?? '' })
      }
    }
  } finally {
    await desk.close()
  }
  if (options.json === true) return printJson(found)
  print(table([['BLOCK', 'CALL', 'ACCOUNT', 'WHAT'], ...found.map(({ height, call, account, what }) => [String(height), call, account, what])]))
}

interface AccountOptions extends DeskOptions { readonly account: Uint8Array }

/** What an institution does at once when a key of an account is stolen, and afterwards. */
function registerSuspension(identity: Command): void {
  const command = (name: string, description: string): Command => institutionOptions(identity.command(name).description(description).requiredOption('--account <hex>', 'the account', hexBytes(32)))
  command('suspend', 'stop an account at once: it decides nothing, and its consents do not count')
    .addHelpText('after', `
Examples:
  stele identity suspend --config city-hospital/custodian.yaml --account HEX

A wallet file holds the keys of every relation: when it is stolen, every institution in it suspends its account, and the person begins a new wallet file.
For an institution that has left the chain any other does it, each once.
Revoking stays possible. \`stele identity resume\` lets the account act again.`)
    .action(({ account, ...options }: AccountOptions) => carryOut(options, (client) =>
      sendAndWait(client, { contract: 'identity', call: 'suspend', args: { account } }), 'suspended; it decides nothing until it is resumed'))
  command('resume', 'let a suspended account act again, without the keys that a thief has or added')
    .option('--without <hex...>', 'keys that the account shall have no longer, as `identity keys` lists them', collect(accountKey))
    .addHelpText('after', `
Examples:
  stele identity keys --config city-hospital/custodian.yaml --account HEX
  stele identity resume --config city-hospital/custodian.yaml --account HEX --without KEY`)
    .action(({ account, without = [], ...options }: AccountOptions & { readonly without?: AccountKey[] }) => carryOut(options, (client) =>
      sendAndWait(client, { contract: 'identity', call: 'resume', args: { account, without } }), 'resumed'))
  command('keys', 'list the keys of an account, each with the height from which it counts')
    .addHelpText('after', `
Examples:
  stele identity keys --config city-hospital/custodian.yaml --account HEX

Suspend the account first, and take no list of an earlier block than that: until then a thief can add further keys.`)
    .action(async ({ account, ...options }: AccountOptions) => {
      const desk = await openDesk(options)
      // Proven: a node could leave out the key that a thief added, and the account be resumed with it.
      const { value, height } = await getStateProof(desk.client, { kind: 'account', id: account }).finally(() => desk.close())
      if (value === undefined) throw new SteleError({ code: 'RPC_NOT_FOUND', message: 'there is no such account', details: { account: toHex(account), height } })
      const { kind, suspended, ...row } = decode(accountRow, value)
      const listed = (keys: Account['signKeys']) => keys.map(({ key, from }) => ({ key: toHex(key), from: Number(from) }))
      const [signKeys, sealKeys] = [listed(row.signKeys), listed(row.sealKeys)]
      if (options.json === true) return printJson({ kind, suspended, height, signKeys, sealKeys })
      print(`${kind}${suspended ? ', suspended' : ''}, at block ${height}`)
      for (const [use, keys] of [['signs', signKeys], ['opens', sealKeys]] as const) for (const { key, from } of keys) print(`${use}  ${key}  from block ${from}`)
    })
}

/** Has a transaction of the institution sent, and tells what it did. */
async function carryOut(options: DeskOptions, send: (client: Client) => Promise<ConfirmedReceipt>, text: string): Promise<void> {
  const desk = await openDesk(options)
  const { id, height } = await send(desk.client).finally(() => desk.close())
  if (options.json === true) printJson({ transaction: toHex(id), height })
  else print(`${text} (block ${height})`)
}

/** Signing keys have an algorithm byte before them, keys to which others seal have none. */
function accountKey(value: string): AccountKey {
  if (!/^(?:[0-9a-f]{2})?[0-9a-f]{64}$/.test(value)) throw new InvalidArgumentError('a key as `stele identity keys` lists it')
  return { kind: value.length === 64 ? 'seal' : 'sign', value: fromHex(value) }
}

async function enrol({ kind, card: path, ...options }: DeskOptions & { kind: EnrolledKind; card: string }): Promise<void> {
  const card = await readCard(path)
  const desk = await openDesk(options)
  const forgetful = (): void => say('note: the custodian does not answer, so nobody remembers which account this card becomes')
  const { account, height, isNew } = await enrolOnce(desk, kind, card, forgetful).finally(() => desk.close())
  if (!isNew) say('note: this card had been enrolled before; it keeps its account')
  if (options.json === true) printJson({ account: toHex(account), height })
  else print(toHex(account))
}
