/** Gives the refusals that a clinician can act on their own words. */
import { SteleError } from 'stele'
import { causeOf } from 'stele/portal'
import { lookUp } from 'stele/summary'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { UserError } from '../ui/states.tsx'

export function explain(error: unknown): never {
  if (!(error instanceof SteleError)) throw error
  if (error.code === 'SEARCH_TERM_INVALID')
    throw new UserError(text.badTerm(error.message.split('\n')[0]!))
  // A refusal in an outage names the ledger's code as its result, if a rule of the ledger is the cause.
  const { result, reason } = error.details
  const inOutage =
    error.code === 'OUTAGE_READ_REFUSED'
      ? (lookUp(outageText.refused, String(reason)) ?? outageText.refusedOtherwise)
      : undefined
  const words =
    lookUp(text.problems, causeOf(error)) ?? lookUp(text.problems, String(result)) ?? inOutage
  throw words === undefined ? error : new UserError(words)
}
