/** Checks a wallet file against the ledger, and turns it into what this browser keeps. */
import { checkAccount, createClient, exportWallet, getAccountRow, getDirectories } from 'stele'
import { toHex, type Wallet } from 'stele'
import { errorCode, newRecoveryCode, parseWalletFile } from 'stele/portal'
import type { UnopenedWallet, WalletCopy } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { reportDevice } from '../mail/new-device.ts'
import { text } from '../text/wallet-file.ts'
import { UserError } from '../ui/states.tsx'
import type { Keyring } from './vault.ts'

const FILE_BYTES_MAX = 64 * 1024 * 1024
const PROBLEMS: Readonly<Record<string, string>> = {
  KEYSTORE_MALFORMED: text.notAWallet,
  KEYSTORE_KIND: text.keyFile,
  KEYSTORE_WRONG_PASSPHRASE: text.wrongPassphrase,
  KEYSTORE_DAMAGED: text.damaged,
  CLIENT_WALLET_INVALID: text.damaged,
  CLIENT_ACCOUNT_NOT_OWN: text.notOwn,
}

interface WorkingAccount {
  readonly index: number
  /** In hex. Absent for a staff account. */
  readonly patient?: string
  readonly hasChart: boolean
  readonly staffName?: string | undefined
}

export function explainFileProblem(error: unknown): never {
  const problem = PROBLEMS[errorCode(error) ?? '']
  throw problem === undefined ? error : new UserError(problem)
}

export async function readWalletFile({ settings }: Network, file: File): Promise<UnopenedWallet> {
  if (file.size > FILE_BYTES_MAX) throw new UserError(text.notAWallet)
  const unopened = parseWalletFile(new Uint8Array(await file.arrayBuffer()))
  if (unopened.chain !== settings.chain) throw new UserError(text.otherNetwork)
  return unopened
}

/** Undefined if the nodes refuse the relation's keys. */
async function proveAccount(
  network: Network,
  wallet: Wallet,
  index: number,
): Promise<WorkingAccount | undefined> {
  const { transport, chain } = network.client
  const account = wallet.account(index)
  const client = createClient({ transport, chain, account })
  const row = await getAccountRow(client).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
  })
  if (row === undefined || (row.suspended && row.kind !== 'patient')) return undefined
  await checkAccount(client, wallet, index)
  if (row.kind === 'patient')
    return { index, patient: toHex(account.id), hasChart: !wallet.relations[index]!.acting }
  const [directory] = await getDirectories(client, {
    members: [row.member],
    accounts: [account.id],
  })
  return { index, hasChart: false, staffName: directory?.staff[0]?.name }
}

/** The copy's name is empty if neither the file nor the staff directory has one. */
export async function openWalletFile(
  network: Network,
  file: UnopenedWallet,
  passphrase: string,
): Promise<WalletCopy & Pick<Keyring, 'unreported'>> {
  const wallet = await file.open(passphrase)
  const enrolled = wallet.relations.filter(({ account }) => account !== undefined)
  if (enrolled.length === 0) throw new UserError(text.noAccount)
  const proven = await Promise.all(
    enrolled.map(({ index }) => proveAccount(network, wallet, index)),
  )
  const working = proven.filter((each) => each !== undefined)
  if (working.length === 0) throw new UserError(text.replaced)
  // A gateway that is down must not keep the person out, so upkeep tells it later.
  const patients = working.flatMap(({ patient }) => patient ?? [])
  const unreported = await reportDevice(network, wallet, patients)

  // The portal fetches tag keys, and renews notes after a rotation, for relations with this mark.
  const charts = working.filter(({ hasChart }) => hasChart).map(({ index }) => index)
  const content = exportWallet(wallet)
  const relations = content.relations.map((each) =>
    charts.includes(each.index) ? { ...each, recovered: true as const } : each,
  )
  return {
    wallet: { ...content, relations },
    name: working.find(({ staffName }) => staffName)?.staffName ?? wallet.holder?.name ?? '',
    // The higher generation wins, so this code gives way to any that she has kept before.
    recovery: { code: newRecoveryCode(), generation: -Date.now() },
    unreported,
  }
}
