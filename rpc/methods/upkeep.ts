/** The method by which a gateway learns what its administrators must look after at the node. */
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth } from '../schema.ts'
import { upkeepStatus, type UpkeepStatus } from '../shapes/upkeep.ts'
import { callerOf } from '../signed.ts'

export interface UpkeepPort {
  status(caller: Caller): Promise<UpkeepStatus>
}

export interface UpkeepPorts {
  readonly upkeep: UpkeepPort
}

const status = methodDefiner<UpkeepPorts>()({
  name: 'upkeep_status',
  summary: "Returns the last good backup, and the end of the node's TLS certificate.",
  description:
    "For the node's own institution. `backup` is null until the node has looked at the backups, which a development node does only if they are scheduled. `certificate` is null without `rpc.tls`.",
  params: { auth },
  result: upkeepStatus,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [
    {
      name: 'the certificate ends soon',
      params: { auth: SAMPLE.auth },
      result: {
        backup: { lastMs: 1_767_225_600_000, state: 'good' },
        certificate: { endMs: 1_768_435_200_000, state: 'due' },
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, _params, context) => ports.upkeep.status(callerOf(context)),
})

export const upkeepMethods = [status] as const
