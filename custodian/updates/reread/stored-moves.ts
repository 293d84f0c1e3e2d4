/**
 * Carries out an A45 that an earlier release kept only as a document.
 *
 * An HL7 ADT^A45 moves a visit from the wrong patient's account to the right one's.
 */
import { otherAccounts } from '../../../institution/charts/merged-charts.ts'
import { recordNumbersOf } from '../../../institution/enrolment/claim.ts'
import { findSources } from '../../../institution/identity/move-sources.ts'
import { isRegistration } from '../../../institution/identity/resolve.ts'
import { moveVisits } from '../../../institution/updates/move-visits.ts'
import type { Conversion } from '../../../interop/conversion.ts'
import { optionsOf } from '../../../interop/labels/labeller.ts'
import { typeOf } from '../../../interop/updates/elements.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { VisitRecords } from '../../../institution/updates/visit-records.ts'
import {
  findVisitDestination,
  isSameVisit,
  readMoves,
  visitName,
} from '../../../institution/updates/move-notes.ts'
import { statusOf } from './corrections.ts'
import { rereadPatient, type Rereading } from './reread.ts'

/**
 * Returns an A45 with the accounts that its visits leave. Undefined if the feed would hold it for
 * review.
 */
export async function confirmMove(
  { parts, subject }: Rereading,
  conversion: Conversion,
): Promise<Conversion | undefined> {
  const accounts = [subject, ...(await otherAccounts(parts, subject))].map(toHex)
  const named = await parts.custodian.findAccounts(recordNumbersOf(conversion))
  const mayMove =
    isRegistration(parts.senders, conversion) &&
    named.some((each) => accounts.includes(toHex(each)))
  const moves = await findSources(parts, conversion.moves!, mayMove)
  // A string is the reason why staff would have to review the message.
  if (typeof moves === 'string') return undefined
  return {
    ...conversion,
    moves: moves.filter(({ account }) => !accounts.includes(toHex(account!))),
  }
}

/**
 * Carries out or previews the moves of an A45 that are not done yet, and describes each.
 * `job.subject` is the right patient.
 */
export async function finishMoves(job: Rereading, conversion: Conversion) {
  const { parts, labeller, isPreview } = job
  const found = []
  for (const move of conversion.moves!) {
    const from = move.account!
    const name = visitName(move.visit)
    const { records } = await rereadPatient({ ...job, subject: from, isPreview: true })
    const { members } = new VisitRecords([...records.values()], move.visit!)
    const isBegun = (await readMoves(parts, [from])).some(
      ({ message, visit }) => message === conversion.digest && isSameVisit(visit, name),
    )
    const isDone =
      isBegun && (members.size === 0 || !(await findVisitDestination(parts, from, name)))
    if (isDone) continue
    // A cancelled visit is reported, but not moved. Staff used to cancel a misfiled visit and send
    // it again, and a move would bring the cancellation along.
    const isCancelled = [...members].some(
      ({ resource }) =>
        typeOf(resource) === 'Encounter' && /cancelled|error/.test(statusOf(resource)),
    )
    const caller = { ...job, labelling: optionsOf(labeller) }
    const warnings =
      isPreview || isCancelled ? [] : await moveVisits(caller, { ...conversion, moves: [move] })
    found.push({ from: toHex(from), records: members.size, isCancelled, warnings })
  }
  return found
}
