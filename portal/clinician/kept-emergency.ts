/** What a tab keeps of a clinician's emergencies over a lock or a reload. It has no record. */
import type { FoundPatient } from 'stele'
import type { EmergencyChart } from 'stele/emergency'
import type { PatientAccount, RequestedPatient } from './target.ts'

export type Declaration = EmergencyChart['emergencies'][number]

export interface EmergencyToReopen {
  readonly target: RequestedPatient
  readonly reason: string
  /** In hex, one for each account. */
  readonly ids: readonly string[]
  /** When the first of them ends. */
  readonly untilMs: number
}

export interface OwnDeclaration extends Pick<Declaration, 'id' | 'subject' | 'untilMs'> {
  readonly sinceMs: number
  /** The name and birth date in the chart, when she last read it. */
  readonly name: string | undefined
}

/** The result of an emergency's lookup. */
export interface Matches extends Pick<FoundPatient, 'failed'> {
  readonly accounts: readonly PatientAccount[]
  /** What the clinician typed. */
  readonly sought: string
  readonly reason: string
  readonly foundMs: number
}
