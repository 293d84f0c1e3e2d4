/**
 * Chooses among the accounts that hold a patient's numbers
 * (docs/reference/records/patient-matching.md).
 */
import { fold } from '../../clinical/names.ts'
import { isSsn } from '../../interop/fhir/patient-numbers.ts'
import {
  compareIdentities,
  identifierKey,
  identifying,
  isCommonWord,
  NO_IDENTITY,
  notesOf,
  withNotes,
} from './patient-identity.ts'
import type { Identifier, IdentityField, PatientIdentity } from './patient-identity.ts'

export interface Candidate {
  readonly account: Uint8Array
  readonly identity: PatientIdentity
}

export function isAmong(list: readonly Identifier[]): (number: Identifier) => boolean {
  const keys = new Set(list.map(identifierKey))
  return (number) => keys.has(identifierKey(number))
}

export function recordNumbers(identity: PatientIdentity): Identifier[] {
  const isSecondary = isAmong(notesOf(identity).secondary)
  return identifying(identity).filter((each) => each.system && !isSecondary(each) && !isSsn(each))
}

/** The number by which the sender knows the patient. */
export function mainNumber(identity: PatientIdentity): Identifier | undefined {
  const numbers = identifying(identity).filter(({ system }) => system !== '')
  return recordNumbers(identity)[0] ?? numbers.find((each) => !isSsn(each)) ?? numbers[0]
}

export const holds = (identity: PatientIdentity, number: Identifier | undefined): boolean =>
  number !== undefined && isAmong(identifying(identity))(number)

/** The claim has another record number from an authority that has numbered this patient. */
export function hasOtherNumber(known: PatientIdentity, claim: PatientIdentity): boolean {
  const numbers = [...recordNumbers(claim), mainNumber(claim) ?? []].flat()
  const only = (identifiers: Identifier[]): PatientIdentity => ({ ...NO_IDENTITY, identifiers })
  return compareIdentities(only(identifying(known)), only(numbers)).differing.length > 0
}

const STAND_IN_WORDS = [
  'trauma|unknown|unk|unidentified|unnamed|unconscious|anonymous|disaster|(?:john|jane) doe',
  'newborn|infant|baby(?:boy|girl)?|boy|girl|twin',
  'unbekannt|inconnue?',
]
const STAND_IN = new RegExp(`\\b(?:${STAND_IN_WORDS.join('|')})\\b`, 'i')
const FILLER_DATE = /^(?:18|190[01]-01-01)/

/** Registered under a stand-in, as trauma patients and newborns are. */
export const isUnnamed = ({ names: [name], birthDates: [born = ''] }: PatientIdentity): boolean =>
  name === undefined || STAND_IN.test(name) || FILLER_DATE.test(born)

const NEWBORN =
  /\b(?:newborn|infant|baby|boy|girl|twin|triplet|b[bg])(?:boy|girl)?(?=[a-f1-6]?\b)/gi
const BIRTH_ORDERS = ['a|1|one', 'b|2|two', 'c|3|three', 'd|4|four', 'e|5|five', 'f|6|six'].map(
  (marks) => new RegExp(`(?:^|[ #(-])(?:${marks})(?:$|[ ,)-])`, 'i'),
)

/** As in "BabyGirl B Diaz" or "Twin2 Diaz". */
function birthOrdersOf(name: string): RegExp[] {
  const rest = name.replace(NEWBORN, ' ')
  return rest === name ? [] : BIRTH_ORDERS.filter((order) => order.test(rest))
}

/** Newborn twins have one birth date, and stand-ins that differ only in the birth order. */
export function isOtherTwin(known: PatientIdentity, claim: PatientIdentity): boolean {
  const had = known.names.flatMap(birthOrdersOf)
  const sent = birthOrdersOf(claim.names[0] ?? '')
  return had.length > 0 && sent.some((order) => !had.includes(order))
}

/** All real names and birth dates, former ones too. Undefined if the patient was never named. */
export function realDetails(identity: PatientIdentity): PatientIdentity | undefined {
  const dates = [...identity.birthDates, ...notesOf(identity).formerBirthDates]
  const names = identity.names.filter((name) => !STAND_IN.test(name))
  const birthDates = dates.filter((date) => !FILLER_DATE.test(date))
  const isNamed = names.length > 0 && (birthDates.length > 0 || dates.length === 0)
  return isNamed ? { ...NO_IDENTITY, names, birthDates } : undefined
}

function wordsOf(name: string): string[] {
  const words = fold(name).match(/[\p{L}\p{N}]+/gu) ?? []
  return words.length > 2 ? words.filter((word) => !isCommonWord(word)) : words
}

const hasWord = (words: readonly string[], word = ''): boolean =>
  words.some((each) => each === word || each[0] === word || each === word[0])

function anyNames(
  known: PatientIdentity,
  claim: PatientIdentity,
  agree: (a: string[], b: string[]) => boolean,
): boolean {
  // The first is the current name. Twins may have had the same stand-in before.
  const sent = claim.names.filter((name, at) => at === 0 || !STAND_IN.test(name)).map(wordsOf)
  return known.names.map(wordsOf).some((a) => sent.some((b) => agree(a, b) || agree(b, a)))
}

/** Apart from word order, spacing, and an added or shortened middle name. */
export const hasSameName = (known: PatientIdentity, claim: PatientIdentity): boolean =>
  anyNames(
    known,
    claim,
    (a, b) =>
      [a.join(''), a.toReversed().join('')].includes(b.join('')) ||
      (a.length > 1 &&
        a.every((word, at) =>
          at > 0 && at < a.length - 1 ? hasWord(b.slice(1, -1), word) : b.includes(word),
        )),
  )

/** Former names and birth dates fit too. A family name may change, but twins differ in the given one. */
export function differences(known: PatientIdentity, claim: PatientIdentity): IdentityField[] {
  const birthDates = [...known.birthDates, ...notesOf(known).formerBirthDates]
  const { differing, agreeing } = compareIdentities(
    { ...NO_IDENTITY, names: known.names, birthDates },
    claim,
  )
  const sharesGiven = (a: string[], b: string[]): boolean =>
    hasWord(b.slice(0, -1), a[0]) || a.every((word) => hasWord(b, word))
  const isSibling =
    agreeing.includes('name') && !hasSameName(known, claim) && !anyNames(known, claim, sharesGiven)
  const isTwin = !differing.includes('name') && isOtherTwin(known, claim)
  return isSibling || isTwin ? [...differing, 'name'] : differing
}

/**
 * `likely` are the accounts that the claim may mean; their details may still contradict it. The
 * returned claim marks the numbers that have turned out to be shared. A source that does not
 * `register` patients is more likely to have mistyped one.
 */
export function narrow(
  sent: PatientIdentity,
  candidates: readonly Candidate[],
  registers = true,
): { readonly claim: PatientIdentity; readonly likely: readonly Candidate[] } {
  // A mother's record number stays hers, though her child's account lists it as shared.
  const isOwned = isAmong(candidates.flatMap(({ identity }) => mainNumber(identity) ?? []))
  const isMarked = isAmong(candidates.flatMap(({ identity }) => notesOf(identity).shared))
  let claim = withNotes(sent, {
    shared: sent.identifiers.filter((each) => isMarked(each) && !isOwned(each)),
  })
  const main = mainNumber(claim)
  if (main === undefined) {
    const isByNumber = sent.identifiers.some(({ system }) => system !== '')
    const mayBe = ({ identity }: Candidate): boolean =>
      !isByNumber || sent.names.length === 0 || hasSameName(identity, sent)
    const likely = candidates.filter(mayBe)
    // The sender takes its number to identify, so another name is a doubt and not a new patient.
    return { claim, likely: likely.length === 0 && mainNumber(sent) ? candidates : likely }
  }

  const fits = ({ identity }: Candidate): boolean => differences(identity, claim).length === 0
  const common = ({ identity }: Candidate): Identifier[] =>
    identifying(claim).filter(isAmong(identifying(identity)))
  const holders = candidates.filter(({ identity }) => holds(identity, main))
  const fitting = holders.filter((each) => fits(each) && !hasOtherNumber(each.identity, claim))
  const others = candidates.filter((each) => !holders.includes(each))
  for (const other of others) {
    const { identity } = other
    // A dead person's number on somebody else is what identity fraud looks like.
    if (identity.deceased || common(other).some(isOwned)) continue
    const isKnownApart = fitting.length > 0 || hasOtherNumber(identity, claim)
    if (!isKnownApart && !registers && !common(other).every(isSsn)) continue
    if (differences(identity, claim).length >= (isKnownApart ? 1 : 2))
      claim = withNotes(claim, { shared: common(other) })
  }
  if (fitting.length === 0)
    return {
      claim,
      likely: holders.length > 0 ? holders : others.filter((each) => common(each).length > 0),
    }
  const isNew = isAmong(recordNumbers(claim).filter((each) => !holds(fitting[0]!.identity, each)))
  return { claim, likely: [...fitting, ...others.filter((each) => common(each).some(isNew))] }
}
