/** Reads a scanned code. If the scanner dropped its separators, the ledger decides what it means. */
import { items, lots } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import type { Item } from '../interop/epcis/model.ts'
import { maybeGs1Code, parseGs1Code, type Gs1Code } from '../interop/gs1/code.ts'
import { readingsWithSeparators } from '../interop/gs1/lost-separators.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { textHash } from '../../../primitives/calls/drugs.ts'
import { badRequest, Refusal } from '../../../gateway/core/refusal.ts'
import { dayOf, fromInput, idOf } from './codes.ts'
import { refusal, type Ledger } from './drugs-contract.ts'

const LOST_SEPARATORS =
  'the scanner may have dropped the separators of the code; type it with brackets, as it is printed'

export interface Scan extends Gs1Code {
  /** Absent if the code names only a product. */
  readonly item: Item | undefined
  /** The ledger has no such item, and the text can also be read as having lost a separator. */
  readonly isInDoubt?: true
}

function scanOf(code: Gs1Code): Scan {
  const { gtin, serial, sscc } = code
  return { ...code, item: gtin && serial ? { gtin, serial } : sscc ? { sscc } : undefined }
}

export async function scan({ rows }: Pick<Ledger, 'rows'>, text: string): Promise<Scan> {
  const readings = readingsWithSeparators(text).map(scanOf)
  if (readings.length === 0) return scanOf(fromInput(() => parseGs1Code(text)))
  const code = maybeGs1Code(text)
  const written = code && scanOf(code)
  const fitting = await rows.read((reader) =>
    written?.item && reader.get(items, idOf(written.item))
      ? [written]
      : readings.filter((each) => fits(reader, each)),
  )
  if (new Set(fitting.map(({ serial }) => serial)).size === 1) return fitting[0]!
  if (written !== undefined) return { ...written, isInDoubt: true }
  if (readings.length === 1) return readings[0]!
  throw new Refusal(400, 'GS1_CODE_INVALID', LOST_SEPARATORS)
}

/** Whether the ledger has the pack, with the lot and expiry date that the reading gives it. */
function fits(reader: Reader, { item, lot, expiry }: Scan): boolean {
  const lotId = reader.get(items, idOf(item!))?.lot
  const own = lotId && reader.get(lots, lotId)
  if (!own) return false
  const hasLot = lot === undefined || equalBytes(textHash(lot), own.number)
  return hasLot && (expiry === undefined || dayOf(expiry) === own.expiryDay)
}

export async function scanItem(ledger: Pick<Ledger, 'rows'>, text: string): Promise<Item> {
  const { item, isInDoubt } = await scan(ledger, text)
  if (isInDoubt) throw refusal('DRUG_UNKNOWN', `the ledger has no such item; ${LOST_SEPARATORS}`)
  if (item === undefined) throw badRequest('the code has no serial number')
  return item
}
