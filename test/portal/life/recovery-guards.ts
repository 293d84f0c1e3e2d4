// Those who must not recover an account fail, and a recovery survives outages of the gateways.
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { listNotices } from '../../../client/emergency/index.ts'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { afterPass } from './background.ts'
import { codeOf } from './lost-phone-scene.ts'
import { addressOf, joinedPatient, newKeys } from './recovery-scene.ts'

const HOLDER = { name: 'Hana Brandt', birthDate: '1979-12-03' }
const BAD_REQUEST = { code: 'GATEWAY_BAD_REQUEST' }

export async function guardRecovery(t, { net, adler, weber, haas }): Promise<void> {
  const city = addressOf(net, 1)
  const lakeside = addressOf(net, 2)
  const [hana, sister] = await Promise.all([
    joinedPatient(net, HOLDER, [1, 2]),
    joinedPatient(net, { name: 'Ida Brandt', birthDate: HOLDER.birthDate }, [1, 2]),
  ])
  const [subject] = hana.ids
  const patient = stele.toHex(subject)
  await family.nameGuardians(hana.clients[0], {
    guardians: [sister.ids[0]],
    threshold: 1,
    recoveryDelayMs: 3_000,
  })
  const invite = (changes) =>
    sdk.createInvitation(adler.client, city, {
      kind: 'recovery',
      ...HOLDER,
      account: patient,
      ...changes,
    })
  const newest = async () => (await sdk.listApprovalRequests(adler.client, city, { patient }))[0]
  async function ask() {
    const keys = newKeys()
    const { token } = sdk.parsePortalLink((await invite()).link)
    const redeem = () => sdk.redeemInvitation(city, { token, birthDate: HOLDER.birthDate }, keys)
    t.same([...(await redeem()), ...(await redeem())], [], 'the link does not tell her account')
    return { keys, id: (await newest()).id }
  }
  const confirm = ({ id, keys }) =>
    sdk.confirmShortCode(adler.client, city, { id, code: codeOf(keys) })
  const approve = (client, keys, of = subject) =>
    family.startPetition(client, { subject: of, aim: 'recovery', keys: family.publicKeysOf(keys) })
  const statusOf = ({ keys }) => sdk.getRecoveryStatus(city, keys)
  const sendOn = (request, keys, member = 2) =>
    sdk.extendRecovery(city, request.keys, { member, keys: family.publicKeysOf(keys) })

  await t.rejects(invite({ kind: 'patient' }), { code: 'INVITATION_ACCOUNT_CLAIMED' })
  await t.rejects(invite({ birthDate: '1979-03-12' }), { code: 'PATIENT_MISMATCH' })
  await t.rejects(invite({ account: stele.toHex(hana.ids[1]) }), { code: 'INVITATION_NOT_PATIENT' })

  const linkHolder = await ask()
  await sendOn(linkHolder, newKeys())
  await t.rejects(confirm({ ...linkHolder, keys: newKeys() }), BAD_REQUEST)
  t.same(
    await sdk.listRecoveryKeys(sister.clients[0], city, patient),
    { keys: [] },
    'no contact is asked',
  )
  t.equal((await statusOf(linkHolder)).state, 'code')

  const alone = await ask()
  await confirm(alone)
  t.match(
    await statusOf(linkHolder),
    { state: 'declined' },
    'a confirmed request ends the earlier one',
  )
  await approve(adler.client, alone.keys)
  await approve(adler.client, alone.keys)
  t.match(await statusOf(alone), { state: 'collecting', approvals: 1, needed: 2 })
  const { petition } = await newest()
  await sdk.declineApprovalRequest(weber.client, city, alone.id)
  t.match(await family.getPetition(adler.client, stele.fromHex(petition)), { open: false })
  await t.rejects(confirm(alone), BAD_REQUEST)

  const vetoed = await ask()
  await family.stopPetition(sister.clients[0], (await approve(adler.client, vetoed.keys)).id)
  await afterPass(
    () => statusOf(vetoed),
    ({ state }) => state === 'stopped',
  )

  const atCity = (call, args) =>
    sendAndWait(net.institution(1).client, { contract: 'identity', call, args })
  await atCity('suspend', { account: sister.ids[0] })
  const unasked = await approve(adler.client, newKeys())
  const { notices } = await listNotices(sister.clients[0])
  t.same(
    sdk.findOfficersRequests(notices, Date.now()).map((each) => stele.toHex(each.petition)),
    [stele.toHex(unasked.id)],
    'a contact whose own account is locked finds the request',
  )
  await family.stopPetition(sister.clients[0], unasked.id)
  t.match(await family.getPetition(adler.client, unasked.id), { open: false })
  await atCity('resume', { account: sister.ids[0], without: [] })

  const actors = [{ kind: 'account', value: weber.id }]
  await stele.setDirective(hana.clients[0], termsOf([ruleOf('deny', { actors })]))
  const own = await ask()
  const lock = ({ client }, isLocked) => sdk.setAccountLocked(client, city, { patient, isLocked })
  const refused = { code: 'STAFF_INVALID' }
  await t.rejects(lock(weber, true), refused)
  await t.rejects(lock(weber, false), refused)
  await t.rejects(sdk.declineApprovalRequest(weber.client, city, own.id), refused)
  await t.rejects(
    sdk.confirmShortCode(weber.client, city, { id: own.id, code: codeOf(own.keys) }),
    refused,
  )
  const onward = newKeys()
  await t.rejects(sendOn(own, own.keys), BAD_REQUEST, 'the same keys would link her accounts')
  await t.rejects(sendOn(own, onward, 9), BAD_REQUEST)
  await sendOn(own, onward)
  await net.gateway(2).child.stopService()
  await confirm(own)
  t.equal(
    await approve(weber.client, own.keys).catch(sdk.causeOf),
    'PETITIONER_INVALID',
    'she refused him',
  )
  await approve(sister.clients[0], own.keys)
  await net.reopenGateway(1)
  t.same((await statusOf(own)).onward, [{ member: 2 }])
  await net.reopenGateway(2)
  await afterPass(
    () => statusOf(own),
    ({ state }) => state === 'completed',
  )

  const brandts = async () =>
    (await sdk.listApprovalRequests(haas.client, lakeside)).filter(({ name }) =>
      name.includes('Brandt'),
    )
  const arrived = await afterPass(brandts, ({ length }) => length > 0)
  t.same(
    arrived.map((each) => [each.patient, each.keys, each.sentBy]),
    [[stele.toHex(hana.ids[1]), sdk.hexKeys(family.publicKeysOf(onward)), 1]],
    "neither her twin nor the link's holder has a request there",
  )
  t.same(
    await sdk.getRecoveryStatus(lakeside, onward),
    await sdk.getRecoveryStatus(lakeside, newKeys()),
    'the answer does not tell that she is a patient there',
  )
  t.equal(await approve(adler.client, onward, hana.ids[1]).catch(sdk.errorCode), 'RPC_NOT_FOUND')
  await approve(haas.client, onward, hana.ids[1])
  await family.vetoPetitions(hana.clients[1])
  await afterPass(
    () => sdk.getRecoveryStatus(lakeside, onward),
    ({ state }) => state === 'stopped',
  )
  const { barredUntilMs } = await sdk.getAccountAccess(haas.client, lakeside, arrived[0].patient)
  t.ok(barredUntilMs > Date.now(), 'staff learn of a veto from the old phone')
}
