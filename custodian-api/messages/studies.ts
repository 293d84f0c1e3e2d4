/** How the gateway asks the custodian for the rows of a study. */
import { array, fixedBytes, optional, struct, text, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'

export const ACCOUNTS_AT_ONCE = 100
const id = fixedBytes(32)
const day = text({ max: 10, pattern: /^\d{4}-\d{2}-\d{2}$/ })
const label = text({ max: 4096 })
const labels = array(label, { max: 100_000 })

export const rowsRequest = struct({
  /** The study as JSON. */
  study: text({ max: 4_000_000 }),
  /** With a request on the ledger, consents to its requester count too. */
  request: optional(id),
  since: optional(day),
  until: day,
  accounts: array(id, { max: ACCOUNTS_AT_ONCE }),
})
export type RowsRequest = Infer<typeof rowsRequest>

const rows = {
  consenting: u32,
  /** Charts of consenting patients that could not be read whole. */
  unreadable: u32,
  cohort: array(
    struct({
      person: struct({ salt: id, account: id, consent: id, consentVersion: u32 }),
      row: array(text({ max: 512 }), { max: 64 }),
    }),
    { max: ACCOUNTS_AT_ONCE },
  ),
}

/** What gateways and custodians of release 0.2.0 exchange. */
export const bareRowsAnswer = struct(rows)
export type BareRowsAnswer = Infer<typeof bareRowsAnswer>

export const rowsAnswer = struct({
  ...rows,
  /** For each consenting account with records: a `PatientOutcome`. */
  outcomes: array(
    struct({ patient: label, removedBy: optional(label), matched: labels, flags: labels }),
    { max: ACCOUNTS_AT_ONCE },
  ),
})
export type RowsAnswer = Infer<typeof rowsAnswer>
