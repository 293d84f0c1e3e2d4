/** Which of a patient's contacts an emergency should call, and in what order. */
import { valuesAt, type Json } from './json.ts'
import { codesOf, conceptWords } from './values.ts'

const FOR_EMERGENCY = /^(?:C|EP|ECON|EMC)$|emergenc/i
const NEXT_OF_KIN = /^(?:N|NOK|GUARD|GRD)$|next.of.kin|guardian/i
/** Employers, insurers, agencies and billing contacts. */
const ADMINISTRATIVE = /^(?:[EFI]|BP|EMR)$|employer|insur|agency|billing/i
const RANKS = [FOR_EMERGENCY, NEXT_OF_KIN]

const hasRole = (contact: Json, role: RegExp): boolean =>
  valuesAt(contact, 'relationship')
    .flatMap((each) => [...codesOf(each), conceptWords(each)])
    .some((each) => role.test(each))

/** Returns 0 for an emergency contact, 1 for next of kin, and 2 for anyone else. */
export function rankContact(contact: Json): number {
  const rank = RANKS.findIndex((role) => hasRole(contact, role))
  return rank < 0 ? RANKS.length : rank
}

/** Whether a contact is one to call: an emergency contact, next of kin, or in no administrative role. */
export const isPersonalContact = (contact: Json): boolean =>
  rankContact(contact) < RANKS.length || !hasRole(contact, ADMINISTRATIVE)
