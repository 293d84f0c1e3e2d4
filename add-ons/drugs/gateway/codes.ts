/** Turns GS1 codes into the ledger's ids, and back. */
import type { Item } from '../interop/epcis/model.ts'
import { checkElement } from '../interop/gs1/elements.ts'
import { itemId, NO_SERIAL, textHash } from '../../../primitives/calls/drugs.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'

export const idOf = (item: Item): Uint8Array =>
  'sscc' in item
    ? itemId(BigInt(item.sscc), NO_SERIAL)
    : itemId(BigInt(item.gtin), textHash(item.serial))

export const gtinText = (gtin: bigint): string => String(gtin).padStart(14, '0')
export const dayOf = (date: string): number => Math.max(0, Date.parse(date) / DAY_MS)
export const dateOf = (day: number): string => new Date(day * DAY_MS).toISOString().slice(0, 10)

/** The errors of the format readers are about the caller's own input, so the caller gets them. */
export function fromInput<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw new Refusal(400, error.code, error.message, error.details)
  }
}

export function parseKey(kind: 'gtin' | 'gln', digits: string): bigint {
  const [ai, value] = kind === 'gln' ? ['414', digits] : ['01', digits.padStart(14, '0')]
  fromInput(() => checkElement(ai, value))
  return BigInt(value)
}
