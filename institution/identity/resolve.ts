/** Finds or enrols the patient of a message, and carries out what it says about her identity. */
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
import { claimOf, othersOf, resourcesOf, withoutNumbers } from '../enrolment/claim.ts'
import { doubted, type Doubted, type PatientDecision } from './doubt.ts'
import { identify, isCorrection, mayBeOnePerson, type Statement } from './identify.ts'
import { changeLink, type MergeDone } from './merge-accounts.ts'
import { findSources } from './move-sources.ts'
import { remember } from './remember.ts'
import { withFullName } from './short-name.ts'

type Parts = Pick<Institution, 'client' | 'door' | 'member' | 'senders'>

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

/** Safe to repeat. Run one call at a time for each of `recordNumbersOf`. */
export async function resolvePatient(
  parts: Parts,
  conversion: Conversion,
  options: ResolveOptions = {},
): Promise<Resolved | Doubted> {
  const { door: custodian } = parts
  const { decision, onCompared, mayMerge = true, mayCorrect = true } = options
  const { event, patient: facts } = conversion
  const sent = claimOf(conversion)
  const candidates = await custodian.matchPatients(sent)
  const leads = isRegistration(parts.senders, conversion)
  const asSent = { claim: sent, conversion }
  // Registration may mean to shorten a name when it announces a change of the person.
  const named =
    leads && facts?.announcesChange ? asSent : await withFullName(parts, asSent, candidates)
  const { claim, likely } = narrow(named.claim, candidates, leads || conversion.type === 'CDA')
  const statement = { claim, leads, event, atMs: Math.max(0, Date.parse(facts?.time ?? '') || 0) }
  const others = await findOthers(parts, conversion)
  const holders = others.flatMap((each) => each.holders)

  const decided = candidates.find(({ identity }) =>
    notesOf(identity).decided.includes(notesOf(sent).decided[0]!),
  )
  let found = decided ?? (await choose(parts, statement, likely, holders))
  const known = decided || found === 'new' || isDoubt(found) ? undefined : found
  if (known && !mayCorrect && isCorrection(statement, known.identity))
    found = doubted('correction-forbidden', [known], differences(known.identity, claim))
  for (const { account, identity } of decided ? [] : [...likely, ...holders]) {
    const fields = differences(identity, claim)
    await onCompared?.(
      account,
      claim,
      fields.includes('birthDate') || (isDoubt(found) && fields.length > 0),
    )
  }
  if (others.length > 0 && !leads && !decision)
    return doubted('merge-forbidden', [...likely, ...holders])
  const moves = await findSources(parts, conversion.moves ?? [], leads && mayMerge)
  if (typeof moves === 'string' && !decision) return doubted(moves, likely)
  // Details that staff had to place say nothing reliable about the patient.
  let isTrusted = !decided || (leads && holds(decided.identity, mainNumber(claim)))
  if (typeof decision === 'object') {
    requirePatient(parts.client, decision.account)
    await requireTagKey(custodian, decision.account)
    found = await custodian.patient(decision.account)
    isTrusted = leads && (likely.length === 0 || holds(found.identity, mainNumber(claim)))
  } else if (isDoubt(found) && decision === 'new') found = 'new'
  if (isDoubt(found)) return found

  const notes = { ...notesOf(claim), decided: decision ? notesOf(claim).decided : [] }
  if (found === 'new') {
    if (await isErasedPerson(parts, claim, () => resourcesOf(conversion), options.receivedMs))
      return doubted('erased')
    if (options.enrols === false) return doubted('unknown')
    const identifiers = decision && !leads ? ownNumbers(claim, likely) : claim.identifiers
    found = await enrol(
      { ...parts, minHeight: options.minHeight },
      { ...claim, identifiers, notes: { ...notes, asOfMs: BigInt(leads ? statement.atMs : 0) } },
      likely,
    )
    if (isDoubt(found)) return found
  }
  const own = found
  const isOther = ({ account }: Candidate): boolean => !equalBytes(account, own.account)

  const merges: MergeDone[] = []
  const warnings: string[] = []
  for (const { holders: all } of leads ? others : []) {
    const [other, second] = all.filter(isOther)
    if (other === undefined) continue
    const done = second
      ? doubted('several', all)
      : mayMerge
        ? await changeLink(parts, statement, own, other)
        : doubted('merge-forbidden', [own, other])
    if (done === undefined) continue
    if (!isDoubt(done)) merges.push(done)
    else if (decision === undefined) return done
    else warnings.push(`filed without a merge or unmerge: ${done.doubt.message}`)
  }
  if (merges.some(({ isWaiting }) => isWaiting))
    warnings.push('the merge waits until the patient has agreed with both wallets')
  // Each of an unmerge's two parts answers for its own account.
  if (event === 'A37' && leads) {
    const { kept } = await getMergeStatus(parts.client, own.account, {
      consistency: 'linearizable',
    })
    if (kept > 0) warnings.push(REFUSALS_KEPT)
  }

  // Each number stays with its account, so that an unmerge has nothing to take back.
  const former = event === 'A37' ? [] : others
  const isTaken = isAmong([
    ...candidates
      .filter(isOther)
      .flatMap(({ identity }) => identifying(claim).filter(isAmong(identifying(identity)))),
    ...former
      .flatMap((each) => (!leads || each.holders.some(isOther) ? each.numbers.identifiers : []))
      .filter((each) => !isAmong(claim.identifiers)(each)),
  ])
  const isForeign = (number: Identifier): boolean =>
    isTaken(number) && !isAmong(own.identity.identifiers)(number)
  const all = former.reduce<PatientIdentity>((sum, { numbers }) => mergeIdentities(sum, numbers), {
    ...claim,
    notes,
  })
  const identifiers = all.identifiers.filter((each) => !isForeign(each))
  const learnt = { ...(isTrusted ? all : NO_IDENTITY), identifiers, notes: notesOf(all) }
  await remember(
    parts,
    own,
    { ...statement, claim: learnt, leads: leads && isTrusted },
    facts,
    options.flush,
  )
  const patient = { ...facts, leads: leads && isTrusted }
  const resolved = { ...named.conversion, patient, ...(typeof moves !== 'string' && { moves }) }
  return {
    account: own.account,
    conversion: withoutNumbers(resolved, all.identifiers.filter(isForeign)),
    merges,
    warnings,
  }
}

const isDoubt = (result: object | 'new'): result is Doubted => result !== 'new' && 'doubt' in result

/** Until the settings name a registration system, it is whoever sends ADT. */
export function isRegistration(senders: Senders, { sender, type }: Conversion): boolean {
  return sender.registration ?? (type === 'ADT' && !senders.some((each) => each.registration))
}

/** The accounts that MRG, or the other PID of an unmerge, names. */
async function findOthers(
  { door: custodian }: Parts,
  conversion: Conversion,
): Promise<{ numbers: PatientIdentity; holders: readonly Candidate[] }[]> {
  const found = []
  for (const numbers of othersOf(conversion)) {
    const wanted = [mainNumber(numbers), ...recordNumbers(numbers)]
    const candidates = await custodian.matchPatients(numbers)
    found.push({
      numbers,
      holders: candidates.filter(({ identity }) => wanted.some((each) => holds(identity, each))),
    })
  }
  return found
}

async function choose(
  parts: Parts,
  statement: Statement,
  likely: readonly Candidate[],
  others: readonly Candidate[],
): Promise<Candidate | 'new' | Doubted> {
  const { client, door: custodian } = parts
  const { claim, event } = statement
  const main = mainNumber(claim)
  const holders = likely.filter(({ identity }) => holds(identity, main))
  const isNamedAsOther = ({ account }: Candidate): boolean =>
    others.some((each) => equalBytes(each.account, account))
  if (event === 'A37') {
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
    // A sender must not hand a wallet's account to another person.
    const fields = differences(found.identity, claim)
    const isTakeover = fields.length > 1 && !(await isUnclaimed(client, found.account))
    return isTakeover ? doubted('mismatch', [found], fields) : found
  }
  if (likely.length === 0 || main === undefined) return found

  // Merged accounts are one patient, whose numbers and details a sender may mix.
  const { accounts, survivor } = await mergedAccounts(client, likely[0]!.account)
  const isMerged = ({ account }: Candidate): boolean =>
    accounts.some((each) => equalBytes(each, account))
  if (accounts.length === 1 || !likely.every(isMerged)) return found
  const group = await Promise.all(accounts.map((account) => custodian.patient(account)))
  const identity = group.map((each) => each.identity).reduce(mergeIdentities)
  const chosen = holders.find(({ account }) => equalBytes(account, survivor)) ?? likely[0]!
  return isDoubt(identify(statement, [{ ...chosen, identity }])) ? found : chosen
}

/** A department's slip must not make another patient's number find two people. */
function ownNumbers(claim: PatientIdentity, others: readonly Candidate[]): Identifier[] {
  const main = mainNumber(claim)
  const isTaken = isAmong(others.flatMap(({ identity }) => identifying(identity)))
  if (main === undefined || isTaken(main)) return claim.identifiers
  return claim.identifiers.filter((each) => !isTaken(each))
}

async function enrol(
  parts: Parts & Pick<CheckParts, 'minHeight'>,
  identity: PatientIdentity,
  likely: readonly Candidate[],
): Promise<Candidate | Doubted> {
  try {
    const isConfirmed = likely.length + notesOf(identity).decided.length > 0
    return await parts.door.patient(await enrolUnclaimed(parts, identity, isConfirmed))
  } catch (error) {
    if (errorCode(error) !== 'PATIENT_MISMATCH') throw error
    return doubted('review', likely)
  }
}
