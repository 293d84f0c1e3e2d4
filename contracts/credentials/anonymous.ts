/** What other contracts ask about an anonymous account. */
import { equalBytes } from '../../primitives/bytes.ts'
import { ATTRIBUTES } from '../../primitives/calls/attributes.ts'
import type { AnonymousUse, RequestRow } from '../../primitives/calls/credentials.ts'
import type { DeclaredAttribute } from '../../primitives/calls/policy.ts'
import { hash } from '../../primitives/hash.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { requests } from './tables.ts'

export const NO_TARGET = new Uint8Array(32)

/** Stands in for an account wherever a budget is counted. */
export const pseudonymId = ({ pseudonym }: Pick<RequestRow, 'pseudonym'>): Uint8Array =>
  hash('credential-pseudonym', pseudonym)

/** Undefined once the account has ended. */
export function liveRequest(
  reader: Reader,
  account: Uint8Array,
  timeMs: bigint,
): RequestRow | undefined {
  const row = reader.get(requests, account)
  return row !== undefined && timeMs < row.until ? row : undefined
}

/** Whether an anonymous caller asks for anything but what its proof was made for. */
export function isNotPresented(context: CheckContext, asked: AnonymousUse): boolean {
  if (context.caller.kind !== 'anonymous') return false
  const use = liveRequest(context, context.caller.account, context.block.timeMs)?.use
  return (
    use?.kind !== asked.kind ||
    use.purpose !== asked.purpose ||
    !equalBytes(use.target, asked.target)
  )
}

/** A hidden attribute could be the one that a rule forbids. */
export const hidesUsed = (
  { disclosed }: Pick<RequestRow, 'disclosed'>,
  declared: readonly DeclaredAttribute[],
  uses: (name: string) => boolean,
): boolean =>
  [...ATTRIBUTES, ...declared.map(({ name }) => name)].some(
    (name, slot) => uses(name) && disclosed[slot] === null,
  )
