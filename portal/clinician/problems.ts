/** Gives the refusals that a clinician can act on their own words. */
import { SteleError } from 'stele'
import { lookUp, textOf } from '../chart/json.ts'
import { text } from '../text/clinician.ts'
import { UserError } from '../ui/states.tsx'

export function explain(error: unknown): never {
  if (!(error instanceof SteleError)) throw error
  const { code, details } = error
  if (code === 'SEARCH_TERM_INVALID')
    throw new UserError(text.badTerm(error.message.split('\n')[0]!))
  const words = lookUp(
    text.problems,
    code === 'CLIENT_TX_FAILED' ? textOf(details['result']) : code,
  )
  throw words === undefined ? error : new UserError(words)
}
