/** Who has which role in the settings, and whose a GS1 code is. */
import type { SettingsOf } from '../../primitives/calls/features.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import type { LotRow } from './tables.ts'

export type DrugSettings = SettingsOf<'drugs'>
type Partners = DrugSettings['pharmacies']

export const partnersOf = (settings: DrugSettings): Partners => [
  ...settings.manufacturers,
  ...settings.wholesalers,
  ...settings.pharmacies,
]

export const isAmong = (partners: Partners, member: number): boolean =>
  partners.some((each) => each.member === member)

export const takesPart = (settings: DrugSettings, member: number): boolean =>
  isAmong(partnersOf(settings), member) || settings.regulators.includes(member)

/** The partner with the longest matching prefix. In a GTIN or SSCC it follows the first digit. */
export function ownerOf(
  partners: Partners,
  kind: 'gln' | 'gtin' | 'sscc',
  code: bigint,
): number | undefined {
  const length = kind === 'sscc' ? 17 : 13
  const digits = code.toString().padStart(length, '0').slice(-length)
  let best: { member: number; length: number } | undefined
  for (const { member, prefixes } of partners)
    for (const prefix of prefixes)
      if (digits.startsWith(prefix) && prefix.length > (best?.length ?? 0))
        best = { member, length: prefix.length }
  return best?.member
}

/** A lot is good to the end of its expiry day in UTC. */
export function lotFault(lot: LotRow, nowMs: bigint): 'DRUG_RECALLED' | 'DRUG_EXPIRED' | undefined {
  if (lot.recall !== null) return 'DRUG_RECALLED'
  return nowMs >= BigInt(lot.expiryDay + 1) * BLOCK_DAY_MS ? 'DRUG_EXPIRED' : undefined
}
