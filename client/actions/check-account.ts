import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { accountRow, type Account as AccountRow } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { AccountKeys } from '../account.ts'
import { isInCareOf } from '../charts/sources.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { sleep } from '../platform.ts'
import type { Wallet } from '../wallet.ts'
import { getStateProof } from './get-state-proof.ts'

const ATTEMPTS = 20
const RETRY_MS = 100

/**
 * Has the ledger prove that the account which the institution told the wallet was enrolled with the wallet's keys alone, and notes it there; asks once. An institution that enrolled a key of its own first
 * could add the person's keys to it: everything would work, and the institution could consent in the person's name and read what is sealed to them. Keys that came later were added with the wallet's own, by
 * the person or by a thief; the account stays usable, or nobody could revoke from a copy of a stolen wallet. Answers how many of these it saw. Throws `CLIENT_ACCOUNT_NOT_OWN`, or as `getStateProof` does.
 */
export async function checkAccount(client: Client, wallet: Wallet, relation: number, options: Omit<SignedOptions, 'account'> = {}): Promise<{ readonly laterKeys: number }> {
  const account = wallet.account(relation)
  const { member, accountChecked, recovered } = wallet.relations[relation]!
  if (accountChecked === true) return { laterKeys: 0 }
  const row = await newAccountRow(client, { ...options, account })
  const enroller = await isInCareOf(client, row, member, { ...options, account }) ? row.member : member
  const rule = (recovered === true ? recoveryFaultOf : faultOf)(row, wallet.keys(relation), enroller)
  if (rule !== undefined) throw clientError('CLIENT_ACCOUNT_NOT_OWN', { details: { account: toHex(account.id), rule } })
  wallet.setAccount(relation, account.id, { checked: true })
  return { laterKeys: row.signKeys.length + row.sealKeys.length - 2 }
}

/** What the ledger proves about the account that signs: who enrolled it, and all its keys. Undefined when it has none at the newest final height. */
export async function getAccountRow(client: Client, options: SignedOptions = {}): Promise<AccountRow | undefined> {
  const { value } = await getStateProof(client, { kind: 'account', id: client.signer(options.account).id }, options)
  return value === undefined ? undefined : decode(accountRow, value)
}

/** The node that is asked may be some blocks behind the one that enrolled the account: it knows no such signer yet, or has no proof. */
async function newAccountRow(client: Client, options: SignedOptions): Promise<AccountRow> {
  const own = ed25519KeyId(client.signer(options.account).signer.publicKey)
  for (let attempt = 1; ; attempt++) {
    const row = await getAccountRow(client, options).catch((error: unknown) => {
      if (errorCode(error) !== 'RPC_UNAUTHENTICATED' || attempt >= ATTEMPTS) throw error
    })
    // A node accepts the key of a claim or a recovery once it has executed the block, but proves the earlier keys until the block is committed.
    if (row !== undefined && (row.signKeys.some(({ key }) => equalBytes(key, own)) || attempt >= ATTEMPTS)) return row
    if (attempt >= ATTEMPTS) throw clientError('CLIENT_RESPONSE_INVALID', { retryable: true, details: { field: 'proof', rule: 'must not be older than the enrolment' } })
    await sleep(RETRY_MS, options.signal)
  }
}

function faultOf({ member, createdHeight, signKeys, sealKeys }: AccountRow, { signer, sealKeys: own }: AccountKeys, enroller: number): string | undefined {
  if (member !== enroller) return `must be enrolled by member ${enroller}, not ${member}`
  // An account is enrolled with one key of each role, which acts from the block after; added ones act later. So who has the first signing key decided on all others.
  const isFirst = (keys: AccountRow['signKeys'], key: Uint8Array): boolean => keys.some((each) => each.from === createdHeight + 1n && equalBytes(each.key, key))
  if (!isFirst(signKeys, ed25519KeyId(signer.publicKey))) return 'must have been enrolled with the signing key of this wallet, and have it still'
  if (!isFirst(sealKeys, own.publicKey)) return 'must have been enrolled with the seal key of this wallet, and have it still'
  return undefined
}

/** A recovery replaces all keys. Whoever could only add the wallet's keys to an account would have kept one of their own. */
function recoveryFaultOf({ kind, member, signKeys, sealKeys }: AccountRow, { signer, sealKeys: own }: AccountKeys, enroller: number): string | undefined {
  if (kind !== 'patient' || member !== enroller) return `must be a patient's account at member ${enroller}`
  const isOnly = (keys: AccountRow['signKeys'], key: Uint8Array): boolean => keys.length === 1 && equalBytes(keys[0]!.key, key)
  return isOnly(signKeys, ed25519KeyId(signer.publicKey)) && isOnly(sealKeys, own.publicKey) ? undefined : 'must have the keys of this wallet and no others'
}
