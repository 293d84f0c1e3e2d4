/** The calls with which officers record the choices that a patient has signed on paper. */
import { array, boolean, oneOf, optional, struct, type Infer } from '../codec.ts'
import { accountId, transactionId } from '../ids.ts'
import { directiveTerms } from './directives/directives.ts'

/** `closeCurrent` and `openCurrent` are her answer on current items, as in `emergency.answer`. */
export const paperKind = oneOf('refusal', 'stop', 'closeCurrent', 'consent', 'lift', 'openCurrent')
export type PaperKind = Infer<typeof paperKind>

/** It has a part for each of her merged accounts, because each account has its own tags. */
export const paperChoice = struct({
  kind: paperKind,
  parts: array(
    struct({
      patient: accountId,
      terms: optional(directiveTerms),
      ends: array(transactionId, { max: 33 }),
    }),
    { min: 1, max: 32 },
  ),
})
export type PaperChoice = Infer<typeof paperChoice>
export type PaperPart = PaperChoice['parts'][number]

export const needsSecondOfficer = (kind: PaperKind): boolean =>
  kind === 'consent' || kind === 'lift' || kind === 'openCurrent'

export const paperCalls = {
  /** The choice's id is that of this transaction. */
  recordChoice: paperChoice,
  decideChoice: struct({ choice: transactionId, approves: boolean }),
} as const
