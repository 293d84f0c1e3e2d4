/** Reads what a person types into the search for a block. */
import { fromHex } from '../../primitives/bytes.ts'

export type BlockQuery = { readonly height: number } | { readonly transaction: Uint8Array }

/** Reads a height such as "1,042", or a transaction id in hex. Returns undefined for anything else. */
export function parseBlockQuery(typed: string): BlockQuery | undefined {
  const words = typed
    .replaceAll(/["'\p{Cf}]/gu, '')
    .trim()
    .toLowerCase()
  const id = words.replaceAll(/^0x|\s/g, '')
  if (/^[\da-f]{64}$/.test(id)) return { transaction: fromHex(id) }
  const digits = words.replace(/^(?:block\s*)?#?/, '')
  if (!/^(?:\d+|\d{1,3}(?:[,.\s]\d{3})+)$/.test(digits)) return undefined
  const height = Number(digits.replaceAll(/\D/g, ''))
  return Number.isSafeInteger(height) ? { height } : undefined
}
