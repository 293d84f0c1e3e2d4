/** Finds the accounts of a gateway's `readBack` clients, whether or not the gateway runs. */
import type { Institution } from '../../institution/core/institution.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { enrolCaller } from './enrolled.ts'
import { profileOf } from './tokens.ts'
import type { GatewayConfig } from '../config/config.ts'
import { GatewayContext } from '../core/context.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'

export interface ReadBackClient {
  readonly id: string
  readonly name: string
  readonly account: Uint8Array
}

/**
 * Lists the configured `readBack` clients with their accounts. It enrols one that has made no
 * request yet, and the custodian remembers that account for the gateway.
 */
export function readBackClients(
  config: GatewayConfig,
  masterKey: Uint8Array,
  institution: Institution,
): Promise<ReadBackClient[]> {
  const context = new GatewayContext(config, {
    institution,
    masterKey,
    rpc: '',
    logger: silentLogger,
  })
  context.service(NetworkMarks).connect()
  const found = config.clients
    .filter(({ readBack }) => readBack)
    .map(async (client) => {
      const { account } = await enrolCaller(context, profileOf(client))
      return { id: client.id, name: client.name, account }
    })
  return Promise.all(found)
}
