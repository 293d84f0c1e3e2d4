// Those who must not be appointed fail, and the age limits hold after the gateway's data went back.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { afterPass } from './background.ts'
import { addressOf, joinedPatient, newKeys } from './recovery-scene.ts'
import { invitedOfficer } from './new-colleagues.ts'

const aged = (years: number): string => `${new Date().getFullYear() - years}-01-01`
const MOTHER = { name: 'Vera Novak', birthDate: '1985-04-05' }
const FATHER = { name: 'Emil Novak', birthDate: '1983-06-07' }
const GRANDMOTHER = { name: 'Alma Novak', birthDate: '1940-08-09' }

async function openOffice(net) {
  const city = addressOf(net, 1)
  const { client: adler } = await net.person('adler')
  const { client: weber } = await net.person('weber')
  const invite = (patient, person, changes = {}) =>
    sdk.createInvitation(adler, city, {
      kind: 'representative',
      ...person,
      patient,
      relationship: 'parent',
      proof: 'Passport',
      level: 'V',
      ...changes,
    })
  const newest = async (patient) => (await sdk.listApprovalRequests(adler, city, { patient }))[0].id
  async function ask(ward, person, changes = {}) {
    const { link, account: patient } = await invite(ward, person, changes)
    const keys = newKeys()
    const secret = { token: sdk.parsePortalLink(link).token, birthDate: person.birthDate }
    const account = { id: await sdk.redeemInvitation(city, secret, keys), ...keys }
    const client = stele.createClient({ chain: net.chain, transport: net.transport, account })
    const status = () => sdk.getOwnAppointment(client, city)
    return {
      id: await newest(patient),
      keys,
      patient,
      client,
      status,
      account: stele.toHex(account.id),
    }
  }
  const confirm = (staff, { id, keys }) =>
    sdk.confirmShortCode(staff, city, { id, code: family.fingerprintOf(family.publicKeysOf(keys)) })
  async function approve(staff, request) {
    const { petition } = await confirm(staff, request)
    await family.approvePetition(staff, { petition: stele.fromHex(petition) })
    return request
  }
  const list = (patient) => sdk.listRepresentatives(weber, city, patient)
  return { city, adler, weber, invite, newest, ask, confirm, approve, list }
}

/** Returns a request whose delay runs. */
async function askForJoined(t, net, { city, adler, weber, invite, ask, approve }) {
  const alma = await joinedPatient(net, GRANDMOTHER, [1])
  const son = await joinedPatient(net, FATHER, [1])
  const ward = { ...GRANDMOTHER, account: stele.toHex(alma.ids[0]) }
  const legal = { relationship: 'legal' }
  const actors = [{ kind: 'account', value: son.ids[0] }]
  const early = await ask(ward, FATHER, legal)
  await stele.setDirective(alma.clients[0], termsOf([ruleOf('deny', { actors })]))
  await t.rejects(
    approve(weber, early),
    { code: 'NOMINEE_INVALID' },
    'refused, with a fresh account',
  )
  await t.rejects(invite(ward, { ...FATHER, name: 'NOVAK, Emil' }, legal), {
    code: 'NOMINEE_INVALID',
  })
  await t.rejects(invite(ward, MOTHER), /is an adult/)
  t.same(await sdk.listRefusedNames(weber, city, ward.account), [FATHER.name])
  t.same(await sdk.listRefusedNames(adler, city, ward.account), [], 'not yet for the inviter')
  await sdk.declineApprovalRequest(weber, city, early.id)
  const carer = await approve(adler, await ask(ward, MOTHER, legal))
  t.same(await sdk.listRefusedNames(adler, city, ward.account), [FATHER.name])
  await approve(adler, carer)
  t.match(await carer.status(), { state: 'collecting', approved: 1 }, 'one officer counts once')
  await approve(weber, carer)
  return carer
}

async function guardTakeover(t, net, { city, adler, weber, newest, confirm }, ward) {
  const { link } = await sdk.createInvitation(adler, city, { kind: 'patient', ...ward })
  const keys = newKeys()
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: ward.birthDate }
  const redeem = () => sdk.redeemInvitation(city, secret, keys)
  await t.rejects(redeem(), { code: 'INVITATION_WAITING' })
  const id = await newest(ward.account)
  await t.rejects(confirm(adler, { id, keys }), /not the one who invited/)
  const invited = await invitedOfficer(net, adler, 'Yara Sund')
  await t.rejects(confirm(invited, { id, keys }), /counts as the inviter/)
  await t.rejects(redeem(), { code: 'INVITATION_WAITING' })
  await sdk.declineApprovalRequest(weber, city, id)
  await t.rejects(redeem(), { code: 'INVITATION_UNKNOWN' })
}

/** Jo Weber is an officer, and here also a parent. */
async function guardOwnCase(t, { city, adler, weber, ask, newest, confirm }) {
  const child = { name: 'Pim Weber', birthDate: aged(13) }
  const own = await ask(child, { ...MOTHER, name: 'WEBER, Jo' })
  await t.rejects(confirm(weber, own), /your own appointment/)
  await confirm(adler, own)
  await t.rejects(confirm(weber, own), /your own appointment/, 'nor after a colleague')
  await sdk.declineApprovalRequest(adler, city, own.id)

  const keys = newKeys()
  const holds = (held) =>
    sdk.hasOnlyKeys(weber, stele.fromHex(own.account), family.publicKeysOf(held))
  const mixed = [
    own.keys,
    { ...own.keys, signer: keys.signer },
    { ...keys, signer: own.keys.signer },
  ]
  t.same(await Promise.all(mixed.map(holds)), [true, false, false])

  const { link } = await sdk.createInvitation(adler, city, {
    kind: 'patient',
    ...child,
    account: own.patient,
  })
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: child.birthDate }
  await t.rejects(sdk.redeemInvitation(city, secret, keys), { code: 'INVITATION_WAITING' })
  const id = await newest(own.patient)
  await t.rejects(confirm(weber, { id, keys }), /have acted for this patient/)
  await sdk.declineApprovalRequest(adler, city, id)
}

async function guardRefusedInviter(t, { city, adler, weber, ask }) {
  const person = { name: 'Edda Falk', birthDate: '1936-05-06' }
  const { link, account } = await sdk.createInvitation(adler, city, { kind: 'patient', ...person })
  const ward = { ...person, account }
  const carer = await ask(ward, MOTHER, { relationship: 'legal' })
  const wish = { to: 'refuse', grantee: { account: stele.toHex(adler.signer().id) }, topics: [] }
  await sdk.recordPaperChoice(weber, await sdk.draftPaperChoice(weber, city, account, wish))
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: person.birthDate }
  await t.rejects(sdk.redeemInvitation(city, secret, newKeys()), /may no longer invite/)
  const refused = { code: 'STAFF_INVALID' }
  await t.rejects(sdk.createInvitation(adler, city, { kind: 'patient', ...ward }), refused)
  await t.rejects(sdk.listRefusedNames(adler, city, account), refused)
  await sdk.declineApprovalRequest(weber, city, carer.id)
}

export async function replaceLostPhone(t, { net }): Promise<void> {
  const { weber, ask, confirm, approve, list } = await openOffice(net)
  const baby = { name: 'Pia Novak', birthDate: aged(1) }
  const lost = await approve(weber, await ask(baby, MOTHER))
  const pia = { ...baby, account: lost.patient }
  const namesake = await approve(weber, await ask(pia, { ...MOTHER, birthDate: '1960-01-02' }))
  const again = await ask(pia, MOTHER)
  await confirm(weber, again)
  t.match(await lost.status(), { state: 'completed' }, 'a request alone ends nothing')
  await approve(weber, again)
  await afterPass(lost.status, ({ state }) => state === 'ended')
  const acting = (await list(pia.account)).filter(({ state }) => state === 'acting')
  t.same(acting.map(({ account }) => account).sort(), [namesake.account, again.account].sort())
}

export async function guardOfficers(t, { net }): Promise<void> {
  const office = await openOffice(net)
  await guardOwnCase(t, office)
  await guardRefusedInviter(t, office)
}

export async function guardAppointments(t, { net }): Promise<void> {
  const office = await openOffice(net)
  const { city, adler, weber, invite, ask, confirm, approve, list } = office
  const baby = { name: 'Nina Novak', birthDate: aged(0) }
  const mother = await ask(baby, MOTHER)
  const nina = { ...baby, account: mother.patient }
  await t.rejects(invite(baby, FATHER), /is on file/, 'no second chart')
  await t.rejects(invite(nina, { ...FATHER, name: 'Kim Adler' }), /invite yourself/)
  await t.rejects(invite(nina, FATHER, { proof: ' ' }), /proof/)
  await t.rejects(invite({ ...baby, birthDate: aged(-2) }, FATHER), /in the past/)
  await t.rejects(confirm(weber, { ...mother, keys: newKeys() }), /not the code/)
  t.same(await list(nina.account), [], 'the link alone puts nothing on the ledger')
  await t.rejects(approve(adler, mother), { details: { result: 'PETITIONER_INVALID' } })
  await approve(weber, mother)
  const father = await approve(weber, await ask(nina, FATHER))
  t.match(
    await list(nina.account),
    [MOTHER, FATHER].map(({ name }) => ({ name, state: 'acting', level: 'V' })),
  )
  await sdk.endRepresentative(weber, city, {
    patient: nina.account,
    account: father.account,
    voidsConsents: false,
  })
  const ofTeenager = await approve(
    weber,
    await ask({ name: 'Olaf Novak', birthDate: aged(14) }, MOTHER),
  )
  t.match(await list(ofTeenager.patient), [{ level: 'N' }], 'a later parent starts at N')
  const carer = await askForJoined(t, net, office)

  await net.gateway(1).child.stopService()
  const config = loadGatewayConfig(net.gateway(1).config)
  for (const store of ['appointments', 'approval-requests'])
    rmSync(join(config.file(config.dataDir), store), { recursive: true })
  const correct = (patient, birthDate) =>
    net
      .institution(1)
      .door.claimIdentity(
        stele.fromHex(patient),
        toIdentity({ birthDates: [birthDate], notes: {} }),
        'correct',
      )
  await correct(nina.account, aged(12))
  await correct(ofTeenager.patient, aged(18))
  await net.reopenGateway(1)

  const lowered = await afterPass(
    () => list(nina.account),
    (all) => all.every(({ level }) => level === 'N'),
  )
  const grounds = { proof: 'Passport', level: 'V', invitedBy: { name: 'Kim Adler' } }
  t.match(lowered, [
    { name: MOTHER.name, state: 'acting', grounds },
    { name: FATHER.name, state: 'ended', grounds },
  ])
  t.match(await mother.status(), { isLowered: true })
  await afterPass(ofTeenager.status, ({ state }) => state === 'grownUp')
  await guardTakeover(t, net, office, { ...nina, birthDate: aged(12) })
  await afterPass(carer.status, (own) => own?.state === 'completed')
  t.match(
    await list(carer.patient),
    [{ state: 'acting', level: 'V' }],
    "an adult's carer keeps the level",
  )
}
