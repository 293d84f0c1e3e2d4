// The sample network with every feature on, and every kind of caller. Ana, at member 1, is the
// victim. Her doctor works at member 4, which is also the payer, the sponsor and the manufacturer.
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { switchOnFeatures } from '../../cli/demo/features.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { anonymousClient } from '../../client/credentials/anonymous.ts'
import * as stele from '../../client/index.ts'
import * as api from '../../main/sdk/portal.ts'
import { studyId } from '../../add-ons/studies/datasets/definition.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { readKeys } from '../../keystore/keys.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { createSigner } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { ruleOf, tagged, termsOf } from '../helpers/worlds/consent-world.ts'
import { eventually } from '../helpers/dev.ts'
import { startOwnNetwork } from '../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { ADD_ONS } from '../../main/add-ons.ts'

const ISSUER = 'https://login.hospital.example'
export const DETAILS = { who: 'Dr Osei', device: 'desk 2', reason: 'a visit' }

/** Gives gateway 1 more clients, an identity provider and MLLP. */
async function configureFhir(net) {
  const folder = net.folderOf(1)
  const { privateKey, publicKey } = await generateKeyPair('ES384')
  writeFileSync(join(folder, 'jwks.json'), JSON.stringify({ keys: [await exportJWK(publicKey)] }))
  const [development] = loadGatewayConfig(net.gateway(1).config).clients
  const tokens = {}
  const system = (id, scopes) => {
    tokens[id] = randomBytes(24).toString('hex')
    writeFileSync(join(folder, `${id}-token`), tokens[id])
    return { id, name: id, scopes, endpoints: ['loopback'], tokenFile: `${id}-token` }
  }
  const [port] = await freePorts(1)
  await net.restartGateway(1, {
    clients: [
      { ...development, keys: 'jwks.json' },
      system('stranger', 'system/*.rs system/Subscription.cruds'),
      system('narrow', 'system/Basic.r'),
    ],
    openId: {
      issuer: ISSUER,
      audience: 'stele',
      keys: 'jwks.json',
      roles: [{ claim: 'doctors', role: 'physician' }],
    },
    mllp: { port, client: development.id },
  })
  const jwt = (claims, key = privateKey) =>
    new SignJWT(claims)
      .setProtectedHeader({ alg: 'ES384', typ: 'at+jwt' })
      .setIssuedAt()
      .setExpirationTime('4m')
      .sign(key)
  const user = {
    iss: ISSUER,
    aud: 'stele',
    sub: 'u7',
    name: 'Dr Kim',
    roles: ['doctors'],
    scope: 'user/*.rs',
  }
  return { tokens, jwt, userToken: () => jwt(user), mllpPort: port, development }
}

export async function startScene(t) {
  // A case reads the first gateway's own log.
  const net = await startOwnNetwork(t, { hosts: new ServiceHosts(['gateway 1']) })
  const [fhir] = await Promise.all([
    configureFhir(net),
    switchOnFeatures(net.network.directory, ['coin', 'claims', 'drugs', 'credentials'], ADD_ONS),
  ])
  const { chain } = net
  const url = net.network.nodes[0].rpc
  const transport = stele.http(url)
  const office = (member) => net.institution(member).client
  const at = (member) => ({ member, portal: net.gateway(member).portal })
  const untilMs = Date.now() + 3 * DAY_MS
  const certify = ({ member, id, role }) =>
    stele.certifyAttribute(office(member), { account: id, attribute: 'role', value: role, untilMs })

  const as = (account, member, words, more) => {
    const client = stele.createClient({ chain, transport, account })
    return { client, id: account?.id, member, words: words.split(' '), ...more }
  }
  const sample = async (name, member, words, role) => {
    const { wallet } = await net.person(name)
    return as(wallet.account(0), member, `account localAccount ${words}`, { wallet, role })
  }
  async function enrol(member, kind, words = '', role) {
    const wallet = stele.createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(member)
    const { account } = await stele.enrolAccount(office(member), { kind, keys: wallet.keys(0) })
    wallet.setAccount(0, account)
    if (kind === 'patient') await net.institution(member).door.keepRelation(account, tagKey)
    const caller = as(wallet.account(0), member, `account localAccount ${words}`, { role })
    if (role === undefined) return caller
    const licence = { account, attribute: 'licence', value: 'active', untilMs }
    await Promise.all([certify(caller), stele.certifyAttribute(office(member), licence)])
    return caller
  }
  const staff = (member, role, words = '', kind = 'clinician') =>
    enrol(member, kind, `localStaff ${role} ${words}`, role)
  const relative = (words) => enrol(1, 'patient', `anyPatient localPatient ${words}`)
  const operator = (member) =>
    as(office(member).signer(), member, 'account localAccount member institution')

  const pending = {
    patient: sample('ana', 1, 'anyPatient localPatient patient'),
    'another patient': sample('ben', 1, 'anyPatient localPatient'),
    representative: relative('representative anyRepresentative'),
    'refused representative': relative('anyRepresentative'),
    guardian: relative('guardian'),
    doctor: staff(4, 'physician', 'anyClinician grantee addressee author'),
    'doctor without consent': staff(1, 'physician', 'anyClinician'),
    administrator: sample('adler', 1, 'localStaff administrator', 'administrator'),
    clerk: staff(1, 'clerk'),
    'privacy officer': staff(1, 'privacy-officer'),
    auditor: sample('weber', 1, 'auditor'),
    service: enrol(1, 'service', 'service'),
    researcher: sample('lindqvist', 4, 'localStaff researcher owner', 'researcher'),
    'another researcher': staff(4, 'researcher', '', 'researcher'),
    payer: sample('diaz', 4, 'localStaff payer', 'payer'),
    'administrator of another member': staff(4, 'administrator'),
    'auditor of another member': enrol(4, 'auditor', 'auditor'),
    ...Object.fromEntries([1, 2, 4].map((member) => [`operator ${member}`, operator(member)])),
    nobody: as(undefined, 0, ''),
  }
  const entries = Object.entries(pending).map(async ([name, each]) => [
    name,
    { ...(await each), name },
  ])
  const callers = Object.fromEntries(await Promise.all(entries))

  const { patient, researcher } = callers
  const coins = api.coinClient(office(1), patient.wallet)
  const address = api.coinAddress(coins)
  await api.openCoinAccount(office(1), address)
  const use = { kind: 'read', purpose: 'HRESCH', subject: patient.id }
  const anonymous = await anonymousClient(researcher.client, use, { own: at(4) })
  callers['coin account'] = as(coins.signer(), 1, 'coinAccount', { name: 'coin account' })
  callers['anonymous account'] = as(anonymous.signer(), 4, 'anonymous', {
    name: 'anonymous account',
  })

  const governanceKey = async (member) => {
    const path = (name) => join(net.folderOf(member), name)
    const passphrase = readFileSync(path('passphrase'), 'utf8').trim()
    return createSigner(
      (await readKeys(path('governance.json'), 'governance', passphrase)).governance,
    )
  }
  const ballotOf = async (member, proposal) => {
    const ballot = { proposal, vote: 'yes', reason: 'agreed', text: null }
    return { ballot, signature: (await governanceKey(member)).sign(ballotBytes(chain.id, ballot)) }
  }
  const send = (client, name, args) => {
    const [contract, call] = name.split('.')
    return stele.sendAndWait(client, { contract, call, args })
  }
  async function remove(member) {
    const change = { kind: 'remove', value: { member } }
    const { id } = await send(office(1), 'membership.propose', { change, until: BigInt(untilMs) })
    for (const voter of [1, 2, 3])
      await send(office(voter), 'membership.vote', await ballotOf(voter, id))
    const account = stele.toHex(office(member).signer().id)
    // The removed node may have led. A linearizable read also waits for its successor.
    const fresh = { account, consistency: 'linearizable' }
    for (const stays of [1, 2, 3])
      await eventually(
        () => office(stays).callSigned('identity_account', fresh),
        ({ suspended }) => suspended,
      )
  }

  /** Gateway 1 answers a new offer only after its steward's decision, or after several seconds. */
  function declineOnArrival(offer) {
    const decision = { study: studyId(offer), approve: false }
    return eventually(
      () => api.callPortalSigned(office(1), at(1), 'study_decide', decision),
      Boolean,
    )
  }

  const scene = {
    net,
    fhir,
    url,
    callers,
    office,
    at,
    address,
    untilMs,
    staff,
    certify,
    ballotOf,
    send,
    remove,
    declineOnArrival,
  }
  return { ...scene, ...(await setUpFamily(scene)) }
}

async function setUpFamily({ callers, send, untilMs }) {
  const { patient, doctor, guardian, representative, 'refused representative': refused } = callers
  const tags = patient.wallet.tags(0)
  const seq = async () => {
    const listed = await patient.client.callSigned('consent_list', {
      patient: stele.toHex(patient.id),
    })
    return BigInt(listed.seq) + 1n
  }
  for (const { id } of [representative, refused])
    await send(patient.client, 'guardians.appoint', {
      seq: await seq(),
      representative: id,
      until: BigInt(untilMs),
    })
  const delays = { accessDelayMs: BigInt(DAY_MS), recoveryDelayMs: BigInt(DAY_MS) }
  const circle = { guardians: [guardian.id], threshold: 1, ...delays, confidentialityMax: 'N' }
  await send(patient.client, 'guardians.name', { seq: await seq(), circle })
  const rules = [
    ruleOf('deny', {
      actors: [{ kind: 'account', value: refused.id }],
      labels: tagged('psychiatry'),
    }),
  ]
  const refusal = { patient: patient.id, replaces: null, terms: termsOf(rules) }
  await send(patient.client, 'consent.direct', { seq: await seq(), ...refusal })
  const allow = (account) =>
    stele.grantConsent(patient.client, { grantee: { account }, purposes: ['TREAT'], days: 2 }, tags)
  const { consent } = await allow(doctor.id)
  return { consent, allow, tags }
}
