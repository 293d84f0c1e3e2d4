/** The folder from `stele setup`, as a founder or a newcomer needs it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { cardOf } from '../../../keystore/member-card.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { peersFileText } from '../../../node/membership/roster.ts'
import { chainIdOf } from '../../../primitives/genesis.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { completeSite, siteKeys } from '../../setup/complete.ts'
import { readSite, sitePaths } from '../../setup/site.ts'
import { offlineGovernanceKey, type OfflineOptions } from '../member/offline-key.ts'
import type { Numbers, Offer } from './messages.ts'
import type { ReviewOptions } from './review.ts'

export type PartyOptions = ReviewOptions & OfflineOptions
export type Party = Awaited<ReturnType<typeof openParty>>

export async function openParty(options: PartyOptions) {
  const { dir } = options
  const { name, address } = readSite(dir)
  const paths = sitePaths(dir)
  const governance = await offlineGovernanceKey(options)
  const keys = await siteKeys(dir)
  return {
    address,
    signer: createSigner(keys.operator.sign),
    progressPath: join(dir, 'joining.json'),
    // These two are set if an earlier command has written the folder.
    chain: existsSync(paths.genesis) ? chainIdOf(readGenesis(paths.genesis)) : undefined,
    numbers: existsSync(paths.config)
      ? { member: loadCustodianConfig(paths.custodian).member, node: loadConfig(paths.config).node }
      : undefined,
    card: (numbers: Numbers) =>
      cardOf({ ...numbers, name, addresses: [address] }, { governance }, keys.operator, keys.node),
    complete: ({ genesis, roster }: Offer, { member, node }: Numbers) =>
      completeSite(dir, {
        genesis,
        member,
        nodeId: node,
        ...(roster && { peers: peersFileText(roster) }),
      }),
  }
}
