/** Gives the refusals that a clinician can act on their own words. */
import { SteleError } from 'stele'
import { causeOf } from 'stele/portal'
import { lookUp } from 'stele/summary'
import { text } from '../text/staff/clinician.ts'
import { UserError } from '../ui/states.tsx'

export function explain(error: unknown): never {
  if (!(error instanceof SteleError)) throw error
  if (error.code === 'SEARCH_TERM_INVALID')
    throw new UserError(text.badTerm(error.message.split('\n')[0]!))
  const words = lookUp(text.problems, causeOf(error))
  throw words === undefined ? error : new UserError(words)
}
