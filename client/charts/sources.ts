/** Names the institutions that records come from, as the ledger proves them. */
import { accountRow } from '../../primitives/calls/identity.ts'
import type { Account as AccountRow } from '../../primitives/calls/identity.ts'
import { memberRow } from '../../primitives/calls/membership.ts'
import { decode } from '../../primitives/codec.ts'
import { poll } from '../../primitives/retry.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { ChartSource } from './types.ts'

const LAGGING = { attempts: 20, pauseMs: 100 } as const

/** Only the options that a signed read takes. */
export const signedOf = ({ account, signal }: SignedOptions): SignedOptions => ({
  ...(account && { account }),
  ...(signal && { signal }),
})

/** An account that is known to exist. A node may be some blocks behind its enrolment. */
export async function provenAccount(
  client: Client,
  id: Uint8Array,
  signed: SignedOptions,
): Promise<AccountRow> {
  const { value } = await poll(() => getStateProof(client, { kind: 'account', id }, signed), {
    ...LAGGING,
    until: (proof) => proof.value !== undefined,
    signal: signed.signal,
  })
  if (value !== undefined) return decode(accountRow, value)
  throw clientError('CLIENT_RESPONSE_INVALID', {
    retryable: true,
    details: { field: 'proof', rule: 'must show the account' },
  })
}

/** Asks once for each member. */
export function sourceFinder(
  client: Client,
  signed: SignedOptions,
): (member: number) => Promise<ChartSource> {
  const known = new Map<number, Promise<ChartSource>>()
  const find = async (member: number): Promise<ChartSource> => {
    const { value } = await getStateProof(client, { kind: 'member', id: member }, signed)
    return { member, name: value ? decode(memberRow, value).name : `member ${member}` }
  }
  return (member) => {
    if (!known.has(member)) known.set(member, find(member))
    return known.get(member)!
  }
}
