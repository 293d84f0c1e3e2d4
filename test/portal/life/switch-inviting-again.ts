// What a patient's invitation keeps and refuses, through the SDK.
import { compileDirective } from '../../../client/directives/choices.ts'
import { appointRepresentative, getFamily, nameGuardians } from '../../../client/family/index.ts'
import { createClient, createWallet, setDirective, toHex } from '../../../client/index.ts'
import * as api from '../../../main/sdk/portal.ts'
import { newPerson } from '../apps/scene.ts'

export async function inviteAgain(t, { net }) {
  const { chain, transport } = net
  const at = { member: 1, portal: net.gateway(1).portal }
  const lookup = { institution: () => at, unnamed: () => 'A patient' }
  const { client, wallet: hers } = await newPerson(net, 'patient', [1])
  const subject = client.signer().id
  const hospitals = async () => [await api.readHospitalFamily({ client, member: 1, at })]
  const invite = async (terms) =>
    api.inviteHelper(await hospitals(), {
      role: 'representative',
      name: 'Odo',
      level: 'V',
      replaces: [],
      ...terms,
    })
  function answer(link, wallet = createWallet({ chain: chain.id })) {
    const offer = api.prepareOffer(wallet, link, [...wallet.relations.keys()])
    return { wallet, send: () => api.sendOffer(client, wallet, offer, lookup) }
  }
  async function add(link) {
    const { wallet, send } = answer(link)
    const { code } = await send()
    t.same(await api.confirmHelper(await hospitals(), link, code), {
      kind: 'sent',
      outcomes: [{ member: 1 }],
    })
    t.same(await send(), { kind: 'confirmed' })
    return createClient({ chain, transport, account: wallet.account(0) })
  }

  const stolen = await invite()
  const thief = answer(stolen)
  const { code } = await thief.send()
  t.same(await answer(stolen).send(), { kind: 'used' })
  await api.closeHelperInvitation((await api.listHelperInvitations(await hospitals()))[0])
  t.same(await api.confirmHelper(await hospitals(), stolen, code), { kind: 'gone' })
  t.same([await thief.send(), thief.wallet.relations[0].account], [{ kind: 'ended' }, undefined])

  const link = await invite()
  t.same(await answer(link, hers).send(), { kind: 'own' })
  const first = await add(link)
  const { id } = first.signer()
  const forbidden = { code: 'GATEWAY_FORBIDDEN' }
  await t.rejects(
    api.callPortalSigned(first, at, 'family_invitations', {}),
    forbidden,
    'an account without a chart invites nobody',
  )
  t.same(await api.listAccessRequests(first, at, undefined, subject), [])

  await setDirective(
    client,
    compileDirective({ effect: 'deny', actors: [{ account: id }] }, undefined, Date.now()),
  )
  const second = await add(await invite({ replaces: [toHex(id)] }))
  t.same(
    (await getFamily(client)).representatives.map(({ account }) => toHex(account)),
    [toHex(second.signer().id)],
  )
  await t.rejects(
    api.listAccessRequests(second, at, undefined, subject),
    forbidden,
    'her refusal follows him to the new account',
  )
  await t.rejects(api.getFamilyNames(first, at, subject), forbidden)

  const untilMs = Date.now() + 86_400_000
  const limit = (helper, terms) =>
    appointRepresentative(client, { representative: helper.signer().id, ...terms })
  const limits = async () =>
    (await getFamily(client)).representatives.map(({ level, until }) => [level, Number(until)])
  await limit(second, { level: 'V', untilMs: untilMs + 1_000 })
  const beforeLowering = await invite({ replaces: [toHex(second.signer().id)] })
  await limit(second, { level: 'R', untilMs })
  const third = await add(beforeLowering)
  t.same(await limits(), [['R', untilMs]], 'what she has narrowed since the invitation holds')
  const interrupted = await invite({ replaces: [toHex(third.signer().id)] })
  await api.removeHelper(client, 'representative', third.signer().id)
  await add(interrupted)
  t.same(await limits(), [['R', untilMs]], 'the limits outlast the old appointment')

  await nameGuardians(client, { guardians: [id], barsOfficers: true, accessDelayMs: 7_000 })
  await add(await invite({ role: 'contact', name: 'Pia' }))
  const { barsOfficers, circle } = await getFamily(client)
  t.same(
    [barsOfficers, circle.threshold, circle.accessDelayMs],
    [true, 2, 7_000n],
    'a further contact leaves her earlier choices',
  )
}
