/** Proves rows of the `claims` contract, and sends its calls as the institution. */
import { claims } from '../../../contracts/claims/tables.ts'
import { claimsV3 as contract, correctionOf, debtOf } from '../../../contracts/claims/version-3.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { NO_CORRECTION, type ClaimCorrection } from '../../../primitives/calls/claim-corrections.ts'
import { claimKeys, type InsuranceClaimRow } from '../../../primitives/calls/claims.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { u32 } from '../../../primitives/codec.ts'
import { hash } from '../../../primitives/hash.ts'
import { hash32 } from '../../../primitives/ids.ts'
import { CLAIM_CORRECTIONS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { prove, proveAll, senderFor } from '../../../gateway/core/contract-calls.ts'
import { badRequest, Refusal } from '../../../gateway/core/refusal.ts'

const PAGE_SIZE = 100
/** An id prefix finds only the newest claims. */
const PAGES_SEARCHED = 20

export interface Proven extends InsuranceClaimRow {
  readonly id: string
  readonly correction: ClaimCorrection
  /** All that the provider owes the payer. */
  readonly debt: bigint
}

/** Both texts hold a random salt. */
export const documentHash = (text: string): Uint8Array => hash('claim-document', utf8Bytes(text))
export const decisionHash = (text: string): Uint8Array => hash('claim-decision', utf8Bytes(text))

/** One of the contract's codes, for the caller. */
export const ruleBroken = (code: string, message = contract.codes[code] ?? code): Refusal =>
  new Refusal(409, code, message)

/** Leaves out the ids that the ledger does not have. */
export async function proveClaims(
  { institution, signal }: GatewayContext,
  ids: readonly string[],
): Promise<Proven[]> {
  const state = remoteState(institution.client, 'linearizable', { signal })
  const rows = await state.readEach(ids, (reader, id): Proven[] => {
    const row = reader.get(claims, fromHex(id))
    if (row === undefined) return []
    if (protocolAt(reader, NO_END) < CLAIM_CORRECTIONS_PROTOCOL)
      return [{ ...row, id, correction: NO_CORRECTION, debt: 0n }]
    return [
      { ...row, id, correction: correctionOf(reader, fromHex(id)), debt: debtOf(reader, row) },
    ]
  })
  return rows.flat()
}

/** The ids of the institution's claims, newest first. */
export async function pageOfIds(
  context: GatewayContext,
  before = Infinity,
): Promise<{ ids: string[]; next: number | null }> {
  const { member } = context.institution
  const [count = 0] = await prove(context, u32, [claimKeys.memberCounts(member)], 'linearizable')
  const newest = Math.min(count, before - 1)
  const length = Math.min(newest, PAGE_SIZE)
  const keys = Array.from({ length }, (_, at) => claimKeys.memberClaims(member, newest - at))
  const ids = (await proveAll(context, hash32, keys)).map(toHex)
  return { ids, next: newest > length ? newest - length + 1 : null }
}

/** A claim of which this institution is a party, by its id or a prefix of that. */
export async function findClaim(context: GatewayContext, prefix: string): Promise<Proven> {
  const ids = prefix.length === 64 ? [prefix] : []
  let before: number | null = Infinity
  for (let page = 0; ids.length === 0 && before !== null && page < PAGES_SEARCHED; page++) {
    const found = await pageOfIds(context, before)
    ids.push(...found.ids.filter((id) => id.startsWith(prefix)))
    before = found.next
  }
  if (ids.length > 1) throw badRequest('several claims have this prefix; give more of the id')
  const [row] = await proveClaims(context, ids)
  if (row && [row.provider, row.payer].includes(context.institution.member)) return row
  throw ruleBroken('CLAIM_NOT_FOUND')
}

export const send = senderFor('claims', ruleBroken)
