/** The code that the gateway adds to those of the `drugs` contract. */
import { Refusal } from '../../../gateway/core/refusal.ts'

export const DRUG_ERRORS = {
  DRUG_NOT_GENUINE:
    'The pack did not verify as genuine, so it was not received, unpacked or dispensed. The details give the verdict. Set the pack aside.',
} as const

export function notGenuine(verdict: string, reason: string | undefined): Refusal {
  const message = `do not hand out this pack; its verdict is "${verdict}"`
  return new Refusal(409, 'DRUG_NOT_GENUINE', message, { verdict, reason })
}
