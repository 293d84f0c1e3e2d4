// Patients who joined before they lost their phones.
import { randomInt } from 'node:crypto'
import { fetchTagKey, finishRecovery } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'

export const addressOf = (net, member) => ({ member, portal: net.gateway(member).portal })
export const clientOf = ({ chain, transport }, account) =>
  stele.createClient({ chain, transport, account })

/** She has one account and one wallet copy at each of `members`. */
export async function joinedPatient(net, holder, members) {
  const wallet = stele.createWallet({ chain: net.chain.id })
  wallet.setHolder(holder)
  const { birthDate } = holder
  for (const member of members) {
    const at = addressOf(net, member)
    const identifier = { system: 'urn:example:mrn', value: `R-${randomInt(1e8)}` }
    const [given, family] = holder.name.split(' ')
    const name = [{ family, given: [given] }]
    await net.fhir(member, 'POST', 'Patient', {
      resourceType: 'Patient',
      identifier: [identifier],
      name,
      birthDate,
    })
    const invitee = { kind: 'patient', ...holder, identifier }
    const { link } = await sdk.createInvitation(net.institution(member).client, at, invitee)
    const { index } = wallet.addRecovery(member)
    const secret = { token: sdk.parsePortalLink(link).token, birthDate }
    const account = await sdk.redeemInvitation(at, secret, wallet.keys(index))
    await finishRecovery(clientOf(net), wallet, { account, member })
    wallet.setTagKey(index, await fetchTagKey(clientOf(net, wallet.account(index))))
  }
  const clients = members.map((_, index) => clientOf(net, wallet.account(index)))
  const code = sdk.newRecoveryCode()
  const copy = {
    wallet: stele.exportWallet(wallet),
    name: holder.name,
    recovery: { code, generation: 1 },
  }
  for (const { index, member, seed } of wallet.relations)
    await sdk.putWalletCopy({ client: clients[index], at: addressOf(net, member), seed }, copy, 0)
  return { wallet, clients, code, ids: wallet.relations.map(({ account }) => account) }
}
