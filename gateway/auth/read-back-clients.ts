/** Finds the accounts of a gateway's `readBack` clients, whether or not the gateway runs. */
import { enrol } from '../../institution/enrolment.ts'
import type { Institution } from '../../institution/institution.ts'
import { SteleError } from '../../primitives/error.ts'
import { callerKeys } from './enrolled.ts'
import { profileOf } from './tokens.ts'
import type { GatewayConfig } from '../config/config.ts'
import { deriveSecret } from '../core/context.ts'

export interface ReadBackClient {
  readonly id: string
  readonly name: string
  readonly account: Uint8Array
}

/** Enrols a client that has made no request yet. The custodian remembers it for the gateway. */
export function readBackClients(
  clients: GatewayConfig['clients'],
  masterKey: Uint8Array,
  institution: Institution,
): Promise<ReadBackClient[]> {
  const requireCustodian = (): never => {
    const message = "the custodian must run, because it remembers the clients' accounts"
    throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message, retryable: true })
  }
  const found = clients
    .filter(({ readBack }) => readBack)
    .map(async (client) => {
      const { card } = callerKeys((label) => deriveSecret(masterKey, label), profileOf(client).id)
      const { account } = await enrol(institution, 'service', card, requireCustodian)
      return { id: client.id, name: client.name, account }
    })
  return Promise.all(found)
}
