/** Serves `settings.json`, which tells the page its network. */
import type { FastifyInstance } from 'fastify'
import type { PortalSettings } from '../../client/gateway/settings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { invalidConfig } from '../config/config.ts'
import { institutionsOf } from '../core/addresses.ts'
import type { GatewayContext } from '../core/context.ts'
import { HandoverFreeze } from '../core/handover-freeze.ts'
import { InstitutionNames } from '../core/institution-names.ts'
import { OwnDeparture } from '../core/own-departure.ts'
import { Successors } from '../core/successors.ts'

function departureOf(context: GatewayContext): Pick<PortalSettings, 'left'> {
  const { notice } = context.service(OwnDeparture)
  if (notice === undefined) return {}
  const isHandedOver = context.service(HandoverFreeze).current?.isComplete === true
  return { left: { ...notice, hasPassedCodes: isHandedOver && notice.successor !== undefined } }
}

export async function serveSettings(app: FastifyInstance, context: GatewayContext): Promise<void> {
  const { config, institution } = context
  const { client, member: own } = institution
  if (!institutionsOf(context).some(({ member }) => member === own))
    throw invalidConfig(
      'institutions',
      'must list this member, unless the custodian has `announce`',
    )
  const names = context.service(InstitutionNames)
  await names.start()
  const successors = context.service(Successors)
  app.get('/settings.json', async (): Promise<PortalSettings> => ({
    chain: toHex(client.chain.id),
    member: own,
    institutions: institutionsOf(context).map(({ member, node, portal }) => ({
      member,
      node,
      ...(portal !== undefined && { portal }),
      name: names.of(member) ?? `Member ${member}`,
    })),
    ...(successors.departed.length > 0 && { departed: successors.departed }),
    ...departureOf(context),
    childPrivacyAge: config.childPrivacyAge,
    hasSamples: config.portal?.samples !== undefined,
  }))
}
