/** `stele wallet merges`: the patient's side of a merge of her accounts. */
import { Option, type Command } from 'commander'
import { agreeToMerge, releaseRefusals } from '../../../client/actions/merges.ts'
import {
  applyToMerged,
  listOwnMerges,
  type OwnMerge,
} from '../../../client/portal/sharing/merged.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { withPatient, type AccountsOptions, type Patient } from '../../support/consent-accounts.ts'
import { print, printJson } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'
import { usage } from '../../support/usage.ts'

interface Options extends AccountsOptions {
  readonly agree?: string
  readonly decline?: string
  readonly apply?: boolean
  readonly release?: boolean
}

const HELP = `
Examples:
  stele wallet merges --as ana
  stele wallet merges --as ana --agree 3fa9c1
  stele wallet merges --as ana --apply`

const short = (id: string): string => id.slice(0, 12)

export function registerMerges(wallet: Command): void {
  const merges = wallet
    .command('merges')
    .description('show which of your accounts a hospital has merged, and decide what waits for you')
    .option('--agree <account>', 'state that this account is yours too')
    .addOption(new Option('--decline <account>', 'state that it is not').conflicts('agree'))
    .option('--apply', 'sign your consents and refusals for all merged accounts in this wallet')
    .option('--release', "end another account's refusals that an unmerge has left on yours")
    .addHelpText('after', HELP)
  personOptions(merges).action((options: Options, command: Command) =>
    withPatient({ ...options, allHospitals: true }, command, (patient) => run(patient, options)),
  )
}

async function run(patient: Patient, options: Options): Promise<void> {
  const { client, wallet } = patient.person
  const sharer = { client, wallet, relations: patient.accounts.map(({ relation }) => relation) }
  const before = await listOwnMerges(sharer)
  const named = options.agree ?? options.decline
  if (named !== undefined) {
    const asked = before
      .flatMap(({ at, questions }) => questions.map(({ other }) => ({ ...at, other })))
      .filter(({ other }) => named !== '' && other.startsWith(named))
    if (new Set(asked.map(({ other }) => other)).size !== 1)
      throw usage('name one account that `stele wallet merges` asks you about')
    const agrees = options.agree !== undefined
    for (const { account, other } of asked)
      await agreeToMerge(client, { other: fromHex(other), agrees }, { account })
  }
  for (const { at } of before.filter(({ kept }) => options.release === true && kept > 0))
    await releaseRefusals(client, { account: at.patient }, { account: at.account })
  const saving = { holder: patient.holder, saveWallet: () => patient.remember() }
  for (const { error } of options.apply ? await applyToMerged(sharer, saving) : [])
    if (error !== undefined) throw error

  const merges = await listOwnMerges(sharer)
  if (options.json === true)
    return printJson(merges.map(({ at, ...rest }) => ({ account: at.patient, ...rest })))
  if (merges.length === 0) print('no merged accounts')
  for (const each of merges) {
    const { patient: id, member } = each.at
    print(`Account ${short(toHex(id))} at ${await hospitalName(client, member)}:`)
    for (const line of linesOf(each)) print(`  ${line}`)
  }
}

function* linesOf({
  merged,
  held,
  unheld,
  questions,
  inherited,
  kept,
}: OwnMerge): Generator<string> {
  yield merged
    ? `One patient has the accounts ${merged.map(short).join(', ')}.`
    : 'It is not merged.'
  for (const id of unheld)
    yield `This wallet does not hold ${short(id)}, so your consents do not share its records. Ask the hospital for an invitation.`
  for (const { other, agreed } of questions) {
    yield agreed
      ? `You agreed to a merge with ${short(other)}. Its wallet must agree too.`
      : `Is ${short(other)} your account too? Answer with --agree or --decline.`
  }
  if (inherited > 0) yield "Another account's refusals close all of it to those whom they name."
  if (held.length > 0) yield `--apply gives it the same choices as ${held.map(short).join(', ')}.`
  if (kept > 0) yield 'Refusals of an account that was unmerged still hold. --release ends them.'
}
