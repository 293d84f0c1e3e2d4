// An administrator redeems his own invitations, and the accounts count only once they are confirmed.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { addressOf, clientOf, joinedPatient, newKeys } from './recovery-scene.ts'

const HOLDER = { name: 'Runa Lindqvist', birthDate: '1966-02-11' }

/** Returns the client of a new administrator at the first member. */
export async function invitedOfficer(net, inviter, name: string) {
  const city = addressOf(net, 1)
  const { link } = await sdk.createInvitation(inviter, city, {
    kind: 'staff',
    name,
    role: 'administrator',
  })
  const keys = newKeys()
  const id = await sdk.redeemInvitation(city, { token: sdk.parsePortalLink(link).token }, keys)
  return clientOf(net, { id, ...keys })
}

export function openGovernanceKey(net) {
  const read = (name) => readFileSync(join(net.folderOf(1), name), 'utf8')
  return sdk.openGovernanceKey(read('governance.json'), read('passphrase').trim())
}

export async function confirmColleagues(t, { net, weber }): Promise<void> {
  const city = addressOf(net, 1)
  const { client: adler } = await net.person('adler')
  const tove = await invitedOfficer(net, adler, 'Tove Ekdal')
  const ulf = await invitedOfficer(net, adler, 'Ulf Ekdal')
  await invitedOfficer(net, net.institution(1).client, 'Vidar Ekdal')
  const waiting = async () =>
    (await sdk.listNewcomers(adler, city))
      .map(({ name }) => name)
      .filter((name) => name.endsWith('Ekdal'))
      .sort()
  t.same(await waiting(), ['Tove Ekdal', 'Ulf Ekdal'], "the operator's invitation is trusted")

  const [subject] = (await joinedPatient(net, HOLDER, [1])).ids
  const asked = { subject, aim: 'recovery', keys: family.publicKeysOf(newKeys()) }
  const { id } = await family.startPetition(tove, asked)
  const approve = () => family.startPetition(adler, asked)
  t.equal(await approve().catch(sdk.causeOf), 'PERSON_UNCONFIRMED')

  const accountOf = (client) => ({ account: stele.toHex(client.signer().id) })
  const needsKey = async (client) =>
    (await sdk.listNewcomers(client, city)).find(({ name }) => name === 'Ulf Ekdal').needsKey
  t.same([await needsKey(adler), await needsKey(weber.client)], [true, false])
  await sdk.confirmNewcomer(weber.client, accountOf(tove))
  await approve()
  t.equal((await family.getPetition(adler, id)).approvals.length, 2)

  t.equal(await sdk.confirmNewcomer(adler, accountOf(ulf)).catch(sdk.causeOf), 'CONFIRMER_INVALID')
  const governanceKey = await openGovernanceKey(net)
  await sdk.confirmNewcomer(adler, { ...accountOf(ulf), governanceKey })
  t.same(await waiting(), [])
}
