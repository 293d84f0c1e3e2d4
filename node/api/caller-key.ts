/** Ends a feed or a long poll when the key that opened it is taken from its account. */
import { readAccount, readerOf } from '../../contracts/index.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { PermitParts } from '../charts/permits.ts'

/** It judges by the newest executed state, as for a new request. */
export function requireKey(
  { executor, world }: Pick<PermitParts, 'executor' | 'world'>,
  { account, key }: Caller,
): void {
  if (key === undefined) return
  const found = readAccount(readerOf(executor.tip.layer ?? world.view()), fromHex(account))
  if (found?.signKeys.some((each) => toHex(each.key) === key) !== true)
    throw new SteleError({ code: 'RPC_UNAUTHENTICATED', message: 'the key was removed' })
}
