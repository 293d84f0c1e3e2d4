// An administrator redeems his own invitations, and the accounts count only once they are confirmed.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { addressOf, clientOf, joinedPatient } from './recovery-scene.ts'
import { cardTitled, typeCode } from './recovery-steps.ts'

const HOLDER = { name: 'Runa Lindqvist', birthDate: '1966-02-11' }
const newKeys = () => stele.keysFromSeeds(randomBytes(32), randomBytes(32))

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

export async function confirmColleagues(t, { net, openDevice }): Promise<void> {
  const city = addressOf(net, 1)
  const { client: adler } = await net.person('adler')
  const tove = await invitedOfficer(net, adler, 'Tove Ekdal')
  await invitedOfficer(net, adler, 'Ulf Ekdal')
  await invitedOfficer(net, net.institution(1).client, 'Vidar Ekdal')
  const waiting = async () =>
    (await sdk.listNewcomers(adler, city))
      .map(({ name }) => name)
      .filter((name) => name.endsWith('Ekdal'))
      .sort()
  t.same(await waiting(), ['Tove Ekdal', 'Ulf Ekdal'], "the operator's invitation is trusted")

  const [subject] = (await joinedPatient(net, HOLDER, [1])).ids
  const { link } = await sdk.createInvitation(adler, city, {
    kind: 'recovery',
    ...HOLDER,
    account: stele.toHex(subject),
  })
  const phone = newKeys()
  await sdk.redeemInvitation(
    city,
    { token: sdk.parsePortalLink(link).token, birthDate: HOLDER.birthDate },
    phone,
  )
  const keys = family.publicKeysOf(phone)
  await family.startPetition(tove, { subject, aim: 'recovery', keys })

  const office = await openDevice(city.portal, DESKTOP)
  await signInAs(office, 'Kim Adler', '/approvals')
  const request = cardTitled(office, `${HOLDER.name} asks to get back in`)
  await typeCode(request, family.fingerprintOf(keys))
  await see(request, 'an invited colleague counts as the inviter')
  await checkScreen(t, office, 'new-colleagues')

  const weber = await openDevice(city.portal)
  await signInAs(weber, 'Jo Weber', '/approvals')
  await press(weber, 'Confirm Tove Ekdal')
  await see(weber, 'They now count as a second person.')
  await typeCode(request, family.fingerprintOf(keys))
  await see(request, 'Approved.')

  await press(office, 'Confirm Ulf Ekdal with the governance key')
  await press(office, 'Save')
  await see(office, 'only with your own hospital’s governance key')
  const keyFile = (name) => join(net.folderOf(1), name)
  await office.getByLabel('Governance key file').setInputFiles(keyFile('governance.json'))
  await office
    .locator('input[type=password]')
    .fill(readFileSync(keyFile('passphrase'), 'utf8').trim())
  await press(office, 'Save')
  await see(office, 'They now count as a second person.')
  t.same(await waiting(), [])
  await handOn(office, weber)
}
