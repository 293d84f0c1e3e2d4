/** Takes an account into a new wallet, after a recovery or hand-over gave it the wallet's keys. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { ownAccounts } from '../../charts/own-accounts.ts'
import type { Client } from '../../create-client.ts'
import { isCurrent, storedConsents } from '../../directives/stored.ts'
import { granteeOf } from '../../directives/targets.ts'
import { clientError, isRetryable } from '../../errors.ts'
import { exportWallet, importWallet } from '../../wallet-file.ts'
import type { Wallet } from '../../wallet.ts'
import { checkAccount } from '../check-account.ts'
import { sendPatientNote } from '../send-patient-note.ts'

/**
 * Returns the relation that now has the account. The ledger must prove that the account has that
 * relation's keys and no others; otherwise the wallet stays as it was. Follow it with `fetchTagKey`.
 * Throws `CLIENT_RECOVERY_INCOMPLETE` and `CLIENT_ACCOUNT_NOT_OWN`.
 */
export async function finishRecovery(
  client: Client,
  wallet: Wallet,
  { account, member }: { readonly account: Uint8Array; readonly member?: number | undefined },
  options: { readonly signal?: AbortSignal } = {},
): Promise<number> {
  const recovered = wallet.relations.filter(
    (each) => each.recovered && (member === undefined || each.member === member),
  )
  const held = recovered.findLast((each) => each.account && equalBytes(each.account, account))
  const waiting = recovered.filter((each) => !each.accountChecked)
  if (held?.accountChecked) return held.index
  if (waiting.length === 0) {
    const rule = 'must have new keys that wait for an account at that institution'
    throw clientError('CLIENT_WALLET_INVALID', { details: { field: 'relations', rule } })
  }
  for (const { index } of waiting) {
    const copy = importWallet(exportWallet(wallet))
    copy.setAccount(index, account)
    try {
      await checkAccount(client, copy, index, options)
    } catch (error) {
      if (errorCode(error) === 'RPC_UNAUTHENTICATED') continue
      throw error
    }
    wallet.setAccount(index, account, { checked: true })
    return index
  }
  throw clientError('CLIENT_RECOVERY_INCOMPLETE', { details: { account: toHex(account) } })
}

/**
 * Nodes drop the notes that a replaced key has signed. This sends the wallet's name and accounts to
 * each person who holds a current consent of a recovered account. Returns the number of notes.
 */
export async function resendPatientNotes(
  client: Client,
  wallet: Wallet,
  options: { readonly signal?: AbortSignal } = {},
): Promise<number> {
  const all = await ownAccounts(client, wallet, options)
  const unreached = all.find(({ error }) => isRetryable(error))
  if (unreached !== undefined) throw unreached.error
  const own = all.filter(({ error }) => !error)
  const grants = []
  for (const { relation, member, account } of own) {
    const at = { patient: account.id, member, account, tags: undefined }
    for (const consent of await storedConsents(client, at, options)) {
      const grantee = isCurrent(consent, client.nowMs()) ? granteeOf(consent) : undefined
      if (grantee === undefined || !('account' in grantee) || !consent.terms.active) continue
      grants.push({ relation, account, consent: consent.id, grantee: grantee.account })
    }
  }
  const due = grants.filter(({ relation }) => wallet.relations[relation]!.recovered)
  const errors: unknown[] = []
  for (const { account, consent, grantee } of due) {
    // A grantee must not learn of an account that was never shared with them.
    const shared = grants.filter((each) => equalBytes(each.grantee, grantee))
    const accounts = [...new Set(shared.map((each) => each.account.id))]
    const note = { holder: wallet.holder, accounts, consent, grantee }
    await sendPatientNote(client, note, { ...options, account }).catch((error: unknown) =>
      errors.push(error),
    )
  }
  // An erased account needs no note, and a suspended one may not look up its grantee.
  const expected = ['NOTE_REFUSED', 'RPC_NOT_FOUND']
  const failure = errors.find((error) => !expected.includes(errorCode(error) ?? ''))
  if (failure !== undefined) throw failure
  return due.length - errors.length
}
