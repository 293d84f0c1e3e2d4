// A contact stops the carer whom staff have invited, and then takes over after an attestation.
import { randomBytes } from 'node:crypto'
import { fingerprintOf, nameGuardians, publicKeysOf } from '../../../client/family/index.ts'
import { fromHex, keysFromSeeds, toHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../../helpers/clients/portal-join.ts'
import { openAtDesk } from './desk-steps.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const FATHER = { name: 'Hugo Stamm', birthDate: '1950-01-02' }
const DAUGHTER = { name: 'Edda Stamm', birthDate: '1980-03-04' }
const CARER = { name: 'Kurt Falk', birthDate: '1966-05-06' }

export async function takeOverAsContact(t, { net, openDevice }): Promise<void> {
  const city = addressOf(net, 1)
  const { client: adler } = await net.person('adler')
  const officer = await openDevice(city.portal, DESKTOP)
  const daughter = await openDevice(city.portal)
  const [father, hers] = await Promise.all([
    joinedPatient(net, FATHER, [1]),
    sdk.createInvitation(adler, city, { kind: 'patient', ...DAUGHTER }),
    signInAs(officer, 'Jo Weber', '/approvals'),
    addPasskeyDevice(daughter),
  ])
  await joinWithPasskey(daughter, hers.link, DAUGHTER.birthDate)
  await nameGuardians(father.clients[0], {
    guardians: [fromHex(hers.account)],
    recoveryDelayMs: 1_000,
  })
  const patient = toHex(father.ids[0])
  const { link } = await sdk.createInvitation(adler, city, {
    kind: 'representative',
    ...CARER,
    patient: { ...FATHER, account: patient },
    relationship: 'legal',
    proof: 'Letter',
    level: 'N',
  })
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  await sdk.redeemInvitation(
    city,
    { token: sdk.parsePortalLink(link).token, birthDate: CARER.birthDate },
    keys,
  )
  const [{ id }] = await sdk.listApprovalRequests(adler, city, { patient })
  await sdk.confirmShortCode(adler, city, { id, code: fingerprintOf(publicKeysOf(keys)) })
  await openAtDesk(officer, FATHER.name)
  await press(officer, 'Attest death or incapacity')
  await press(officer, 'Yes, attest it')
  await see(officer, 'The hospital has attested it')
  await checkScreen(t, officer, 'desk-attestation')

  await goTo(daughter, '/emergency/helping')
  await see(daughter, `${CARER.name} asks to act for ${FATHER.name}`)
  await checkScreen(t, daughter, 'contact-takes-over')
  await press(daughter, 'Stop this request')
  await see(daughter, 'You have stopped the request')
  t.same(await sdk.listRepresentatives(adler, city, patient), [])
  await press(daughter, 'Ask to act for them')
  await press(daughter, 'Start acting for them')
  await press(daughter, 'Switch person')
  await see(daughter.getByRole('dialog'), FATHER.name)
  await handOn(officer, daughter)
}
