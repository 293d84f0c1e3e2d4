/** Names the institutions that records come from, as the ledger proves them. */
import { successorKey, successorRow } from '../../primitives/rows/audit-rows.ts'
import { accountRow } from '../../primitives/calls/identity.ts'
import type { Account as AccountRow } from '../../primitives/calls/identity.ts'
import { memberRow } from '../../primitives/calls/membership.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { poll } from '../../primitives/async/retry.ts'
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

/** Fetches an existing account with its proof. It polls, since a node may lag behind the enrolment. */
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

/** The member that keeps the charts of the patients whom `enroller` enrolled: itself or a successor. */
export async function provenCustodian(
  client: Client,
  enroller: number,
  signed: SignedOptions,
): Promise<number> {
  const proof = await getStateProof(client, { key: successorKey(enroller) }, signed).catch(
    (error: unknown) => {
      // A network without a block, or without charts, has no successors.
      if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    },
  )
  // Without a successor, the member keeps the charts itself. A successor may have one in turn.
  if (proof?.value === undefined) return enroller
  return provenCustodian(client, decode(successorRow, proof.value), signed)
}

/** Whether `member` enrolled the account, or has inherited this patient. */
export async function isInCareOf(
  client: Client,
  account: Pick<AccountRow, 'kind' | 'member'>,
  member: number,
  signed: SignedOptions = {},
): Promise<boolean> {
  if (account.member === member) return true
  return (
    account.kind === 'patient' && (await provenCustodian(client, account.member, signed)) === member
  )
}

/** Returns a function that looks up a member's proven name, and asks only once for each member. */
export function sourceFinder(
  client: Client,
  signed: SignedOptions,
): (member: number) => Promise<ChartSource> {
  const sourcesByMember = new Map<number, Promise<ChartSource>>()
  const find = async (member: number): Promise<ChartSource> => {
    const { value } = await getStateProof(client, { kind: 'member', id: member }, signed)
    return { member, name: value ? decode(memberRow, value).name : `member ${member}` }
  }
  return (member) => {
    if (!sourcesByMember.has(member)) sourcesByMember.set(member, find(member))
    return sourcesByMember.get(member)!
  }
}
