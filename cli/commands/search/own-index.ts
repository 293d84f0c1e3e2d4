/** Has the searcher's own hospital index its latest writes, before `stele search` asks the network. */
import type { PortalAddress } from '../../../client/gateway/call.ts'
import { catchUpOwnIndex } from '../../../client/search/own-index.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { Person, PersonOptions } from '../../support/command-options.ts'
import { portalsOf } from '../../support/contexts/portal-addresses.ts'

export const OWN_INDEX_WARNING =
  "warning: your hospital's gateway did not confirm that its latest writes can be searched; search again in a minute if you miss one"

/** Returns false if the hospital has a portal, and its index may still lack some writes. */
export async function catchUpAtOwnPortal(
  { client, wallet, relation }: Person,
  options: PersonOptions,
): Promise<boolean> {
  let portals: readonly PortalAddress[]
  try {
    portals = await portalsOf(client, options)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    // This code means that no member has a gateway, and only a gateway's writes wait for a batch.
    return error.code === 'USAGE_CHOICE'
  }
  const at = portals.find(({ member }) => member === wallet.relations[relation]!.member)
  return at?.portal === undefined || catchUpOwnIndex(client, at)
}
