// A script. The named patient accepts her invitations to trials, with the calls that the portal makes.
import { findContext, readContexts } from '../../../cli/support/contexts/context-file.ts'
import { ownAccounts, withPortal } from '../../../cli/support/open-portal.ts'
import { consentToTrial, listOwnTrials } from '../../../add-ons/trials/client/index.ts'

const { people, rpc, genesis } = findContext(readContexts(), undefined)!
const { wallet, passphraseFile } = people.find(({ name }) => name === process.argv[2])!
await withPortal({ rpc, genesis, wallet, passphraseFile }, async (portal) => {
  for (const { client, at } of ownAccounts(portal))
    for (const trial of await listOwnTrials(client, at)) await consentToTrial(client, at, trial)
})
