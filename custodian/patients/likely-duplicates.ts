/**
 * Finds pairs of accounts that are probably one person. It reads the lookup's lists by year of
 * birth, which earlier releases wrote too, so it needs no index of its own.
 */
import { wordsOf } from '../../clinical/names.ts'
import { NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import { hasSameName, isUnnamed } from '../../custodian-api/patients/patient-matching.ts'
import type { Candidate } from '../../custodian-api/patients/patient-matching.ts'
import { isMistyped, isShortFor } from '../../custodian-api/patients/similar-names.ts'
import { toHex } from '../../primitives/bytes.ts'
import { YEARS } from './name-terms.ts'
import type { PatientList } from './patient-list.ts'

/** One request starts no further year after so many patients. */
const PATIENTS_PER_REQUEST = 10_000
/** Two patients are compared only if their names have a word that starts with the same letters. */
const START_LETTERS = 4
/** Each is compared with so many others at most. It bounds the work for a default birth date. */
const COMPARED_MAX = 16

/**
 * Finds pairs in a stable order, going back from the year of birth `from`. `next` is the year with
 * which to go on, or null at the end.
 */
export async function findLikelyDuplicates(
  everyone: PatientList,
  from: number,
): Promise<{ pairs: Uint8Array[][]; next: number | null }> {
  const pairs = new Map<string, Uint8Array[]>()
  const blocks = new Map<string, Candidate[]>()
  let year = Math.min(from, YEARS.last)
  let count = 0
  while (year >= YEARS.first && count < PATIENTS_PER_REQUEST) {
    for await (const { id: account, note } of everyone.bornIn(year)) {
      count++
      const identity = { ...NO_IDENTITY, names: [...note.names], birthDates: [...note.birthDates] }
      const patient = { account, identity }
      for (const key of blockKeys(patient)) {
        const block = blocks.get(key) ?? []
        for (const other of block.filter((each) => areLikelyOne(each, patient))) {
          const pair = [other.account, account].sort(Buffer.compare)
          pairs.set(pair.map(toHex).join(), pair)
        }
        blocks.set(key, [...block, patient].slice(-COMPARED_MAX))
      }
    }
    year--
  }
  return { pairs: [...pairs.values()], next: year < YEARS.first ? null : year }
}

/**
 * Computes the blocking keys: only patients who share one are compared. A birth date whose day and
 * month are swapped gives the same keys.
 */
function blockKeys({ identity }: Candidate): Set<string> {
  const date = identity.birthDates[0]?.split('-').sort() ?? []
  // A patient without a full birth date or without a name gets no key, and is never compared.
  if (date.length < 3 || isUnnamed(identity)) return new Set()
  const words = identity.names.flatMap(wordsOf)
  return new Set(words.map((word) => `${date.join()} ${word.slice(0, START_LETTERS)}`))
}

/**
 * Whether two accounts that share a blocking key are probably one person. Either they have the same
 * name, or they have the same birth date and one name is a short form or a typo of the other.
 */
function areLikelyOne(one: Candidate, other: Candidate): boolean {
  if (toHex(one.account) === toHex(other.account)) return false
  if (hasSameName(one.identity, other.identity)) return true
  if (one.identity.birthDates[0] !== other.identity.birthDates[0]) return false
  const a = one.identity.names[0]!
  const b = other.identity.names[0]!
  return isShortFor(a, b) || isShortFor(b, a) || isMistyped(a, b)
}
