/** Tells the SDK's reading that a client is one for an outage, without loading the code for that. */
import type { Client, SignedOptions } from '../create-client.ts'
import type { Declaration } from '../emergency/declared.ts'
import type { OnAccounts } from '../packs/next-volume.ts'
import type { ChartDecision, ChartRequestInput } from '../packs/request-types.ts'
import type { Transport } from '../transports/transport.ts'

/** An outage in which the signer's hospital reads the charts that it keeps. */
export interface OutageReading {
  /** The hospital's own node. */
  readonly node: Transport
  readonly member: number
  /** What is read may be out of date since then. */
  readonly sinceMs: number
  readonly untilMs: number
  readonly operatorSealKey: Uint8Array
}

/** What takes the ledger's place. */
export interface OutageSteps extends OutageReading {
  decide(
    client: Client,
    input: ChartRequestInput,
    options: SignedOptions,
    onAccounts?: OnAccounts,
  ): Promise<ChartDecision>
  declare(
    client: Client,
    subject: Uint8Array,
    full: boolean,
    options: SignedOptions,
  ): Promise<Declaration>
}

export const outageSteps = /* @__PURE__ */ new WeakMap<Transport, OutageSteps>()

/** The outage of a client that `duringOutage` has made. Undefined for any other client. */
export const outageOf = ({ transport }: Pick<Client, 'transport'>): OutageSteps | undefined =>
  outageSteps.get(transport)
