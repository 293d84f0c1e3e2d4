import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import type { Client } from '../../client/create-client.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { AddressBook } from './address-book.ts'
import { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'
import type { LinkOptions } from '../../custodian-api/link.ts'
import { nodeTransports, tlsFromEnvironment, type TransportSettings } from './node-transports.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import type { Senders } from '../../interop/senders.ts'
import { readKeys } from '../../keystore/keys.ts'

/** An institution's desk: signs with the operator key and hands data keys to the custodian. */
export interface Institution {
  readonly member: number
  readonly client: Client
  /** The client of the institution's custodian. */
  readonly custodian: CustodianDoorClient
  /** The same client as `custodian`. The SDK's functions read this field, so replace it in a copy that you pass to them. */
  readonly door: CustodianDoorClient
  readonly senders: Senders
  /** Once it is loaded or refreshed, `client` also falls back to the nodes that members have announced. */
  readonly addresses?: AddressBook
  close(): Promise<void>
}

/**
 * Opens an institution's side of things from the configuration file of its custodian. `others`: URLs of further nodes, which take its transactions
 * when its own node is down. Throws CONFIG_*, KEYSTORE_*, GENESIS_*.
 */
export async function openInstitution(config: Omit<CustodianConfig, keyof TransportSettings> & TransportSettings, passphrase: string, others: readonly string[] = [], { silenceMs }: Pick<LinkOptions, 'silenceMs'> = {}): Promise<Institution> {
  const chain = chainFromGenesis(readGenesis(config.genesis))
  const operator = await readKeys(config.operator, 'operator', passphrase)
  const addresses = new AddressBook({ chain: chain.id, ca: (config.rpcTls ?? tlsFromEnvironment()).ca, own: config.member, announce: config.announce })
  const transport = addresses.transport(nodeTransports([config.rpc, ...others.filter((url) => url !== config.rpc)], config), fallback)
  const client = createClient({ transport, chain, account: institutionAccount(chain.id, config.member, operator.sign, operator.seal) })
  const door = new CustodianDoorClient({ socket: config.socket, remote: config.remote, silenceMs })
  return {
    member: config.member, client, custodian: door, door, addresses, senders: config.senders ?? [],
    async close() {
      door.close()
      await transport.close()
    },
  }
}
