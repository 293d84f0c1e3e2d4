// Patients who have joined, and the steps of their recovery, made without a browser.
import { randomBytes, randomInt } from 'node:crypto'
import { fetchTagKey, finishRecovery, formatKeyRequest } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'

export const addressOf = (net, member) => ({ member, portal: net.gateway(member).portal })
export const clientOf = ({ chain, transport }, account) =>
  stele.createClient({ chain, transport, account })
export const newKeys = () => stele.keysFromSeeds(randomBytes(32), randomBytes(32))

/** She has one account and one wallet copy at each of `members`. */
export async function joinedPatient(net, holder, members) {
  const wallet = stele.createWallet({ chain: net.chain.id })
  wallet.setHolder(holder)
  const { birthDate } = holder
  const identifier = { system: 'urn:example:mrn', value: `R-${randomInt(1e8)}` }
  for (const member of members) {
    const at = addressOf(net, member)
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
  return { wallet, clients, code, identifier, ids: wallet.relations.map(({ account }) => account) }
}

/** Staff of the first member invite a patient again, and her new phone opens the link. Returns the request. */
export async function askToRecover(net, inviter, patient, keys) {
  const city = addressOf(net, 1)
  const { link } = await sdk.createInvitation(inviter, city, { kind: 'recovery', ...patient })
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: patient.birthDate }
  await sdk.redeemInvitation(city, secret, keys)
  const [request] = await sdk.listApprovalRequests(inviter, city, { patient: patient.account })
  return request
}

/** The command that the desk shows for a request at the first member that needs the governance key. */
export function overruleCommand(chain, { patient, keys }) {
  const request = formatKeyRequest(chain, [{ member: 1, ...sdk.keysFromHex(keys) }])
  return (
    'stele guardian overrule --config custodian.yaml --governance governance.json ' +
    `--account ${patient} --request ${request} --fingerprint "CODE"`
  )
}
