/** `stele wallet recover`: the patient's two steps in a recovery or a hand-over. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { getAccountRow } from '../../../client/actions/check-account.ts'
import {
  finishRecovery,
  resendPatientNotes,
} from '../../../client/actions/family/finish-recovery.ts'
import type { FamilyOutcome } from '../../../client/actions/family/family-everywhere.ts'
import { attempt } from '../../../client/charts/own-accounts.ts'
import { createKeyRequest, KEY_REQUEST_PREFIX } from '../../../client/family/key-request.ts'
import { createWallet } from '../../../client/wallet.ts'
import type { Wallet } from '../../../client/wallet.ts'
import { changeWallet, saveWallet } from '../../../keystore/wallet-store.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import {
  collect,
  mustBeOf,
  openNodes,
  passphraseOf,
  signingAs,
  unlockWallet,
} from '../../support/command-options.ts'
import { nodeOptions } from '../../support/options/network-options.ts'
import type { NodeOptions } from '../../support/command-options.ts'
import { report } from '../../support/options/family-options.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { holderOf, hospitalName } from '../../support/patient-accounts.ts'
import type { HolderOptions } from '../../support/patient-accounts.ts'
import { memberNumber } from '../../support/names/references.ts'
import { obtainTags } from '../../support/tag-key.ts'

interface RecoverOptions extends NodeOptions {
  readonly wallet: string
  readonly passphraseFile?: string
}

const HELP = `
Example:
  stele wallet recover request --wallet new.json --member city-hospital --out ana.request
  stele guardian recover --for ana --request ana.request     guardians, or two officers
  stele guardian complete --for ana                          one of them, after the delay
  stele wallet recover finish --wallet new.json ACCOUNT_ID

A grown child takes over from a parent with the same two steps. See docs/staff/family.md.`

const REQUEST_HELP = `
Example:
  stele wallet recover request --wallet new.json --member city-hospital lakeside --out ana.request

The request holds no secret. Send it to a guardian or to the hospital, and read the fingerprint to
each person who approves. Running this again shows the same request.`

const FINISH_HELP = `
Example:
  stele wallet recover finish --wallet new.json ACCOUNT_ID@city-hospital --name "Ana Silva"

A guardian or the hospital tells you the account ids. Repeating this is safe.`

const walletOptions = (command: Command, help: string): Command =>
  nodeOptions(command)
    .requiredOption('--wallet <file>', help)
    .option(
      '--passphrase-file <file>',
      "file containing the wallet's passphrase (default: STELE_PASSPHRASE, or a prompt)",
    )

export function registerRecover(wallet: Command): void {
  const recover = wallet
    .command('recover')
    .description('get your accounts into a new wallet, after losing the old one')
    .addHelpText('after', HELP)
  walletOptions(recover.command('request'), 'the new wallet; created if it does not exist')
    .description('create new keys, and a request for your guardians or the hospital')
    .requiredOption(
      '--member <member...>',
      'the hospitals at which you have an account; your guardians can look them up',
      collect(memberNumber),
    )
    .option('--out <file>', 'write the request to this file (default: print it)')
    .addHelpText('after', REQUEST_HELP)
    .action(request)
  walletOptions(recover.command('finish'), 'the new wallet')
    .description('take the accounts into the wallet, once the request is complete')
    .argument('<account...>', 'account ids, each as ID or ID@HOSPITAL', collect(placedAccount))
    .option('--name <name>', 'save your name, and send it again to everyone who holds a consent')
    .option('--born <date>', 'your date of birth, as YYYY-MM-DD')
    .addHelpText('after', FINISH_HELP)
    .action(finish)
}

/** The member is undefined, a number, or a name that is resolved before the command runs. */
type PlacedAccount = [account: Uint8Array, member: number | undefined]

function placedAccount(text: string): unknown[] {
  const [, id, member] = /^([0-9a-f]{64})(?:@(.+))?$/.exec(text) ?? []
  if (id === undefined)
    throw new InvalidArgumentError('Expected an account id of 64 digits, or ID@HOSPITAL.')
  return [fromHex(id), member === undefined ? undefined : memberNumber(member)]
}

async function request(
  options: RecoverOptions & { readonly member: readonly number[]; readonly out?: string },
): Promise<void> {
  const { wallet: path, passphraseFile, out } = options
  const { mustBeWritable } = await import('../../../host/files.ts')
  const { readNewPassphrase } = await import('../../../keystore/new-passphrase.ts')
  // An earlier request may be replaced: it can be made again from its wallet.
  const isRepeat = out !== undefined && existsSync(out) && existsSync(path) && isRequest(out)
  if (out !== undefined && !isRepeat) mustBeWritable(out)
  const nodes = await openNodes(options)
  const add = (wallet: Wallet): ReturnType<typeof createKeyRequest> => {
    mustBeOf(nodes.chain, wallet)
    return createKeyRequest(wallet, options.member)
  }
  const create = async (): Promise<ReturnType<typeof add>> => {
    const wallet = createWallet({ chain: nodes.chain.id })
    const made = add(wallet)
    await saveWallet(path, wallet, await readNewPassphrase(passphraseFile))
    return made
  }
  const { code, keys } = existsSync(path)
    ? await changeWallet(path, await passphraseOf(passphraseFile), add)
    : await create()
  if (out !== undefined) writeFileSync(out, `${code}\n`, { flag: isRepeat ? 'w' : 'wx' })
  const accounts = await Promise.all(
    keys.map(async ({ member, fingerprint }) => ({
      member,
      hospital: await hospitalName(nodes, member),
      fingerprint,
    })),
  )
  await nodes.transport.close()
  if (options.json === true) return printJson({ wallet: path, request: code, accounts })
  print(table([['HOSPITAL', 'FINGERPRINT'], ...accounts.map((a) => [a.hospital, a.fingerprint])]))
  print(out === undefined ? `\n${code}` : `\nwrote the request to ${out}`)
  say(
    `back up ${path} now. Send the request to a guardian or the hospital, and read the fingerprint to each person who approves`,
  )
}

const isRequest = (path: string): boolean =>
  readFileSync(path, 'utf8').startsWith(KEY_REQUEST_PREFIX)

async function finish(
  accounts: readonly PlacedAccount[],
  options: RecoverOptions & HolderOptions,
): Promise<void> {
  const holder = holderOf(options)
  const nodes = await openNodes(options)
  const { wallet, passphrase } = await unlockWallet(options)
  mustBeOf(nodes.chain, wallet)
  const save = (change: (now: Wallet) => void): Promise<void> =>
    changeWallet(options.wallet, passphrase, change).then(() => change(wallet))
  const take = async (account: Uint8Array, member: number | undefined): Promise<number> => {
    const relation = await finishRecovery(nodes, wallet, { account, member })
    await save((now) => {
      now.setAccount(relation, account, { checked: true })
      if (holder !== undefined) now.setHolder(holder)
    })
    if ((await getAccountRow(signingAs(nodes, wallet, relation)))?.suspended === true) {
      say('the account is yours, but suspended: ask the hospital to resume it, then run this again')
      return relation
    }
    say('the account is yours: you can read the chart, and list and revoke consents')
    const { tagKey: held } = wallet.relations[relation]!
    const { tagKey, meanings } = await obtainTags(signingAs(nodes, wallet, relation), account, held)
    await save((now) => {
      now.setTagKey(relation, tagKey)
      for (const meaning of meanings) now.tags(relation).add(meaning)
    })
    return relation
  }
  try {
    const outcomes: FamilyOutcome<number>[] = []
    for (const [account, named] of accounts) {
      const value = await attempt(() => take(account, named), { attempts: 1 })
      const waiting = wallet.relations.find((each) => each.recovered && !each.tagKey)
      const failed = value instanceof SteleError
      const member = named ?? (failed ? waiting : wallet.relations[value])?.member ?? 0
      outcomes.push({ member, account, ...(failed ? { error: value } : { value }) })
    }
    if (holder !== undefined && outcomes.some(({ error }) => !error))
      await resendPatientNotes(nodes, wallet)
    const text = (relation: number): string => `recovered as relation ${relation}`
    await report(nodes, outcomes, { ...options, field: 'relation' }, text)
    if (holder === undefined)
      say(
        'note: clinicians no longer find you by name; to restore that, run this again with --name',
      )
    say(`if a context names the old wallet: stele context add NAME --wallet ${options.wallet}`)
    say('now see what has ended, and check what the old wallet set up: stele wallet review')
  } finally {
    await nodes.transport.close()
  }
}
