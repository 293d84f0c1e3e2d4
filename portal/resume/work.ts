/** What a member of staff is working on in this tab. It outlives a lock or a reload, and has no record. */
import { memory, type Memory } from '../chart/memory.ts'
import type { Place } from '../chart/place.ts'
import type { Baseline } from '../clinician/chart-news.ts'
import type { EmergencyToReopen, Matches, OwnDeclaration } from '../clinician/kept-emergency.ts'
import type { RequestedPatient, Use } from '../clinician/target.ts'
import type { Writing } from '../writing/chart-actions.tsx'
import type { StaffDraft } from '../writing/drafts.ts'

interface KeptChart {
  readonly target: RequestedPatient
  readonly use: Use
  readonly baseline?: Baseline | undefined
}

export interface Work {
  readonly path: string
  /** The chart that is open under a consent. */
  readonly chart?: KeptChart | undefined
  readonly emergency?: EmergencyToReopen | undefined
  /** Where she is in the chart on the screen. `accounts` says which chart that is. */
  readonly place?: (Place & { readonly accounts: string }) | undefined
  /** Whose records she reads, where the accounts of the chart on the screen are of different people. */
  readonly whose?: { readonly accounts: string; readonly key: string } | undefined
  /** The emergencies that she has declared. The ledger has no names, and lists nothing in an outage. */
  readonly declared: readonly OwnDeclaration[]
  readonly matches?: Matches | undefined
  /** Set while the form for a document is on the screen. */
  readonly writing?: Writing | undefined
  /** One for each patient, so that words about one can never be saved under another. */
  readonly drafts: readonly StaffDraft[]
}

export const NO_WORK: Work = { path: '/', declared: [], drafts: [] }

export const work: Memory<Work> = memory(NO_WORK)

/** False while the browser refuses to store the work. */
export const isWorkStored: Memory<boolean> = memory(true)

export const keep = (part: Partial<Work>): void => work.set({ ...work.get(), ...part })

/** Gives one field of the work as a memory of its own. */
export function kept<Name extends keyof Work>(name: Name): Omit<Memory<Work[Name]>, 'subscribe'> {
  return {
    get: () => work.get()[name],
    set: (value) => keep({ [name]: value }),
    use: () => work.use()[name],
  }
}
