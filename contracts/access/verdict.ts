/** The outcome of a decision on one entry, with what an explanation needs to know about it. */
import type { Cause, Finding } from '../../primitives/calls/explanations.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import type { Reader } from '../runtime/table.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'

export interface ConsentJudge {
  /** A refusal of everything, or else the first ground that could open something. */
  readonly overall: Verdict
  /** A refusal of any item, or else the first ground that covers them all. */
  on(items: readonly Labelled[]): Verdict
}

export interface UseSources {
  readonly reader: Reader
  readonly timeMs: bigint
  readonly parameters: Pick<ChainParameters, 'policy' | 'permitMsMax'>
  /** The protocol whose rules decide. */
  readonly protocol: number
  /** No receipt depends on the result, so it may be stricter than the protocol. */
  readonly isOutsideBlock?: boolean
  /** Receives cost units for work other than reads. */
  readonly charge?: (units: number) => void
}

/** What a permit rests on, such as a consent or an emergency. `until` is a block time, exclusive. */
export interface Ground {
  readonly id: Uint8Array
  readonly until: bigint | undefined
}

/** Within one decision, equal verdicts are one object, so they can be counted by identity. */
export interface Verdict {
  readonly cause: Cause
  /** Absent if the entry stays closed. */
  readonly ground?: Ground
  readonly consent?: NonNullable<Finding['consent']>
  readonly policyRules?: readonly string[]
  /** Only its mark as a current item opens the entry, so its originals and files stay closed. */
  readonly isOnlyAsCurrent?: true
}

export const NO_CONSENT: Verdict = { cause: 'no-consent' }
export const NOT_FOUND: Verdict = { cause: 'not-found' }
export const RESTRICTED: Verdict = { cause: 'restricted' }
export const NOT_IN_SUMMARY: Verdict = { cause: 'not-in-summary' }
