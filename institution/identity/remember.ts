/**
 * Tells the custodian what a message says that is new about a patient, if anything is.
 *
 * The claim is the identity that the message states, and `known` is what the custodian has.
 * To revive a patient is to take back a
 * wrong report of her death. `asOfMs` is the time of the known details, and like the message's
 * `atMs` it is 0 if there is none.
 */
import { isDeepStrictEqual } from 'node:util'
import { fold } from '../../clinical/names.ts'
import {
  type PatientIdentity,
  mergeIdentities,
  NO_IDENTITY,
  notesOf,
  storedForm,
  withNotes,
} from '../../custodian-api/patients/patient-identity.ts'
import type { Candidate } from '../../custodian-api/patients/patient-matching.ts'
import type { PatientFacts } from '../../interop/conversion.ts'
import { ImportRun } from '../writes/import-run.ts'
import type { Institution } from '../core/institution.ts'
import { IMPORTER } from '../charts/record-lookup.ts'
import { canPack } from '../charts/stored-chart.ts'
import { inCustodian } from '../updates/in-custodian.ts'
import { hasOtherBirthDate, isLate, isResend, type Statement } from './identify.ts'

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'>

/** Which of a message's differences from the known details take effect. */
interface IdentityChanges {
  readonly changesName: boolean
  readonly changesBirthDate: boolean
  readonly revives: boolean
  readonly dies: boolean
}

const hasOtherName = (known: PatientIdentity, claim: PatientIdentity): boolean =>
  claim.names.length > 0 && fold(claim.names[0]!) !== fold(known.names[0] ?? '')

/** Updates her patient file. `flush` stores the caller's earlier messages before her chart is read. */
export async function rememberIdentity(
  parts: Parts,
  patient: Candidate,
  statement: Statement,
  facts: PatientFacts = {},
  flush?: () => Promise<void>,
): Promise<void> {
  const { account, identity: known } = patient
  const { custodian } = parts
  const changes = await findChanges(parts, patient, statement, facts, flush)
  const learnt = buildLearntIdentity(known, statement, changes)
  // The custodian's mode `alive` takes back a death, `correct` makes the name and birth date the
  // current ones, and `confirm` only adds to what it knows.
  if (changes.revives) await custodian.claimIdentity(account, NO_IDENTITY, 'alive')
  if (changes.changesName || changes.changesBirthDate) {
    await custodian.claimIdentity(account, learnt, 'correct')
    return
  }
  const isKnown = isDeepStrictEqual(storedForm(mergeIdentities(known, learnt)), storedForm(known))
  if (!isKnown) await custodian.claimIdentity(account, learnt, 'confirm')
}

/**
 * Decides what the message changes. Any sender can report a death, but only registration can take
 * one back, or correct a name or birth date. A newer message in the chart overrules each change.
 */
async function findChanges(
  parts: Parts,
  { account, identity: known }: Candidate,
  statement: Statement,
  facts: PatientFacts,
  flush: (() => Promise<void>) | undefined,
): Promise<IdentityChanges> {
  const { claim, leads: isFromRegistration, atMs } = statement
  const { readmits, isAlive = false } = facts
  const { wasRevived } = notesOf(known)
  // A message that repeats the details costs the custodian no write, so only the chart has its
  // time. That is why a change is checked against the chart too.
  const isNewest = async (field: string): Promise<boolean> => {
    // A message without a time, or a chart that is not in packs, allows no comparison.
    if (atMs === 0 || !(await canPack(parts.client, { subject: account }))) return true
    await flush?.()
    const run = new ImportRun(parts, { source: IMPORTER, indexSoon: false })
    const asked = { ...facts, field, atMs, leads: isFromRegistration }
    return !(await inCustodian({ run, subject: account }, 'isOutdated', asked))
  }
  const isOtherDate = hasOtherBirthDate(known, claim)
  const isOtherName = hasOtherName(known, claim)
  const isUpToDateRegistration = isFromRegistration && !isLate(statement, known)
  const mayChange = isUpToDateRegistration && !isResend(statement, known)
  const changesName = mayChange && isOtherName && (await isNewest('name'))
  const changesBirthDate = mayChange && isOtherDate && (await isNewest('birthDate'))
  // A message shows her alive if it says so, or cancels a discharge (`readmits`).
  const showsAlive = isAlive || readmits !== undefined
  const takesBackDeath = isUpToDateRegistration && showsAlive && known.deceased
  const revives = takesBackDeath && (await isNewest('deceased'))
  // A late report of her death does not count once a death has been taken back.
  const isRetractedDeath = isLate(statement, known) && wasRevived
  const reportsDeath = claim.deceased && !known.deceased && !isRetractedDeath
  const dies = reportsDeath && (await isNewest('deceased'))
  return { changesName, changesBirthDate, revives, dies }
}

/** Reduces the message's claim to what the custodian should keep of it. */
function buildLearntIdentity(
  known: PatientIdentity,
  statement: Statement,
  { changesName, changesBirthDate, revives, dies }: IdentityChanges,
): PatientIdentity {
  const { claim, leads: isFromRegistration, event, atMs } = statement
  const { asOfMs } = notesOf(known)
  const isUpToDateRegistration = isFromRegistration && !isLate(statement, known)
  // The details get the message's time if it changes them, if it is an update of the person (A31),
  // or if they have no time yet.
  const hasChanges = changesName || changesBirthDate || revives || dies
  const confirmsDetails = isUpToDateRegistration && (event === 'A31' || asOfMs === 0n)
  const renewsTime = isFromRegistration && (hasChanges || confirmsDetails)
  let learnt = withNotes(
    { ...claim, deceased: dies },
    { asOfMs: BigInt(renewsTime ? atMs : 0), wasRevived: revives },
  )
  // A birth date or name that does not take effect must not become the current one.
  if (hasOtherBirthDate(known, claim) && !changesBirthDate)
    learnt = withNotes(
      { ...learnt, birthDates: [] },
      { formerBirthDates: isFromRegistration ? claim.birthDates : [] },
    )
  if (hasOtherName(known, claim) && !changesName)
    learnt = { ...learnt, names: mergeIdentities(known, claim).names }
  // Another sender's "A Lima" would let every later Ana or Alba Lima pass, so only registration
  // adds to the known names.
  if (!isFromRegistration && known.names.length > 0) learnt = { ...learnt, names: [] }
  return learnt
}
