/** For commands that call the institution's running gateway with the operator key. */
import { dirname, join } from 'node:path'
import type { Command } from 'commander'
import type { Client } from '../../client/create-client.ts'
import type { PortalAddress } from '../../client/gateway/call.ts'
import { openDesk } from './command-options.ts'
import { institutionOptions } from './options/network-options.ts'
import { usage } from './usage.ts'

export interface OwnGatewayOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly gateway?: string
}

export const ownGatewayOptions = (command: Command): Command =>
  institutionOptions(command).option(
    '--gateway <file>',
    'gateway configuration (default: gateway.yaml beside --config)',
  )

export async function atOwnGateway<T>(
  options: OwnGatewayOptions,
  run: (client: Client, at: PortalAddress) => Promise<T>,
): Promise<T> {
  const { loadGatewayConfig } = await import('../../gateway/config/config.ts')
  const path = options.gateway ?? join(dirname(options.config), 'gateway.yaml')
  const portal = loadGatewayConfig(path).portal?.url
  if (portal === undefined) throw usage(`${path} needs a \`portal\`, which may listen on loopback`)
  const institution = await openDesk(options)
  const { client, member } = institution
  return run(client, { member, portal }).finally(() => institution.close())
}
