/**
 * Recognises a patient whose name a sender has cut short, and keeps her full name.
 *
 * The claim is the identity that a message states. The holder is the account that has its main
 * record number, and the first of an account's names is the present one.
 */
import { mergedAccounts } from '../../client/actions/merges.ts'
import { wordsOf } from '../../clinical/names.ts'
import { notesOf, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import {
  hasSameName,
  holds,
  isUnnamed,
  mainNumber,
} from '../../custodian-api/patients/patient-matching.ts'
import type { Candidate } from '../../custodian-api/patients/patient-matching.ts'
import { isShortFor } from '../../custodian-api/patients/similar-names.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Institution } from '../core/institution.ts'
import { patientOf, withPatient } from '../enrolment/claim.ts'

type Parts = Pick<Institution, 'client' | 'custodian'>

interface Sent {
  readonly claim: PatientIdentity
  readonly conversion: Conversion
}

const FIRST_WORD = 0
const LAST_WORD = -1

const isDay = (date: string): boolean => date.length === 'YYYY-MM-DD'.length

/**
 * Drops a patient's former names. Twins who were once mixed up have each other's names among their
 * former ones.
 */
const withPresentNameOnly = (identity: PatientIdentity): PatientIdentity => ({
  ...identity,
  names: identity.names.slice(0, 1),
})

/**
 * Reconciles the sent name with the stored one, if either is the other cut short. Changes nothing
 * unless the record number and the full birth date agree. If the stored name is the fuller one, it
 * replaces the sent name. Otherwise the stored name is added to the claim.
 */
export async function withFullName(
  parts: Parts,
  sent: Sent,
  candidates: readonly Candidate[],
): Promise<Sent> {
  const { claim, conversion } = sent
  const [name = ''] = claim.names
  const born = claim.birthDates.find(isDay)
  const holder = candidates.find(({ identity }) => holds(identity, mainNumber(claim)))
  if (!born || !holder || isUnnamed(claim)) return sent
  // A department's copy may still have the date that registration has corrected, so former dates
  // count.
  const dates = [
    ...holder.identity.birthDates,
    ...notesOf(holder.identity).formerBirthDates,
  ].filter(isDay)
  if (!dates.includes(born)) return sent

  const { names } = holder.identity
  const fullerStoredName = names.find((each) => isShortFor(name, each))
  // The system with the narrow field may have been the first to send her, so the stored name may be
  // the short one.
  const storedName = fullerStoredName ?? names.slice(0, 1).find((each) => isShortFor(each, name))
  if (storedName === undefined || name === names[0]) return sent

  const differsAt = (at: number): boolean => wordsOf(name).at(at) !== wordsOf(storedName).at(at)
  // Results often lack or add a middle name. That holds no message up, and must not cost a read of
  // the chart. So such a difference is passed over, unless an ADT message could replace the fuller
  // name.
  const mayReplace = fullerStoredName !== undefined && conversion.type === 'ADT'
  if (!differsAt(FIRST_WORD) && !differsAt(LAST_WORD) && !mayReplace) return sent

  const details = await parts.custodian.contactDetails(holder.account)
  // A given name that was cut may be another person's: one of the other sex, or a twin.
  if (differsAt(FIRST_WORD)) {
    const sexes = [details?.sex, patientOf(conversion)['gender']]
    if (sexes.includes('male') && sexes.includes('female')) return sent
    if (await matchesAnotherPatient(parts, holder, fullerStoredName ? name : storedName, dates))
      return sent
  }
  if (!fullerStoredName)
    return { conversion, claim: { ...claim, names: [...claim.names, storedName] } }
  return {
    claim: { ...claim, names },
    // The short name is taken out of the Patient. But a chart that has no Patient yet, and so no
    // details, is better off with the short name than with none.
    conversion: details ? withPatient(conversion, (patient) => delete patient['name']) : conversion,
  }
}

/** Whether another patient who was born that day, such as her twin, has a name that begins so. */
async function matchesAnotherPatient(
  { client, custodian }: Parts,
  { account, identity }: Candidate,
  short: string,
  dates: readonly string[],
): Promise<boolean> {
  const words = wordsOf(short)
  const found = await custodian.findByName({
    names: [[{ words: [words[0]!, words.at(-1)!], isInside: false }]],
    born: [dates.map((born) => ({ from: born, to: born }))],
  })
  // A custodian of an earlier release cannot tell, so another patient is assumed.
  if (found === undefined) return true
  // A duplicate or a namesake has her full name too, so the cut hides no difference.
  const patients = await Promise.all(found.map((each) => custodian.patient(each)))
  const others = patients.filter(
    (each) => !hasSameName(withPresentNameOnly(each.identity), withPresentNameOnly(identity)),
  )
  if (others.length === 0) return false
  const ownAccounts = (await mergedAccounts(client, account)).accounts.map(toHex)
  return others.some((each) => !ownAccounts.includes(toHex(each.account)))
}
