/**
 * Finds or enrols the patient of a message, and carries out what it says about her identity.
 *
 * The claim is the identity that a message states for its patient, and a holder is an account that
 * has one of its record numbers. A message `leads` if its sender is the registration system, which
 * alone may correct and merge patients. A doubt holds the message until staff make a decision: they
 * name the account, or say that the patient is new.
 */
import { getMergeStatus, mergedAccounts } from '../../client/actions/merges.ts'
import {
  identifying,
  mergeIdentities,
  NO_IDENTITY,
  notesOf,
} from '../../custodian-api/patients/patient-identity.ts'
import type { Identifier, PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import {
  differences,
  holds,
  isAmong,
  mainNumber,
  narrow,
  recordNumbers,
  type Candidate,
} from '../../custodian-api/patients/patient-matching.ts'
import type { Conversion } from '../../interop/conversion.ts'
import type { Senders } from '../../interop/senders.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { requirePatient, requireTagKey } from '../enrolment/identity-check.ts'
import type { CheckParts } from '../enrolment/identity-elsewhere.ts'
import type { Institution } from '../core/institution.ts'
import { isErasedPerson } from '../tombstones/consult.ts'
import { enrolUnclaimed, isUnclaimed } from '../enrolment/unclaimed.ts'
import { claimOf, readOtherPatients, resourcesOf, withoutNumbers } from '../enrolment/claim.ts'
import { doubted, type Doubted, type PatientDecision } from './doubt.ts'
import { identify, isCorrection, mayBeOnePerson, type Statement } from './identify.ts'
import { mergeOrUnmerge, type MergeDone } from './merge-accounts.ts'
import { findSources } from './move-sources.ts'
import { rememberIdentity } from './remember.ts'
import { withFullName } from './short-name.ts'

type Parts = Pick<Institution, 'client' | 'custodian' | 'member' | 'senders'>

/** The ADT event that undoes a merge. */
const UNMERGE_EVENT = 'A37'

const REFUSALS_KEPT =
  'refusals of the other patient still close this chart; see `stele patient release-refusals`'

export interface ResolveOptions extends Pick<CheckParts, 'minHeight'> {
  readonly decision?: PatientDecision | undefined
  /** With false, a patient without an account is the doubt `unknown`. */
  readonly enrols?: boolean
  /** With false, a merge, an unmerge or the move of a visit is a doubt. */
  readonly mayMerge?: boolean
  /** With false, a correction of the name or birth date is a doubt. */
  readonly mayCorrect?: boolean
  /** When the message arrived. It shows no new care of a patient who was erased since. */
  readonly receivedMs?: number | undefined
  /** Stores the earlier messages that the caller still holds. It runs before a chart is read. */
  readonly flush?: () => Promise<void>
  /** Hears of each comparison with an account before anything changes, and may throw. */
  readonly onCompared?: (
    account: Uint8Array,
    claim: PatientIdentity,
    differs: boolean,
  ) => Promise<void>
}

export interface Resolved {
  /** The account that holds the message's record number, even if it is merged into another. */
  readonly account: Uint8Array
  /** Store this one: its Patient lacks the numbers of other accounts. */
  readonly conversion: Conversion
  readonly merges: readonly MergeDone[]
  readonly warnings: readonly string[]
}

/** A patient whom MRG, or the other PID of an unmerge, names. */
interface OtherPatient {
  readonly numbers: PatientIdentity
  /** The accounts that have her record numbers. */
  readonly holders: readonly Candidate[]
}

/** What a message says about its patients, and the accounts that this leads to. */
interface Evidence {
  readonly statement: Statement
  /** The message, without the patient's name if its sender has cut that short. */
  readonly conversion: Conversion
  /** Every account that the custodian matches with the patient. */
  readonly candidates: readonly Candidate[]
  /** Those of them that may be hers. */
  readonly likely: readonly Candidate[]
  /** The account to which staff have assigned the same details before. */
  readonly decided: Candidate | undefined
  readonly others: readonly OtherPatient[]
  /** The holders of all `others`. */
  readonly otherAccounts: readonly Candidate[]
}

type Match = Candidate | 'new' | Doubted

/**
 * Finds or enrols a message's patient, applies its merges, and updates her details. Returns a doubt
 * if staff must decide. Safe to repeat. Run one call at a time for each of `recordNumbersOf`.
 */
export async function resolvePatient(
  parts: Parts,
  conversion: Conversion,
  options: ResolveOptions = {},
): Promise<Resolved | Doubted> {
  const { decision, mayMerge = true } = options
  const evidence = await gatherEvidence(parts, conversion)
  const { statement, likely, others, otherAccounts } = evidence
  const matched = await matchAccount(parts, evidence, options)

  // Until staff have decided, a forbidden merge or an unclear move of a visit holds the message.
  if (others.length > 0 && !statement.leads && !decision)
    return doubted('merge-forbidden', [...likely, ...otherAccounts])
  const moves = await findSources(parts, conversion.moves ?? [], statement.leads && mayMerge)
  const isMoveInDoubt = typeof moves === 'string'
  if (isMoveInDoubt && !decision) return doubted(moves, likely)

  const { match, isTrusted } = await applyDecision(parts, evidence, matched, decision)
  const ownAccount =
    match === 'new' ? await enrolIfAllowed(parts, conversion, evidence, options) : match
  if (isDoubt(ownAccount)) return ownAccount

  const merged = await applyMerges(parts, evidence, ownAccount, options)
  if (isDoubt(merged)) return merged

  const { identity, foreignNumbers } = separateNumbers(evidence, ownAccount, decision)
  // If the details are not trusted, the account learns only the numbers and the notes.
  const claim = isTrusted
    ? identity
    : { ...NO_IDENTITY, identifiers: identity.identifiers, notes: notesOf(identity) }
  const leads = statement.leads && isTrusted
  await rememberIdentity(
    parts,
    ownAccount,
    { ...statement, claim, leads },
    conversion.patient,
    options.flush,
  )

  const withFacts = { ...evidence.conversion, patient: { ...conversion.patient, leads } }
  const resolved = isMoveInDoubt ? withFacts : { ...withFacts, moves }
  return {
    account: ownAccount.account,
    conversion: withoutNumbers(resolved, foreignNumbers),
    ...merged,
  }
}

/** Reads the message's claim, and asks the custodian for the accounts that it may mean. */
async function gatherEvidence(parts: Parts, conversion: Conversion): Promise<Evidence> {
  const { event, patient: facts } = conversion
  const sent = claimOf(conversion)
  const candidates = await parts.custodian.matchPatients(sent)
  const leads = isRegistration(parts.senders, conversion)
  const asSent = { claim: sent, conversion }
  // A name that was cut short is completed, unless registration announces a change of the person:
  // it may then mean the shorter name.
  const completed =
    leads && facts?.announcesChange ? asSent : await withFullName(parts, asSent, candidates)
  const { claim, likely } = narrow(completed.claim, candidates, leads || conversion.type === 'CDA')
  const atMs = statementTimeMs(facts?.time)
  const others = await findOthers(parts, conversion)
  const digest = notesOf(sent).decided[0]!
  return {
    statement: { claim, leads, event, atMs },
    conversion: completed.conversion,
    candidates,
    likely,
    decided: candidates.find(({ identity }) => notesOf(identity).decided.includes(digest)),
    others,
    otherAccounts: others.flatMap((each) => each.holders),
  }
}

/** Parses a message's time. A `Statement` has the time 0 if the message gives no usable one. */
function statementTimeMs(time: string | undefined): number {
  const parsedMs = Date.parse(time ?? '')
  return parsedMs > 0 ? parsedMs : 0
}

/** Picks the patient's account, and tells `onCompared` of each account that it has compared. */
async function matchAccount(
  parts: Parts,
  { statement, likely, decided, otherAccounts }: Evidence,
  { onCompared, mayCorrect = true }: ResolveOptions,
): Promise<Match> {
  if (decided !== undefined) return decided
  const { claim } = statement
  let match = await chooseAccount(parts, statement, likely, otherAccounts)
  if (isAccount(match) && !mayCorrect && isCorrection(statement, match.identity))
    match = doubted('correction-forbidden', [match], differences(match.identity, claim))

  for (const { account, identity } of [...likely, ...otherAccounts]) {
    const fields = differences(identity, claim)
    // Another birth date is always reported. Other fields are only if the match is in doubt.
    const differs = fields.includes('birthDate') || (isDoubt(match) && fields.length > 0)
    await onCompared?.(account, claim, differs)
  }
  return match
}

/**
 * Lets a decision of staff overrule the match. `isTrusted` says whether the message's details may
 * update the account: those that staff had to place usually say nothing reliable about her.
 */
async function applyDecision(
  parts: Parts,
  { statement: { claim, leads }, likely, decided }: Evidence,
  match: Match,
  decision: PatientDecision | undefined,
): Promise<{ readonly match: Match; readonly isTrusted: boolean }> {
  if (typeof decision === 'object') {
    requirePatient(parts.client, decision.account)
    await requireTagKey(parts.custodian, decision.account)
    const chosen = await parts.custodian.patient(decision.account)
    // Registration is trusted if it matched nobody, or the chosen account has its main number.
    const fitsChoice = likely.length === 0 || holds(chosen.identity, mainNumber(claim))
    return { match: chosen, isTrusted: leads && fitsChoice }
  }
  const finalMatch = decision === 'new' && isDoubt(match) ? 'new' : match
  if (decided === undefined) return { match: finalMatch, isTrusted: true }
  // Staff have assigned these details before, so only registration is trusted, by its main number.
  return { match: finalMatch, isTrusted: leads && holds(decided.identity, mainNumber(claim)) }
}

/** Returns a claim's notes. The digest of its details stays only if staff have decided on them. */
function notesToKeep(
  claim: PatientIdentity,
  decision: PatientDecision | undefined,
): ReturnType<typeof notesOf> {
  const notes = notesOf(claim)
  return { ...notes, decided: decision ? notes.decided : [] }
}

/** Enrols the patient, unless she was erased and has had no new care, or the caller enrols nobody. */
async function enrolIfAllowed(
  parts: Parts,
  conversion: Conversion,
  { statement, likely }: Evidence,
  { decision, enrols, receivedMs, minHeight }: ResolveOptions,
): Promise<Candidate | Doubted> {
  const { claim, leads, atMs } = statement
  if (await isErasedPerson(parts, claim, () => resourcesOf(conversion), receivedMs))
    return doubted('erased')
  if (enrols === false) return doubted('unknown')
  const identifiers = decision && !leads ? ownNumbers(claim, likely) : claim.identifiers
  const notes = { ...notesToKeep(claim, decision), asOfMs: BigInt(leads ? atMs : 0) }
  return enrol({ ...parts, minHeight }, { ...claim, identifiers, notes }, likely)
}

/** Carries out registration's merges and unmerges. Once staff have decided, a doubt is only a warning. */
async function applyMerges(
  parts: Parts,
  { statement, others }: Evidence,
  ownAccount: Candidate,
  { decision, mayMerge = true }: ResolveOptions,
): Promise<Pick<Resolved, 'merges' | 'warnings'> | Doubted> {
  const merges: MergeDone[] = []
  const warnings: string[] = []
  if (!statement.leads) return { merges, warnings }

  async function applyOne({ holders }: OtherPatient): Promise<MergeDone | Doubted | undefined> {
    const [other, second] = holders.filter(
      ({ account }) => !equalBytes(account, ownAccount.account),
    )
    if (other === undefined) return undefined
    if (second !== undefined) return doubted('several', holders)
    if (!mayMerge) return doubted('merge-forbidden', [ownAccount, other])
    return mergeOrUnmerge(parts, statement, ownAccount, other)
  }

  for (const other of others) {
    const outcome = await applyOne(other)
    if (outcome === undefined) continue
    if (!isDoubt(outcome)) merges.push(outcome)
    else if (decision === undefined) return outcome
    else warnings.push(`filed without a merge or unmerge: ${outcome.doubt.message}`)
  }
  if (merges.some(({ isWaiting }) => isWaiting))
    warnings.push('the merge waits until the patient has agreed with both wallets')
  // An unmerge has a part for each of its two accounts, so this warns only about its own.
  if (statement.event === UNMERGE_EVENT) {
    const { kept: refusalsKept } = await getMergeStatus(parts.client, ownAccount.account, {
      consistency: 'linearizable',
    })
    if (refusalsKept > 0) warnings.push(REFUSALS_KEPT)
  }
  return { merges, warnings }
}

/**
 * Separates the message's numbers into those of this account and those of others. Each number
 * stays with its account, so that an unmerge has nothing to take back.
 */
function separateNumbers(
  { statement, candidates, others }: Evidence,
  ownAccount: Candidate,
  decision: PatientDecision | undefined,
): { readonly identity: PatientIdentity; readonly foreignNumbers: Identifier[] } {
  const { claim, leads, event } = statement
  const isOther = ({ account }: Candidate): boolean => !equalBytes(account, ownAccount.account)
  const formerIdentities = event === UNMERGE_EVENT ? [] : others
  const heldByOthers = candidates
    .filter(isOther)
    .flatMap(({ identity }) => identifying(claim).filter(isAmong(identifying(identity))))
  const notTakenOver = formerIdentities
    .filter(({ holders }) => !leads || holders.some(isOther))
    .flatMap(({ numbers }) => numbers.identifiers)
    .filter((each) => !isAmong(claim.identifiers)(each))
  const isTaken = isAmong([...heldByOthers, ...notTakenOver])
  const isForeign = (number: Identifier): boolean =>
    isTaken(number) && !isAmong(ownAccount.identity.identifiers)(number)

  let combined: PatientIdentity = { ...claim, notes: notesToKeep(claim, decision) }
  for (const { numbers } of formerIdentities) combined = mergeIdentities(combined, numbers)
  const identifiers = combined.identifiers.filter((each) => !isForeign(each))
  return {
    identity: { ...combined, identifiers, notes: notesOf(combined) },
    foreignNumbers: combined.identifiers.filter(isForeign),
  }
}

const isDoubt = (result: object | 'new'): result is Doubted => result !== 'new' && 'doubt' in result

const isAccount = (match: Match): match is Candidate => match !== 'new' && !isDoubt(match)

/**
 * Whether the sender is the registration system. Until the settings name one, every sender of ADT
 * is.
 */
export function isRegistration(senders: Senders, { sender, type }: Conversion): boolean {
  if (sender.registration !== undefined) return sender.registration
  const isRegistrationNamed = senders.some((each) => each.registration)
  return type === 'ADT' && !isRegistrationNamed
}

/** The accounts that MRG, or the other PID of an unmerge, names. */
async function findOthers({ custodian }: Parts, conversion: Conversion): Promise<OtherPatient[]> {
  const found = []
  for (const numbers of readOtherPatients(conversion)) {
    const wantedNumbers = [mainNumber(numbers), ...recordNumbers(numbers)]
    const candidates = await custodian.matchPatients(numbers)
    found.push({
      numbers,
      holders: candidates.filter(({ identity }) =>
        wantedNumbers.some((each) => holds(identity, each)),
      ),
    })
  }
  return found
}

/**
 * Extends `identify` by what needs the ledger or MRG: changed numbers, claimed accounts and merged
 * ones.
 */
async function chooseAccount(
  parts: Parts,
  statement: Statement,
  likely: readonly Candidate[],
  others: readonly Candidate[],
): Promise<Match> {
  const { client, custodian } = parts
  const { claim, event } = statement
  const main = mainNumber(claim)
  const holders = likely.filter(({ identity }) => holds(identity, main))
  const isNamedAsOther = ({ account }: Candidate): boolean =>
    others.some((each) => equalBytes(each.account, account))
  const isUnmerge = event === UNMERGE_EVENT
  if (isUnmerge) {
    // An unmerge needs two accounts. It is in doubt if the other patient's account has this main
    // number as a further one.
    const isAdded = ({ identity }: Candidate): boolean => !isAmong([mainNumber(identity)!])(main!)
    if (holders.filter(isNamedAsOther).some(isAdded)) return doubted('one-account', holders)
  } else if (others.length > 0 && holders.length === 0 && likely.every(isNamedAsOther)) {
    // Nobody has the new number, so the account of the old one takes it.
    return mayBeOnePerson([others[0]!.identity], [claim])
      ? others[0]!
      : doubted('merge-mismatch', others, ['name', 'birthDate'])
  }
  const found = identify(
    statement,
    likely.filter((each) => holders.includes(each) || !isNamedAsOther(each)),
  )
  if (found === 'new') return found
  if (!isDoubt(found)) {
    // A sender must not hand a wallet's account to another person. So if the patient has claimed
    // her account, a change of more than one detail is a doubt.
    const fields = differences(found.identity, claim)
    const isTakeover = fields.length > 1 && !(await isUnclaimed(client, found.account))
    return isTakeover ? doubted('mismatch', [found], fields) : found
  }
  if (likely.length === 0 || main === undefined) return found

  // Merged accounts are one patient, whose numbers and details a sender may mix. So a doubt about
  // them is tried again, against their combined identity.
  const { accounts, survivor } = await mergedAccounts(client, likely[0]!.account)
  const isMerged = ({ account }: Candidate): boolean =>
    accounts.some((each) => equalBytes(each, account))
  if (accounts.length === 1 || !likely.every(isMerged)) return found
  const group = await Promise.all(accounts.map((account) => custodian.patient(account)))
  const identity = group.map((each) => each.identity).reduce(mergeIdentities)
  const chosen = holders.find(({ account }) => equalBytes(account, survivor)) ?? likely[0]!
  return isDoubt(identify(statement, [{ ...chosen, identity }])) ? found : chosen
}

/**
 * Leaves out the numbers that other patients have, if the main one is her own. A department's slip
 * must not make another patient's number find two people.
 */
function ownNumbers(claim: PatientIdentity, others: readonly Candidate[]): Identifier[] {
  const main = mainNumber(claim)
  const isTaken = isAmong(others.flatMap(({ identity }) => identifying(identity)))
  if (main === undefined || isTaken(main)) return claim.identifiers
  return claim.identifiers.filter((each) => !isTaken(each))
}

/** Creates the account. If a review must approve it first, the result is the doubt `review`. */
async function enrol(
  parts: Parts & Pick<CheckParts, 'minHeight'>,
  identity: PatientIdentity,
  likely: readonly Candidate[],
): Promise<Candidate | Doubted> {
  try {
    // Numbers that other accounts have are allowed if those accounts were compared, or staff have
    // decided.
    const isConfirmed = likely.length > 0 || notesOf(identity).decided.length > 0
    return await parts.custodian.patient(await enrolUnclaimed(parts, identity, isConfirmed))
  } catch (error) {
    if (errorCode(error) !== 'PATIENT_MISMATCH') throw error
    return doubted('review', likely)
  }
}
