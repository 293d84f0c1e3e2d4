/** How the ledger knows a current item, and whether its patient lets break-glass open it (ADR 0153). */
import { concatBytes, equalBytes, utf8Bytes } from '../../bytes.ts'
import { boolean, oneOf, struct, u64, type Infer } from '../../codec.ts'

/** The same in every chart. The custodian gives it only to entries at levels R and V. */
export const CURRENT_MARK: Uint8Array = utf8Bytes('stele/current/v1')

export const withoutCurrentMark = (tags: readonly Uint8Array[]): Uint8Array[] =>
  tags.filter((tag) => !equalBytes(tag, CURRENT_MARK))

/**
 * `joined`: she joined under protocol 5, so the default covers her. `unasked`: it does not until
 * she answers. A claimed account without a row joined earlier, and counts as `unasked`.
 */
export const answerRow = struct({
  state: oneOf('joined', 'unasked', 'yes', 'no'),
  /** She gave the answer herself, and not through a representative. */
  isOwn: boolean,
  height: u64,
  /** Since her last yes, she has had a permit for level R alone. */
  withoutV: boolean,
})
export type AnswerRow = Infer<typeof answerRow>

/** For proofs. A test compares it with the contract's table. */
export const answerKey = (patient: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(9, 5), patient)
