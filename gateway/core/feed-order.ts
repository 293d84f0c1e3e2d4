/** Makes a write wait for its patients' HL7 messages that are acknowledged but not yet stored. */
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'

export interface NamedPatients {
  readonly identities?: readonly PatientIdentity[]
  /** Account ids in hex. */
  readonly accounts?: readonly string[]
}

export type NamePatients = () => NamedPatients | Promise<NamedPatients>

export class FeedOrder {
  /**
   * Resolves once the messages that are queued now for these patients are charted or held, and
   * throws 503 if that takes too long. The caller must hold no lock of a chart or an enrolment.
   * `name` runs only if any message is queued. The feed's queue sets this when it starts.
   */
  awaitQueued: (name: NamePatients) => Promise<void> = async () => {}
}
