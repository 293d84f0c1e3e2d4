/** Serves `settings.json`, which tells the page its network. */
import type { FastifyInstance } from 'fastify'
import type { PortalSettings } from '../../client/gateway/settings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { invalidConfig } from '../config/config.ts'
import { institutionsOf } from '../core/addresses.ts'
import type { GatewayContext } from '../core/context.ts'
import { hasLeft } from '../core/find-departure.ts'
import { HandoverFreeze } from '../core/handover-freeze.ts'
import { InstitutionNames } from '../core/institution-names.ts'
import { OwnDeparture } from '../core/own-departure.ts'
import { Successors } from '../core/successors.ts'

function departureOf(context: GatewayContext): PortalSettings['left'] {
  const { notice } = context.service(OwnDeparture)
  if (notice === undefined) return undefined
  const isHandedOver = context.service(HandoverFreeze).current?.isComplete === true
  return { ...notice, hasPassedCodes: isHandedOver && notice.successor !== undefined }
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
  app.get('/settings.json', async ({ headers: { origin } }, reply): Promise<PortalSettings> => {
    // A patient's Home also shows the contacts of her other hospitals.
    const isPortal = institutionsOf(context).some(({ portal }) => portal === origin)
    reply.header('vary', 'origin')
    if (origin !== undefined && isPortal) reply.header('access-control-allow-origin', origin)
    const contact = config.portal?.contact
    const left = departureOf(context)
    const departed = successors.departed.map((each) => ({
      ...each,
      name: names.of(each.member) ?? each.name,
    }))
    // The configuration may still list a departed member, whose node the page must not wait for.
    const isGone = (member: number): boolean =>
      left ? hasLeft(client.chain, member) : departed.some((each) => each.member === member)
    const listed = institutionsOf(context).filter(({ member }) => member === own || !isGone(member))
    return {
      chain: toHex(client.chain.id),
      member: own,
      institutions: listed.map(({ member, node, portal }) => ({
        member,
        node,
        ...(portal !== undefined && { portal }),
        name: names.of(member) ?? `Member ${member}`,
      })),
      ...(departed.length > 0 && { departed }),
      ...(left && { left }),
      ...(contact && { contact }),
      childPrivacyAge: config.childPrivacyAge,
      hasSamples: config.portal?.samples !== undefined,
    }
  })
}
