/** Tells the custodian what a message says that is new about a patient, if anything is. */
import { isDeepStrictEqual } from 'node:util'
import { fold } from '../../clinical/names.ts'
import {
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

type Parts = Pick<Institution, 'client' | 'door' | 'member'>

export async function remember(
  parts: Parts,
  { account, identity: known }: Candidate,
  statement: Statement,
  facts: PatientFacts = {},
  flush?: () => Promise<void>,
): Promise<void> {
  const { claim, leads, event, atMs } = statement
  const { readmits, isAlive = false } = facts
  const { asOfMs, wasRevived } = notesOf(known)
  // A message that repeats the details costs the custodian no write, so only the chart has its time.
  const isNewest = async (field: string): Promise<boolean> => {
    if (atMs === 0 || !(await canPack(parts.client, { subject: account }))) return true
    await flush?.()
    const run = new ImportRun(parts, { source: IMPORTER, indexSoon: false })
    const asked = { ...facts, field, atMs, leads }
    return !(await inCustodian({ run, subject: account }, 'isOutdated', asked))
  }
  const isOtherDate = hasOtherBirthDate(known, claim)
  const isOtherName = claim.names.length > 0 && fold(claim.names[0]!) !== fold(known.names[0] ?? '')
  const isCurrent = leads && !isLate(statement, known)
  const mayChange = isCurrent && !isResend(statement, known)
  const renames = mayChange && isOtherName && (await isNewest('name'))
  const redates = mayChange && isOtherDate && (await isNewest('birthDate'))
  const corrects = renames || redates
  const revives =
    isCurrent &&
    (isAlive || readmits !== undefined) &&
    known.deceased &&
    (await isNewest('deceased'))
  const dies =
    claim.deceased &&
    !known.deceased &&
    !(isLate(statement, known) && wasRevived) &&
    (await isNewest('deceased'))
  const isNews = corrects || revives || dies || (isCurrent && (event === 'A31' || asOfMs === 0n))
  let learnt = withNotes(
    { ...claim, deceased: dies },
    { asOfMs: BigInt(isNews && leads ? atMs : 0), wasRevived: revives },
  )
  if (isOtherDate && !redates)
    learnt = withNotes(
      { ...learnt, birthDates: [] },
      { formerBirthDates: leads ? claim.birthDates : [] },
    )
  if (isOtherName && !renames) learnt = { ...learnt, names: mergeIdentities(known, claim).names }
  // Another sender's "A Lima" would let every later Ana or Alba Lima pass.
  if (!leads && known.names.length > 0) learnt = { ...learnt, names: [] }
  if (revives) await parts.door.claimIdentity(account, NO_IDENTITY, 'alive')
  if (corrects || !isDeepStrictEqual(storedForm(mergeIdentities(known, learnt)), storedForm(known)))
    await parts.door.claimIdentity(account, learnt, corrects ? 'correct' : 'confirm')
}
