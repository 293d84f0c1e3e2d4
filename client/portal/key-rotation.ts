/**
 * Gives a wallet's accounts new keys, so that every other copy of the wallet stops working. The
 * order is `startRotation`, store the result, `addNewestKey`, `putWalletCopy`, `removeOtherKeys`.
 * Each step on the ledger can be repeated.
 */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { KEYS_PER_ROLE_MAX } from '../../primitives/calls/identity.ts'
import type { AccountKey, Account as AccountRow } from '../../primitives/calls/identity.ts'
import { errorCode } from '../../primitives/error.ts'
import { retry } from '../../primitives/async/retry.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { Account } from '../account.ts'
import { getAccountRow } from '../actions/check-account.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import { sendUntilAccepted } from '../consent-sequence.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { causeOf } from '../failed-call.ts'
import { webRandom } from '../platform.ts'
import { importWallet, type WalletFile } from '../wallet-file.ts'
import { WALLET_LIMITS } from '../wallet.ts'
import { walletInForce } from './wallet-in-force.ts'
import type { WalletCopy } from './wallet-copies.ts'

type Step = readonly ['addKey' | 'removeKey', AccountKey]

/** A node is some blocks behind, or another tab has taken the same step. */
const OVERTAKEN = new Set<string | undefined>([
  'RPC_UNAUTHENTICATED',
  'KEY_EXISTS',
  'KEY_NOT_FOUND',
])
const PATIENCE = {
  attempts: 10,
  pauseMs: 300,
  when: (error: unknown) => OVERTAKEN.has(causeOf(error)),
}
const STEPS_MAX = 4 * KEYS_PER_ROLE_MAX

/**
 * Draws a seed for each relation, also for one that has no account yet. `code` must be new, because
 * a lost device knows the old one.
 */
export function startRotation(
  { wallet, recovery, rotating }: WalletCopy,
  code: string,
): Required<Pick<WalletCopy, 'wallet' | 'recovery' | 'rotating'>> {
  const relations = wallet.relations.map((each) => ({
    ...each,
    laterSeeds: [...(each.laterSeeds ?? []), toHex(webRandom.bytes(WALLET_LIMITS.seedBytes))],
  }))
  // Throws before a wallet is stored that would not open again.
  importWallet({ ...wallet, relations })
  const inForce = wallet.relations.map(({ seed, laterSeeds = [] }) => [seed, laterSeeds.length])
  return {
    wallet: { ...wallet, relations },
    recovery: { code, generation: recovery.generation + 1 },
    rotating: { ...Object.fromEntries(inForce), ...rotating },
  }
}

const signKeyOf = ({ signer }: Account): Uint8Array => ed25519KeyId(signer.publicKey)
const has = (keys: AccountRow['signKeys'], value: Uint8Array): boolean =>
  keys.some(({ key }) => equalBytes(key, value))

/** Signs with the newest key of the relation that works. Throws `RPC_UNAUTHENTICATED` if none does. */
export function addNewestKey(client: Client, wallet: WalletFile, index: number): Promise<void> {
  const { seed, laterSeeds = [] } = wallet.relations[index]!
  const value = signKeyOf(importWallet(wallet).account(index))
  return retry(async () => {
    for (let count = laterSeeds.length; ; count--) {
      const earlier = walletInForce({ wallet, rotating: { [seed]: count } })
      const account = importWallet(earlier).account(index)
      try {
        return await takeSteps(client, account, ({ signKeys }) => {
          if (has(signKeys, value)) return undefined
          return signKeys.length < KEYS_PER_ROLE_MAX
            ? ['addKey', { kind: 'sign', value }]
            : removeOther('sign', signKeys, signKeyOf(account))
        })
      } catch (error) {
        if (count === 0 || errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
      }
    }
  }, PATIENCE)
}

/** Ends when the ledger proves that the account has the keys of `account` and no others. */
export function removeOtherKeys(client: Client, account: Account): Promise<void> {
  const value = account.sealKeys!.publicKey
  const next = ({ signKeys, sealKeys }: AccountRow): Step | undefined =>
    removeOther('sign', signKeys, signKeyOf(account)) ??
    (has(sealKeys, value) || sealKeys.length === KEYS_PER_ROLE_MAX
      ? removeOther('seal', sealKeys, value)
      : ['addKey', { kind: 'seal', value }])
  return retry(() => takeSteps(client, account, next), PATIENCE)
}

function removeOther(
  kind: AccountKey['kind'],
  keys: AccountRow['signKeys'],
  own: Uint8Array,
): Step | undefined {
  const other = keys.find(({ key }) => !equalBytes(key, own))
  return other && ['removeKey', { kind, value: other.key }]
}

async function takeSteps(
  client: Client,
  account: Account,
  next: (row: AccountRow) => Step | undefined,
): Promise<void> {
  for (let count = 0; count < STEPS_MAX; count++) {
    const row = await getAccountRow(client, { account })
    if (row === undefined) break
    const step = next(row)
    if (step === undefined) return
    const [call, key] = step
    await sendUntilAccepted(client, { account }, (seq, waitMs) =>
      sendAndWait(
        client,
        { contract: 'identity', call, args: { seq, key } },
        { account, everywhere: true, until: 'final', waitMs },
      ),
    )
  }
  const rule = 'must have the keys of this wallet and no others'
  throw clientError('CLIENT_ACCOUNT_NOT_OWN', { details: { account: toHex(account.id), rule } })
}
