/** The state rows from which clients prove what officers have recorded for a patient. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { actor } from '../calls/directives/directives.ts'
import { paperKind } from '../calls/paper.ts'
import { boolean, oneOf, optional, struct, u64, type Infer } from '../codec.ts'
import { accountId, transactionId } from '../ids.ts'

export const paperStepRow = struct({
  /** A choice that is `recorded` holds at once. One that is `proposed` holds once it is `approved`. */
  step: oneOf('recorded', 'proposed', 'approved', 'declined'),
  kind: paperKind,
  officer: accountId,
  /** Whom the choice is about, if that is one person, institution or group. */
  about: optional(actor),
  /** Its directive is only about break-glass. */
  isForEmergencies: boolean,
  transaction: transactionId,
  height: u64,
  timeMs: u64,
})
export type PaperStepRow = Infer<typeof paperStepRow>

export const paperKeys = {
  stepCount: (patient: Uint8Array): Uint8Array => concatBytes(Uint8Array.of(3, 23), patient),
  step: (patient: Uint8Array, position: number): Uint8Array =>
    concatBytes(Uint8Array.of(3, 24), patient, u32Bytes(position)),
}
