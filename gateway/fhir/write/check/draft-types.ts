/** What the drafting of a request's new versions takes and returns. */
import type { Patients } from '../patients/find-patient.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import type { OpenCharts } from '../shared/chart.ts'
import type { UnfiledPlaces, WriteTarget, WriteTargets } from '../shared/targets.ts'
import type { Warning } from '../shared/write.ts'
import type { WriteDraft } from './labels.ts'

export interface CheckParts {
  readonly request: AdmittedRequest
  readonly patients: Patients
  readonly charts: OpenCharts
  readonly unfiledPlaces: UnfiledPlaces
}

export interface DraftedWrites {
  readonly targets: WriteTargets
  /** A target that keeps its stored version has no draft. */
  readonly drafts: ReadonlyMap<WriteTarget, WriteDraft>
  readonly warnings: readonly Warning[]
}
