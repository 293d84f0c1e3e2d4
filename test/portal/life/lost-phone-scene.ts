// Wards, and the people who act for them, made without a browser.
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { addressOf, clientOf } from './recovery-scene.ts'

export const codeOf = (keys) => family.fingerprintOf(family.publicKeysOf(keys))
export const newWallet = (net) => stele.createWallet({ chain: net.chain.id })

/** Stores a resource through a member's gateway, and returns its id. */
export async function store(net, resource, member = 1): Promise<string> {
  const { resourceType: type, id } = resource
  const [method, path] = id === undefined ? ['POST', type] : ['PUT', `${type}/${id}`]
  const { status, text, json } = await net.fhir(member, method, path, resource)
  assert.ok(status < 300, text)
  return json.id
}

/** How the portal finds a ward's hospital, and what it calls her if that gives no name. */
export const wardLookup = (net) => ({
  institution: (member) => addressOf(net, member),
  unnamed: String,
})

/** The people whom the wallet helps, as the switch between people lists them. */
export const listHelped = (net, wallet) =>
  sdk.syncWards(
    { client: clientOf(net), wallet, relations: [...wallet.relations.keys()] },
    wardLookup(net),
  )

/** The patient's helpers at each of her hospitals, which are the first members. */
export const readFamilies = (net, { clients }) =>
  Promise.all(
    clients.map((client, at) =>
      sdk.readHospitalFamily({ client, member: at + 1, at: addressOf(net, at + 1) }),
    ),
  )

/** A patient who has not joined, with one diagnosis. */
export async function registerWard(net, member, person, diagnosis = 'Croup') {
  const [given, last] = person.name.split(' ')
  const { json } = await net.fhir(member, 'POST', 'Patient', {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:example:mrn', value: `W-${randomInt(1e8)}` }],
    name: [{ family: last, given: [given] }],
    birthDate: person.birthDate,
  })
  const subject = { reference: `Patient/${json.id}` }
  const condition = { resourceType: 'Condition', subject, code: { text: diagnosis } }
  await net.fhir(member, 'POST', 'Condition', condition)
  return { ...person, account: json.id, member }
}

/**
 * Staff invite `person`, whose phone opens the link. `approve` then appoints her. The last argument
 * gives her wallet, and changes the grounds.
 */
export async function askToAct(net, [inviter, officer], { member, ...ward }, person, more = {}) {
  const at = addressOf(net, member)
  const { wallet = newWallet(net), ...changes } = more
  const grounds = { relationship: 'parent', level: 'N', proof: 'Passport', ...changes }
  const invitee = { kind: 'representative', ...person, patient: ward, ...grounds }
  const { link } = await sdk.createInvitation(inviter.client, at, invitee)
  const { index } = wallet.addActing(member)
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: person.birthDate }
  wallet.setAccount(index, await sdk.redeemInvitation(at, secret, wallet.keys(index)))
  const [{ id }] = await sdk.listApprovalRequests(officer.client, at, { patient: ward.account })
  async function approve() {
    const code = codeOf(wallet.keys(index))
    const { petition } = await sdk.confirmShortCode(officer.client, at, { id, code })
    await family.approvePetition(officer.client, { petition: stele.fromHex(petition) })
  }
  const account = wallet.account(index)
  const client = clientOf(net, account)
  return { client, wallet, account: stele.toHex(account.id), request: id, approve }
}

/** An appointed person shares the ward's ordinary records with a doctor, as the portal's steps do. */
export async function shareFor({ client, wallet }, { account, member }, doctor) {
  const subject = stele.fromHex(account)
  const tagKey = await family.fetchTagKey(client, { subject })
  wallet.wards.set({ label: 'Ward', account: subject, member, relation: 0, tagKey })
  const sharer = { client, wallet, relations: [0], wards: [{ subject, member, relation: 0 }] }
  const until = `${new Date().getFullYear() + 1}-12-31`
  const choices = { grantee: { account: doctor.id }, topics: [], purpose: 'TREAT', until }
  const saving = { saveWallet: async () => {} }
  const [{ error }] = await sdk.saveSharing(sharer, { ...choices, withUnsorted: false }, saving)
  if (error !== undefined) throw error
}

export async function appoint(...args) {
  const acting = await askToAct(...args)
  await acting.approve()
  return acting
}

/** She appoints the carer at each of her hospitals, under a nickname. Returns his account at each. */
export async function chooseCarer(net, patient, holder, nickname, replaces = []) {
  const hospitals = () => readFamilies(net, patient)
  const terms = { role: 'representative', name: nickname, level: 'N', replaces }
  const link = await sdk.inviteHelper(await hospitals(), terms)
  const wallet = newWallet(net)
  wallet.setHolder(holder)
  const offer = sdk.prepareOffer(wallet, link, [])
  const send = () => sdk.sendOffer(clientOf(net), wallet, offer, wardLookup(net))
  await sdk.confirmHelper(await hospitals(), link, (await send()).code)
  await send()
  return wallet.relations.map(({ index }) => ({ client: clientOf(net, wallet.account(index)) }))
}

/** Whether the client can read the ward's chart. Only a refusal counts as no. */
export async function reads({ client }, { account }) {
  const details = { who: 'A relative', device: 'test', reason: 'care' }
  const how = { purpose: 'PWATRNY', capacity: 'guardian', details }
  try {
    await stele.readChart(client, { subject: stele.fromHex(account), ...how })
    return true
  } catch (error) {
    if (/TIMEOUT|UNAVAILABLE|UNREACHABLE/.test(error.code ?? 'UNAVAILABLE')) throw error
    return false
  }
}
