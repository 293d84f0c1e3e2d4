/** Serves `settings.json`, which tells the page its network. */
import type { FastifyInstance } from 'fastify'
import { getDirectories } from '../../client/actions/staff/get-directories.ts'
import type { PortalSettings } from '../../client/gateway/settings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { invalidConfig } from '../config/config.ts'
import { institutionsOf } from '../core/addresses.ts'
import type { GatewayContext } from '../core/context.ts'
import { Successors } from '../core/successors.ts'

const NAMES_PAUSE_MS = 60_000

export function serveSettings(app: FastifyInstance, context: GatewayContext): void {
  const { config, institution, signal } = context
  const { client, member: own } = institution
  if (!institutionsOf(context).some(({ member }) => member === own))
    throw invalidConfig(
      'institutions',
      'must list this member, unless the custodian has `announce`',
    )
  const names = new Map(client.chain.genesis.members.map(({ member, name }) => [member, name]))
  context.every('reading the names of institutions', NAMES_PAUSE_MS, async () => {
    for (const { member, name } of await getDirectories(client, { accounts: [], signal }))
      names.set(member, name)
  })
  const successors = context.service(Successors)
  app.get('/settings.json', async (): Promise<PortalSettings> => ({
    chain: toHex(client.chain.id),
    member: own,
    institutions: institutionsOf(context).map(({ member, node, portal }) => ({
      member,
      node,
      ...(portal !== undefined && { portal }),
      name: names.get(member) ?? `Member ${member}`,
    })),
    ...(successors.departed.length > 0 && { departed: successors.departed }),
    childPrivacyAge: config.childPrivacyAge,
    hasSamples: config.portal?.samples !== undefined,
  }))
}
