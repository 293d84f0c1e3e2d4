/** The interface that the rules for each kind of writer implement, and what they are given. */
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import type { BundleReferences } from '../shared/bundle-references.ts'
import type { Lookups } from '../shared/lookups.ts'
import type { RefusedStep } from '../shared/outcome.ts'
import type { WriteTarget, WriteTargets } from '../shared/targets.ts'
import type { ParsedWrite, Write } from '../shared/write.ts'

/** A version that is about to be stored in a chart. */
export interface NewVersion {
  readonly target: WriteTarget
  readonly resource: { readonly bytes: Uint8Array }
}

/** The checks of one kind of writer, in the order in which they run. */
export interface WriteRules {
  /** Checks the writes as sent. Returns each, in order, with its writer's marks or with a refusal. */
  admit(sent: readonly ParsedWrite[]): Promise<readonly ParsedWrite[]>
  /**
   * Checks a write against the order that it replaces, and throws its refusal. Returns the marked
   * resource to store, or undefined if no order is involved.
   */
  checkReplaced?(write: Write, targets: readonly WriteTarget[]): Promise<JsonObject | undefined>
  /** Checks under the charts' locks that the writer may change the records that were found. */
  checkTargets(targets: WriteTargets): Promise<RefusedStep | undefined>
  /** Counts the versions that are about to be stored against the writer's quota. */
  chargeQuota?(changed: readonly NewVersion[]): Promise<RefusedStep | undefined>
}

export interface RuleParts {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly lookups: Lookups
  readonly bundle: BundleReferences
  /** The writes are a bulk import or a document, which pass on what others wrote. */
  readonly isRelay: boolean
}
