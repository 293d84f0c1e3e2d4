// A daughter helps her father with her own account, and acts for her child. After her recovery,
// nothing comes back by itself, and the lists say what has stopped.
import { listNotices } from '../../../client/actions/family/notices.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { sendUntilAccepted } from '../../../client/consent-sequence.ts'
import * as family from '../../../client/family/index.ts'
import { callPortal } from '../../../client/gateway/call.ts'
import * as stele from '../../../client/index.ts'
import { helperCode, invitationId } from '../../../client/portal/family/terms.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { afterPass } from './background.ts'
import { appoint, codeOf, reads, registerWard, shareFor } from './lost-phone-scene.ts'
import { confirmAddress } from './mail-messages.ts'
import { addressOf, askToRecover, clientOf, joinedPatient, newKeys } from './recovery-scene.ts'

const FATHER = { name: 'Anselm Dvorak', birthDate: '1944-05-06' }
const DAUGHTER = { name: 'Runa Halloran', birthDate: '1981-07-08' }
const ADDRESS = 'anselm@lost-phone.example'
const child = (name) => ({ name, birthDate: `${new Date().getFullYear() - 4}-01-01` })

const listRestrictions = async (sharer) =>
  (await sdk.listSharing(sharer)).groups.flatMap(({ terms }) =>
    terms.map(({ restriction }) => restriction),
  )

/** The patient's link, answered with an account that the helper has. */
async function chooseHelper(net, client, role, helper: Uint8Array, replaces: string[] = []) {
  const at = addressOf(net, 1)
  const hospitals = async () => [await sdk.readHospitalFamily({ client, member: 1, at })]
  const link = await sdk.inviteHelper(await hospitals(), {
    role,
    name: 'Runa',
    level: 'N',
    replaces,
  })
  const answer = stele.toHex(helper)
  await callPortal(at, 'family_answer', { id: invitationId(link.token, 0), answer })
  await sdk.confirmHelper(await hospitals(), link, helperCode(link.token, [answer]))
}

/** Her new phone opens the desk's link. Returns the step in which two officers approve. */
async function askForRecovery(net, [adler, weber], subject: Uint8Array) {
  const city = addressOf(net, 1)
  const keys = newKeys()
  const patient = { ...DAUGHTER, account: stele.toHex(subject) }
  const { id } = await askToRecover(net, adler.client, patient, keys)
  return async () => {
    await sdk.confirmShortCode(adler.client, city, { id, code: codeOf(keys) })
    const asked = { subject, aim: 'recovery', keys: family.publicKeysOf(keys) }
    const { id: petition } = await family.startPetition(adler.client, asked)
    await family.approvePetition(weber.client, { petition, fingerprint: codeOf(keys) })
    const { acting } = await afterPass(
      () => sdk.getRecoveryStatus(city, keys),
      ({ state }) => state === 'completed',
    )
    return { acting, client: clientOf(net, { id: subject, ...keys }) }
  }
}

export async function recoverOwnAccount(t, { net, smtp, adler, weber, rao }): Promise<void> {
  const city = addressOf(net, 1)
  const staff = [adler, weber]
  const [father, daughter, son, twin] = await Promise.all([
    joinedPatient(net, FATHER, [1]),
    joinedPatient(net, DAUGHTER, [1]),
    registerWard(net, 1, child('Odo Halloran')),
    registerWard(net, 1, child('Ida Halloran')),
  ])
  const [helper] = daughter.ids
  const ward = { account: stele.toHex(father.ids[0]) }
  const details = { who: 'Dr Rao', device: 'test', reason: 'a visit' }
  const raoReads = ({ account }) =>
    stele
      .readChart(rao.client, { subject: stele.fromHex(account), purpose: 'TREAT', details })
      .then(
        () => true,
        (error) => {
          if (error.code !== 'CLIENT_ACCESS_DENIED') throw error
          return false
        },
      )
  const subject = { reference: `Patient/${ward.account}` }
  await net.fhir(1, 'POST', 'Condition', {
    resourceType: 'Condition',
    subject,
    code: { text: 'Gout' },
  })
  for (const role of ['representative', 'contact'])
    await chooseHelper(net, father.clients[0], role, helper)
  await family.nameGuardians(father.clients[0], { guardians: [helper], barsOfficers: true })
  const sharing = termsOf([ruleOf('permit', { actors: [{ kind: 'account', value: rao.id }] })])
  await stele.setDirective(daughter.clients[0], sharing, { patient: father.ids[0] })
  await confirmAddress({ client: father.clients[0], at: city }, smtp, ADDRESS)
  const his = { client: father.clients[0], wallet: father.wallet, relations: [0] }
  t.same(await listRestrictions(his), ['cappedAtN'])

  const [resigned, replaced] = await Promise.all(
    [son, twin].map((each) => appoint(net, staff, each, DAUGHTER)),
  )
  await Promise.all([shareFor(resigned, son, rao), shareFor(replaced, twin, rao)])
  await family.dismissRepresentative(resigned.client, {
    subject: stele.fromHex(son.account),
  })
  const whoIsShared = () => Promise.all([ward, son, twin].map(raoReads))
  const lock = (isLocked) =>
    sdk.setAccountLocked(weber.client, city, { patient: stele.toHex(helper), isLocked })
  await lock(true)
  t.same(await whoIsShared(), [false, false, false], 'a lock reaches a thief who has resigned')
  t.same(await listRestrictions(his), ['paused'])
  await lock(false)

  await appoint(net, staff, twin, DAUGHTER)
  await afterPass(
    () => reads(replaced, twin),
    (isOpen) => !isOpen,
  )
  t.same(await whoIsShared(), [true, true, true])
  const approve = await askForRecovery(net, staff, helper)
  await afterPass(
    () => raoReads(twin),
    (isOpen) => !isOpen,
  )
  const recovered = await approve()
  t.same(await whoIsShared(), [false, false, false], 'a recovery reaches them all')
  t.equal(await reads(recovered, ward), false, 'the new keys do not act for her father')
  t.same(await family.listWards(recovered.client), [])
  t.same(recovered.acting, { locked: 3, open: 0 }, 'the replaced account has nothing left to lock')
  const restore = { account: resigned.account, isLocked: false }
  await t.rejects(sdk.setActingAccountLocked(weber.client, city, restore), {
    code: 'GATEWAY_BAD_REQUEST',
  })

  const atDesk = await sdk.listActingAccounts(weber.client, city, { patient: stele.toHex(helper) })
  t.match(atDesk.find(({ isOwn }) => isOwn).positions[0], {
    ward: { name: FATHER.name },
    hasLapsed: true,
  })
  t.match(
    atDesk.find(({ account }) => account === resigned.account),
    { isClosedByRecovery: true, positions: [{ ward: { name: son.name }, hasEnded: true }] },
  )
  await smtp.next(ADDRESS, /Someone who helps you is locked out/)
  t.same(await listRestrictions(his), ['void'])

  const again = (role) => chooseHelper(net, father.clients[0], role, helper, [stele.toHex(helper)])
  await again('representative')
  t.same(
    [await reads(recovered, ward), await raoReads(ward)],
    [true, false],
    'he confirms her, and no sharing',
  )
  t.same((await family.getFamily(father.clients[0])).lapsed, [
    { account: stele.toHex(helper), role: 'guardian' },
  ])
  const countCircleChanges = async () => {
    const { notices } = await listNotices(father.clients[0], { sinceMs: 0 })
    return notices.filter(({ kind }) => kind === 'guardians.named').length
  }
  const changesBefore = await countCircleChanges()
  await again('contact')
  t.equal(await countCircleChanges(), changesBefore + 1, 'his bar on officers is never lifted')
  const { lapsed, circle, barsOfficers } = await family.getFamily(father.clients[0])
  t.same([lapsed, circle.guardians, barsOfficers], [undefined, [helper], true])
  await shareAgainAfterTheft(t, net, rao, raoReads)
}

/** A patient gives the same choices again while they wait for her review of a theft. */
async function shareAgainAfterTheft(t, net, rao, raoReads): Promise<void> {
  const { ids, clients, wallet } = await joinedPatient(
    net,
    { name: 'Berit Sandoval', birthDate: '1960-01-02' },
    [1],
  )
  const [account] = ids
  const [client] = clients
  const own = { account: stele.toHex(account) }
  const subject = { reference: `Patient/${own.account}` }
  await net.fhir(1, 'POST', 'Condition', {
    resourceType: 'Condition',
    subject,
    code: { text: 'Gout' },
  })
  const sharer = { client, wallet, relations: [0] }
  const until = `${new Date().getFullYear() + 1}-12-31`
  const choices = {
    grantee: { account: rao.id },
    topics: [],
    purpose: 'TREAT',
    until,
    withUnsorted: false,
  }
  const share = () => sdk.saveSharing(sharer, choices, { saveWallet: async () => {} })
  await share()
  const { signKey } = family.publicKeysOf(newKeys())
  const key = { kind: 'sign', value: signKey }
  const send = (by, call, args) => sendAndWait(by, { contract: 'identity', call, args })
  await sendUntilAccepted(client, {}, (seq) => send(client, 'addKey', { seq, key }))
  await send(net.institution(1).client, 'suspend', { account })
  await send(net.institution(1).client, 'resume', { account, without: [key] })
  t.same([await listRestrictions(sharer), await raoReads(own)], [['paused'], false])
  await share()
  t.same([await listRestrictions(sharer), await raoReads(own)], [[undefined], true])
}
