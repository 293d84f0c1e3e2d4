// A patient and his contact stop the carers whom staff have invited. The contact then takes over
// after an attestation.
import * as family from '../../../client/family/index.ts'
import { toHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { eventually } from '../../helpers/dev.ts'
import { askToAct, listHelped } from './lost-phone-scene.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const FATHER = { name: 'Hugo Stamm', birthDate: '1950-01-02' }
const DAUGHTER = { name: 'Edda Stamm', birthDate: '1980-03-04' }
const CARER = { name: 'Kurt Falk', birthDate: '1966-05-06' }

export async function takeOverAsContact(t, { net, adler, weber }): Promise<void> {
  const city = addressOf(net, 1)
  const [father, daughter] = await Promise.all(
    [FATHER, DAUGHTER].map((each) => joinedPatient(net, each, [1])),
  )
  const [hers] = daughter.clients
  const [subject] = father.ids
  const patient = toHex(subject)
  await family.nameGuardians(father.clients[0], { guardians: daughter.ids, recoveryDelayMs: 1_000 })
  const ward = { ...FATHER, account: patient, member: 1 }
  const listFor = (client) => sdk.listRepresentatives(client, city, patient)
  const carer = await askToAct(net, [adler, weber], ward, CARER, { relationship: 'legal' })
  await carer.approve()
  t.match(await listFor(hers), [{ name: CARER.name, state: /^asked$/ }])
  const { petitions } = await family.getFamily(hers, { subject })
  await family.stopPetition(hers, petitions.find(({ open }) => open).id)
  t.same(await listFor(adler.client), [])

  await sdk.setAttestation(weber.client, city, { patient, attested: true })
  t.match(await family.listWards(hers), [{ attested: true, isRepresentative: false }])
  const { id } = await family.startPetition(hers, { subject, aim: 'takeover' })
  await family.completePetition(hers, id, { wait: true })
  t.match((await listHelped(net, daughter.wallet)).people, [
    { name: FATHER.name, accounts: [{ isRepresentative: true }] },
  ])
}

export async function vetoCarer(t, { net, adler, weber }): Promise<void> {
  const city = addressOf(net, 1)
  const holder = { name: 'Tess Stamm', birthDate: `${new Date().getFullYear() - 14}-03-04` }
  const { clients, ids } = await joinedPatient(net, holder, [1])
  const ward = { ...holder, account: toHex(ids[0]), member: 1 }
  const carer = await askToAct(net, [adler, weber], ward, CARER, { relationship: 'legal' })
  await carer.approve()
  const status = () => sdk.getOwnAppointment(carer.client, city)
  t.match(await status(), { state: 'collecting', approved: 1, needed: 2 })
  t.match(await sdk.listRepresentatives(clients[0], city, ward.account), [
    { name: CARER.name, state: /^asked$/, grounds: { proof: 'Passport' } },
  ])
  await family.vetoPetitions(clients[0])
  await eventually(status, ({ state }) => state === 'stopped')
}
