/** Judges a scanned code against the ledger. */
import type { Verification } from '../client/types.ts'
import { lotFault } from '../../../contracts/drugs/partners.ts'
import { lots } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import type { Gs1Code } from '../interop/gs1/code.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { textHash } from '../../../primitives/calls/drugs.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { dateOf, dayOf, idOf } from './codes.ts'
import { currentItem, lotsIn } from './containers.ts'
import { Details } from './details.ts'
import { openLedger } from './drugs-contract.ts'
import { isConfirmed, Patients } from './patients.ts'
import { scan } from './scans.ts'

interface Asker {
  readonly nowMs: bigint
  /** The member that has the pack in hand. */
  readonly heldBy?: number | undefined
  readonly isYours?: boolean
}

/** The first rule that applies decides. */
export function judge(
  reader: Reader,
  id: Uint8Array,
  code: Gs1Code,
  { nowMs, heldBy, isYours }: Asker,
): Pick<Verification, 'verdict' | 'reason'> {
  const verdict = 'duplicate'
  const item = currentItem(reader, id)!
  const own = item.lot && reader.get(lots, item.lot)!
  if (own && code.lot !== undefined && !equalBytes(textHash(code.lot), own.number))
    return { verdict, reason: 'other lot' }
  if (own && code.expiry !== undefined && dayOf(code.expiry) !== own.expiryDay)
    return { verdict, reason: 'other expiry' }
  const faults = lotsIn(reader, id).map((lot) => lotFault(lot, nowMs))
  if (faults.includes('DRUG_RECALLED')) return { verdict: 'recalled' }
  const isWithAsker = heldBy !== undefined && [item.holder, item.shipment?.to].includes(heldBy)
  // Any partner can report any code, so a report must not freeze the goods of their rightful holder.
  const isRightful = isWithAsker || isYours
  if (item.reportedBy !== null && !isRightful) return { verdict, reason: 'reported' }
  if (item.state === 'destroyed') return { verdict, reason: 'destroyed' }
  if (item.state === 'dispensed' && !isYours) return { verdict: 'already dispensed' }
  if (faults.includes('DRUG_EXPIRED')) return { verdict: 'expired' }
  if (heldBy !== undefined && !isWithAsker) return { verdict, reason: 'elsewhere' }
  return { verdict: 'genuine' }
}

export async function verify(
  context: GatewayContext,
  text: string,
  { patient, inHand }: { readonly patient?: string; readonly inHand?: boolean },
): Promise<Verification> {
  const ledger = await openLedger(context)
  const code = await scan(ledger, text)
  const unknown = { name: null, expiry: null, isFlagged: false, isYours: false }
  if (code.isInDoubt) return { verdict: 'unknown', reason: 'no separator', ...unknown }
  if (code.item === undefined) return { verdict: 'unknown', reason: 'no serial', ...unknown }
  const id = idOf(code.item)
  const packs = patient === undefined ? [] : await context.service(Patients).packsOf(patient)
  const same = packs.filter(({ gtin, serial }) => gtin === code.gtin && serial === code.serial)
  const found = await ledger.rows.read((reader) => {
    const item = currentItem(reader, id)
    if (item === undefined) return undefined
    const isYours = same.some((pack) => isConfirmed(reader, pack))
    const asker = { nowMs: ledger.nowMs, heldBy: inHand ? ledger.member : undefined, isYours }
    const isFlagged = item.contents.some(({ flagged }) => flagged > 0)
    const lot = item.lot && reader.get(lots, item.lot)!
    const warning = item.reportedBy !== null && { isReported: true }
    return { ...judge(reader, id, code, asker), isFlagged, isYours, ...warning, lot }
  })
  if (found === undefined) return { verdict: 'unknown', ...unknown }
  const { lot, ...answer } = found
  const name = lot && (await new Details(context, ledger).productName(lot.gtin))
  return { ...answer, name, expiry: lot && dateOf(lot.expiryDay) }
}
