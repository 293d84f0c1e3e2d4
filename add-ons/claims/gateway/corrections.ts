/** The provider's side of a replacement or a void: it finds the original, and voids it. */
import { hasProtocol } from '../../../institution/charts/chart-room.ts'
import { originalsOf } from '../interop/corrections.ts'
import type { Claim } from '../interop/model.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { isVoid } from '../../../primitives/calls/claims.ts'
import { CLAIM_CORRECTIONS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { OpenChart } from '../../../gateway/fhir/write/shared/chart.ts'
import { findClaim, proveClaims, ruleBroken, send, type Proven } from './claims-contract.ts'
import { refusal } from './errors.ts'
import { ClaimCopies, type ClaimCopy } from './files.ts'

/** A replacement or a void, for one payer and one patient. */
export interface Correction {
  readonly claim: Claim
  readonly payer: number
  readonly chart: OpenChart
}

interface Sent {
  readonly id: string
  readonly claim: Claim
  readonly row: Proven
  readonly copy: ClaimCopy
}

/** The claims that this provider has sent to the payer for the patient, under any of her accounts. */
async function sentBefore(context: GatewayContext, { payer, chart }: Correction): Promise<Sent[]> {
  const copies = context.service(ClaimCopies)
  const accounts = [chart.account, ...(chart.stored.log.merged ?? [])]
  const ids = await copies.idsWhere(({ patient }) => accounts.includes(patient))
  const rows = (await proveClaims(context, ids)).filter(
    (row) => row.provider === context.institution.member && row.payer === payer,
  )
  return (await copies.get(rows.map(({ id }) => id))).flatMap((copy, at) =>
    copy ? { id: rows[at]!.id, claim: copy.claim, row: rows[at]!, copy } : [],
  )
}

/** The version of a claim that counts now. A withdrawn replacement leads back to its original. */
function currentVersion(row: Proven, rows: ReadonlyMap<string, Proven>): Proven {
  const { replacedBy, replaces } = row.correction
  const isWithdrawn = row.state === 'cancelled' && row.decision === null
  const next = replacedBy ?? (isWithdrawn ? replaces : null)
  const found = next === null ? undefined : rows.get(toHex(next))
  return found ? currentVersion(found, rows) : row
}

/** Undefined if the correction names no claim that this gateway has. */
function originalAmong(sent: readonly Sent[], { claim }: Correction): Proven | undefined {
  const rows = new Map(sent.map(({ id, row }) => [id, row]))
  const isLive = (row: Proven): boolean => !isVoid(row)
  const named = originalsOf(claim, sent, {
    newestOf: ({ row }) => currentVersion(row, rows),
    isLive,
  })
  if (named.length > 1 && named.some(isLive)) {
    const ids = named.map(({ id }) => id.slice(0, 12)).join(', ')
    throw refusal('CLAIM_ORIGINAL_UNKNOWN', `several claims have the original's number: ${ids}`)
  }
  return named.sort((a, b) => Number(b.submittedMs - a.submittedMs))[0]
}

const ledgerLinksClaims = ({ institution }: GatewayContext): Promise<boolean> =>
  hasProtocol(institution.client, CLAIM_CORRECTIONS_PROTOCOL)

const needsUpgrade = ({ state }: Proven): Error =>
  refusal(
    'CLAIM_NOT_CORRECTABLE',
    `the original is ${state}, and the network needs protocol ${CLAIM_CORRECTIONS_PROTOCOL} to correct it${state === 'submitted' ? '; withdraw it first' : ''}`,
  )

/** The claim that the ledger will link a replacement to. Without one, a person at the payer checks. */
export async function originalToReplace(
  context: GatewayContext,
  correction: Correction,
): Promise<Proven | undefined> {
  const original = originalAmong(await sentBefore(context, correction), correction)
  if (original === undefined) return undefined
  if (!(await ledgerLinksClaims(context))) {
    if (isVoid(original)) return undefined
    throw needsUpgrade(original)
  }
  // The contract would refuse these too, but only after the chart has got the record.
  if (original.dispute?.state === 'open') throw ruleBroken('CLAIM_DISPUTED')
  if (original.correction.replacedBy !== null) throw ruleBroken('CLAIM_REPLACED')
  return original
}

/**
 * Voids the original, and returns it. `voidId` is the same for the same void, so that sending it again
 * cannot hit a later claim that has the original's number.
 */
export async function voidOriginal(
  context: GatewayContext,
  correction: Correction,
  voidId: string,
): Promise<{ row: Proven; isNew: boolean }> {
  const sent = await sentBefore(context, correction)
  const done = sent.find(({ copy, row }) => copy.voidedBy?.includes(voidId) && isVoid(row))
  if (done !== undefined) return { row: done.row, isNew: false }
  const row = originalAmong(sent, correction)
  if (row === undefined)
    throw refusal(
      'CLAIM_ORIGINAL_UNKNOWN',
      'no claim for this patient has the number and a service that it voids; name the claim by its id',
    )
  const isLinked = await ledgerLinksClaims(context)
  if (!isLinked && !isVoid(row) && row.state !== 'submitted') throw needsUpgrade(row)
  const copies = context.service(ClaimCopies)
  await context.locks.run(`decision on ${row.id}`, async () => {
    const [copy] = await copies.get([row.id])
    if (copy !== undefined)
      await copies.put(row.id, { ...copy, voidedBy: [...(copy.voidedBy ?? []), voidId] })
  })
  if (isVoid(row)) return { row, isNew: false }
  await send(context, isLinked ? 'void' : 'withdraw', { claim: fromHex(row.id) })
  return { row: await findClaim(context, row.id), isNew: true }
}
