/** What a clinician gives to break-glass, and what it returns. */
import type { ChartFilter } from '../charts/filter.ts'
import type { ChartInput, ChartOptions, MergedChart } from '../charts/types.ts'
import type { Declaration } from './declaration.ts'
import type { IdentityConflict } from './identity-conflict.ts'

export interface BreakGlassInput extends ChartFilter, Pick<ChartInput, 'details' | 'auditors'> {
  /** The accounts of one patient, for example from `parseEmergencyCard`. */
  readonly subjects: readonly Uint8Array[]
}

export interface EmergencyChart extends MergedChart {
  readonly emergencies: readonly Declaration[]
  /** Set if the network is down, and the clinician's own hospital has served the chart. */
  readonly outage?: { readonly sinceMs: number }
  /** Show this with the resources, also when there are none. It starts with an outage's or a conflict's warning. */
  readonly caution: string
  /** If set, the accounts may be of different people: show `resources` apart, by `subject`. */
  readonly identityConflict: IdentityConflict | null
}

export interface BreakGlassOptions extends Omit<ChartOptions, 'onOlderAtSecondStep'> {
  /** Called before the reading, which may still be denied. */
  readonly onDeclared?: (emergency: Declaration) => void
}
