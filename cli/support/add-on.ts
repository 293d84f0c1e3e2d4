/** What an add-on brings to the program. Each part is loaded only by the process that needs it. */
import type { Command } from 'commander'
import type { CustodianAddOn } from '../../custodian/server/add-on.ts'
import type { GatewayAddOn } from '../../gateway/core/add-on.ts'
import type { Institution } from '../../institution/core/institution.ts'
import type { FeatureRow } from '../../primitives/calls/features.ts'
import type { Signer } from '../../primitives/signature.ts'

/**
 * Runs a step of the setup of `stele up`, and repeats it after a passing failure. `what` completes
 * "waiting for".
 */
export type RunStep = <T>(what: string, attempt: (signal: AbortSignal) => Promise<T>) => Promise<T>

export interface AddOn {
  readonly command: TopCommand
  /** Its tables of error codes, from which the command line takes its advice. */
  readonly errors?: () => Promise<readonly ErrorTable[]>
  readonly gateway: () => Promise<GatewayAddOn>
  readonly custodian?: () => Promise<CustodianAddOn>
  /** What `stele up --features` switches on. */
  readonly sampleFeature?: SampleFeature
  /** Adds the made-up patients of `stele up --volunteers` to the network in `directory`. */
  readonly addVolunteers?: (directory: string, count: number, run: RunStep) => Promise<unknown>
}

export interface TopCommand {
  readonly name: string
  readonly load: () => Promise<{ register(program: Command, addOns: readonly AddOn[]): void }>
}

export type ErrorTable = Readonly<Record<string, string>>

export interface SampleFeature {
  /** The same as in `examples/features/`. */
  readonly settings: FeatureRow['settings']
  /** Runs before the vote on the settings. */
  readonly prepare?: (voters: readonly SampleVoter[]) => Promise<void>
}

export interface SampleVoter {
  readonly institution: Institution
  readonly governanceKey: Signer
}

export const loadGatewayAddOns = (addOns: readonly AddOn[]): Promise<GatewayAddOn[]> =>
  Promise.all(addOns.map((addOn) => addOn.gateway()))

export const loadCustodianAddOns = (addOns: readonly AddOn[]): Promise<CustodianAddOn[]> =>
  Promise.all(addOns.flatMap((addOn) => addOn.custodian?.() ?? []))

export async function loadErrorTables(addOns: readonly AddOn[]): Promise<ErrorTable[]> {
  const lists = await Promise.all(addOns.flatMap((addOn) => addOn.errors?.() ?? []))
  return lists.flat()
}
