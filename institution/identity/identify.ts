/**
 * Decides whom a message is about, from the accounts that hold its numbers. It changes nothing.
 *
 * The claim is the identity that the message states, and is compared with an account's stored one.
 * A holder is an account that has the claim's main record number. A doubt holds the
 * message for staff.
 */
import {
  compareIdentities,
  mergeIdentities,
  NO_IDENTITY,
  notesOf,
  type PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import {
  differences,
  hasOtherNumber,
  hasSameName,
  holds,
  isOtherTwin,
  isUnnamed,
  mainNumber,
  realDetails,
  type Candidate,
} from '../../custodian-api/patients/patient-matching.ts'
import { doubted, type Doubted } from './doubt.ts'

/** What one HL7 message or document says about its patient. */
export interface Statement {
  readonly claim: PatientIdentity
  /** Whether the sender is the registration system, and may correct. */
  readonly leads: boolean
  /** The HL7 trigger event, such as A08. */
  readonly event: string
  /** When the event happened, or 0 if the message does not say. */
  readonly atMs: number
}

/** The events that introduce a person. In them, other details under a used number are no correction. */
const ADMISSION = /^(?:A0[145]|A14|A28)$/

const MOVE_VISIT_EVENT = 'A45'

/** The trigger events of ADT messages. */
const ADT_EVENT = /^A\d\d$/

/** Whether the message is older than the details that are known. */
export const isLate = ({ atMs }: Statement, storedIdentity: PatientIdentity): boolean =>
  atMs > 0 && atMs < notesOf(storedIdentity).asOfMs

/**
 * Whether the message repeats one that was applied. Of two messages with one time, the one whose
 * details are history is the resend.
 */
export const isResend = ({ claim, atMs }: Statement, storedIdentity: PatientIdentity): boolean =>
  atMs > 0 &&
  BigInt(atMs) === notesOf(storedIdentity).asOfMs &&
  differences(storedIdentity, claim).length === 0 &&
  storedIdentity.names.includes(claim.names[0] ?? '')

export const hasOtherBirthDate = (
  storedIdentity: PatientIdentity,
  claim: PatientIdentity,
): boolean => compareIdentities(storedIdentity, claim).differing.includes('birthDate')

/** Picks the patient among the likely accounts, or says that she is new or in doubt. */
export function identify(
  statement: Statement,
  likely: readonly Candidate[],
): Candidate | 'new' | Doubted {
  const { claim, leads: isFromRegistration } = statement
  const mainRecordNumber = mainNumber(claim)
  const isDescribed = !isUnnamed(claim) && claim.birthDates.length > 0
  const hasIdentifier = Boolean(mainRecordNumber) || claim.sourceIds.length > 0
  if (!hasIdentifier && !isDescribed) return doubted('unidentified', likely)
  // Registration has given this person another record number, and will send the merge. So she gets
  // a new account, as does a patient whom no account matches.
  const isDuplicate = ({ identity }: Candidate): boolean =>
    isFromRegistration &&
    !holds(identity, mainRecordNumber) &&
    hasOtherNumber(identity, claim) &&
    differences(identity, claim).length === 0
  if (likely.every(isDuplicate)) return 'new'
  if (likely.length > 1) return doubted('several', likely)
  return acceptOrDoubt(statement, likely[0]!)
}

/**
 * Compares a message with its one likely account. A differing detail is a doubt, unless
 * registration corrects it under the patient's own record number.
 */
function acceptOrDoubt(statement: Statement, candidate: Candidate): Candidate | Doubted {
  const { claim, leads: isFromRegistration, event } = statement
  const storedIdentity = candidate.identity
  const differingFields = differences(storedIdentity, claim)
  // A missing name contradicts none.
  const isSameName =
    storedIdentity.names.length === 0 ||
    claim.names.length === 0 ||
    hasSameName(storedIdentity, claim)
  const isHolder = holds(storedIdentity, mainNumber(claim))
  // A conflicting number is accepted only if the main number and all details agree.
  const agreesOtherwise = isHolder && isSameName && differingFields.length === 0
  if (hasOtherNumber(storedIdentity, claim) && !agreesOtherwise)
    return doubted('mismatch', [candidate], ['identifier', ...differingFields])
  // Without the main number, a name that is only similar is not enough.
  if (!isHolder && !isSameName && differingFields.length === 0)
    return doubted('mismatch', [candidate], ['name'])

  // In the move of a visit, other details may mean that the visit is about to be misfiled a second
  // time, so it corrects nothing.
  const mayCorrect =
    isFromRegistration && isHolder && ADT_EVENT.test(event) && event !== MOVE_VISIT_EVENT
  if (mayCorrect) {
    const getsHerName = isUnnamed(storedIdentity) && !isUnnamed(claim)
    if (!ADMISSION.test(event) || getsHerName) return candidate
    // A late admission may predate her naming or the correction of one detail, so it is accepted.
    const mayBeEarlierDetails = isUnnamed(claim) || differingFields.length <= 1
    if (isLate(statement, storedIdentity) && mayBeEarlierDetails) return candidate
    // The placeholder of a patient who has been named since is in use again.
    const isPlaceholderReused =
      statement.atMs > notesOf(storedIdentity).asOfMs &&
      isUnnamed(claim) &&
      hasOtherBirthDate(storedIdentity, claim)
    if (isPlaceholderReused) return doubted('mismatch', [candidate], ['birthDate'])
  }
  return differingFields.length === 0
    ? candidate
    : doubted('mismatch', [candidate], differingFields)
}

/** Whether it gives a name or birth date that a FHIR create would be refused for. */
export function isCorrection(statement: Statement, storedIdentity: PatientIdentity): boolean {
  const { claim, leads: isFromRegistration } = statement
  const { differing } = compareIdentities(storedIdentity, claim)
  const isHistory =
    isResend(statement, storedIdentity) ||
    (isLate(statement, storedIdentity) && differences(storedIdentity, claim).length === 0)
  return (
    isFromRegistration &&
    !isHistory &&
    (differing.includes('name') || differing.includes('birthDate'))
  )
}

/**
 * Whether two patients are alike enough to merge. Duplicates come from typing errors and
 * placeholder names, so this allows for those. Each side is all the accounts of a patient, and a
 * placeholder hides no name that one of them has had.
 */
export function mayBeOnePerson(one: PatientIdentity[], other: PatientIdentity[]): boolean {
  const areTwins = one.some((a) => other.some((b) => isOtherTwin(a, b) || isOtherTwin(b, a)))
  if (areTwins) return false
  const combine = (side: PatientIdentity[]): PatientIdentity =>
    side.flatMap((each) => realDetails(each) ?? []).reduce(mergeIdentities, NO_IDENTITY)
  const a = combine(one)
  const b = combine(other)
  if (a.names.length === 0 || b.names.length === 0 || hasSameName(a, b)) return true
  const { differing } = compareIdentities(a, b)
  const differingFields = differences(a, b)
  if (differingFields.includes('birthDate') || differing.includes('name')) return false
  if (differingFields.length === 0) return true
  // What still differs counts as a typing error if the names begin with the same letter.
  const initialOf = ({ names }: PatientIdentity): string => names[0]![0]!.toLowerCase()
  return initialOf(a) === initialOf(b)
}
