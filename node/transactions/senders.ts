/** Tells the mempool what kind of sender a transaction has, and whether it is part of a break-glass. */
import type { Sender } from '../../consensus/mempool.ts'
import { certifiedFacts } from '../../contracts/access/policy.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Account, Reader } from '../../contracts/index.ts'
import { openSearches } from '../../contracts/search/tables.ts'
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { accessCalls } from '../../primitives/calls/access.ts'
import { LICENCES } from '../../primitives/calls/attributes.ts'
import { emergencyCalls } from '../../primitives/calls/emergency.ts'
import { searchCalls } from '../../primitives/calls/search.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { AccountKind } from '../../primitives/ids.ts'
import type { Transaction } from '../../primitives/transaction.ts'

/** Pending transactions of one account. Staff and systems read many charts at once. */
export const PENDING_MAX = { person: 64, staff: 4096 } as const

const STAFF: readonly AccountKind[] = ['clinician', 'researcher', 'service', 'auditor']

const pendingMaxOf = (kind: AccountKind): number => {
  if (kind === 'institution') return Infinity
  return STAFF.includes(kind) ? PENDING_MAX.staff : PENDING_MAX.person
}

export interface KnownSender extends Sender {
  /**
   * What a throttle applies to: the account, or for a break-glass the account's emergency. So no
   * other request of a clinician, and no other patient's chart, holds up a break-glass.
   */
  readonly scope: string
}

/** For a transaction whose account exists. */
export function senderOf(
  reader: Reader,
  transaction: Transaction,
  timeMs: bigint,
  { kind, member }: Account = readAccount(reader, transaction.body.account)!,
): KnownSender {
  const { account: id } = transaction.body
  const account = bytesToText(id)
  const about = kind === 'clinician' ? emergencyIn(reader, transaction) : undefined
  const isUrgent =
    about !== undefined && certifiedFacts(reader, id, member, timeMs).licence === LICENCES.active
  const scope = isUrgent ? account + bytesToText(about) : account
  return { member, account, pendingMax: pendingMaxOf(kind), isUrgent, scope }
}

/** The patient, emergency or search that a step of a break-glass is about. */
function emergencyIn(reader: Reader, { body }: Transaction): Uint8Array | undefined {
  const { args } = body
  const ifBreakGlass = (asked: { purpose: string; subject: Uint8Array }): Uint8Array | undefined =>
    asked.purpose === 'BTG' ? asked.subject : undefined
  try {
    switch (`${body.contract}.${body.call}`) {
      case 'emergency.declare':
        return decode(emergencyCalls.declare, args).subject
      case 'emergency.extend':
        return decode(emergencyCalls.extend, args).emergency
      case 'access.request':
        return ifBreakGlass(decode(accessCalls.request, args))
      case 'access.requestChart':
        return ifBreakGlass(decode(accessCalls.requestChart, args))
      case 'access.requestVolume':
        return ifBreakGlass(decode(accessCalls.requestVolume, args).request)
      case 'search.request':
      case 'search.requestByName':
        return decode(searchCalls.request, args).kind === 'emergency' ? body.account : undefined
      case 'access.requestHit': {
        const { search } = decode(accessCalls.requestHit, args)
        const open = reader.get(openSearches, body.account) ?? []
        const found = open.find(({ id }) => equalBytes(id, search))
        return found?.kind === 'emergency' ? search : undefined
      }
      default:
        return undefined
    }
  } catch (error) {
    // The contract answers such arguments with `ARGS_INVALID`.
    if (errorCode(error)?.startsWith('CODEC_') === true) return undefined
    throw error
  }
}
