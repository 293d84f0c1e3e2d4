/** Finds the patient accounts of a wallet, and runs one step at each so that none stops the others. */
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { retry } from '../../primitives/async/retry.ts'
import type { Account } from '../account.ts'
import { checkAccount } from '../actions/check-account.ts'
import type { Client } from '../create-client.ts'
import { clientError, isRetryable } from '../errors.ts'
import { isOutage } from '../transports/outage.ts'
import type { Wallet } from '../wallet.ts'
import { provenAccount } from './sources.ts'

const RETRY_MS = 500

export interface OwnAccount {
  readonly relation: number
  readonly member: number
  readonly account: Account
}

export interface Retrying {
  readonly signal?: AbortSignal
  /** How often to try a step at one account while it fails for a passing reason. Default: 3. */
  readonly attempts?: number
}

/** Runs `step` with retries, and returns its result or its last error. An abort or a bug is thrown. */
export async function attempt<T>(
  step: () => Promise<T>,
  { signal, attempts = 3 }: Retrying,
): Promise<T | SteleError> {
  const when = (error: unknown): boolean =>
    (isRetryable(error) && !isOutage(error)) || errorCode(error) === 'CLIENT_TX_EXPIRED'
  try {
    return await retry(step, { when, attempts, pauseMs: (n) => n * RETRY_MS, signal })
  } catch (error) {
    if (signal?.aborted === true || !(error instanceof SteleError)) throw error
    return error
  }
}

/**
 * Lists the wallet's patient accounts. It leaves out staff accounts, those that only act for
 * others, and with `withoutErased` those whose chart was erased. An account that the ledger cannot
 * prove now comes with an `error`. Throws `CLIENT_WALLET_INVALID` if none is left.
 */
export async function ownAccounts(
  client: Client,
  wallet: Wallet,
  options: Retrying & { readonly withoutErased?: boolean },
): Promise<(OwnAccount & { readonly error?: SteleError })[]> {
  const cancel = options.signal && { signal: options.signal }
  const enrolled = wallet.relations.filter(({ account, acting }) => account && !acting)
  const found = await Promise.all(
    enrolled.map(async ({ index: relation, member }) => {
      const account = wallet.account(relation)
      const signed = { ...cancel, account }
      const isWanted = await attempt(async () => {
        await checkAccount(client, wallet, relation, cancel)
        if ((await provenAccount(client, account.id, signed)).kind !== 'patient') return false
        if (options.withoutErased !== true) return true
        const params = { subject: toHex(account.id), purpose: 'TREAT' } as const
        return (await client.callSigned('chart_access', params, signed)).actions.length > 0
      }, options)
      if (isWanted instanceof SteleError) return [{ relation, member, account, error: isWanted }]
      return isWanted ? [{ relation, member, account }] : []
    }),
  )
  const accounts = found.flat()
  if (accounts.length > 0) return accounts
  throw clientError('CLIENT_WALLET_INVALID', {
    details: { field: 'relations', rule: 'must have a patient account' },
  })
}
