// A member of staff with a wallet and a gateway sign-in is one person, until she leaves.
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import t from 'tap'
import { withTransport } from '../../../client/create-client.ts'
import * as stele from '../../../client/index.ts'
import * as portal from '../../../main/sdk/portal.ts'
import { catchUp } from '../../../client/proven-rows.ts'
import { groups as groupRows } from '../../../contracts/identity/groups.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { decode } from '../../../primitives/codec.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { person, ruleOf } from '../../helpers/worlds/consent-world.ts'
import { eventually } from '../../helpers/dev.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const MEMBER = 2
const ISSUER = 'https://login.people.example'
const FORBIDDEN = { code: 'GATEWAY_FORBIDDEN' }

const net = await startSampleNetwork(t, { members: 2 })
const institution = net.institution(MEMBER)
const { client: operator } = institution
// People ask the node that enrolled them. Another node may not know their accounts yet.
const { chain, transport } = operator
const folder = net.folderOf(MEMBER)
const at = { member: MEMBER, portal: net.gateway(MEMBER).portal }
const { signal } = new AbortController()

const { privateKey, publicKey } = await generateKeyPair('ES384')
writeFileSync(join(folder, 'people.json'), JSON.stringify({ keys: [await exportJWK(publicKey)] }))
const roles = [{ claim: 'physician', role: 'physician' }]
await net.restartGateway(MEMBER, {
  openId: { issuer: ISSUER, audience: 'stele', keys: 'people.json', roles },
})

const commands = new CommandLine(folder)
t.teardown(() => commands.stop())

async function command(...args) {
  const config = join(folder, 'custodian.yaml')
  const { code, stdout, stderr } = await commands.run(...args, '--config', config, '--json')
  if (code !== 0) throw new Error(stderr)
  return JSON.parse(stdout)
}

const newKeys = () => stele.keysFromSeeds(randomBytes(32), randomBytes(32))
const clientOf = (id, keys) => stele.createClient({ chain, transport, account: { id, ...keys } })
const certify = (account, attribute, value) =>
  stele.certifyAttribute(operator, { account, attribute, value, untilMs: Date.now() + DAY_MS })

async function newStaff(name, role, kind = 'clinician') {
  const keys = newKeys()
  const signKey = ed25519KeyId(keys.signer.publicKey)
  const card = { signKey, sealKey: keys.sealKeys.publicKey, tagKey: randomBytes(32) }
  const { account } = await enrol(institution, kind, card)
  await Promise.all([
    certify(account, 'role', role),
    certify(account, 'licence', 'active'),
    stele.publishDirectory(operator, { add: [{ account, name }] }),
  ])
  return { account, id: toHex(account), client: clientOf(account, keys) }
}

/** Signs in for the first time. The token stays the same. */
async function newSignIn(name) {
  const token = await new SignJWT({ sub: name, name, roles: ['physician'], scope: 'user/*.rs' })
    .setProtectedHeader({ alg: 'ES384' })
    .setIssuer(ISSUER)
    .setAudience('stele')
    .setExpirationTime('1h')
    .sign(privateKey)
  const get = (path) =>
    net.fhir(MEMBER, 'GET', path, undefined, { authorization: `Bearer ${token}` })
  await get('Subscription')
  const [{ account }] = await stele.findStaff(operator, name, { members: [MEMBER] })
  async function reads({ id }) {
    const { status, json } = await get(`Observation?patient=${id}`)
    if (status !== 200) throw new Error(`status ${status}`)
    return (json.entry ?? []).some(({ resource }) => resource.resourceType === 'Observation')
  }
  return { account, id: toHex(account), get, reads }
}

async function newPatient() {
  const wallet = stele.createWallet({ chain: chain.id })
  const { index } = wallet.addRelation(MEMBER)
  const { signer, sealKeys } = wallet.keys(index)
  const { tagKey } = wallet.relations[index]
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account } = await enrol(institution, 'patient', card)
  wallet.setAccount(index, account)
  const client = stele.createClient({ chain, transport, account: wallet.account(index) })
  const subject = { reference: `Patient/${toHex(account)}` }
  const resource = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Weight' },
    subject,
  }
  await net.fhir(MEMBER, 'POST', 'Observation', resource)
  const allow = (grantee) =>
    stele.grantConsentEverywhere(client, wallet, { grantee, purposes: ['TREAT'], days: 30 })
  const sharer = { client, wallet, relations: [index] }
  return { account, id: toHex(account), client, wallet, sharer, allow }
}

const refusalOf = (refused) => ({
  active: true,
  exclusive: false,
  document: null,
  rules: [ruleOf('deny', { actors: [person(refused)] })],
})
const decisionOn = async ({ client }, { account: subject }) =>
  (
    await stele.requestChart(client, {
      subject,
      purpose: 'TREAT',
      details: { who: 'Ingrid', device: 'test', reason: 'care' },
    })
  ).decision.decision

const [admin, wallet, officer] = await Promise.all([
  newStaff('Aud Moen', 'administrator'),
  newStaff('Dr Ingrid Solberg', 'physician'),
  newStaff('Pal Tveit', 'privacy-officer', 'auditor'),
])
const [signIn, colleague] = await Promise.all(['I. Solberg', 'Nils Vik'].map(newSignIn))

t.test('a refusal holds by both ways in, before and after the link', LONG, async (t) => {
  const patient = await newPatient()
  await patient.allow({ member: MEMBER })
  t.ok(await signIn.reads(patient))
  await stele.setDirective(patient.client, refusalOf(wallet))
  t.equal(await decisionOn(wallet, patient), 'deny')
  t.notOk(await signIn.reads(patient), 'nobody has linked the accounts yet')
  t.notOk(await colleague.reads(patient), 'any unmatched sign-in could be hers')
  const { unmatched } = await command('staff', 'accounts')
  t.same(unmatched.map(({ name }) => name).sort(), ['I. Solberg', 'Nils Vik'])
  await portal.markOnlyStaffAccount(admin.client, at, { account: colleague.id })
  t.ok(await colleague.reads(patient))

  const pair = { account: wallet.id, other: signIn.id }
  await t.rejects(portal.linkStaff(wallet.client, at, pair), FORBIDDEN)
  await t.rejects(portal.linkStaff(admin.client, at, { ...pair, other: patient.id }), FORBIDDEN)
  await t.rejects(portal.linkStaff(admin.client, at, { ...pair, other: admin.id }), FORBIDDEN)
  const governanceKey = newKeys().signer
  await t.rejects(portal.linkStaff(admin.client, at, { ...pair, governanceKey }), {
    code: 'LINK_APPROVAL_INVALID',
  })
  await portal.linkStaff(admin.client, at, pair)
  t.notOk(await signIn.reads(patient))

  const seen = new Set()
  const onWarning = (warning) => t.fail(warning.kind)
  const options = { requester: wallet.account, onWarning, onGap: ({ error }) => t.error(error) }
  for await (const { requester, decision } of stele.exportAudit(patient.client, options))
    seen.add(`${toHex(decision.requester)} ${requester.name}, ${requester.accountName}`)
  t.same(
    [...seen].sort(),
    [
      `${signIn.id} I. Solberg, undefined`,
      `${signIn.id} Dr Ingrid Solberg, I. Solberg`,
      `${wallet.id} Dr Ingrid Solberg, undefined`,
    ].sort(),
    'one name from the link on, and the earlier entries keep theirs',
  )
})

t.test('a patient sees one grantee, whose consents hold by both ways in', LONG, async (t) => {
  const [first, second] = await Promise.all([newPatient(), newPatient()])
  const search = await portal.openStaffSearch(first.client, signal)
  const { people } = await search.find('solberg')
  t.same(
    people.map(({ name, account }) => [name, toHex(account)]),
    [['Dr Ingrid Solberg', wallet.id]],
  )
  t.same(
    (await stele.findStaff(first.client, 'solberg')).map(({ account }) => account),
    [wallet.account],
  )

  await Promise.all([
    first.allow({ account: wallet.account }),
    second.allow({ account: signIn.account }),
  ])
  t.notOk(await signIn.reads(first), 'the operator key alone shares no consent')
  await stele.confirmLink(wallet.client, { other: signIn.account })
  t.ok(await signIn.reads(first))
  t.equal(await decisionOn(wallet, second), 'deny')
  const governance = ['--governance', join(folder, 'governance.json')]
  t.hasStrict(
    await command('staff', 'link', '--account', wallet.id, '--with', 'I. Solberg', ...governance),
    {
      accounts: [
        { account: wallet.id, usesConsentsOf: [signIn.id] },
        { account: signIn.id, usesConsentsOf: [wallet.id] },
      ],
    },
  )
  t.equal(await decisionOn(wallet, second), 'permit')

  await second.allow({ account: wallet.account })
  const { groups, people: named } = await portal.listSharing(second.sharer, signal)
  t.same(
    groups.map(({ keys }) => keys),
    [[wallet.id, signIn.id]],
  )
  t.equal(named.get(signIn.id).name, 'Dr Ingrid Solberg')
  const grantee = { account: wallet.account }
  await stele.revokeConsentEverywhere(second.client, second.wallet, { grantee })
  t.notOk(await signIn.reads(second), 'revoking the person ends the consents of both accounts')
})

const invite = async ({ client }, invitee) =>
  portal.parsePortalLink(
    (await portal.createInvitation(client, at, { kind: 'staff', ...invitee })).link,
  )

t.test('an invitation links the new account, and ends if the person leaves', LONG, async (t) => {
  const invitee = { name: 'Nils Vik', role: 'physician', sameAs: colleague.id }
  await t.rejects(invite(admin, { ...invitee, sameAs: officer.id }), {
    code: 'GATEWAY_BAD_REQUEST',
  })
  await portal.redeemInvitation(at, { token: (await invite(admin, invitee)).token }, newKeys())
  const accounts = await stele.getLinkedAccounts(operator, colleague.account)
  t.same(
    accounts.map(({ signIn: kind }) => kind),
    ['none', 'matched'],
  )

  const { token } = await invite(admin, invitee)
  const departure = { accounts: accounts.map(({ account }) => toHex(account)), namesakes: [] }
  for (const when of ['first', 'repeated'])
    t.same(await command('staff', 'left', '--account', 'Nils Vik'), departure, when)
  t.equal((await colleague.get('Subscription')).status, 403)
  await t.rejects(portal.redeemInvitation(at, { token }, newKeys()), { code: 'INVITATION_UNKNOWN' })
})

async function replace(lost, invitee) {
  const keys = newKeys()
  const { token } = await invite(admin, { ...invitee, replaces: lost.id })
  const account = await portal.redeemInvitation(at, { token }, keys)
  return { account, id: toHex(account), client: clientOf(account, keys) }
}

t.test('a lost account is shut, and its restrictions follow to each new one', LONG, async (t) => {
  const invitee = { name: 'Lena Holm', role: 'physician', licensed: true }
  const [lost, open, refusing] = await Promise.all([
    newStaff(invitee.name, 'physician'),
    newPatient(),
    newPatient(),
  ])
  await Promise.all([open, refusing].map(({ allow }) => allow({ member: MEMBER })))
  await stele.setDirective(refusing.client, refusalOf(lost))
  await t.rejects(invite(lost, { ...invitee, replaces: officer.id }), FORBIDDEN)
  for (const { id } of [admin, open])
    await t.rejects(invite(admin, { ...invitee, replaces: id }), FORBIDDEN)
  await t.rejects(invite(admin, { ...invitee, replaces: signIn.id }), { message: /whose keys/ })

  const next = await replace(lost, invitee)
  await t.rejects(decisionOn(lost, open), { code: /SUSPENDED|UNAUTHENTICATED/ })
  t.same([await decisionOn(next, open), await decisionOn(next, refusing)], ['permit', 'deny'])
  const [renewed, shut] = await portal.getStaffPerson(admin.client, at, next.id)
  t.same(renewed.licence, shut.licence, 'the licence keeps its end')
  await certify(next.account, 'licence', 'lapsed')
  const last = await replace(next, { ...invitee, licensed: false })
  const [listed] = await portal.getStaffPerson(admin.client, at, last.id)
  t.has(listed, { accounts: [lost.id, next.id, last.id], licence: { value: 'lapsed' } })

  const { token } = await invite(admin, { ...invitee, replaces: last.id })
  await portal.recordStaffDeparture(admin.client, at, { account: last.id })
  await t.rejects(portal.redeemInvitation(at, { token }, newKeys()), { code: 'INVITATION_UNKNOWN' })
  await t.rejects(replace(last, invitee), { message: /has left/ })
})

t.test("a privacy officer's new account takes her place among the auditors", LONG, async (t) => {
  const lost = await newStaff('Oda Berg', 'privacy-officer', 'auditor')
  const auditors = async () => (await stele.getAuditors(operator, MEMBER)).map(toHex)
  const before = await auditors()
  const next = await replace(lost, { name: 'Oda Berg', role: 'privacy-officer' })
  t.same(await auditors(), [...before.filter((id) => id !== lost.id), next.id])
  const accounts = await stele.getLinkedAccounts(operator, next.account)
  t.same(
    accounts.map(({ suspended }) => suspended),
    [true, false],
  )
  await portal.recordStaffDeparture(admin.client, at, { account: next.id })
})

t.test('a privacy officer whose role is withdrawn is no steward of studies', LONG, async (t) => {
  const offers = () => portal.callPortalSigned(officer.client, at, 'study_offers', {})
  await t.resolves(offers())
  const withdrawal = { account: officer.id, attribute: 'role', certified: null }
  await portal.certifyStaff(admin.client, at, withdrawal)
  await t.rejects(offers(), FORBIDDEN)
  await certify(officer.account, 'role', 'privacy-officer')
  await t.resolves(offers())
})

t.test(
  '"has left" ends every role, token, invitation and place among the auditors',
  LONG,
  async (t) => {
    await Promise.all([
      portal.linkStaff(admin.client, at, { account: wallet.id, other: officer.id }),
      certify(wallet.account, 'role', 'administrator'),
      stele.addToGroup(operator, {
        account: signIn.account,
        group: 'ward',
        untilMs: Date.now() + DAY_MS,
      }),
    ])
    const lapsed = {
      attribute: 'licence',
      certified: { value: 'lapsed', untilMs: Date.now() + DAY_MS },
    }
    await t.rejects(
      portal.certifyStaff(wallet.client, at, { account: signIn.id, ...lapsed }),
      FORBIDDEN,
    )
    await t.rejects(
      portal.recordStaffDeparture(wallet.client, at, { account: officer.id }),
      FORBIDDEN,
    )
    const { token } = await invite(wallet, { name: 'A Friend', role: 'administrator' })
    const auditors = async () => (await stele.getAuditors(operator, MEMBER)).map(toHex)
    const before = await auditors()
    t.ok(before.includes(officer.id))

    const all = [wallet.id, officer.id, signIn.id]
    for (const when of ['first', 'repeated']) {
      const ended = await portal.recordStaffDeparture(admin.client, at, { account: signIn.id })
      t.same(ended.accounts, all, when)
    }
    t.equal((await signIn.get('Subscription')).status, 403)
    await t.rejects(portal.listStaff(wallet.client, at), FORBIDDEN)
    // `listAudit` asks every node, and a node that lacks the suspension would answer.
    await Promise.all(transport.nodes().map((node) => catchUp(withTransport(operator, node), {})))
    await t.rejects(stele.listAudit(officer.client), { code: 'RPC_UNAUTHENTICATED' })
    await t.rejects(portal.redeemInvitation(at, { token }, newKeys()), {
      code: 'INVITATION_UNKNOWN',
    })
    t.same(
      await auditors(),
      before.filter((id) => id !== officer.id),
    )
    const listed = (await portal.listStaff(admin.client, at)).filter(({ account }) =>
      all.includes(account),
    )
    t.same(
      listed.map(({ left, suspended, role, licence }) => [left, suspended, role, licence]),
      all.map(() => [true, true, undefined, undefined]),
    )
    const { value } = await stele.getStateProof(operator, { key: groupRows.keyOf(signIn.account) })
    t.same(decode(groupRows.value, value), [])
    const patient = await net.person('ben')
    await t.rejects(stele.recordDeparture(net.institution(1).client, { account: patient.id }), {
      code: 'DIRECTORY_NOT_STAFF',
    })
  },
)

t.test('the administrator is warned before a certification ends', LONG, async (t) => {
  const ending = await newStaff('Zoe Zorn', 'nurse')
  const renewed = await newStaff('Abe Abel', 'nurse')
  const untilMs = Date.now() + 40 * DAY_MS
  for (const [attribute, value] of Object.entries({ role: 'nurse', licence: 'active' }))
    await stele.certifyAttribute(operator, { account: renewed.account, attribute, value, untilMs })
  const automatic = await newSignIn('Ada Auto')
  await net.reopenGateway(MEMBER)
  const listed = async () => (await portal.searchStaff(admin.client, at, '')).staff
  await eventually(async () => {
    const ids = (await listed()).map(({ account }) => account)
    return ids.indexOf(ending.id) < ids.indexOf(renewed.id)
  }, Boolean)
  const rowOf = async ({ id }) => (await portal.getStaffPerson(admin.client, at, id))[0]
  const { renewByMs, role } = await rowOf(ending)
  t.equal(renewByMs, role.untilMs)
  t.equal((await rowOf(renewed)).renewByMs, undefined)
  t.equal((await rowOf(automatic)).renewByMs, undefined, 'the gateway renews its own')
})
