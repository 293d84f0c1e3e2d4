/**
 * The interface through which an add-on, such as genomics or studies, answers requests in the
 * custodian.
 */
import type { Client } from '../../client/create-client.ts'
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import type { VariantQuery } from '../../custodian-api/messages/genomics.ts'
import type { RequestResult, RequestValue } from '../../custodian-api/wire.ts'
import type { DataUse } from '../../interop/genomes/data-use.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { CustodianKeys } from '../stores/master-key.ts'

/** The rows of `custodian-api/requests.ts` that the core leaves to add-ons. */
export type AddOnRequest =
  | 'countGenomes'
  | 'findVisits'
  | 'genomeStatus'
  | 'readFact'
  | 'readTestFact'
  | 'studyOutcomes'
  | 'studyRows'

/**
 * Says for each variant whether the patient carries it. `group` lists the patient's merged
 * accounts. The result is undefined if there is no genome that may be read for this use.
 */
export type VariantLookup = (
  account: Uint8Array,
  group: readonly string[],
  queries: readonly VariantQuery[],
  use: DataUse,
) => Promise<boolean[] | undefined>

export interface AddOnParts {
  readonly member: number
  readonly client: Client
  readonly keys: CustodianKeys
  /** Asks the add-on that keeps genomes, if there is one. */
  readonly carriesVariants: VariantLookup
  readonly logger: Logger
  readonly signal: AbortSignal
}

export interface AddOnService {
  readonly handlers: {
    readonly [Name in AddOnRequest]?: (request: RequestValue<Name>) => Promise<RequestResult<Name>>
  }
  readonly carriesVariants?: VariantLookup
  /** Called when the custodian has stored the keys of a pack. */
  packKept?(pack: PackKeys): void
  /** Called when the custodian has applied an erasure to this account. */
  erasureApplied?(subject: Uint8Array): void
}

export type CustodianAddOn = (parts: AddOnParts) => AddOnService

/** Creates each add-on's service. Questions about variants go to the one that keeps genomes. */
export function createAddOnServices(
  addOns: readonly CustodianAddOn[],
  parts: Omit<AddOnParts, 'carriesVariants'>,
): readonly AddOnService[] {
  const carriesVariants: VariantLookup = async (...question) => {
    const keeper = services.find((service) => service.carriesVariants !== undefined)
    return keeper?.carriesVariants?.(...question)
  }
  const services = addOns.map((create) => create({ ...parts, carriesVariants }))
  return services
}
