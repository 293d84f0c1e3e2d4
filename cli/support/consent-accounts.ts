/** Opens the accounts that a `stele consent` command acts on: the person's own, or a ward's. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { listWalletWards } from '../../client/actions/family/list-wallet-wards.ts'
import { listPatientConsents } from '../../client/actions/patient-consents.ts'
import { ownAccounts } from '../../client/charts/own-accounts.ts'
import type { PatientAccount, StoredConsent } from '../../client/directives/stored.ts'
import { findById } from '../../client/directives/targets.ts'
import type { AccountConsents } from '../../client/directives/targets.ts'
import type { Holder } from '../../client/wallet-holder.ts'
import type { Ward } from '../../client/wallet-wards.ts'
import type { Wallet } from '../../client/wallet.ts'
import { changeWallet } from '../../keystore/wallet-store.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { openPerson, unlockWallet } from './command-options.ts'
import type { Person, PersonOptions } from './command-options.ts'
import { say } from './output.ts'
import { hospitalName, isRelationGiven, openWholeWallet } from './patient-accounts.ts'
import { prefixOf } from './names/references.ts'

export interface AccountsOptions extends PersonOptions {
  readonly allHospitals?: boolean
  readonly for?: string
}

/** What a command acts on if the user chooses neither one account nor `--all-hospitals`. */
type DefaultScope = 'first' | 'all'

export interface ConsentAccount extends PatientAccount {
  /** The wallet's account that signs. */
  readonly relation: number
  /** Why the ledger could not prove the account just now. */
  readonly error?: SteleError
}

export interface Patient {
  readonly person: Person
  /** The accounts to act on. */
  readonly accounts: readonly ConsentAccount[]
  /** Every account of this patient that the wallet has. */
  readonly known: readonly ConsentAccount[]
  /** The patient has other accounts, and the user did not pick this one. */
  readonly isOneOfSeveral: boolean
  /** Undefined for a ward. */
  readonly holder: Holder | undefined
  /** Saves what the dictionaries have learned. */
  remember(): Promise<void>
}

export const forOption = (command: Command): Command =>
  command.addOption(
    new Option(
      '--for <patient>',
      'act as the representative of this patient: their name in your wallet, NAME@HOSPITAL or an account id',
    ).conflicts('relation'),
  )

export function ownAccountsOf(wallet: Wallet): ConsentAccount[] {
  return wallet.relations.flatMap(
    ({ index: relation, member, account: patient, tagKey, acting }) => {
      if (patient === undefined || acting) return []
      const tags = tagKey && wallet.tags(relation)
      return [{ relation, member, patient, account: wallet.account(relation), tags }]
    },
  )
}

/** The accounts that `text` names, and all accounts of that person. Throws `USAGE_NAME_*`. */
export async function wardAccountsOf(
  { client, wallet }: Person,
  text: string,
): Promise<{ readonly named: ConsentAccount[]; readonly known: ConsentAccount[] }> {
  const prefix = prefixOf(text)
  let wards = wallet.wards.named(text)
  if (wards.length === 0) {
    const all = wallet.wards.list()
    const hospitals = await Promise.all(all.map(({ member }) => hospitalName(client, member)))
    wards = all.filter(
      ({ label, account }, i) =>
        `${label}@${hospitals[i]}`.toLowerCase() === text.toLowerCase() ||
        (prefix !== undefined && toHex(account).startsWith(prefix)),
    )
  }
  const people = new Set(wards.map(({ label }) => label.toLowerCase()))
  if (people.size !== 1) {
    const code = people.size === 0 ? 'USAGE_NAME_UNKNOWN' : 'USAGE_NAME_AMBIGUOUS'
    const message = `"${text}" must name one person whom this wallet represents`
    throw new SteleError({ code, message })
  }
  const accountOf = ({ relation, member, account: patient }: Ward): ConsentAccount => {
    const tags = wallet.wards.tags(patient)
    return { relation, member, patient, account: wallet.account(relation), tags }
  }
  const known = wallet.wards.named(wards[0]!.label)
  // Each hospital attests for itself, so a takeover may have reached only some accounts.
  const listed = known.length > 1 ? await listWalletWards(client, wallet) : []
  const isOnlyGuarded = ({ account }: Ward): boolean => {
    const roles = listed.filter(({ subject }) => equalBytes(subject, account))
    return roles.length > 0 && !roles.some(({ isRepresentative }) => isRepresentative)
  }
  const skipped = wards.every(isOnlyGuarded) ? [] : known.filter(isOnlyGuarded)
  for (const { member } of skipped)
    say(`note: ${await hospitalName(client, member)} is left out; you are only a guardian there`)
  const accountsOf = (list: readonly Ward[]): ConsentAccount[] =>
    list.filter((ward) => !skipped.includes(ward)).map(accountOf)
  return { named: accountsOf(wards), known: accountsOf(known) }
}

/** Runs `use`, and closes the connections. */
export async function withPatient(
  options: AccountsOptions,
  command: Command,
  use: (patient: Patient) => Promise<void>,
  byDefault: DefaultScope = 'first',
): Promise<void> {
  const isAllByDefault = byDefault === 'all' && !isRelationGiven(command)
  const isWide = options.allHospitals === true || options.for !== undefined || isAllByDefault
  const person = await (isWide ? openWholeWallet : openPerson)(options)
  try {
    const chosen = await (options.for === undefined
      ? chooseOwn(person, options, command, isAllByDefault)
      : chooseWard(person, options.for, options, isAllByDefault))
    const counts = chosen.known.map(({ tags }) => tags?.meanings().length)
    await use({ ...chosen, person, remember: () => remember(chosen.known, counts, options) })
  } finally {
    await person.client.transport.close()
  }
}

type Chosen = Omit<Patient, 'person' | 'remember'>

async function chooseOwn(
  { client, wallet, relation }: Person,
  { allHospitals }: AccountsOptions,
  command: Command,
  isAllByDefault: boolean,
): Promise<Chosen> {
  const known = ownAccountsOf(wallet)
  const { holder } = wallet
  const at = (index: number): ConsentAccount => known.find((each) => each.relation === index)!
  if (allHospitals !== true && !(isAllByDefault && known.length > 1)) {
    const isOneOfSeveral = known.length > 1 && !isRelationGiven(command)
    return { accounts: [at(relation)], known, holder, isOneOfSeveral }
  }
  const proven = await ownAccounts(client, wallet, { withoutErased: true })
  const accounts = proven.map((each) => ({ ...at(each.relation), ...each }))
  return { accounts, known, holder, isOneOfSeveral: false }
}

async function chooseWard(
  person: Person,
  text: string,
  { allHospitals }: AccountsOptions,
  isAllByDefault: boolean,
): Promise<Chosen> {
  const { named, known } = await wardAccountsOf(person, text)
  const accounts = allHospitals === true ? known : isAllByDefault ? named : named.slice(0, 1)
  return { accounts, known, holder: undefined, isOneOfSeveral: named.length > accounts.length }
}

async function remember(
  accounts: readonly ConsentAccount[],
  counts: readonly (number | undefined)[],
  options: AccountsOptions,
): Promise<void> {
  const learned = accounts.map(({ tags }, i) => tags?.meanings().slice(counts[i]) ?? [])
  if (learned.flat().length === 0) return
  await changeWallet(options.wallet, (await unlockWallet(options)).passphrase, (wallet) => {
    for (const [i, { patient, account, relation }] of accounts.entries()) {
      for (const meaning of learned[i]!) {
        const isOwn = equalBytes(patient, account.id)
        const tags = isOwn ? wallet.tags(relation) : wallet.wards.tags(patient)
        tags?.add(meaning)
      }
    }
  })
}

/** For a command that acts at all hospitals by default: warns if the user chose only `at`. */
export async function scopeWarnings(
  { person, accounts, known }: Patient,
  at: ConsentAccount,
  command: Command,
): Promise<string[]> {
  const isChosen = isRelationGiven(command) || command.opts().for !== undefined
  if (!isChosen || accounts.length !== 1 || known.length === 1) return []
  const name = await hospitalName(person.client, at.member)
  return [`this covers only the account at ${name}; nothing changes at the other hospitals`]
}

export type ListedAccount = ConsentAccount & AccountConsents

/** The consents of each account. A node tells a former representative that there is no such account. */
export function listAt(
  { person: { client } }: Pick<Patient, 'person'>,
  accounts: readonly ConsentAccount[],
): Promise<ListedAccount[]> {
  return Promise.all(
    accounts.map(async (at) => ({
      ...at,
      stored: await listPatientConsents(client, at).catch(explainUnlisted),
    })),
  )
}

export function explainUnlisted(cause: unknown): never {
  if (errorCode(cause) !== 'RPC_NOT_FOUND') throw cause
  const message = 'you are not a current representative of this patient'
  throw new SteleError({ code: 'NOT_REPRESENTATIVE', message, cause })
}

/** Looks in the chosen accounts, which it returns as `all`, and then in the patient's others. */
export async function findConsent(
  patient: Patient,
  id: Uint8Array,
): Promise<{ at: ListedAccount; consent: StoredConsent; all: ListedAccount[] }> {
  const all = await listAt(patient, patient.accounts)
  const others = patient.known.filter(
    (each) => !all.some((at) => equalBytes(at.patient, each.patient)),
  )
  const found = findById(all, id) ?? findById(await listAt(patient, others), id)
  if (found !== undefined) return { ...found, all }
  const message = 'no account of this patient has a consent with this id'
  throw new SteleError({ code: 'CONSENT_NOT_FOUND', message, details: { consent: toHex(id) } })
}
